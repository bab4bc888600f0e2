package io.synap.client.work;

import java.time.Duration;

/**
 * Options of a worker. Immutable.
 *
 * @param concurrency the number of concurrent handlers
 * @param batchMax the maximum number of items per handler call
 * @param batchWait how long an incomplete batch waits for more items, counted from its first item
 * @param ahead the prefetch count: the maximum number of items that the worker holds, including those being
 *     processed
 * @param grace how long a closing worker waits for its handlers
 * @param beat the heartbeat interval at which {@link Settling#keep} extends leases; zero for never
 * @param keepMax the handler running time after which an item's lease is no longer extended
 */
public record WorkOptions(
        int concurrency, int batchMax, Duration batchWait, int ahead, Duration grace, Duration beat, Duration keepMax) {
    public static final int CONCURRENCY_MAX = 10_000;
    public static final int BATCH_MAX = 10_000;

    public WorkOptions {
        within("concurrency", concurrency, CONCURRENCY_MAX);
        within("batchMax", batchMax, BATCH_MAX);
        if (ahead < 1) {
            throw new IllegalArgumentException("ahead must be positive, not " + ahead);
        }
        notNegative("batchWait", batchWait);
        notNegative("grace", grace);
        notNegative("beat", beat);
        notNegative("keepMax", keepMax);
    }

    /** Returns the defaults: one item per handler call, a grace period of 30 seconds, and no heartbeat. */
    public static WorkOptions of(int concurrency) {
        return new WorkOptions(
                concurrency,
                1,
                Duration.ZERO,
                2 * Math.max(concurrency, 1),
                Duration.ofSeconds(30),
                Duration.ZERO,
                Duration.ofHours(1));
    }

    public WorkOptions withBatches(int max, Duration wait) {
        return new WorkOptions(concurrency, max, wait, Math.max(ahead, 2 * max), grace, beat, keepMax);
    }

    public WorkOptions withAhead(int max) {
        return new WorkOptions(concurrency, batchMax, batchWait, max, grace, beat, keepMax);
    }

    public WorkOptions withGrace(Duration max) {
        return new WorkOptions(concurrency, batchMax, batchWait, ahead, max, beat, keepMax);
    }

    public WorkOptions withBeat(Duration interval, Duration max) {
        return new WorkOptions(concurrency, batchMax, batchWait, ahead, grace, interval, max);
    }

    private static void within(String name, int value, int max) {
        if (value < 1 || value > max) {
            throw new IllegalArgumentException(name + " must be 1 to " + max + ", not " + value);
        }
    }

    private static void notNegative(String name, Duration value) {
        if (value.isNegative()) {
            throw new IllegalArgumentException(name + " must not be negative, but is " + value);
        }
    }
}
