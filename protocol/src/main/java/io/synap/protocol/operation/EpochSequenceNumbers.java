package io.synap.protocol.operation;

/**
 * Numbers that count up and skip {@link #SKIPPED} numbers when a server starts that may have lost the last ones. The
 * lower 32 bits continue to count, the upper ones count how often numbers were skipped. So a number that was assigned
 * and then lost is never assigned again, and the count between two numbers is known without a list. The
 * count carries into the upper bits, so a single number does not tell skips from carries. Stateless.
 */
public final class EpochSequenceNumbers {
    public static final long SKIPPED = 1L << 32;

    private EpochSequenceNumbers() {}

    /** Counts the numbers assigned before this one, modulo 2^32. */
    public static long count(long to) {
        return to & SKIPPED - 1;
    }

    /** Counts the numbers assigned in a half-open range, at most two billion; 0 if the first was lost. */
    public static long count(long from, long to) {
        return Math.max(0, (int) (to - from));
    }

    /** Whether no numbers were skipped from the lower to the higher one; false if they are over two billion apart. */
    public static boolean isUnbroken(long from, long to) {
        return to - from < SKIPPED / 2;
    }
}
