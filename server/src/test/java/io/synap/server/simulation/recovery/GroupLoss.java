package io.synap.server.simulation.recovery;

import io.synap.server.core.node.DataNode;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.fault.Deployment;
import io.synap.server.simulation.fault.RandomChoices;
import io.synap.server.simulation.invariant.SafetyInvariants;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.runtime.SimulatedProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The loss of one shard group, and the migrations and partitions that precede it. Confined to the simulation; used once. */
final class GroupLoss {
    private static final Duration CUTOVER_TIMEOUT = Duration.ofSeconds(10);

    private final Deployment deployment;
    private final ClusterOperator operator;
    private final NumberClients clients;
    private final RandomChoices random;
    private final int group;
    private final List<SimulatedNetwork.Handle> partitions = new ArrayList<>();
    private final List<Thread> requests = new ArrayList<>();

    GroupLoss(Deployment deployment, ClusterOperator operator, NumberClients clients, RandomChoices random, int group) {
        this.deployment = deployment;
        this.operator = operator;
        this.clients = clients;
        this.random = random;
        this.group = group;
    }

    /** Cuts a survivor off from the other members, so that it lacks their last writes and the names that they create. */
    void isolate(SimulatedNode survivor) throws InterruptedException {
        trace(survivor + " is isolated");
        List<SimulatedNode> others = deployment.members().stream()
                .filter(member -> !member.equals(survivor))
                .toList();
        partition(List.of(survivor), others);
        clients.stop();
        operator.await("another leader", () -> !survivor.isLeader() && operator.leaderData(group) != null);
        clients.addNames(shard -> operator.serves(group, shard));
        clients.prefer(others);
        clients.start();
        Thread.sleep(random.millis(1_000, 3_000));
    }

    /** Starts a migration in either direction. The loss follows at any of its steps, or after a cutover that the source never learns of. */
    void interruptMigration() throws InterruptedException {
        int shard = random.oneOf(clients.shardsInUse());
        int source = operator.serves(group, shard) ? group : operator.otherGroup(group);
        int target = operator.otherGroup(source);
        CountDownLatch cutover = watchCutover(target, shard);
        requests.add(SimulatedProcess.current().spawn("interrupted migration", () -> {
            var _ = operator.tryPost("move", "{'shard':" + shard + ",'group':" + target + "}");
        }));
        if (random.chance(0.4)) {
            Thread.sleep(random.millis(1, 100));
        } else if (cutover.await(CUTOVER_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
            trace("the groups are separated at the cutover of shard " + shard);
            partition(deployment.members(source), deployment.members(target));
            clients.prefer(deployment.members(target));
            Thread.sleep(random.millis(3_000, 7_000));
        }
    }

    private CountDownLatch watchCutover(int target, int shard) {
        CountDownLatch cutover = new CountDownLatch(1);
        DataNode data = operator.leaderData(target);
        if (data != null) {
            data.onRoleOrPlacementChange(shard, () -> {
                if (data.engine().shard(shard).isServed()) {
                    cutover.countDown();
                }
            });
        }
        return cutover;
    }

    private void partition(List<SimulatedNode> side, List<SimulatedNode> others) {
        for (SimulatedNode node : side) {
            for (SimulatedNode other : others) {
                partitions.add(deployment.network().block(node.host(), other.host(), _ -> true));
                partitions.add(deployment.network().block(other.host(), node.host(), _ -> true));
            }
        }
    }

    /** Cuts the power of all members, erases their disks except those of the survivors, and heals the partitions. */
    void strike(SafetyInvariants invariants, List<SimulatedNode> survivors) throws InterruptedException {
        trace("group " + group + " is lost, except for " + survivors);
        for (SimulatedNode member : deployment.members(group)) {
            member.crash(/* powerCut= */ true);
            if (!survivors.contains(member)) {
                member.disk().wipe();
            }
        }
        invariants.onGroupLost(group);
        clients.onGroupLost();
        partitions.forEach(SimulatedNetwork.Handle::close);
        clients.stop();
        for (Thread request : requests) {
            request.join();
        }
    }

    private void trace(String message) {
        deployment.simulator().trace("fault", message);
    }
}
