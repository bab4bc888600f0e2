package io.synap.server.simulation.fault;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.simulation.client.HttpConnection;
import io.synap.server.simulation.cluster.SimulatedCluster;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.runtime.SimulatedHost;
import io.synap.server.simulation.runtime.Simulator;
import io.synap.server.simulation.workload.Workloads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The system under test, and the state that faults and operators share. Confined to the simulation. */
public final class Deployment {
    private static final int LAG_ENTRIES_MAX = 20;

    private final Simulator simulator;
    private final SimulatedNetwork network;
    private final SimulatedCluster cluster;
    private final List<SimulatedNode> members;
    private final Workloads workloads;
    private final AdminClient admin;
    private final Set<Object> reservedResources = new HashSet<>();
    private final CountDownLatch faultsEnded = new CountDownLatch(1);
    private CountDownLatch nextTransition = new CountDownLatch(1);
    private int membershipChangeCount;

    /** The present nodes of the cluster are the first members. */
    public Deployment(Simulator simulator, SimulatedNetwork network, SimulatedCluster cluster, int groupCount) {
        this.simulator = simulator;
        this.network = network;
        this.cluster = cluster;
        this.members = new ArrayList<>(cluster.nodes());
        this.admin = new AdminClient(simulator, network);
        this.workloads = new Workloads(simulator, network, () -> hosts(members()), groupCount);
    }

    static List<SimulatedHost> hosts(List<SimulatedNode> nodes) {
        return nodes.stream().map(SimulatedNode::host).toList();
    }

    public Simulator simulator() {
        return simulator;
    }

    public SimulatedNetwork network() {
        return network;
    }

    public SimulatedCluster cluster() {
        return cluster;
    }

    public Workloads workloads() {
        return workloads;
    }

    public AdminClient admin() {
        return admin;
    }

    /** Returns the voters and spares that are meant to run, including those that a fault has stopped. */
    public List<SimulatedNode> members() {
        return List.copyOf(members);
    }

    public List<SimulatedNode> members(int group) {
        return members.stream().filter(node -> node.group() == group).toList();
    }

    public void addMember(SimulatedNode node) {
        members.add(node);
        membershipChangeCount++;
    }

    public void removeMember(SimulatedNode node) {
        members.remove(node);
        membershipChangeCount++;
    }

    public int membershipChangeCount() {
        return membershipChangeCount;
    }

    /** Returns the voters if there is a leader and all of them are up to date, and otherwise an empty list. */
    public List<String> fetchVotersIfHealthy(int group) {
        SimulatedNode leader = cluster.leader(group);
        HttpConnection.Response response = leader == null ? null : admin.get(leader, "/api/v1/cluster");
        if (response == null || response.status() != 200) {
            return List.of();
        }
        List<String> voters = new ArrayList<>();
        for (JsonNode member : response.json().path("members")) {
            if (List.of("leader", "voter").contains(member.path("role").asText())) {
                String name = member.path("name").asText();
                if (!member.path("answers").asBoolean()
                        || member.path("behind").asInt() > LAG_ENTRIES_MAX
                        || !followsLeader(name)) {
                    return List.of();
                }
                voters.add(name);
            }
        }
        return voters;
    }

    /** The leader still reports a member as reachable just after it has lost its disk, so the member itself is checked too. */
    private boolean followsLeader(String name) {
        return members.stream()
                .filter(node -> node.name().equals(name))
                .map(SimulatedNode::server)
                .map(server -> server == null ? null : ServerInternals.replicatedLog(server))
                .anyMatch(log -> log != null && log.lastExecutionTerm() > 0);
    }

    /** Takes exclusive control of a node or a disk, so that the end of one fault does not undo another one. */
    boolean tryReserve(Object resource) {
        return reservedResources.add(resource);
    }

    void release(Object resource) {
        reservedResources.remove(resource);
    }

    /** Sleeps for the duration, or until the fault phase ends. */
    void sleep(Duration duration) throws InterruptedException {
        var _ = faultsEnded.await(duration.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Like {@link #sleep}, but also ends at the next server start, role change or migration step. */
    void sleepUntilTransition(Duration max) throws InterruptedException {
        var _ = isFaultPhase() && nextTransition.await(max.toNanos(), TimeUnit.NANOSECONDS);
    }

    void signalTransition() {
        nextTransition.countDown();
        nextTransition = new CountDownLatch(1);
    }

    boolean isFaultPhase() {
        return faultsEnded.getCount() > 0;
    }

    void endFaultPhase() {
        faultsEnded.countDown();
        signalTransition();
    }
}
