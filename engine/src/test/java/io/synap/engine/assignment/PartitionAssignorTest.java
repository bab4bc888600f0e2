package io.synap.engine.assignment;

import static io.synap.engine.assignment.PartitionAssignor.NO_OWNER;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RandomTestSeed;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class PartitionAssignorTest {
    @Test
    void roundRobinRangeAndStickyProduceExpectedAssignments() {
        assertThat(fresh(Strategy.ROUND_ROBIN, 7, 3)).containsExactly(0, 1, 2, 0, 1, 2, 0);
        assertThat(fresh(Strategy.RANGE, 7, 3)).containsExactly(0, 0, 0, 1, 1, 2, 2);
        assertThat(fresh(Strategy.STICKY, 7, 3)).containsExactly(0, 0, 0, 1, 1, 2, 2);
        // A third member gets one partition from each of two; no other partition moves.
        assertThat(PartitionAssignor.assign(Strategy.STICKY, 3, new int[] {0, 1, 0, 1, 0, 1}))
                .containsExactly(0, 1, 0, 1, 2, 2);
        // The partitions of the third member go to the others.
        assertThat(PartitionAssignor.assign(Strategy.STICKY, 2, new int[] {0, 1, 0, 1, NO_OWNER, NO_OWNER}))
                .containsExactly(0, 1, 0, 1, 0, 1);
    }

    @Test
    void everyStrategyLeavesAllPartitionsUnassignedForAnEmptyConsumerGroup() {
        for (Strategy strategy : Strategy.values()) {
            assertThat(PartitionAssignor.assign(strategy, 0, new int[] {NO_OWNER, NO_OWNER}))
                    .containsExactly(NO_OWNER, NO_OWNER);
        }
    }

    @Test
    void everyPartitionHasOneOwnerAndPartitionCountsPerMemberDifferByAtMostOne() {
        SplittableRandom random = RandomTestSeed.random();
        for (int round = 0; round < 5_000; round++) {
            int members = random.nextInt(1, 12);
            int[] before = random(random, random.nextInt(1, 40), members);
            for (Strategy strategy : Strategy.values()) {
                int[] after = PartitionAssignor.assign(strategy, members, before);
                assertThat(after).hasSameSizeAs(before);
                assertBalanced(after, members);
                assertThat(PartitionAssignor.assign(strategy, members, before)).isEqualTo(after);
            }
        }
    }

    @Test
    void stickyStrategyMovesNoPartitionIfTheAssignmentIsAlreadyBalanced() {
        SplittableRandom random = RandomTestSeed.random();
        for (int round = 0; round < 2_000; round++) {
            int members = random.nextInt(1, 12);
            int[] after =
                    PartitionAssignor.assign(Strategy.STICKY, members, random(random, random.nextInt(1, 40), members));
            assertThat(PartitionAssignor.assign(Strategy.STICKY, members, after))
                    .isEqualTo(after);
        }
    }

    /** Compares the result with every possible balanced assignment, so only for few members and partitions. */
    @Test
    void stickyMovesTheMinimumNumberOfPartitions() {
        SplittableRandom random = RandomTestSeed.random();
        for (int round = 0; round < 300; round++) {
            int members = random.nextInt(1, 5);
            int[] before = random(random, random.nextInt(1, 7), members);
            int kept = kept(before, PartitionAssignor.assign(Strategy.STICKY, members, before));
            assertThat(kept)
                    .as("%d members, before %s", members, Arrays.toString(before))
                    .isEqualTo(mostKept(before, members, new int[before.length], 0));
        }
    }

    private static int mostKept(int[] before, int members, int[] after, int from) {
        if (from == after.length) {
            return isBalanced(after, members) ? kept(before, after) : -1;
        }
        int most = -1;
        for (int member = 0; member < members; member++) {
            after[from] = member;
            most = Math.max(most, mostKept(before, members, after, from + 1));
        }
        return most;
    }

    private static int kept(int[] before, int[] after) {
        int kept = 0;
        for (int partition = 0; partition < before.length; partition++) {
            kept += before[partition] == after[partition] ? 1 : 0;
        }
        return kept;
    }

    private static int[] fresh(Strategy strategy, int partitions, int members) {
        int[] before = new int[partitions];
        Arrays.fill(before, NO_OWNER);
        return PartitionAssignor.assign(strategy, members, before);
    }

    private static int[] random(SplittableRandom random, int partitions, int members) {
        return random.ints(partitions, NO_OWNER, members).toArray();
    }

    private static void assertBalanced(int[] owners, int members) {
        assertThat(Arrays.stream(owners).allMatch(owner -> owner >= 0 && owner < members))
                .isTrue();
        assertThat(isBalanced(owners, members)).isTrue();
    }

    private static boolean isBalanced(int[] owners, int members) {
        int[] counts = new int[members];
        for (int owner : owners) {
            counts[owner]++;
        }
        int least = Arrays.stream(counts).min().orElseThrow();
        return Arrays.stream(counts).max().orElseThrow() - least <= 1;
    }
}
