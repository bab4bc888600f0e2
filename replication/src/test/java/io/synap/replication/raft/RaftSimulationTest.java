package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.StorageEngine;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.replication.SeededTestRunner;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** -Dsynap.seeds=N runs more random histories. */
class RaftSimulationTest {
    private static final int SEEDS = TestEffort.of(13, 50);
    private static final int FLIPS = TestEffort.of(5, 20);

    @Test
    void membersConvergeAndNoClientVisibleWriteIsLost() {
        int[] totals = new int[3];
        SeededTestRunner.run(SEEDS, seed -> {
            try (RaftSimulation simulation = new RaftSimulation(seed)) {
                simulation.run();
                totals[0] += simulation.leaders;
                totals[1] += simulation.shown;
                totals[2] += simulation.compared;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        assertThat(totals[0]).as("leaders").isPositive();
        assertThat(totals[1]).as("answers").isPositive();
        assertThat(totals[2]).as("comparisons").isPositive();
    }

    @Test
    void consistencyCheckDetectsBitFlipInFollowerMemory() {
        int[] found = new int[1];
        SeededTestRunner.run(FLIPS, seed -> {
            try (RaftSimulation simulation = new RaftSimulation(seed)) {
                simulation.run();
                List<SimulatedMember> followers = simulation.followers();
                Set<Integer> changed = flipBit(followers.getFirst().engine());
                simulation.compareAll();
                assertThat(followers.getFirst().different).isEqualTo(changed);
                assertThat(followers.getLast().different).isEmpty();
                found[0] += followers.getFirst().different.size();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        assertThat(found[0]).as("differences").isPositive();
    }

    /** Flips a bit of a stored value and returns its shard, or an empty set if there is no value. */
    private static Set<Integer> flipBit(StorageEngine engine) {
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            long entry = engine.shard(shard).scanner().randomEntry(1, 0);
            if (entry != 0 && !KeyValueEntry.isLarge(entry) && KeyValueEntry.valueLength(entry) > 0) {
                RawMemory.putByte(
                        KeyValueEntry.value(entry), (byte) (RawMemory.getByte(KeyValueEntry.value(entry)) ^ 1));
                return Set.of(shard);
            }
        }
        return Set.of();
    }
}
