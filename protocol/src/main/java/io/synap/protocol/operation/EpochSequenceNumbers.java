package io.synap.protocol.operation;

/**
 * Numbers that count up and skip {@link #SKIPPED} numbers when a server starts that may have lost the last ones. The
 * lower 32 bits continue to count, the upper ones count how often numbers were skipped. So a number that was assigned
 * and then lost is never assigned again, and the count between two numbers is known without a list. Stateless.
 */
public final class EpochSequenceNumbers {
    public static final long SKIPPED = 1L << 32;

    private EpochSequenceNumbers() {}

    /** Counts the numbers assigned before this one. */
    public static long count(long to) {
        return to & SKIPPED - 1;
    }

    /**
     * Counts the numbers assigned in a half-open range, at most two billion; 0 if the first was lost.
     */
    public static long count(long from, long to) {
        return Math.max(0, (int) (to - from));
    }

    /** Whether no numbers were skipped between the two. */
    public static boolean isUnbroken(long from, long to) {
        return from >>> 32 == to >>> 32;
    }
}
