package io.synap.server.simulation.fault;

import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.runtime.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Adds, removes and replaces the members of group 1, as the manual describes it. Confined to one simulated thread.
 *
 * <p>It erases a disk only while at least three voters are up to date, because the guarantees end when a majority loses its data.
 */
public final class MembershipOperator implements Task {
    private static final int GROUP = 1;
    private static final int ADDITIONAL_NODES = 2;
    private static final int VOTERS_MIN = 3;
    private static final int ATTEMPTS_AFTER_FAULTS_MAX = 120;
    private static final Duration STATUS_AGE_MAX = Duration.ofSeconds(1);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final Deployment deployment;
    private final RandomChoices random;
    private final List<SimulatedNode> founders;

    /** The nodes that are down and have an empty disk. */
    private final List<SimulatedNode> unusedNodes = new ArrayList<>();

    public MembershipOperator(Deployment deployment) {
        this.deployment = deployment;
        this.random = new RandomChoices(deployment.simulator().random("membership"));
        this.founders = deployment.members();
        for (int i = 0; i < ADDITIONAL_NODES; i++) {
            unusedNodes.add(deployment
                    .cluster()
                    .addNode(
                            GROUP,
                            "cluster.spare=" + random.chance(0.4),
                            "cluster.replace_after_seconds=" + random.oneOf(List.of(0, 5, 10))));
        }
    }

    @Override
    public void run() throws Exception {
        while (deployment.isFaultPhase()) {
            SimulatedNode node = random.oneOf(deployment.members());
            if (!unusedNodes.isEmpty() && random.chance(0.3)) {
                add(random.oneOf(unusedNodes));
            } else if (canLose(node) && deployment.tryReserve(node)) {
                random.<Task>oneOf(List.of(() -> remove(node), () -> replaceDisk(node), () -> keepDown(node)))
                        .run();
                deployment.release(node);
            }
            deployment.sleep(random.millis(500, 6_000));
        }
    }

    private void add(SimulatedNode node) {
        trace(node + " starts with an empty disk" + (node.config().cluster().spare() ? ", as a spare" : ""));
        unusedNodes.remove(node);
        deployment.addMember(node);
        node.start();
    }

    private void erase(SimulatedNode node) {
        trace(node + " is switched off, and its disk is erased");
        node.crash(/* powerCut= */ true);
        node.disk().wipe();
        deployment.removeMember(node);
        unusedNodes.add(node);
    }

    private void replaceDisk(SimulatedNode node) throws InterruptedException {
        erase(node);
        deployment.sleep(random.millis(100, 8_000));
        add(node);
    }

    /** The outage is long enough for a spare to replace the node, or for the leader to purge the entries that it needs. */
    private void keepDown(SimulatedNode node) throws InterruptedException {
        trace(node + " is down for maintenance");
        node.crash(/* powerCut= */ false);
        deployment.sleep(random.millis(6_000, 25_000));
        node.start();
    }

    /** Removes a running voter. A request with an unknown outcome is repeated until the node is no voter. */
    private void remove(SimulatedNode node) throws InterruptedException {
        node.tolerateFailures(failure -> String.valueOf(failure.getMessage()).contains("was removed from the cluster"));
        int attemptsAfterFaults = 0;
        while (!tryRemove(node)) {
            if (!deployment.isFaultPhase() && ++attemptsAfterFaults > ATTEMPTS_AFTER_FAULTS_MAX) {
                throw new AssertionError(node + " cannot be removed, although all faults have healed");
            }
            Thread.sleep(RETRY_INTERVAL);
        }
        // The removed node may keep running for a while, and must not serve stale data.
        deployment.sleep(random.millis(10, 5_000));
        erase(node);
        // The removal has transferred the leadership if the node had it.
        deployment.workloads().formerLeaderSwitchedOff();
    }

    private boolean tryRemove(SimulatedNode node) {
        if (deployment.admin().post(random.oneOf(deployment.members()), "remove", "{'node':'" + node + "'}")) {
            return true;
        }
        List<String> voters = deployment.fetchVotersIfHealthy(GROUP);
        return !voters.isEmpty() && !voters.contains(node.name());
    }

    private boolean canLose(SimulatedNode node) {
        long startNanos = deployment.simulator().now();
        List<String> voters = deployment.fetchVotersIfHealthy(GROUP);
        // A slow status has waited for a voter that has just failed, and still lists that voter as reachable.
        if (deployment.simulator().now() - startNanos >= STATUS_AGE_MAX.toNanos()) {
            return false;
        }
        // The founders have only each other in cluster.nodes. Without a voter among them, they bootstrap another
        // cluster.
        boolean keepsPeers = !founders.contains(node)
                || founders.stream().map(SimulatedNode::name).allMatch(voters::contains);
        return keepsPeers && voters.size() >= VOTERS_MIN && voters.contains(node.name());
    }

    private void trace(String message) {
        deployment.simulator().trace("operator", message);
    }
}
