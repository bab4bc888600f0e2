package io.synap.server.simulation.fault;

import io.synap.server.core.node.DataNode;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Migrates the shards of the workloads between two groups, and starts and cancels rebalances. Confined to the simulation. */
public final class MigrationOperator implements Task {
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
    private static final int ATTEMPTS_MAX = 60;
    private static final Duration BURST = Duration.ofMillis(300);

    private final Deployment deployment;
    private final RandomChoices random;
    private final List<Integer> shards;
    private final int pauseMillisMax;
    private final double rebalanceChance;

    private MigrationOperator(Deployment deployment) {
        this.deployment = deployment;
        this.random = new RandomChoices(deployment.simulator().random("migrations"));
        List<Integer> shardsInUse = deployment.workloads().shardsInUse();
        // If one shard moves back and forth, the late RPCs of one migration arrive during the next ones.
        this.shards = random.chance(0.3) ? List.of(random.oneOf(shardsInUse)) : shardsInUse;
        this.pauseMillisMax = random.oneOf(List.of(2_000, 5_000, 12_000));
        this.rebalanceChance = random.oneOf(List.of(0.0, 0.0, 0.1));
    }

    /** Adds group 2 to the cluster, and returns the operator of both groups. */
    public static MigrationOperator joinGroups(Deployment deployment) throws InterruptedException {
        MigrationOperator operator = new MigrationOperator(deployment);
        operator.postUntilAccepted(
                "add-group", "{'nodes':'" + deployment.cluster().memberList(2) + "'}");
        return operator;
    }

    @Override
    public void run() throws InterruptedException {
        List<Thread> requests = new ArrayList<>();
        while (deployment.isFaultPhase()) {
            Task action = random.chance(rebalanceChance) ? this::rebalance : this::moveShard;
            Thread request = SimulatedProcess.current().spawn("migration request", action);
            requests.add(request);
            // A slow request overlaps with the next one.
            var _ = request.join(random.millis(1_000, 10_000));
            deployment.sleep(random.millis(200, pauseMillisMax));
        }
        for (Thread request : requests) {
            request.join();
        }
    }

    private void moveShard() throws InterruptedException {
        deployment.workloads().burst(BURST);
        deployment.sleep(random.millis(20, 200));
        int shard = random.oneOf(shards);
        SimulatedNode contact = random.oneOf(deployment.members());
        DataNode data = contact.dataNode();
        int target = data != null && data.groups().owner(shard) == 1 ? 2 : 1;
        var _ = deployment.admin().post(contact, "move", "{'shard':" + shard + ",'group':" + target + "}");
    }

    private void rebalance() throws InterruptedException {
        deployment.workloads().burst(BURST);
        String body = random.oneOf(List.of("{}", "{'without':[1]}", "{'without':[2]}"));
        var _ = deployment.admin().post(random.oneOf(deployment.members()), "rebalance", body);
        deployment.sleep(random.millis(50, 5_000));
        var _ = deployment.admin().post(random.oneOf(deployment.members()), "rebalance/cancel", "{}");
    }

    private void postUntilAccepted(String command, String body) throws InterruptedException {
        for (int attempt = 1; !deployment.admin().post(random.oneOf(deployment.members(1)), command, body); attempt++) {
            if (attempt == ATTEMPTS_MAX) {
                throw new AssertionError("the cluster refuses " + command + " without a fault");
            }
            Thread.sleep(RETRY_INTERVAL);
        }
    }
}
