package io.synap.server.simulation.fault;

import io.synap.server.simulation.runtime.Task;

/** The faults from which a seed chooses, with their relative frequencies. Immutable. */
enum FaultKind {
    DELAY(2),
    LINK_LOSS(3),
    ISOLATION(3),
    LOST_MEMBER(1),
    PARTITION(2),
    REJECTING_FIREWALL(1),
    DEPOSED_LEADER(1),
    LATE_ACKNOWLEDGEMENTS(1),
    LOST_REPLIES(1),
    LATE_REQUESTS(1),
    CONNECTION_RESET(2),
    CONNECTION_STALL(2),
    LATE_DELIVERY(5),
    LATE_RPC(4),
    CLIENT_LINK_LOSS(3),
    REPLICATION_LAG(3),
    PAUSE(3),
    CRASH(3),
    GROUP_CRASH(1),
    RESTART(1),
    LEADERSHIP_TRANSFER(3),
    SLOW_DISK(2),
    FULL_DISK(1),
    WALL_CLOCK_STEP(1);

    private final int weight;

    FaultKind(int weight) {
        this.weight = weight;
    }

    int weight() {
        return weight;
    }

    /** Returns the steps of the fault, which block until it is due to heal. */
    Task script(Fault fault) {
        NetworkFaults network = new NetworkFaults(fault);
        NodeFaults node = new NodeFaults(fault);
        return switch (this) {
            case DELAY -> network::delay;
            case LINK_LOSS -> network::loseLink;
            case LOST_MEMBER -> network::loseMember;
            case ISOLATION -> network::isolate;
            case PARTITION -> network::partition;
            case REJECTING_FIREWALL -> network::rejectConnections;
            case DEPOSED_LEADER -> network::deposeLeader;
            case LATE_ACKNOWLEDGEMENTS -> network::acknowledgeLate;
            case LOST_REPLIES -> network::loseReplies;
            case LATE_REQUESTS -> network::forwardLate;
            case CONNECTION_RESET -> network::resetConnections;
            case CONNECTION_STALL -> network::stallConnections;
            case LATE_DELIVERY -> network::deliverLate;
            case LATE_RPC -> network::deliverRpcsLate;
            case CLIENT_LINK_LOSS -> network::loseClientLinks;
            case REPLICATION_LAG -> network::delayReplication;
            case PAUSE -> node::pause;
            case CRASH -> node::crash;
            case GROUP_CRASH -> node::crashGroup;
            case RESTART -> node::restart;
            case LEADERSHIP_TRANSFER -> node::transferLeadership;
            case SLOW_DISK -> node::slowDisk;
            case FULL_DISK -> node::fillDisk;
            case WALL_CLOCK_STEP -> node::stepWallClock;
        };
    }
}
