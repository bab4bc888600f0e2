package io.synap.logs.export.share;

import io.github.bucket4j.Bandwidth;
import io.github.bucket4j.Bucket;
import io.github.bucket4j.TimeMeter;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;

/** A token bucket for each key. Beyond {@link #KEYS_MAX}, it evicts the least recently used key. Thread-safe. */
final class KeyedTokenBuckets implements TimeMeter {
    static final int KEYS_MAX = 10_000;

    private final class KeyState {
        final Bucket bucket = Bucket.builder()
                .addLimit(limit)
                .withCustomTimePrecision(KeyedTokenBuckets.this)
                .build();
        long refusals;
    }

    private final LinkedHashMap<String, KeyState> keys = new LinkedHashMap<>(16, 0.75f, true);
    private final InstantSource clock;
    private final Bandwidth limit;
    private long lastMillis;
    private long elapsedMillis;

    /** @param refillInterval the time to refill one token */
    KeyedTokenBuckets(InstantSource clock, int size, Duration refillInterval) {
        this.clock = clock;
        this.limit = Bandwidth.builder()
                .capacity(size)
                .refillGreedy(1, refillInterval)
                .build();
    }

    /** Takes a token and returns 0, or else returns the milliseconds until there is one. */
    synchronized long take(String key) {
        KeyState state = keys.computeIfAbsent(key, _ -> new KeyState());
        if (keys.size() > KEYS_MAX) {
            keys.pollFirstEntry();
        }
        long waitNanos = state.bucket.tryConsumeAndReturnRemaining(1).getNanosToWaitForRefill();
        state.refusals += waitNanos > 0 ? 1 : 0;
        return Math.ceilDiv(waitNanos, 1_000_000);
    }

    synchronized void refund(String key) {
        KeyState state = keys.get(key);
        if (state != null) {
            state.bucket.addTokens(1);
        }
    }

    /** Whether the key has a bucket: a token was taken for it, and it has not been evicted. */
    synchronized boolean containsKey(String key) {
        return keys.containsKey(key);
    }

    /** The number of refusals since the last call. */
    synchronized long drainRefusals(String key) {
        KeyState state = keys.getOrDefault(key, new KeyState());
        long count = state.refusals;
        state.refusals = 0;
        return count;
    }

    /** Ignores backward steps of the clock, which would stop the refill until it has caught up. */
    @Override
    public synchronized long currentTimeNanos() {
        long now = clock.millis();
        elapsedMillis += Math.max(0, now - lastMillis);
        lastMillis = now;
        return elapsedMillis * 1_000_000;
    }

    @Override
    public boolean isWallClockBased() {
        return false;
    }
}
