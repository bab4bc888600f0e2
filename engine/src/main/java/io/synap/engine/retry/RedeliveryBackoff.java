package io.synap.engine.retry;

import io.synap.engine.memory.KeyHash;

/** Exponential redelivery backoff with deterministic jitter. Thread-safe, no state. */
public final class RedeliveryBackoff {
    private static final int DOUBLINGS_MAX = 40;

    private RedeliveryBackoff() {}

    /**
     * Returns a delay that doubles with each delivery, from {@code minMillis} to {@code maxMillis}. Its second half is
     * jitter, so that messages that failed together are not redelivered together.
     *
     * @param deliveries the number of deliveries, 1 or more
     * @param jitterSeed a number that identifies the message
     */
    public static long millis(long minMillis, long maxMillis, int deliveries, long jitterSeed) {
        if (minMillis <= 0) {
            return 0;
        }
        int doublings = Math.min(Math.max(0, deliveries - 1), DOUBLINGS_MAX);
        long cap = Math.max(minMillis, maxMillis);
        long delay = minMillis > cap >>> doublings ? cap : minMillis << doublings;
        long half = delay / 2;
        long jitter = Long.remainderUnsigned(KeyHash.mix(jitterSeed, deliveries), half + 1);
        return delay - half + jitter;
    }
}
