package io.synap.logs.parse;

/**
 * Decides which occurrence of a local time is meant when the clocks go back, from the order of one output's entries.
 * Confined to one thread.
 */
final class RepeatedHourResolver {
    /** A smaller step against the order is due to buffers, or to requests that are logged with their start time. */
    private static final long SKEW_SECONDS = 300;

    private static final int DIRECTION_MAX = 8;

    /** One or two falling times can be skew. */
    private static final int DESCENDING_MAX = -3;

    /** The time of the last entry; 0 if there is none. */
    private long lastSeconds;
    /** Negative if recent times have fallen, as in an export with the newest entries first. */
    private int direction;

    /**
     * Returns the seconds to add to an entry's time.
     *
     * @param seconds the first occurrence of the time
     * @param overlapSeconds the distance to its second occurrence
     * @param nowSeconds the receive time
     */
    long shiftOf(long seconds, int overlapSeconds, long nowSeconds) {
        long second = seconds + overlapSeconds;
        boolean isSecond = direction <= DESCENDING_MAX
                ? second <= lastSeconds + SKEW_SECONDS
                : seconds < lastSeconds - SKEW_SECONDS && lastSeconds < second + overlapSeconds;
        return isSecond || Math.abs(second - nowSeconds) <= SKEW_SECONDS ? overlapSeconds : 0;
    }

    /** Takes the final time of each entry, in order. */
    void advance(long seconds) {
        int step = lastSeconds == 0 ? 0 : Long.compare(seconds, lastSeconds);
        direction = Math.max(-DIRECTION_MAX, Math.min(DIRECTION_MAX, direction + step));
        lastSeconds = seconds;
    }

    String save() {
        return SavedValues.of(lastSeconds, direction);
    }

    void restore(SavedValues saved) {
        lastSeconds = saved.nextLong();
        direction = saved.nextInt();
    }
}
