package io.synap.protocol.state;

import java.util.function.LongUnaryOperator;

/**
 * Which part of a shard a digest covers: one of 2<sup>bits</sup>, in each round the next one. It does not depend on how a copy of the
 * shard is stored. Immutable.
 *
 * @param seed the seed of the hash that assigns keys to parts
 */
public record ShardDigestRange(long seed, int bits, long round) {
    /** Everything. */
    public static final ShardDigestRange ALL = new ShardDigestRange(0, 0, 0);

    // The most of a shard that a sample has, about.
    private static final long KEYS = 4 << 10;
    private static final long BYTES = 2 << 20;

    /** A small part of a shard of this size. */
    public static ShardDigestRange of(long seed, long keys, long bytes, long round) {
        return new ShardDigestRange(
                seed, Long.SIZE - Long.numberOfLeadingZeros(Math.max(keys / KEYS, bytes / BYTES)), round);
    }

    /** Numbers belong to the same part in runs of 256, so that a digest reads memory in one place. */
    private static final int RUN_BITS = 8;

    /** The lowest hash of the part's keys. */
    public long firstHash() {
        return bits == 0 ? 0 : round << (64 - bits);
    }

    public boolean hasHash(long hash) {
        return bits == 0 || (hash ^ firstHash()) >>> (64 - bits) == 0;
    }

    /** The first of a list's items that belongs to the part; after it, each {@link #step}th does. */
    public int first() {
        return (int) (round & (step() - 1));
    }

    public int step() {
        return 1 << bits;
    }

    public boolean has(long number) {
        return missing(number) == 0;
    }

    /** The runs to skip until the part resumes. */
    private long missing(long number) {
        return (round - (number >>> RUN_BITS)) & (step() - 1);
    }

    /**
     * The first number of the part from this one on; negative if there is none.
     *
     * @param ceiling the first number that exists from its argument on
     */
    public long next(long from, LongUnaryOperator ceiling) {
        long number = ceiling.applyAsLong(from);
        while (number >= 0 && !has(number)) {
            number = ceiling.applyAsLong(((number >>> RUN_BITS) + missing(number)) << RUN_BITS);
        }
        return number;
    }

    /** Which of several turns it is to look at something that is too large for one round. */
    public int turn(int turns) {
        return (int) Long.remainderUnsigned(round >>> bits, turns);
    }
}
