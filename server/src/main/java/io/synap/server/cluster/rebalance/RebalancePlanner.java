package io.synap.server.cluster.rebalance;

import io.synap.protocol.HashSlots;
import io.synap.server.cluster.rebalance.RebalancePlan.GroupShare;
import io.synap.server.cluster.rebalance.RebalancePlan.Move;
import io.synap.server.cluster.rebalance.RebalancePlan.MoveState;
import io.synap.server.cluster.rebalance.ShardDistribution.Group;
import io.synap.server.cluster.rebalance.ShardDistribution.Shard;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the migrations that give all shard groups about the same {@linkplain Shard#weight weight}. Deterministic;
 * confined to one thread.
 *
 * <ol>
 *   <li>The shards of the groups being drained go, largest first, to the group with the fewest bytes.
 *   <li>If the groups differ by more than {@link #START_SPREAD}, the planner greedily picks the move that most reduces
 *       the sum of their squared sizes, until they are within {@link #GOAL_SPREAD}. If no move helps, it swaps two
 *       shards. The hysteresis between the two limits keeps a small drift from causing migrations.
 *   <li>Almost empty shards are used to even out the shard counts, so that future data spreads evenly too. They do not
 *       count in the second step, so the two steps cannot undo each other.
 * </ol>
 *
 * <p>The plan is the difference between the initial and the final placement, so it moves a shard at most once. A target
 * must have memory and disk space for all its incoming shards regardless of its outgoing ones, so the moves can run in
 * any order.
 */
final class RebalancePlanner {

    /**
     * The spread above which balancing starts. The spread is the difference between the largest and the smallest group,
     * as a fraction of the largest.
     */
    private static final double START_SPREAD = 0.10;

    private static final double GOAL_SPREAD = 0.05;

    /**
     * The maximum weight of a moved shard, as a fraction of the difference between the two groups. Moving the whole
     * difference would only reverse the imbalance.
     */
    private static final double MOVE_FRACTION_MAX = 0.9;

    /**
     * A swap costs two migrations, so it must at least halve the load difference. That holds if its net weight is
     * between 1/4 and 3/4 of the difference.
     */
    private static final double SWAP_FRACTION_MIN = 0.25;

    /** Below this total weight, shard sizes do not predict future sizes, and all shards count as almost empty. */
    private static final long TOTAL_BYTES_MIN = 256 << 10;

    /** A shard is almost empty below this fraction of the mean. */
    private static final double ALMOST_EMPTY_FRACTION = 1.0 / 32;

    /**
     * A target is filled only to this fraction, which leaves headroom for writes. It does not apply to the shards of a
     * group being drained.
     */
    private static final double FILL_FRACTION_MAX = 0.9;

    private static final int STEPS_MAX = 1024;

    private final Map<Integer, Group> groups = new TreeMap<>();

    /** The groups that are not being drained. */
    private final List<Integer> targets;

    /** All shards, largest first. Ties go to the higher index, so that a group's hash slots stay contiguous. */
    private final List<Shard> shards;

    /** The shards that are not almost empty. Only they count towards a group's load. */
    private final List<Shard> largeShards;

    /** The planned group of each shard, by shard index. */
    private final int[] placement = new int[HashSlots.SHARDS];

    /**
     * Whether moves must respect pinned (unmovable) shards, the groups' feature levels, and their memory and disk
     * limits.
     */
    private final boolean isConstrained;

    private RebalancePlanner(ShardDistribution distribution, Collection<Integer> drainedGroups, boolean isConstrained) {
        this.isConstrained = isConstrained;
        distribution.groups().forEach(group -> groups.put(group.number(), group));
        targets = groups.keySet().stream()
                .filter(group -> !drainedGroups.contains(group))
                .toList();
        shards = distribution.shards().stream()
                .sorted(Comparator.comparingLong(Shard::weight)
                        .thenComparingInt(Shard::index)
                        .reversed())
                .toList();
        long total = shards.stream().mapToLong(Shard::weight).sum();
        largeShards = shards.stream()
                .filter(shard ->
                        total >= TOTAL_BYTES_MIN && shard.weight() >= ALMOST_EMPTY_FRACTION * total / HashSlots.SHARDS)
                .toList();
        shards.forEach(shard -> placement[shard.index()] = shard.group());
    }

    /**
     * Plans a rebalance. A second, unconstrained run finds the obstacles to a better balance.
     *
     * @param drainedGroups the groups that must end up with no shards
     */
    static RebalancePlan plan(ShardDistribution distribution, Collection<Integer> drainedGroups) {
        RebalancePlanner planner = new RebalancePlanner(distribution, drainedGroups, /* isConstrained= */ true);
        planner.computePlacement();
        RebalancePlanner unconstrained = new RebalancePlanner(distribution, drainedGroups, /* isConstrained= */ false);
        System.arraycopy(planner.placement, 0, unconstrained.placement, 0, HashSlots.SHARDS);
        unconstrained.computePlacement();
        return new RebalancePlan(planner.moves(), planner.shares(), planner.obstaclesTo(unconstrained));
    }

    private void computePlacement() {
        largeShards.forEach(shard -> moveIfGroupIsDraining(shard, Comparator.comparingLong(this::plannedLoad)));
        if (isUneven()) {
            int steps = 0;
            while (steps < STEPS_MAX && (applyBestMove() || applyBestSwap())) {
                steps++;
            }
        }
        List<Shard> smallShards = shards.stream()
                .filter(shard -> !largeShards.contains(shard))
                .sorted(Comparator.comparingInt(Shard::index).reversed())
                .toList();
        smallShards.forEach(shard -> moveIfGroupIsDraining(shard, Comparator.comparingInt(this::plannedShardCount)));
        int steps = 0;
        while (steps < STEPS_MAX && moveOneSmallShard(smallShards)) {
            steps++;
        }
    }

    /** Moves a shard out of a group being drained, to the first allowed target in this order. */
    private void moveIfGroupIsDraining(Shard shard, Comparator<Integer> order) {
        if (!targets.contains(plannedGroupOf(shard))) {
            targets.stream().filter(to -> canMove(shard, to)).min(order).ifPresent(to -> placement[shard.index()] = to);
        }
    }

    private boolean isUneven() {
        LongSummaryStatistics loads =
                targets.stream().mapToLong(this::plannedLoad).summaryStatistics();
        return !targets.isEmpty() && loads.getMax() - loads.getMin() > START_SPREAD * loads.getMax();
    }

    private boolean applyBestMove() {
        Shard best = null;
        int bestTarget = 0;
        double bestGain = 0;
        Map<Integer, Long> loads = plannedLoads();
        for (Shard shard : largeShards) {
            long sourceLoad = loads.getOrDefault(plannedGroupOf(shard), 0L);
            for (Map.Entry<Integer, Long> to : loads.entrySet()) {
                long difference = sourceLoad - to.getValue();
                // Moving weight w between groups whose loads differ by d lowers the sum of squares by 2w(d - w).
                double gain = (double) shard.weight() * (difference - shard.weight());
                if (difference > GOAL_SPREAD * sourceLoad
                        && shard.weight() <= MOVE_FRACTION_MAX * difference
                        && gain > bestGain
                        && canMove(shard, to.getKey())) {
                    best = shard;
                    bestTarget = to.getKey();
                    bestGain = gain;
                }
            }
        }
        if (best != null) {
            placement[best.index()] = bestTarget;
        }
        return best != null;
    }

    private boolean applyBestSwap() {
        List<Shard> best = List.of();
        double bestGain = 0;
        Map<Integer, Long> loads = plannedLoads();
        for (Shard larger : largeShards) {
            long sourceLoad = loads.getOrDefault(plannedGroupOf(larger), 0L);
            for (Shard smaller : largeShards) {
                long difference = sourceLoad - loads.getOrDefault(plannedGroupOf(smaller), sourceLoad);
                // A swap acts like a move of the difference between the two weights, so the same gain formula applies.
                long netWeight = larger.weight() - smaller.weight();
                double gain = (double) netWeight * (difference - netWeight);
                if (difference > GOAL_SPREAD * sourceLoad
                        && Math.min(netWeight, difference - netWeight) >= SWAP_FRACTION_MIN * difference
                        && gain > bestGain
                        && canMove(larger, plannedGroupOf(smaller))
                        && canMove(smaller, plannedGroupOf(larger))) {
                    best = List.of(larger, smaller);
                    bestGain = gain;
                }
            }
        }
        if (best.isEmpty()) {
            return false;
        }
        int first = plannedGroupOf(best.getFirst());
        placement[best.getFirst().index()] = plannedGroupOf(best.getLast());
        placement[best.getLast().index()] = first;
        return true;
    }

    /**
     * Moves one small shard to a group with fewer shards, and returns whether it did. An overloaded group gets only
     * empty shards, because others would move back as soon as they count as large.
     */
    private boolean moveOneSmallShard(List<Shard> smallShards) {
        long lowestLoad = targets.stream().mapToLong(this::plannedLoad).min().orElse(0);
        List<Integer> byCount = targets.stream()
                .sorted(Comparator.comparingInt(this::plannedShardCount))
                .toList();
        for (int to : byCount) {
            boolean isOverloaded = plannedLoad(to) - lowestLoad > GOAL_SPREAD * plannedLoad(to);
            for (int from : byCount.reversed()) {
                if (plannedShardCount(from) - plannedShardCount(to) <= 1) {
                    break;
                }
                for (Shard shard : smallShards) {
                    if (plannedGroupOf(shard) == from && !(isOverloaded && shard.weight() > 0) && canMove(shard, to)) {
                        placement[shard.index()] = to;
                        return true;
                    }
                }
            }
        }
        return false;
    }

    private boolean canMove(Shard shard, int to) {
        return !isConstrained || findObstacle(shard, to) == null;
    }

    /** Returns why the shard cannot move to the group, or null if it can. */
    private @Nullable String findObstacle(Shard shard, int to) {
        if (to == shard.group()) {
            return null;
        }
        if (shard.isPinned()) {
            return "group " + shard.group() + " has shards that cannot migrate; './synap cluster move' tells why";
        }
        Group target = group(to);
        int level = group(shard.group()).featureLevel();
        if (target.featureLevel() < level) {
            return "group " + to + " does not have feature level " + level + "; upgrade it";
        }
        Predicate<Shard> isIncoming = other -> plannedGroupOf(other) == to && other.group() != to;
        long incomingBytes = sum(shards, isIncoming, Shard::bytes);
        double fraction = targets.contains(shard.group()) ? FILL_FRACTION_MAX : 1;
        if (target.maxBytes() > 0
                && target.usedBytes() + incomingBytes + shard.bytes() > fraction * target.maxBytes()) {
            return "group " + to + " has no memory for further shards (memory.max)";
        }
        if (shard.diskBytes() > 0
                && sum(shards, isIncoming, Shard::diskBytes) + shard.diskBytes() > fraction * target.spareDiskBytes()) {
            return "group " + to + " has no disk space for further history";
        }
        return null;
    }

    /**
     * Returns the constraints that prevent the unconstrained placement. Almost empty shards count only if there are no
     * large shards, or if their group is being drained.
     */
    private List<String> obstaclesTo(RebalancePlanner unconstrained) {
        TreeSet<String> obstacles = new TreeSet<>();
        for (Shard shard : shards) {
            boolean isDraining = !targets.contains(plannedGroupOf(shard));
            if (targets.isEmpty()) {
                obstacles.add("no group is left for the shards");
            } else if (unconstrained.plannedGroupOf(shard) != plannedGroupOf(shard)
                    && (isDraining || largeShards.isEmpty() || largeShards.contains(shard))) {
                Stream.ofNullable(findObstacle(shard, unconstrained.plannedGroupOf(shard)))
                        .forEach(obstacles::add);
            }
        }
        return List.copyOf(obstacles);
    }

    private List<Move> moves() {
        return shards.stream()
                .filter(shard -> plannedGroupOf(shard) != shard.group())
                .map(shard -> new Move(
                        shard.index(),
                        shard.group(),
                        plannedGroupOf(shard),
                        shard.bytes(),
                        MoveState.PENDING,
                        "",
                        shard.diskBytes()))
                .toList();
    }

    /** Returns each group's shard count, memory bytes and disk bytes, before and after the plan. */
    private List<GroupShare> shares() {
        return groups.keySet().stream()
                .map(group -> new GroupShare(
                        group,
                        count(shard -> shard.group() == group),
                        sum(shards, shard -> shard.group() == group, Shard::bytes),
                        plannedShardCount(group),
                        sum(shards, shard -> plannedGroupOf(shard) == group, Shard::bytes),
                        sum(shards, shard -> shard.group() == group, Shard::diskBytes),
                        sum(shards, shard -> plannedGroupOf(shard) == group, Shard::diskBytes)))
                .toList();
    }

    private Group group(int number) {
        return Objects.requireNonNull(groups.get(number));
    }

    /**
     * Returns the shard's group in the plan so far. In contrast, {@code shard.group()} is its group before the
     * rebalance.
     */
    private int plannedGroupOf(Shard shard) {
        return placement[shard.index()];
    }

    /** Returns the load of each target group. */
    private Map<Integer, Long> plannedLoads() {
        Map<Integer, Long> loads = new TreeMap<>();
        targets.forEach(group -> loads.put(group, plannedLoad(group)));
        return loads;
    }

    /** Returns the total weight of the large shards that are planned for a group. */
    private long plannedLoad(int group) {
        return sum(largeShards, shard -> plannedGroupOf(shard) == group, Shard::weight);
    }

    private int plannedShardCount(int group) {
        return count(shard -> plannedGroupOf(shard) == group);
    }

    private int count(Predicate<Shard> filter) {
        return (int) shards.stream().filter(filter).count();
    }

    private static long sum(List<Shard> candidates, Predicate<Shard> filter, ToLongFunction<Shard> size) {
        return candidates.stream().filter(filter).mapToLong(size).sum();
    }
}
