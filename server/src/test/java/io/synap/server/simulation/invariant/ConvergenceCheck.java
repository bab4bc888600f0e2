package io.synap.server.simulation.invariant;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.simulation.client.HttpConnection;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.fault.Deployment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Checks the states that a cluster must reach by itself after its faults have healed. Confined to one simulated thread. */
public final class ConvergenceCheck {
    /** This exceeds the idle timeouts of connections and of abandoned migrations. */
    private static final Duration TIMEOUT = Duration.ofSeconds(150);

    private static final long POLL_MILLIS_MIN = 250;
    private static final long POLL_MILLIS_MAX = 3_000;

    @FunctionalInterface
    private interface Condition {
        /** Describes what the member has not reached yet; null if it meets the condition. */
        @Nullable
        String findProblem(SimulatedNode node, ServerProbe member, ServerProbe leader);
    }

    private final Deployment deployment;

    public ConvergenceCheck(Deployment deployment) {
        this.deployment = deployment;
    }

    /** Waits until every member follows its leader and is ready, and no shard is frozen. */
    public void awaitRecovered() throws InterruptedException {
        await("the faults have healed", List.of(this::findUnavailability, (node, _, _) -> findUnreadiness(node)));
    }

    /** Waits until the members agree on data and shard owners, and hold nothing for clients. All clients must have closed. */
    public void awaitEqualAndIdle() throws InterruptedException {
        await(
                "the clients have closed",
                List.of(
                        this::findUnavailability,
                        (_, member, _) -> findOwnershipProblem(member),
                        (_, member, leader) -> findDifference(member, leader),
                        (_, member, _) -> findLeak(member),
                        (node, _, _) -> findUnreadiness(node)));
    }

    private void await(String since, List<Condition> conditions) throws InterruptedException {
        long deadline = deployment.simulator().now() + TIMEOUT.toNanos();
        long pollMillis = POLL_MILLIS_MIN;
        for (String problem = findProblem(conditions); problem != null; problem = findProblem(conditions)) {
            if (deployment.simulator().now() > deadline) {
                // An exception would close the cluster before its threads are dumped.
                deployment
                        .simulator()
                        .fail(new AssertionError(TIMEOUT.toSeconds() + " s after " + since + ", " + problem));
            }
            deployment.simulator().trace("simulation", "waiting, because " + problem);
            Thread.sleep(pollMillis);
            pollMillis = Math.min(2 * pollMillis, POLL_MILLIS_MAX);
        }
    }

    private @Nullable String findProblem(List<Condition> conditions) {
        for (Condition condition : conditions) {
            for (SimulatedNode node : deployment.members()) {
                ServerProbe member = ServerProbe.of(node);
                if (member == null) {
                    return node + " does not run: "
                            + Objects.requireNonNullElse(node.exitReason(), "it starts or stops");
                }
                SimulatedNode leader = deployment.cluster().leader(node.group());
                if (leader == null) {
                    return "group " + node.group() + " has no leader";
                }
                String problem = condition.findProblem(node, member, Objects.requireNonNull(ServerProbe.of(leader)));
                if (problem != null) {
                    return node + " " + problem;
                }
            }
        }
        return null;
    }

    private @Nullable String findUnavailability(SimulatedNode node, ServerProbe member, ServerProbe leader) {
        LeaderTracker.Server known = member.leaderTracker().leader();
        if (known == null || !leader.leaderTracker().isValidToken(known.token())) {
            return "does not follow the leader of group " + node.group();
        }
        return member.data().groups().isAnySuspended() ? "has a frozen shard" : null;
    }

    private @Nullable String findUnreadiness(SimulatedNode node) {
        HttpConnection.Response response = deployment.admin().get(node, "/health/ready");
        return response.status() == 200 ? null : "is not ready: " + response.body();
    }

    private @Nullable String findOwnershipProblem(ServerProbe member) {
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            ShardPlacement placement = member.shard(shard).placement();
            if (placement.state() == ShardPlacement.State.ARRIVING || placement.isSuperseded()) {
                return "keeps a copy of shard " + shard + ": " + placement;
            }
            List<Integer> servingGroups = servingGroups(shard);
            int owner = member.data().groups().owner(shard);
            if (!servingGroups.equals(List.of(owner))) {
                return "routes shard " + shard + " to group " + owner + ", but the groups " + servingGroups
                        + " serve it";
            }
        }
        return null;
    }

    private List<Integer> servingGroups(int shard) {
        return deployment.members().stream()
                .filter(node -> {
                    DataNode data = node.dataNode();
                    return data != null && data.engine().shard(shard).isServed();
                })
                .map(SimulatedNode::group)
                .distinct()
                .toList();
    }

    private static @Nullable String findDifference(ServerProbe member, ServerProbe leader) {
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            long sequence = member.shard(shard).sequence();
            long leaderSequence = leader.shard(shard).sequence();
            Long digest = member.digest(shard);
            if (sequence != leaderSequence || digest == null || !digest.equals(leader.digest(shard))) {
                return "differs in shard " + shard + " at sequence " + sequence + " from its leader at "
                        + leaderSequence;
            }
        }
        return null;
    }

    private static @Nullable String findLeak(ServerProbe member) {
        Map<String, Long> resources = member.clientResources();
        return resources.isEmpty() ? null : "still holds " + resources;
    }
}
