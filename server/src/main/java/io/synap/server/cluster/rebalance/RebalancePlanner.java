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
 * Chooses the migrations after which the shard groups have about the same {@linkplain Shard#weight weight}. Deterministic; confined to one thread.
 *
 * <ol>
 *   <li>The groups that leave give their shards, largest first, to the group with the fewest bytes.
 *   <li>If the groups differ by more than {@link #START_SPREAD}, the planner repeats the move that reduces the sum of their squared
 *       sizes most, until they are within {@link #GOAL_SPREAD}. If no move helps, it swaps two shards. The gap between the two limits
 *       keeps a small drift from causing migrations.
 *   <li>Shards that are almost empty even out the number of shards, so that later data spreads too. They do not count in the second
 *       step, so the two steps cannot undo each other.
 * </ol>
 *
 * <p>The plan is the difference between the first and the last placement, so it moves a shard at most once. A target needs memory and disk for
 * all that it gets, whatever it gives away, so the moves can run in any order.
 */
final class RebalancePlanner {

    /** The difference between the largest and the smallest group, as a fraction of the largest. */
    private static final double START_SPREAD = 0.10;

    private static final double GOAL_SPREAD = 0.05;

    /** A move of the whole difference would only reverse it. */
    private static final double MOVE_FRACTION_MAX = 0.9;

    /** A swap costs two migrations, so it must halve the difference. */
    private static final double SWAP_FRACTION_MIN = 0.25;

    /** With less data, the sizes say nothing about later ones, and all shards count as almost empty. */
    private static final long TOTAL_BYTES_MIN = 256 << 10;

    /** A shard is almost empty below this fraction of the mean. */
    private static final double ALMOST_EMPTY = 1.0 / 32;

    /** A target keeps room for writes, unless the shard's group leaves. */
    private static final double FILL_FRACTION_MAX = 0.9;

    private static final int STEPS_MAX = 1024;

    private final Map<Integer, Group> groups = new TreeMap<>();

    /** The groups that stay. */
    private final List<Integer> targets;

    /** Largest first. Among equal ones the last, so that the slots of a group stay together. */
    private final List<Shard> shards;

    /** The shards that count in the second step. */
    private final List<Shard> large;

    private final int[] placement = new int[HashSlots.SHARDS];

    /** Whether pins, feature levels and the limits of memory and disk apply. */
    private final boolean isConstrained;

    private RebalancePlanner(ShardDistribution distribution, Collection<Integer> without, boolean isConstrained) {
        this.isConstrained = isConstrained;
        distribution.groups().forEach(each -> groups.put(each.number(), each));
        targets =
                groups.keySet().stream().filter(each -> !without.contains(each)).toList();
        shards = distribution.shards().stream()
                .sorted(Comparator.comparingLong(Shard::weight)
                        .thenComparingInt(Shard::index)
                        .reversed())
                .toList();
        long total = shards.stream().mapToLong(Shard::weight).sum();
        large = shards.stream()
                .filter(each -> total >= TOTAL_BYTES_MIN && each.weight() >= ALMOST_EMPTY * total / HashSlots.SHARDS)
                .toList();
        shards.forEach(each -> placement[each.index()] = each.group());
    }

    /** @param without the groups that shall have no shards */
    static RebalancePlan plan(ShardDistribution distribution, Collection<Integer> without) {
        RebalancePlanner planner = new RebalancePlanner(distribution, without, true);
        planner.place();
        RebalancePlanner ideal = new RebalancePlanner(distribution, without, false);
        System.arraycopy(planner.placement, 0, ideal.placement, 0, HashSlots.SHARDS);
        ideal.place();
        return new RebalancePlan(planner.moves(), planner.shares(), planner.obstaclesTo(ideal));
    }

    private void place() {
        large.forEach(shard -> drain(shard, Comparator.comparingLong(this::load)));
        if (isUneven()) {
            int steps = 0;
            while (steps < STEPS_MAX && (moveBest() || swapBest())) {
                steps++;
            }
        }
        List<Shard> small = shards.stream()
                .filter(each -> !large.contains(each))
                .sorted(Comparator.comparingInt(Shard::index).reversed())
                .toList();
        small.forEach(shard -> drain(shard, Comparator.comparingInt(this::shardCount)));
        int steps = 0;
        while (steps < STEPS_MAX && evenOutCount(small)) {
            steps++;
        }
    }

    private void drain(Shard shard, Comparator<Integer> order) {
        if (!targets.contains(groupOf(shard))) {
            targets.stream().filter(to -> canMove(shard, to)).min(order).ifPresent(to -> placement[shard.index()] = to);
        }
    }

    private boolean isUneven() {
        LongSummaryStatistics loads = targets.stream().mapToLong(this::load).summaryStatistics();
        return !targets.isEmpty() && loads.getMax() - loads.getMin() > START_SPREAD * loads.getMax();
    }

    private boolean moveBest() {
        Shard best = null;
        int bestTarget = 0;
        double bestGain = 0;
        Map<Integer, Long> loads = loads();
        for (Shard shard : large) {
            long from = loads.getOrDefault(groupOf(shard), 0L);
            for (Map.Entry<Integer, Long> to : loads.entrySet()) {
                long difference = from - to.getValue();
                double gain = (double) shard.weight() * (difference - shard.weight());
                if (difference > GOAL_SPREAD * from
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

    private boolean swapBest() {
        List<Shard> best = List.of();
        double bestGain = 0;
        Map<Integer, Long> loads = loads();
        for (Shard larger : large) {
            long from = loads.getOrDefault(groupOf(larger), 0L);
            for (Shard smaller : large) {
                long difference = from - loads.getOrDefault(groupOf(smaller), from);
                long bytes = larger.weight() - smaller.weight();
                double gain = (double) bytes * (difference - bytes);
                if (difference > GOAL_SPREAD * from
                        && Math.min(bytes, difference - bytes) >= SWAP_FRACTION_MIN * difference
                        && gain > bestGain
                        && canMove(larger, groupOf(smaller))
                        && canMove(smaller, groupOf(larger))) {
                    best = List.of(larger, smaller);
                    bestGain = gain;
                }
            }
        }
        if (best.isEmpty()) {
            return false;
        }
        int first = groupOf(best.getFirst());
        placement[best.getFirst().index()] = groupOf(best.getLast());
        placement[best.getLast().index()] = first;
        return true;
    }

    /** A group with too many bytes gets only empty shards: others would return as soon as they count as large. */
    private boolean evenOutCount(List<Shard> small) {
        long lowest = targets.stream().mapToLong(this::load).min().orElse(0);
        List<Integer> byCount = targets.stream()
                .sorted(Comparator.comparingInt(this::shardCount))
                .toList();
        for (int to : byCount) {
            boolean isFull = load(to) - lowest > GOAL_SPREAD * load(to);
            for (int from : byCount.reversed()) {
                if (shardCount(from) - shardCount(to) <= 1) {
                    break;
                }
                for (Shard shard : small) {
                    if (groupOf(shard) == from && !(isFull && shard.weight() > 0) && canMove(shard, to)) {
                        placement[shard.index()] = to;
                        return true;
                    }
                }
            }
        }
        return false;
    }

    private boolean canMove(Shard shard, int to) {
        return !isConstrained || obstacle(shard, to) == null;
    }

    /** Null if the shard can be in that group. */
    private @Nullable String obstacle(Shard shard, int to) {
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
        Predicate<Shard> arrives = each -> groupOf(each) == to && each.group() != to;
        long arriving = sum(shards, arrives, Shard::bytes);
        double fraction = targets.contains(shard.group()) ? FILL_FRACTION_MAX : 1;
        if (target.maxBytes() > 0 && target.usedBytes() + arriving + shard.bytes() > fraction * target.maxBytes()) {
            return "group " + to + " has no memory for further shards (memory.max)";
        }
        if (shard.diskBytes() > 0
                && sum(shards, arrives, Shard::diskBytes) + shard.diskBytes() > fraction * target.spareDiskBytes()) {
            return "group " + to + " has no disk space for further history";
        }
        return null;
    }

    /** Almost empty shards that cannot move matter only if there are no others, or their group leaves. */
    private List<String> obstaclesTo(RebalancePlanner ideal) {
        TreeSet<String> obstacles = new TreeSet<>();
        for (Shard shard : shards) {
            boolean leaves = !targets.contains(groupOf(shard));
            if (targets.isEmpty()) {
                obstacles.add("no group is left for the shards");
            } else if (ideal.groupOf(shard) != groupOf(shard) && (leaves || large.isEmpty() || large.contains(shard))) {
                Stream.ofNullable(obstacle(shard, ideal.groupOf(shard))).forEach(obstacles::add);
            }
        }
        return List.copyOf(obstacles);
    }

    private List<Move> moves() {
        return shards.stream()
                .filter(each -> groupOf(each) != each.group())
                .map(each -> new Move(
                        each.index(),
                        each.group(),
                        groupOf(each),
                        each.bytes(),
                        MoveState.PENDING,
                        "",
                        each.diskBytes()))
                .toList();
    }

    private List<GroupShare> shares() {
        return groups.keySet().stream()
                .map(group -> new GroupShare(
                        group,
                        count(each -> each.group() == group),
                        sum(shards, each -> each.group() == group, Shard::bytes),
                        shardCount(group),
                        sum(shards, each -> groupOf(each) == group, Shard::bytes),
                        sum(shards, each -> each.group() == group, Shard::diskBytes),
                        sum(shards, each -> groupOf(each) == group, Shard::diskBytes)))
                .toList();
    }

    private Group group(int number) {
        return Objects.requireNonNull(groups.get(number));
    }

    private int groupOf(Shard shard) {
        return placement[shard.index()];
    }

    /** Those of the groups that stay. */
    private Map<Integer, Long> loads() {
        Map<Integer, Long> loads = new TreeMap<>();
        targets.forEach(group -> loads.put(group, load(group)));
        return loads;
    }

    private long load(int group) {
        return sum(large, each -> groupOf(each) == group, Shard::weight);
    }

    private int shardCount(int group) {
        return count(each -> groupOf(each) == group);
    }

    private int count(Predicate<Shard> filter) {
        return (int) shards.stream().filter(filter).count();
    }

    private static long sum(List<Shard> all, Predicate<Shard> filter, ToLongFunction<Shard> size) {
        return all.stream().filter(filter).mapToLong(size).sum();
    }
}
