package io.synap.server.simulation.fault;

import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.network.Ports;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.runtime.SimulatedHost;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.IntPredicate;

/** The scripts of network faults. Clients still reach both sides of a partition. Confined to the fault's thread. */
final class NetworkFaults {
    /** Selects connections by their server port. Shard group RPCs use the Raft port. */
    private enum Traffic implements IntPredicate {
        ALL,
        RAFT,
        HTTP,
        RESP,
        HTTP_AND_RESP;

        @Override
        public boolean test(int port) {
            return switch (this) {
                case ALL -> true;
                case RAFT -> port == Ports.RAFT;
                case HTTP -> port == Ports.HTTP;
                case RESP -> port == Ports.RESP;
                case HTTP_AND_RESP -> port == Ports.HTTP || port == Ports.RESP;
            };
        }
    }

    private enum Direction {
        BOTH,
        OUTBOUND,
        INBOUND
    }

    private final Fault fault;
    private final Deployment deployment;
    private final SimulatedNetwork network;
    private final RandomChoices random;

    NetworkFaults(Fault fault) {
        this.fault = fault;
        this.deployment = fault.deployment();
        this.network = deployment.network();
        this.random = fault.random();
    }

    void delay() throws InterruptedException {
        SimulatedNode victim = fault.drawVictim();
        Duration max = random.millis(5, 1_500);
        Direction direction = drawDirection();
        applyToLinks(
                List.of(victim), allExcept(List.of(victim)), direction, (from, to) -> network.delay(from, to, max));
        fault.hold("the packets of " + victim + " (" + direction + ") take up to " + max.toMillis() + " ms");
    }

    void loseLink() throws InterruptedException {
        block(List.of(fault.focus()), List.of(fault.drawPeer()), drawDirection(), drawTraffic());
    }

    void isolate() throws InterruptedException {
        SimulatedNode victim = fault.drawVictim();
        cutOff(victim);
        fault.hold(victim + " stays isolated");
    }

    /** Isolates a peer of the focus node until its member session has expired, while the leader usually stays. */
    void loseMember() throws InterruptedException {
        // The requests in flight then reach the leader that has ended their session, before another fault replaces it.
        fault.onHeal(network::retransmitNow);
        SimulatedNode victim = fault.drawPeer();
        Runnable probe = fault.prepareProbe(victim);
        cutOff(victim);
        probe.run();
        deployment.sleep(Duration.ofSeconds(15));
        fault.hold(victim + " stays isolated");
    }

    /** Cuts off a leader with a fresh lease until it has a successor, so that its last writes are never committed. */
    void deposeLeader() throws InterruptedException {
        Runnable probe = fault.prepareProbe(fault.focus());
        fault.onHeal(network::retransmitNow);
        if (random.chance(0.5)) {
            cutOff(fault.focus());
        } else {
            var _ = raiseFirewall(Traffic.ALL);
        }
        probe.run();
        fault.awaitSuccessor();
        fault.hold(fault.focus() + " stays cut off");
    }

    /** Lets a leader commit its last entries when it already has a successor, of which it knows nothing. */
    void acknowledgeLate() throws InterruptedException {
        SimulatedNode leader = fault.focus();
        Runnable probe = fault.prepareProbe(leader);
        List<SimulatedNetwork.Handle> blocks = allExcept(List.of(leader)).stream()
                .map(peer -> network.block(peer.host(), leader.host(), Traffic.RAFT))
                .toList();
        probe.run();
        deployment.sleep(random.millis(20, 80));
        List<SimulatedNetwork.Handle> dataInFlight = raiseFirewall(Traffic.ALL);
        blocks.forEach(SimulatedNetwork.Handle::close);
        fault.awaitSuccessor();
        dataInFlight.forEach(SimulatedNetwork.Handle::close);
        fault.hold(leader + " receives the acknowledgements that were in flight");
    }

    /** Breaks a member's connections after the leader has executed its forwarded writes, and before their replies. */
    void loseReplies() throws InterruptedException {
        SimulatedNode member = fault.drawPeer();
        SimulatedHost leader = fault.focus().host();
        Runnable probe = fault.prepareProbe(member);
        fault.onHeal(network.block(leader, member.host(), Traffic.HTTP_AND_RESP));
        probe.run();
        deployment.sleep(random.millis(20, 200));
        fault.trace("a reset loses the replies of " + leader.name() + " to " + member);
        network.resetConnections(member.host(), leader, Traffic.HTTP_AND_RESP);
    }

    /** Delivers forwarded writes after their member has given them up or repeated them. */
    void forwardLate() throws InterruptedException {
        SimulatedNode member = fault.drawPeer();
        SimulatedHost leader = fault.focus().host();
        Runnable probe = fault.prepareProbe(member);
        try (SimulatedNetwork.Handle _ = network.block(member.host(), leader, Traffic.HTTP_AND_RESP)) {
            probe.run();
            deployment.sleep(random.millis(60, 200));
            fault.onHeal(network.resetOneSide(member.host(), leader, Traffic.HTTP_AND_RESP));
        }
        fault.hold("only " + member + " sees a reset, and its requests to " + leader.name() + " stay in flight");
    }

    private void cutOff(SimulatedNode victim) {
        // The only member of a group keeps serving its own clients.
        if (deployment.members(victim.group()).size() > 1) {
            fault.onHeal(deployment.workloads().memberCutOff(victim.host()));
        }
        applyToLinks(
                List.of(victim),
                allExcept(List.of(victim)),
                Direction.BOTH,
                (from, to) -> network.block(from, to, Traffic.ALL));
        fault.trace(victim + " is isolated");
    }

    /** Separates a shard group, or the focus node with some others, from the rest. */
    void partition() throws InterruptedException {
        List<SimulatedNode> members = deployment.members();
        List<SimulatedNode> side = fault.group().size() < members.size() && random.chance(0.5)
                ? fault.group()
                : members.stream()
                        .filter(node -> node.equals(fault.focus()) || random.chance(0.2))
                        .toList();
        block(side, allExcept(side), drawDirection(), random.chance(0.5) ? Traffic.ALL : drawTraffic());
    }

    /** Withholds Raft entries from one node, while it can still forward requests and ask for read fences. */
    void delayReplication() throws InterruptedException {
        block(List.of(fault.focus()), List.of(fault.drawPeer()), Direction.OUTBOUND, Traffic.RAFT);
    }

    /**
     * Makes a running node appear dead: its peers see resets and refused connections, and the node sees nothing. The followers of a
     * leader then start an early election while its lease is valid.
     */
    void rejectConnections() throws InterruptedException {
        var _ = raiseFirewall(random.chance(0.6) ? Traffic.ALL : Traffic.RAFT);
        fault.hold("the firewall stays");
    }

    /** Returns the handles that deliver the data in flight to the focus node before the fault heals. */
    private List<SimulatedNetwork.Handle> raiseFirewall(Traffic traffic) {
        SimulatedHost victim = fault.focus().host();
        List<SimulatedNetwork.Handle> resets = new ArrayList<>();
        for (SimulatedHost peer : Deployment.hosts(allExcept(List.of(fault.focus())))) {
            fault.onHeal(network.refuse(peer, victim, traffic));
            fault.onHeal(network.refuse(victim, peer, traffic));
            resets.add(network.resetOneSide(peer, victim, traffic));
        }
        resets.forEach(fault::onHeal);
        fault.trace("a firewall rejects " + traffic + " connections of " + victim.name());
        return resets;
    }

    void resetConnections() throws IOException, InterruptedException {
        SimulatedHost peer = fault.drawPeer().host();
        SimulatedHost focus = fault.focus().host();
        Traffic traffic = drawTraffic();
        do {
            try (Closeable _ = blockEitherDirection(peer, focus, traffic)) {
                deployment.sleep(random.millis(1, 300));
                fault.trace(traffic + " connections between " + peer.name() + " and " + focus.name() + " are reset");
                network.resetConnections(peer, focus, traffic);
            }
            deployment.sleep(random.millis(1, 300));
        } while (random.chance(0.5));
    }

    void stallConnections() throws InterruptedException {
        SimulatedNode peer = fault.drawPeer();
        Traffic traffic = drawTraffic();
        fault.onHeal(network.stallConnections(peer.host(), fault.focus().host(), traffic));
        fault.hold("the open " + traffic + " connections between " + peer + " and " + fault.focus() + " hang");
    }

    /** Makes a node give up its connections, and delivers their requests after it has repeated them on other connections. */
    void deliverLate() throws IOException, InterruptedException {
        SimulatedNode peer = fault.drawPeer();
        boolean reversed = random.chance(peer.isLeader() ? 0.5 : 0.1);
        SimulatedNode sender = reversed ? fault.focus() : peer;
        SimulatedNode receiver = reversed ? peer : fault.focus();
        resetSenders(List.of(sender.host()), receiver.host(), drawTraffic());
    }

    /** Like {@link #deliverLate}, for the RPCs between the leaders of two shard groups, or else between two members. */
    void deliverRpcsLate() throws IOException, InterruptedException {
        SimulatedNode focus = fault.focus();
        SimulatedNode peer = deployment.members().stream()
                .filter(node -> node.group() != focus.group() && node.isLeader())
                .findFirst()
                .orElseGet(fault::drawPeer);
        if (random.chance(0.6)) {
            fault.healAtTransition();
        }
        boolean reversed = random.chance(0.35);
        resetSenders(List.of((reversed ? focus : peer).host()), (reversed ? peer : focus).host(), Traffic.RAFT);
    }

    void loseClientLinks() throws IOException, InterruptedException {
        SimulatedHost server = fault.drawVictim().host();
        List<SimulatedHost> allClients = deployment.workloads().clientHosts();
        List<SimulatedHost> clients = random.chance(0.5) ? allClients : List.of(random.oneOf(allClients));
        if (random.chance(0.6)) {
            resetSenders(clients, server, Traffic.ALL);
        } else {
            clients.forEach(client -> fault.onHeal(blockEitherDirection(client, server, Traffic.ALL)));
            fault.hold("one direction between " + names(clients) + " and " + server.name() + " is blocked");
        }
    }

    /** Blocks the links briefly before the reset, so that requests or replies are in flight. */
    private void resetSenders(List<SimulatedHost> senders, SimulatedHost receiver, Traffic traffic)
            throws IOException, InterruptedException {
        fault.trace(traffic + " traffic between " + names(senders) + " and " + receiver.name() + " queues up");
        List<Closeable> blocks = senders.stream()
                .map(sender -> blockEitherDirection(sender, receiver, traffic))
                .toList();
        deployment.sleep(random.millis(20, 600));
        senders.forEach(sender -> fault.onHeal(network.resetOneSide(sender, receiver, traffic)));
        for (Closeable block : blocks) {
            block.close();
        }
        fault.hold("only " + names(senders) + " see a reset, and their data stays in flight");
    }

    private Closeable blockEitherDirection(SimulatedHost sender, SimulatedHost receiver, Traffic traffic) {
        return random.chance(0.65)
                ? network.block(sender, receiver, traffic)
                : network.block(receiver, sender, traffic);
    }

    private void block(List<SimulatedNode> side, List<SimulatedNode> others, Direction direction, Traffic traffic)
            throws InterruptedException {
        applyToLinks(side, others, direction, (from, to) -> network.block(from, to, traffic));
        fault.hold(traffic + " traffic of " + side + " (" + direction + ") with " + others + " is blocked");
    }

    private void applyToLinks(
            List<SimulatedNode> side,
            List<SimulatedNode> others,
            Direction direction,
            BiFunction<SimulatedHost, SimulatedHost, Closeable> linkFault) {
        for (SimulatedNode node : side) {
            for (SimulatedNode other : others) {
                if (direction != Direction.INBOUND) {
                    fault.onHeal(linkFault.apply(node.host(), other.host()));
                }
                if (direction != Direction.OUTBOUND) {
                    fault.onHeal(linkFault.apply(other.host(), node.host()));
                }
            }
        }
    }

    /** The result includes the nodes that may join during the fault. */
    private List<SimulatedNode> allExcept(List<SimulatedNode> excluded) {
        return deployment.cluster().nodes().stream()
                .filter(node -> !excluded.contains(node))
                .toList();
    }

    private Direction drawDirection() {
        return random.oneOf(List.of(Direction.values()));
    }

    private Traffic drawTraffic() {
        return random.chance(0.2) ? Traffic.ALL : random.oneOf(List.of(Traffic.values()));
    }

    private static List<String> names(List<SimulatedHost> hosts) {
        return hosts.stream().map(SimulatedHost::name).toList();
    }
}
