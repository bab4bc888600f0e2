package io.synap.replication.history;

import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.state.StateMachine;
import java.util.Arrays;
import java.util.function.IntToLongFunction;
import java.util.function.LongBinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** One sequence for each shard: a position in a history. Immutable. */
public final class ShardSequenceVector {
    public static final ShardSequenceVector ZERO = new ShardSequenceVector(new long[HashSlots.SHARDS]);

    private final long[] sequences;

    private ShardSequenceVector(long[] sequences) {
        this.sequences = sequences;
    }

    public static ShardSequenceVector of(long[] sequences) {
        if (sequences.length != HashSlots.SHARDS) {
            throw new IllegalArgumentException("the number of sequences differs from the number of shards");
        }
        return new ShardSequenceVector(sequences.clone());
    }

    /** Creates a vector by reading each shard separately, so the result is not an atomic snapshot. */
    public static ShardSequenceVector of(IntToLongFunction sequenceOfShard) {
        long[] sequences = new long[HashSlots.SHARDS];
        Arrays.setAll(sequences, sequenceOfShard);
        return new ShardSequenceVector(sequences);
    }

    /** Parses the format of {@link #toString}. */
    public static ShardSequenceVector parse(String text) {
        return of(Arrays.stream(text.split(",", -1)).mapToLong(Long::parseLong).toArray());
    }

    public long get(int shard) {
        return sequences[shard];
    }

    public long[] toArray() {
        return sequences.clone();
    }

    /** Returns the applied sequences of a state machine, without waiting for shards that are locked for a long time. */
    public static ShardSequenceVector applied(StateMachine machine) {
        return of(machine::sequenceForMetrics);
    }

    /**
     * The number of operations up to this position, modulo 2^32 in each shard. Equal positions have equal totals; for the
     * distance of two positions, use {@link #countUntil}. A recovery adds an arbitrary amount.
     */
    public long total() {
        return Arrays.stream(sequences).map(EpochSequenceNumbers::count).sum();
    }

    /** Returns by how many operations the other position is ahead in one shard, modulo 2^32; 0 if it is not ahead. */
    public long countUntil(ShardSequenceVector other, int shard) {
        return EpochSequenceNumbers.count(Math.max(0, other.sequences[shard] - sequences[shard]));
    }

    /** Returns by how many operations the other position is ahead, summed over all shards. */
    public long countUntil(ShardSequenceVector other) {
        return IntStream.range(0, sequences.length)
                .mapToLong(shard -> countUntil(other, shard))
                .sum();
    }

    /** Whether this position is not after the other one in any shard. */
    public boolean isWithin(ShardSequenceVector other) {
        for (int shard = 0; shard < sequences.length; shard++) {
            if (sequences[shard] > other.sequences[shard]) {
                return false;
            }
        }
        return true;
    }

    /** Whether at least one shard has the same sequence in both. */
    public boolean equalsInAnyShard(ShardSequenceVector other) {
        for (int shard = 0; shard < sequences.length; shard++) {
            if (sequences[shard] == other.sequences[shard]) {
                return true;
            }
        }
        return false;
    }

    /** The maximum of the two positions for each shard. */
    public ShardSequenceVector max(ShardSequenceVector other) {
        return combined(other, Math::max);
    }

    /** The minimum of the two positions for each shard. */
    public ShardSequenceVector min(ShardSequenceVector other) {
        return combined(other, Math::min);
    }

    private ShardSequenceVector combined(ShardSequenceVector other, LongBinaryOperator function) {
        return of(shard -> function.applyAsLong(sequences[shard], other.sequences[shard]));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ShardSequenceVector that && Arrays.equals(sequences, that.sequences);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(sequences);
    }

    /** The sequences in shard order, separated by commas. */
    @Override
    public String toString() {
        return Arrays.stream(sequences).mapToObj(Long::toString).collect(Collectors.joining(","));
    }
}
