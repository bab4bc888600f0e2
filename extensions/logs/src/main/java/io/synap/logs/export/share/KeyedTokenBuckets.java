package io.synap.logs.export.share;

import java.time.Clock;
import java.time.Duration;
import java.util.LinkedHashMap;

/** A token bucket for each key. Beyond {@link #KEYS_MAX}, it evicts the least recently used key. Thread-safe. */
final class KeyedTokenBuckets {
    static final int KEYS_MAX = 10_000;

    private static final class Bucket {
        /** When it is full again. */
        long fullMillis;

        long refusals;
    }

    private final LinkedHashMap<String, Bucket> buckets = new LinkedHashMap<>(16, 0.75f, true);
    private final Clock clock;
    private final long stepMillis;
    private final long spanMillis;

    /** @param step the time after which a bucket has one more */
    KeyedTokenBuckets(Clock clock, int size, Duration step) {
        this.clock = clock;
        this.stepMillis = step.toMillis();
        this.spanMillis = size * stepMillis;
    }

    /** Takes one and returns 0, or else returns the milliseconds until there is one. */
    synchronized long take(String key) {
        Bucket bucket = buckets.computeIfAbsent(key, _ -> new Bucket());
        if (buckets.size() > KEYS_MAX) {
            buckets.pollFirstEntry();
        }
        long now = clock.millis();
        // The upper bound matters if the clock was set back.
        bucket.fullMillis = Math.clamp(bucket.fullMillis, now, now + spanMillis);
        long wait = bucket.fullMillis + stepMillis - spanMillis - now;
        if (wait > 0) {
            bucket.refusals++;
            return wait;
        }
        bucket.fullMillis += stepMillis;
        return 0;
    }

    synchronized void refund(String key) {
        Bucket bucket = buckets.get(key);
        if (bucket != null) {
            bucket.fullMillis -= stepMillis;
        }
    }

    /** Whether one was taken for this key at some time. */
    synchronized boolean knows(String key) {
        return buckets.containsKey(key);
    }

    /** How often the bucket was empty since the last call. */
    synchronized long drainRefusals(String key) {
        Bucket bucket = buckets.getOrDefault(key, new Bucket());
        long count = bucket.refusals;
        bucket.refusals = 0;
        return count;
    }
}
