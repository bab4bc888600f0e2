package io.synap.engine.retry;

import io.synap.engine.memory.KeyHash;

/** Calculates delays before another delivery. Thread-safe, no state. */
public final class RedeliveryBackoff {
    private static final int DOUBLINGS_MAX = 40;

    private RedeliveryBackoff() {}

    /**
     * The delay doubles with each delivery, from the shortest to the longest. The second half of it depends on the
     * message's number, so messages that failed together are not all delivered again at the same moment.
     *
     * @param deliveries the number of deliveries, 1 or more
     * @return milliseconds
     */
    public static long millis(long leastMillis, long mostMillis, int deliveries, long number) {
        if (leastMillis <= 0) {
            return 0;
        }
        int doublings = Math.min(Math.max(0, deliveries - 1), DOUBLINGS_MAX);
        long most = Math.max(leastMillis, mostMillis);
        long whole = leastMillis > most >>> doublings ? most : leastMillis << doublings;
        long half = whole / 2;
        long jitter = Long.remainderUnsigned(KeyHash.mix(number, deliveries), half + 1);
        return whole - half + jitter;
    }
}
