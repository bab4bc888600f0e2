package io.synap.client.work;

import java.time.Duration;
import java.util.random.RandomGenerator;

/** Exponential backoff with jitter. Thread-safe. */
public final class Backoff {
    private static final int DOUBLINGS_MAX = 30;

    private final long minMillis;
    private final long maxMillis;
    private final RandomGenerator random;
    private int failures;

    public Backoff(Duration min, Duration max, RandomGenerator random) {
        this.minMillis = Math.max(1, min.toMillis());
        this.maxMillis = Math.max(minMillis, max.toMillis());
        this.random = random;
    }

    /** The next pause: a random time between half and all of the current maximum, which doubles. */
    public synchronized Duration next() {
        long ceilingMillis = Math.min(maxMillis, minMillis << Math.min(failures, DOUBLINGS_MAX));
        failures = Math.min(failures + 1, DOUBLINGS_MAX);
        return Duration.ofMillis(ceilingMillis / 2 + random.nextLong(ceilingMillis - ceilingMillis / 2 + 1));
    }

    public synchronized void reset() {
        failures = 0;
    }
}
