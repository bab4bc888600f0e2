package io.synap.server.simulation.fault;

import io.synap.server.core.node.DataNode;
import io.synap.server.simulation.cluster.SimulatedNode;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** One injected fault: its choice of nodes, its duration, and the actions that heal it. Confined to the fault's thread. */
final class Fault implements Closeable {
    private static final Duration BURST = Duration.ofMillis(400);
    private static final Duration ELECTION_TIME_MAX = Duration.ofSeconds(5);

    private final Deployment deployment;
    private final RandomChoices random;
    private final String name;
    private final SimulatedNode focus;
    private final Duration duration;
    private final Deque<Closeable> healActions = new ArrayDeque<>();
    private boolean healsAtTransition;

    /** @param focus the node that the fault prefers, which is a leader or has just changed its state */
    Fault(Deployment deployment, RandomChoices random, String name, SimulatedNode focus, Duration duration) {
        this.deployment = deployment;
        this.random = random;
        this.name = name;
        this.focus = focus;
        this.duration = duration;
        this.healsAtTransition = random.chance(0.3);
    }

    Deployment deployment() {
        return deployment;
    }

    RandomChoices random() {
        return random;
    }

    SimulatedNode focus() {
        return focus;
    }

    /** Returns the members of the focus node's shard group. */
    List<SimulatedNode> group() {
        return deployment.members(focus.group());
    }

    SimulatedNode drawVictim() {
        return random.chance(0.55) ? focus : drawPeer();
    }

    /** Draws a node that communicates with the focus node: a member of its group, or the leader of another group. */
    SimulatedNode drawPeer() {
        List<SimulatedNode> others = deployment.members().stream()
                .filter(node -> !node.equals(focus))
                .toList();
        SimulatedNode peer = random.oneOf(others);
        SimulatedNode leader = deployment.cluster().leader(peer.group());
        return peer.group() != focus.group() && leader != null && random.chance(0.8) ? leader : peer;
    }

    /** Prepares writes through a member to the focus node's shards. The caller must run the result, which sends them. */
    Runnable prepareProbe(SimulatedNode member) throws InterruptedException {
        DataNode data = focus.dataNode();
        long shards = data == null ? 0 : data.groups().servedShards();
        Runnable probe = deployment
                .workloads()
                .prepareProbe(member.host(), shard -> (shards & (1L << shard)) != 0, member.equals(focus));
        deployment.sleep(random.millis(10, 100));
        return probe;
    }

    /** Waits until another member of the focus node's group leads, or an election should have ended. */
    void awaitSuccessor() throws InterruptedException {
        long deadline = deployment.simulator().now() + ELECTION_TIME_MAX.toNanos();
        while (deployment.isFaultPhase()
                && deployment.simulator().now() < deadline
                && group().stream().noneMatch(node -> node.isLeader() && !node.equals(focus))) {
            deployment.sleepUntilTransition(
                    Duration.ofNanos(deadline - deployment.simulator().now()).plusMillis(1));
        }
    }

    /** Reserves a node or a disk until the fault heals. Returns false if it is in use. */
    boolean tryReserve(Object resource) {
        boolean reserved = deployment.tryReserve(resource);
        if (reserved) {
            onHeal(() -> deployment.release(resource));
        }
        return reserved;
    }

    /** Adds an action that heals the fault. The actions run in reverse order. */
    void onHeal(Closeable action) {
        healActions.push(action);
    }

    /** Makes the next server start, role change or migration step end {@link #hold}. */
    void healAtTransition() {
        healsAtTransition = true;
    }

    void trace(String description) {
        deployment.simulator().trace("fault", name + ": " + description);
    }

    /** Keeps the fault in effect for its duration. The clients are busiest when it begins and when it heals. */
    void hold(String description) throws InterruptedException {
        trace(description);
        deployment.workloads().burst(BURST);
        if (healsAtTransition) {
            // Delayed messages and resumed threads then meet a state that lasts only milliseconds.
            deployment.sleepUntilTransition(duration);
            deployment.sleep(random.millis(0.05, 30));
        } else {
            deployment.sleep(duration);
        }
        deployment.workloads().burst(BURST);
        trace("heals");
    }

    @Override
    public void close() throws IOException {
        while (!healActions.isEmpty()) {
            healActions.pop().close();
        }
    }
}
