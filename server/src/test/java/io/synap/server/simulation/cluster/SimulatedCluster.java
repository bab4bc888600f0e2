package io.synap.server.simulation.cluster;

import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.lifecycle.ClusterWiring;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.simulation.network.Ports;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.raft.RaftModel;
import io.synap.server.simulation.runtime.SimulatedHost;
import io.synap.server.simulation.runtime.Simulator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The servers of one run. Confined to the simulation.
 *
 * <p>Group 1 has the nodes a1, a2, … at 10.0.1.x, and group 2 has b1, b2, … at 10.0.2.x. Each group starts as a cluster of its own,
 * until a client adds it to group 1. Settings are given as {@code name=value}.
 */
public final class SimulatedCluster implements AutoCloseable {
    private static final Duration READY_POLL_INTERVAL = Duration.ofMillis(100);

    private final Simulator simulator;
    private final SimulatedNetwork network;
    private final RaftModel raft;
    private final ServerSettings settings;
    private final List<SimulatedNode> nodes = new ArrayList<>();
    private final List<SimulatedNode> replicas = new ArrayList<>();
    private final List<BiConsumer<SimulatedNode, SynapServer>> startListeners = new ArrayList<>();
    private final long initialRequestBytes = RequestHeapBudget.GLOBAL.reservedBytes();
    private int groupCount;

    /** Creates a cluster without nodes. The seed chooses their common settings. */
    public SimulatedCluster(Simulator simulator, SimulatedNetwork network) {
        this.simulator = simulator;
        this.network = network;
        this.raft = new RaftModel(simulator, network);
        this.settings = ServerSettings.draw(simulator.random("server settings")).with("cluster.enabled=true");
        simulator.trace("cluster", this.settings.toString());
    }

    /** Adds the founding members of the next group, without starting them. */
    public List<SimulatedNode> addGroup(int size) {
        int group = ++groupCount;
        List<SimulatedHost> hosts = IntStream.rangeClosed(1, size)
                .mapToObj(number -> addHost(group, number))
                .toList();
        String members = hosts.stream().map(SimulatedNode::raftEntry).collect(Collectors.joining(","));
        return hosts.stream().map(host -> install(host, group, members)).toList();
    }

    /** Adds a node that joins its group when it is started; as a spare with {@code cluster.spare=true}. */
    public SimulatedNode addNode(int group, String... nodeSettings) {
        SimulatedHost host = addHost(group, nodes(group).size() + 1);
        return install(host, group, memberList(group) + "," + SimulatedNode.raftEntry(host), nodeSettings);
    }

    /** Adds a standalone server at 10.0.100.x that follows a member when it is started. It is none of the {@link #nodes}. */
    public SimulatedNode addReplica(SimulatedNode primary, String... nodeSettings) {
        int number = replicas.size() + 1;
        SimulatedHost host = simulator.addHost("replica" + number, "10.0.100." + number);
        ServerSettings own = settings.with(
                        "cluster.enabled=false",
                        "replication.name=" + host.name(),
                        "replication.follow=" + primary.host().address() + ":" + Ports.REPLICATION)
                .with(nodeSettings);
        replicas.add(new SimulatedNode(this, simulator, host, /* group= */ 0, own));
        return replicas.getLast();
    }

    private SimulatedHost addHost(int group, int number) {
        return simulator.addHost(Character.toString('a' + group - 1) + number, "10.0." + group + "." + number);
    }

    private SimulatedNode install(SimulatedHost host, int group, String members, String... nodeSettings) {
        ServerSettings own = settings.with(
                        "cluster.node=" + host.name(),
                        "cluster.nodes=[" + members + "]",
                        "replication.name=" + host.name())
                .with(nodeSettings);
        SimulatedNode node = new SimulatedNode(this, simulator, host, group, own);
        nodes.add(node);
        return node;
    }

    /** All nodes that were ever added. */
    public List<SimulatedNode> nodes() {
        return List.copyOf(nodes);
    }

    public List<SimulatedNode> nodes(int group) {
        return nodes.stream().filter(node -> node.group() == group).toList();
    }

    /** The Raft addresses of a group's nodes, separated by commas. */
    public String memberList(int group) {
        return nodes(group).stream().map(SimulatedNode::raftEntry).collect(Collectors.joining(","));
    }

    /** A node that considers itself the group's leader and is not paused; null if there is none. */
    public @Nullable SimulatedNode leader(int group) {
        return nodes(group).stream()
                .filter(node -> node.isLeader() && !node.process().isPaused())
                .findFirst()
                .orElse(null);
    }

    public RaftModel raft() {
        return raft;
    }

    SimulatedNetwork network() {
        return network;
    }

    /** Calls the listener on the main thread of each server that has started, also after an in-process restart. */
    public void onServerStarted(BiConsumer<SimulatedNode, SynapServer> listener) {
        startListeners.add(listener);
    }

    void announceStart(SimulatedNode node, SynapServer server) {
        simulator.trace(node.name(), "the server has started");
        if (nodes.contains(node)) {
            startListeners.forEach(listener -> listener.accept(node, server));
        }
    }

    /** Starts all nodes that are down, and does not wait for them. */
    public void start() {
        nodes.forEach(SimulatedNode::start);
    }

    /** Waits until every running node knows a leader, and the leader of its group accepts every command. */
    public void awaitReady(Duration timeout) throws InterruptedException {
        long deadline = simulator.now() + timeout.toNanos();
        while (!unreadyNodes().isEmpty()) {
            if (simulator.now() > deadline) {
                throw new AssertionError(unreadyNodes() + " are not ready after " + timeout.toSeconds() + " s");
            }
            Thread.sleep(READY_POLL_INTERVAL);
        }
    }

    private List<SimulatedNode> unreadyNodes() {
        return nodes.stream().filter(node -> node.isRunning() && !isReady(node)).toList();
    }

    private boolean isReady(SimulatedNode node) {
        SynapServer server = node.server();
        SimulatedNode leader = leader(node.group());
        DataNode leaderData = leader == null ? null : leader.dataNode();
        return server != null
                && leaderData != null
                && !ClusterWiring.role(server).isEmpty();
    }

    /** Kills all nodes, waits until they have freed their memory, and checks that they leave no reservation to the next run. */
    @Override
    public void close() {
        List<SimulatedNode> all =
                Stream.concat(nodes.stream(), replicas.stream()).toList();
        all.forEach(node -> node.crash(/* powerCut= */ false));
        all.forEach(SimulatedNode::awaitReaped);
        long leakedBytes = RequestHeapBudget.GLOBAL.reservedBytes() - initialRequestBytes;
        if (leakedBytes != 0) {
            throw new AssertionError("closed servers still reserve " + leakedBytes + " bytes of request memory");
        }
    }
}
