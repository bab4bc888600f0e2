package io.synap.protocol.oplog;

import java.util.concurrent.TimeUnit;

/**
 * Chooses the <em>incarnation</em> of a recovered shard: the number from which its versions, ids and offsets continue.
 * Stateless.
 *
 * <p>A backup does not show which numbers the lost state has used, so the incarnation follows from the wall clock. It
 * rises faster than a shard assigns numbers, and so exceeds all numbers of earlier incarnations. Decision 34 has the
 * limits.
 */
public final class Incarnations {
    /** The width of sequences, ids and offsets, which a double represents exactly. */
    public static final int NUMBER_BITS = 53;

    /** The lowest incarnation. A shard that was never recovered stays below it. */
    public static final long MIN = 1L << 48;

    private static final long MAX = (1L << NUMBER_BITS) - MIN;
    private static final long ORIGIN_MILLIS = 1_577_836_800_000L; // 2020-01-01T00:00:00Z
    private static final long NUMBERS_PER_MILLI = 4096;

    /** A later time, in the year 2083, would leave too few numbers. */
    private static final long LAST_MILLIS = ORIGIN_MILLIS + (MAX - 2 * MIN) / NUMBERS_PER_MILLI;

    private static final long STEP_MIN = TimeUnit.SECONDS.toMillis(1) * NUMBERS_PER_MILLI;

    /** A clock counts as wrong if the known numbers are further ahead of it. */
    private static final long LEAD_MAX = 5 * STEP_MIN;

    private Incarnations() {}

    /**
     * Returns the incarnation of a recovery. If the clock is evidently wrong, it is {@link EpochSequenceNumbers#SKIPPED}
     * above the known numbers.
     *
     * @param highestKnown the highest sequence or incarnation that has survived
     * @param wallMillis the wall clock, in milliseconds since 1970
     */
    public static long next(long highestKnown, long wallMillis) {
        long next = followsClock(highestKnown, wallMillis)
                ? Math.max(ofTime(wallMillis), highestKnown + STEP_MIN)
                : Math.max(highestKnown, MIN) + EpochSequenceNumbers.SKIPPED;
        // The lower 32 bits of a sequence count operations, so with zeros the shard would count as empty.
        return Math.min(next, MAX) | 1;
    }

    /** Whether {@link #next} uses the clock. If it does not, the incarnation may be below numbers of the lost state. */
    public static boolean followsClock(long highestKnown, long wallMillis) {
        return wallMillis >= ORIGIN_MILLIS
                && wallMillis <= LAST_MILLIS
                && highestKnown <= ofTime(wallMillis) + LEAD_MAX;
    }

    private static long ofTime(long wallMillis) {
        return MIN + (wallMillis - ORIGIN_MILLIS) * NUMBERS_PER_MILLI;
    }

    /** Whether a number was assigned after a recovery. */
    public static boolean isRecovered(long number) {
        return number >= MIN;
    }

    /**
     * Whether the distance of two numbers shows that an incarnation has started between them. The count of the assigned
     * numbers between them is then unknown. Incarnations that are less than nine minutes apart go unnoticed.
     */
    public static boolean liesBetween(long from, long to) {
        return isRecovered(to) && !EpochSequenceNumbers.isContiguous(from, to);
    }
}
