package io.synap.server.cluster.rebalance;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.rebalance.Rebalance.State;
import io.synap.server.cluster.rebalance.RebalancePlan.GroupShare;
import io.synap.server.cluster.rebalance.RebalancePlan.Move;
import io.synap.server.cluster.rebalance.RebalancePlan.MoveState;
import io.synap.server.cluster.rebalance.RebalanceRpcs.StartRebalanceRequest;
import io.synap.server.cluster.sharding.ShardGroupAdmin;
import io.synap.server.cluster.sharding.ShardGroupAdmin.GroupOverview;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.cluster.sharding.ShardSizeReport;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs rebalances on the leader of group 1, one migration at a time. Thread-safe.
 *
 * <p>Each step starts from the {@linkplain RebalanceStore stored state} and can be repeated, so the next leader continues after a
 * failover. A rebalance without pending moves is planned again from measured sizes, and is done when that plan is empty. A failed move
 * and a joining group therefore only drop the pending moves.
 */
public final class RebalanceCoordinator {

    private static final Logger LOG = LoggerFactory.getLogger(RebalanceCoordinator.class);
    private static final long INTERVAL_MILLIS = 500;

    /** Bounds a rebalance whose shard sizes keep changing. */
    private static final int MOVES_MAX = 4 * HashSlots.SHARDS;

    private final DataNode node;
    private final ShardGroupTopology topology;
    private final ShardGroupRpcClient rpc;
    private final ShardGroupAdmin admin;
    private final boolean isAutomatic;
    private final Semaphore changeSignal = new Semaphore(0);
    private final RebalanceStore store;

    // Confined to the coordinator thread.

    /** The groups that are known to have had shards. */
    private final Set<Integer> groupsThatHadShards = new HashSet<>();

    /** The move that has failed once while all groups were available. */
    private @Nullable Move moveFailedOnce;

    private RebalanceCoordinator(ShardGroupRpcClient rpc, ShardGroupAdmin admin, boolean isAutomatic) {
        this.node = rpc.node();
        this.topology = node.groups();
        this.rpc = rpc;
        this.admin = admin;
        this.isAutomatic = isAutomatic;
        this.store = new RebalanceStore(node.records(), changeSignal::release);
    }

    /**
     * Starts this member's coordinator, and returns its metrics. The coordinator stops with the RPC server.
     *
     * @param isAutomatic whether a joining group triggers a rebalance
     */
    public static MetricSource start(ShardGroupRpcClient rpc, ShardGroupAdmin admin, boolean isAutomatic) {
        RebalanceCoordinator coordinator = new RebalanceCoordinator(rpc, admin, isAutomatic);
        rpc.registerHandler(RebalanceRpcs.START, coordinator::handleStart);
        rpc.registerHandler(RebalanceRpcs.STATUS, _ -> coordinator.respondAfterCommit(coordinator.store.get()));
        rpc.registerHandler(
                RebalanceRpcs.CANCEL,
                _ -> coordinator.respondAfterCommit(
                        coordinator.store.change(last -> last.isRunning() ? last.withState(State.CANCELLED) : last)));
        var _ = rpc.tryRunInBackground(coordinator::run);
        return new RebalanceMetrics(coordinator.store, coordinator.topology);
    }

    /**
     * Plans and starts a rebalance. A running rebalance continues if it has the same groups, and is replaced otherwise.
     */
    private Rebalance handleStart(StartRebalanceRequest request) throws IOException, InterruptedException {
        List<Integer> drainedGroups =
                request.drainedGroups().stream().distinct().sorted().toList();
        List<Integer> groupNumbers = allGroups();
        if (!groupNumbers.containsAll(drainedGroups) || drainedGroups.containsAll(groupNumbers)) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT, "without names some of the groups " + groupNumbers + ", but not all");
        }
        ShardDistribution distribution;
        try {
            distribution = fetchDistribution(groupNumbers, Set.of());
        } catch (IOException e) {
            throw new SynapException(ErrorCode.CLUSTER_REFUSED, e.getMessage() + "; nothing was moved");
        }
        RebalancePlan plan = RebalancePlanner.plan(distribution, drainedGroups);
        if (request.isDryRun()) {
            return respondAfterCommit(
                    new Rebalance(0, State.PLANNED, /* isAutomatic= */ false, groupNumbers, drainedGroups, plan, ""));
        }
        State state = plan.moves().isEmpty() && !distribution.isMigrating() ? State.DONE : State.RUNNING;
        // without() lists the groups to drain, and the empty string means that the rebalance waits for nothing.
        return respondAfterCommit(store.change(last -> last.isRunning()
                        && last.groups().equals(groupNumbers)
                        && last.without().equals(drainedGroups)
                ? last
                : new Rebalance(nextId(last), state, /* isAutomatic= */ false, groupNumbers, drainedGroups, plan, "")));
    }

    /** A restore can have lost later rebalances, which clients still follow by their ids. */
    private long nextId(Rebalance last) {
        return Math.max(last.id(), topology.highestIncarnation()) + 1;
    }

    private Rebalance respondAfterCommit(Rebalance rebalance) throws IOException, InterruptedException {
        rpc.awaitCommitted();
        return rebalance;
    }

    private void run() throws InterruptedException {
        while (!rpc.isClosed()) {
            var _ = changeSignal.tryAcquire(INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
            var _ = changeSignal.drainPermits();
            try {
                if (isActiveCoordinator()) {
                    step();
                }
            } catch (IOException | RuntimeException e) {
                node.scheduler().reportIfUnexpected("synap-rebalance", e);
                if (isActiveCoordinator()) {
                    LOG.warn("a rebalance step failed and will be retried: {}", e.toString());
                }
                LOG.debug("a step of the rebalance has failed", e);
            }
        }
    }

    private boolean isActiveCoordinator() {
        return node.role() == ReplicationRole.PRIMARY
                && topology.ownGroup() == ShardGroupTopology.FIRST
                && !rpc.isClosed();
    }

    private void step() throws IOException, InterruptedException {
        List<Integer> joined = isAutomatic ? findNewlyJoinedGroups() : List.of();
        if (!joined.isEmpty()) {
            LOG.info("the groups {} have joined, so the shards are rebalanced", joined);
            var _ = store.change(last -> withJoinedGroups(last, joined));
        }
        // Check the cached state first, so that an idle coordinator need not read the stored record.
        if (!store.cached().isRunning()) {
            return;
        }
        Rebalance rebalance = store.get();
        if (!rebalance.isRunning()) {
            return;
        }
        List<Integer> remaining =
                rebalance.groups().stream().filter(allGroups()::contains).toList();
        List<Move> pending = rebalance.plan().moves(MoveState.PENDING);
        if (!remaining.equals(rebalance.groups())) {
            updateIfRunning(rebalance, current -> current.withGroups(remaining));
        } else if (pending.isEmpty()) {
            replanOrFinish(rebalance);
        } else {
            migrate(rebalance, pending.getFirst());
        }
    }

    /** The groups that have never had a shard, can take some, and have not been part of the last rebalance. */
    private List<Integer> findNewlyJoinedGroups() throws InterruptedException {
        List<Integer> joined = new ArrayList<>();
        for (int group : topology.otherGroups()) {
            if (store.cached().groups().contains(group)
                    || groupsThatHadShards.contains(group)
                    || topology.leader(group) == null
                    || !topology.supportsLevel(group, node.featureLevel().get())) {
                continue;
            }
            try {
                if (ShardSizeReport.fetch(rpc, group).isUnused()) {
                    joined.add(group);
                } else {
                    groupsThatHadShards.add(group);
                }
            } catch (IOException e) {
                LOG.debug("group {} is asked again whether it has had shards", group, e);
            }
        }
        return joined;
    }

    /**
     * Adds the joined groups to the running rebalance, or starts one. Groups that the last rebalance drained stay
     * empty, unless it was cancelled.
     */
    private Rebalance withJoinedGroups(Rebalance last, List<Integer> joined) {
        Rebalance next = last.isRunning()
                ? last
                : new Rebalance(
                        nextId(last),
                        State.RUNNING,
                        /* isAutomatic= */ true,
                        last.groups(),
                        last.state() == State.CANCELLED ? List.of() : last.without(),
                        RebalancePlan.EMPTY,
                        "");
        return next.withGroups(allGroups().stream()
                .filter(group -> joined.contains(group)
                        || last.groups().contains(group)
                        || group == topology.ownGroup()
                        || topology.shardsOf(group) != 0)
                .toList());
    }

    private void replanOrFinish(Rebalance rebalance) throws IOException, InterruptedException {
        ShardDistribution distribution = measureOrRecordBlocker(rebalance);
        if (distribution == null) {
            return;
        }
        RebalancePlan plan = RebalancePlanner.plan(distribution, rebalance.without());
        if (plan.moves().isEmpty()) {
            updateIfRunning(rebalance, current -> current.replanned(plan).withState(State.DONE));
            LOG.info(
                    "rebalance {} is done; the groups {} have {} bytes",
                    rebalance.id(),
                    rebalance.groups(),
                    plan.shares().stream().map(GroupShare::bytes).toList());
            plan.obstacles().forEach(obstacle -> LOG.warn("the groups stay uneven: {}", obstacle));
        } else if (rebalance.plan().moves().size() < MOVES_MAX) {
            updateIfRunning(rebalance, current -> current.replanned(plan));
        } else {
            RebalancePlan emptyPlan = new RebalancePlan(
                    List.of(), plan.shares(), List.of("the sizes of the shards change faster than they migrate"));
            updateIfRunning(rebalance, current -> current.replanned(emptyPlan).withState(State.DONE));
        }
    }

    private void migrate(Rebalance rebalance, Move move) throws IOException, InterruptedException {
        try {
            var _ = admin.migrateShard(move.shard(), move.to());
        } catch (IOException | SynapException e) {
            retryOrFailMove(rebalance, move, String.valueOf(e.getMessage()));
            return;
        }
        moveFailedOnce = null;
        // Record the move even if the rebalance was cancelled meanwhile.
        var _ = store.change(
                current -> current.id() == rebalance.id() ? current.withMoveEnded(move, MoveState.DONE, "") : current);
    }

    /**
     * Marks a move as failed after its second failure. A failure does not count while a group is unavailable or another
     * migration is running.
     */
    private void retryOrFailMove(Rebalance rebalance, Move move, String reason)
            throws IOException, InterruptedException {
        if (!isActiveCoordinator() || measureOrRecordBlocker(rebalance) == null) {
            moveFailedOnce = null;
        } else if (!move.equals(moveFailedOnce)) {
            moveFailedOnce = move;
        } else {
            moveFailedOnce = null;
            LOG.warn("the rebalance leaves shard {} in group {}: {}", move.shard(), move.from(), reason);
            // Drop the pending moves too, so that the next step plans again without this shard.
            updateIfRunning(
                    rebalance,
                    current -> current.withMoveEnded(move, MoveState.FAILED, reason)
                            .unplanned());
        }
    }

    /**
     * Measures the shard sizes. While a group is unavailable or a shard is migrating, it records that reason in the
     * rebalance and returns null.
     */
    private @Nullable ShardDistribution measureOrRecordBlocker(Rebalance rebalance)
            throws IOException, InterruptedException {
        String reason;
        try {
            ShardDistribution distribution = fetchDistribution(rebalance.groups(), rebalance.failedShards());
            if (!distribution.isMigrating()) {
                return distribution;
            }
            reason = "a shard is still migrating";
        } catch (IOException e) {
            reason = String.valueOf(e.getMessage());
        }
        String waitsFor = reason;
        updateIfRunning(rebalance, current -> current.waitingFor(waitsFor));
        return null;
    }

    private ShardDistribution fetchDistribution(List<Integer> groupNumbers, Set<Integer> failedShards)
            throws IOException, InterruptedException {
        List<GroupOverview> overviews = admin.fetchGroupOverviews().stream()
                .filter(overview -> groupNumbers.contains(overview.number()))
                .toList();
        return ShardDistribution.fetch(rpc, overviews, failedShards);
    }

    /** Updates the stored rebalance, unless it was cancelled or replaced meanwhile. */
    private void updateIfRunning(Rebalance rebalance, UnaryOperator<Rebalance> change)
            throws IOException, InterruptedException {
        var _ = store.change(
                current -> current.id() == rebalance.id() && current.isRunning() ? change.apply(current) : current);
    }

    private List<Integer> allGroups() {
        return Stream.concat(Stream.of(topology.ownGroup()), topology.otherGroups().stream())
                .sorted()
                .toList();
    }
}
