package io.synap.protocol.oplog;

/**
 * Arithmetic for counters, such as ids and offsets, that must never repeat a number after a crash. Stateless.
 *
 * <p>A server that may have lost its last operations adds {@link #SKIPPED} to each counter when it starts. The lower 32
 * bits continue to count, and the upper bits act as an epoch. A lost number is therefore never assigned again, and the
 * count between two numbers can be calculated without a list of gaps. Counting also carries into the upper bits, so a
 * single number does not distinguish skips from carries.
 *
 * <p>A recovery starts an {@linkplain Incarnations incarnation} instead, whose gap has any length.
 */
public final class EpochSequenceNumbers {
    public static final long SKIPPED = 1L << 32;

    private EpochSequenceNumbers() {}

    /** Counts the numbers assigned before this one, modulo 2^32. */
    public static long count(long to) {
        return to & SKIPPED - 1;
    }

    /**
     * Counts the numbers assigned in [from, to), at most two billion. The cast to int discards the skips. A negative
     * difference means that {@code from} was lost in a crash, and gives 0. After a recovery the result is an upper bound,
     * because it includes the gaps before incarnations.
     */
    public static long count(long from, long to) {
        return Math.max(0, Incarnations.isRecovered(to) ? to - from : (int) (to - from));
    }

    /** Whether no numbers were skipped from the lower to the higher one; false if they are over two billion apart. */
    public static boolean isContiguous(long from, long to) {
        return to - from < SKIPPED / 2;
    }
}
