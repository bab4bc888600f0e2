package io.synap.server.cluster.rebalance;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.HashSlots;
import io.synap.server.cluster.rebalance.RebalancePlan.GroupShare;
import io.synap.server.cluster.rebalance.RebalancePlan.Move;
import io.synap.server.cluster.rebalance.ShardDistribution.Group;
import io.synap.server.cluster.rebalance.ShardDistribution.Shard;
import io.synap.server.testkit.TestSeed;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
import java.util.function.IntUnaryOperator;
import java.util.function.LongUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RebalancePlannerTest {
    private static final long MB = 1 << 20;
    private static final int LEVEL = 6;
    private static final int CASES = 100;

    private static List<Shard> shards(IntFunction<Shard> shard) {
        return IntStream.range(0, HashSlots.SHARDS).mapToObj(shard).toList();
    }

    private static List<Shard> shards(IntUnaryOperator group, IntToLongFunction bytes) {
        return shards(index -> new Shard(index, group.applyAsInt(index), bytes.applyAsLong(index), false, 0));
    }

    private static List<Group> groups(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(number -> new Group(number, LEVEL, 0, 0, 0))
                .toList();
    }

    private static RebalancePlan plan(List<Group> groups, List<Shard> shards, Integer... without) {
        return RebalancePlanner.plan(new ShardDistribution(groups, shards, false), List.of(without));
    }

    private static List<Shard> after(List<Shard> shards, RebalancePlan plan, LongUnaryOperator resize) {
        Map<Integer, Integer> targets = plan.moves().stream().collect(Collectors.toMap(Move::shard, Move::to));
        return shards.stream()
                .map(shard -> new Shard(
                        shard.index(),
                        targets.getOrDefault(shard.index(), shard.group()),
                        resize.applyAsLong(shard.bytes()),
                        shard.isPinned(),
                        0))
                .toList();
    }

    @Test
    void emptyClusterIsSplitIntoEqualContiguousShardRanges() {
        RebalancePlan plan = plan(groups(2), shards(_ -> 1, index -> index == 7 ? 20_000 : 0));
        assertThat(plan.moves())
                .extracting(Move::shard)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(32, 64).boxed().toList());
        assertThat(plan.obstacles()).isEmpty();
    }

    @Test
    void newShardGroupReceivesAnEqualShareOfShardsInTheFewestMoves() {
        for (long bytes : new long[] {0, MB}) {
            RebalancePlan plan = plan(groups(3), shards(index -> 1 + index / 32, _ -> bytes));
            assertThat(plan.moves()).hasSize(21).allMatch(move -> move.to() == 3);
        }
    }

    @Test
    void planBalancesBytesRatherThanShardCount() {
        RebalancePlan plan = plan(groups(2), shards(index -> 1 + index / 32, index -> index < 2 ? 31 * MB : MB));
        assertThat(plan.moves()).extracting(Move::shard).containsExactly(1);
        assertThat(plan.shares()).extracting(GroupShare::plannedBytes).containsExactly(61 * MB, 63 * MB);
    }

    @Test
    void shardHoldingNearlyAllDataStaysAndOtherShardsAreSpreadEvenly() {
        RebalancePlan plan = plan(groups(3), shards(_ -> 1, index -> index == 0 ? 1000 * MB : 10));
        assertThat(plan.moves()).noneMatch(move -> move.shard() == 0);
        assertThat(plan.shares()).extracting(GroupShare::plannedShards).containsExactly(22, 21, 21);
        assertThat(plan.obstacles()).isEmpty();
    }

    @Test
    void plannerSwapsTwoShardsIfNoSingleMoveReducesTheSizeImbalance() {
        long[] sizes = {5, 5, 3, 3};
        RebalancePlan plan =
                plan(groups(2), shards(index -> 1 + index / 2 % 2, index -> index < 4 ? sizes[index] * MB : 0));
        assertThat(plan.moves()).hasSize(2);
        assertThat(plan.shares()).extracting(GroupShare::plannedBytes).containsExactly(8 * MB, 8 * MB);
    }

    @Test
    void allShardsMoveOffLeavingGroup() {
        for (long bytes : new long[] {0, MB}) {
            RebalancePlan plan = plan(groups(3), shards(index -> index < 30 ? 1 : index < 34 ? 2 : 3, _ -> bytes), 2);
            assertThat(plan.moves()).hasSize(4).allMatch(move -> move.from() == 2);
            assertThat(plan.obstacles()).isEmpty();
        }
    }

    @Test
    void planLeavesShardsThatCannotMigrateInPlace() {
        RebalancePlan few = plan(groups(2), shards(index -> new Shard(index, 1, MB, index >= 10, 0)));
        assertThat(few.moves()).hasSize(10);
        assertThat(few.obstacles()).singleElement().asString().contains("group 1 has shards that cannot migrate");

        RebalancePlan enough = plan(groups(2), shards(index -> new Shard(index, 1, MB, index >= 40, 0)));
        assertThat(enough.moves()).hasSize(32);
        assertThat(enough.obstacles()).isEmpty();
    }

    @Test
    void planFillsAGroupToAtMost90PercentOfItsMemoryUnlessEvacuatingAnother() {
        List<Group> groups = List.of(new Group(1, LEVEL, 64 * MB, 0, 0), new Group(2, LEVEL, 0, 20 * MB + 1, 0));
        RebalancePlan plan = plan(groups, shards(_ -> 1, _ -> MB));
        assertThat(plan.moves()).hasSize(18);
        assertThat(plan.obstacles()).containsExactly("group 2 has no memory for further shards (memory.max)");
        assertThat(plan(groups, shards(_ -> 1, _ -> MB), 1).moves()).hasSize(20);
    }

    @Test
    void planWeighsDiskDataLessThanMemoryDataAndRespectsFreeDiskSpace() {
        List<Shard> shards = shards(index -> new Shard(index, 1 + index / 32, MB, false, index < 32 ? 32 * MB : 0));
        Group source = new Group(1, LEVEL, 0, 0, 0);
        RebalancePlan plan = plan(List.of(source, new Group(2, LEVEL, 0, 0, 1024 * MB)), shards);
        assertThat(plan.moves()).hasSize(11).allMatch(move -> move.bytes() == MB && move.diskBytes() == 32 * MB);
        assertThat(plan.shares().getLast().plannedDiskBytes()).isEqualTo(11 * 32 * MB);

        RebalancePlan full = plan(List.of(source, new Group(2, LEVEL, 0, 0, 100 * MB)), shards);
        assertThat(full.moves()).hasSize(2);
        assertThat(full.obstacles()).containsExactly("group 2 has no disk space for further history");
    }

    @Test
    void shardsMoveFromButNeverToGroupRunningOlderVersion() {
        List<Group> groups = List.of(new Group(1, LEVEL, 0, 0, 0), new Group(2, 3, 0, 0, 0));
        assertThat(plan(groups, shards(_ -> 2, _ -> MB)).moves()).hasSize(32);
        RebalancePlan plan = plan(groups, shards(_ -> 1, _ -> MB));
        assertThat(plan.moves()).isEmpty();
        assertThat(plan.obstacles()).containsExactly("group 2 does not have feature level 6; upgrade it");
    }

    static LongStream seeds() {
        long first = TestSeed.get();
        return LongStream.range(first, first + Long.getLong("synap.seeds", 1));
    }

    /** The largest shard has up to 55 times the size of the smallest. */
    @ParameterizedTest(name = "-Dsynap.seed={0}")
    @MethodSource("seeds")
    void groupsAreBalancedWithinTenPercentDespiteVeryUnevenShardSizes(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < CASES; round++) {
            List<Group> groups = groups(2 + random.nextInt(3));
            int filled = 1 + random.nextInt(groups.size());
            List<Shard> shards =
                    shards(_ -> 1 + random.nextInt(filled), _ -> (long) (MB * Math.exp(4 * random.nextDouble())));

            RebalancePlan plan = plan(groups, shards);

            String name = "seed " + seed + ", round " + round;
            LongSummaryStatistics sizes =
                    plan.shares().stream().mapToLong(GroupShare::plannedBytes).summaryStatistics();
            assertThat(sizes.getMin()).as(name).isGreaterThanOrEqualTo(sizes.getMax() / 10 * 9);
            long surplus = plan.shares().stream()
                    .mapToLong(each -> Math.max(0, each.bytes() - each.plannedBytes()))
                    .sum();
            assertThat(plan.moves().stream().mapToLong(Move::bytes).sum())
                    .as(name)
                    .isLessThanOrEqualTo(surplus + sizes.getSum() / 10);
            if (!plan.moves().isEmpty()) {
                List<Shard> drifted = after(shards, plan, bytes -> bytes + random.nextLong(bytes / 50));
                assertThat(plan(groups, drifted).moves()).as(name).isEmpty();
            }
        }
    }

    @ParameterizedTest(name = "-Dsynap.seed={0}")
    @MethodSource("seeds")
    void randomPlansSatisfyConstraintsAndNeedNoSecondRebalance(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < CASES; round++) {
            String name = "seed " + seed + ", round " + round;
            int count = 1 + random.nextInt(9);
            int bits = 1 + random.nextInt(34);
            List<Shard> shards = shards(index -> new Shard(
                    index,
                    1 + random.nextInt(1 + random.nextInt(count)),
                    random.nextLong(1L << random.nextInt(bits)),
                    random.nextInt(10) == 0,
                    0));
            boolean hasLimits = random.nextBoolean();
            List<Group> groups = IntStream.rangeClosed(1, count)
                    .mapToObj(number -> new Group(
                            number,
                            random.nextInt(8) == 0 ? 3 : LEVEL,
                            bytesOf(shards, number),
                            hasLimits ? random.nextLong(1L << bits) : 0,
                            0))
                    .toList();
            Integer[] without = IntStream.rangeClosed(2, count)
                    .filter(_ -> random.nextInt(5) == 0)
                    .boxed()
                    .toArray(Integer[]::new);

            RebalancePlan plan = plan(groups, shards, without);

            checkConstraints(name, groups, shards, List.of(without), plan);
            List<Shard> shuffled = new ArrayList<>(shards);
            Collections.shuffle(shuffled, random);
            assertThat(plan(groups.reversed(), shuffled, without)).as(name).isEqualTo(plan);
            // A shard that has left makes room for further ones.
            if (!hasLimits) {
                assertThat(plan(groups, after(shards, plan, bytes -> bytes), without)
                                .moves())
                        .as(name)
                        .isEmpty();
            }
        }
    }

    private static long bytesOf(List<Shard> shards, int group) {
        return shards.stream()
                .filter(shard -> shard.group() == group)
                .mapToLong(Shard::bytes)
                .sum();
    }

    private static void checkConstraints(
            String name, List<Group> groups, List<Shard> shards, List<Integer> without, RebalancePlan plan) {
        assertThat(plan.moves()).as(name).extracting(Move::shard).doesNotHaveDuplicates();
        long[] arrived = new long[groups.size() + 1];
        for (Move move : plan.moves()) {
            Group target = groups.get(move.to() - 1);
            arrived[move.to()] += move.bytes();
            assertThat(shards.get(move.shard()))
                    .as(name)
                    .isEqualTo(new Shard(move.shard(), move.from(), move.bytes(), false, 0));
            assertThat(move.to()).as(name).isNotEqualTo(move.from());
            assertThat(without).as(name).doesNotContain(move.to());
            assertThat(target.featureLevel())
                    .as(name)
                    .isGreaterThanOrEqualTo(groups.get(move.from() - 1).featureLevel());
            if (target.maxBytes() > 0) {
                assertThat(target.usedBytes() + arrived[move.to()]).as(name).isLessThanOrEqualTo(target.maxBytes());
            }
        }
        if (plan.shares().stream().anyMatch(each -> without.contains(each.group()) && each.plannedShards() > 0)) {
            assertThat(plan.obstacles()).as(name).isNotEmpty();
        }
    }
}
