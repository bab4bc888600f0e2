package io.synap.server.core.metrics;

import io.prometheus.metrics.model.snapshots.Exemplars;
import io.synap.server.core.tracing.RequestSpan;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A distribution of durations in nanoseconds or milliseconds, or of sizes in bytes, with fixed buckets. Any thread can
 * read it. Write either from any thread with {@link #record}, or from a single thread with {@code recordOwned}; never
 * mix the two.
 */
public final class Histogram {
    private static final long NANOS_PER_MICRO = 1_000;
    private static final long NANOS_PER_SECOND = 1_000_000_000;

    private static final Scale OPERATIONS =
            new Scale(NANOS_PER_SECOND, geometricBounds(250, NANOS_PER_SECOND, 2, 2, 2.5));
    private static final Scale REQUESTS =
            new Scale(NANOS_PER_SECOND, geometricBounds(100 * NANOS_PER_MICRO, 10 * NANOS_PER_SECOND, 2, 2.5, 2));
    private static final Scale WORK = new Scale(1_000, geometricBounds(1, 1_000_000, 2, 2.5, 2));
    private static final Scale SIZES = new Scale(1, geometricBounds(64, 64 << 20, 4));

    private final Scale scale;
    /** Inclusive upper bounds; a further bucket has all greater values. */
    private final long[] bounds;
    /** The bucket counts at indexes 0 to {@code bounds.length}, followed by the sum of all values. */
    private final CounterArray cells;
    /** The latest traced value of each bucket; allocated lazily. Guarded by this. */
    private @Nullable TracedDuration @Nullable [] exemplars;

    private Histogram(Scale scale) {
        this.scale = scale;
        this.bounds = scale.bounds;
        this.cells = new CounterArray(bounds.length + 2);
    }

    /** Creates a histogram in nanoseconds, for operations that usually take much less than a millisecond. */
    public static Histogram ofOperations() {
        return new Histogram(OPERATIONS);
    }

    /** Creates a histogram in nanoseconds, for requests and disk writes, with bounds at common SLO thresholds. */
    public static Histogram ofRequests() {
        return new Histogram(REQUESTS);
    }

    /** Creates a histogram in milliseconds, for consumer processing, which can take days. */
    public static Histogram ofWork() {
        return new Histogram(WORK);
    }

    /** Creates a histogram of sizes in bytes. */
    public static Histogram ofSizes() {
        return new Histogram(SIZES);
    }

    /** Records a value in nanoseconds or bytes. Thread-safe. */
    public void record(long value) {
        cells.addShared(bucketOf(value), 1);
        cells.addShared(bounds.length + 1, value);
    }

    /**
     * Records {@code count} values with this sum, all in the bucket of their mean. Only the single writer thread may
     * call it.
     */
    public void recordOwned(long count, long sum) {
        cells.addOwned(bucketOf(sum / count), count);
        cells.addOwned(bounds.length + 1, sum);
    }

    /**
     * Records several durations by their sum, as if all were equal.
     *
     * @param span null if they are not traced
     */
    public void recordOwned(long count, long nanos, @Nullable RequestSpan span) {
        recordOwned(count, nanos);
        if (span != null) {
            recordExemplar(nanos / count, span);
        }
    }

    /** Stores the trace of a recorded duration as the exemplar of its bucket. Thread-safe. */
    public void recordExemplar(long nanos, RequestSpan request) {
        storeExemplar(bucketOf(nanos), TracedDuration.of(nanos, request));
    }

    private synchronized void storeExemplar(int bucket, TracedDuration traced) {
        @Nullable TracedDuration[] byBucket = exemplars;
        if (byBucket == null) {
            byBucket = new TracedDuration[bucketCount()];
            exemplars = byBucket;
        }
        TracedDuration existing = byBucket[bucket];
        if (existing == null || existing.epochMillis() <= traced.epochMillis()) {
            byBucket[bucket] = traced;
        }
    }

    /** The latest traced value in a bucket; null without one. */
    private synchronized @Nullable TracedDuration exemplar(int bucket) {
        @Nullable TracedDuration[] byBucket = exemplars;
        return byBucket == null ? null : byBucket[bucket];
    }

    /** Adds the values of a histogram with the same buckets. */
    public void add(Histogram other) {
        for (int i = 0; i < bounds.length + 2; i++) {
            cells.addOwned(i, other.cells.get(i));
        }
        for (int bucket = 0; bucket < bucketCount(); bucket++) {
            TracedDuration traced = other.exemplar(bucket);
            if (traced != null) {
                storeExemplar(bucket, traced);
            }
        }
    }

    /** Returns a new histogram with the values of both. */
    public Histogram plus(Histogram other) {
        Histogram sum = new Histogram(scale);
        sum.add(this);
        sum.add(other);
        return sum;
    }

    public long count() {
        long count = 0;
        for (int bucket = 0; bucket <= bounds.length; bucket++) {
            count += cells.get(bucket);
        }
        return count;
    }

    double sum() {
        return cells.get(bounds.length + 1) / scale.unit;
    }

    /** The number of buckets, including the last one without an upper bound. */
    int bucketCount() {
        return bounds.length + 1;
    }

    /** The latest traced value of each bucket that has one. */
    synchronized Exemplars exemplars() {
        return exemplars == null
                ? Exemplars.EMPTY
                : Exemplars.of(Arrays.stream(exemplars)
                        .filter(Objects::nonNull)
                        .map(TracedDuration::toExemplar)
                        .toList());
    }

    /** Returns the current values, in the exposed unit (seconds or bytes). */
    public HistogramSnapshot snapshot() {
        long[] counts = new long[bucketCount()];
        Arrays.setAll(counts, cells::get);
        return new HistogramSnapshot(scale.exposedBounds, counts, sum());
    }

    private int bucketOf(long value) {
        // A linear search, because nearly all values are in the first buckets.
        int bucket = 0;
        while (bucket < bounds.length && value > bounds[bucket]) {
            bucket++;
        }
        return bucket;
    }

    /**
     * Returns bucket bounds from {@code first} up to {@code last}. Each is the previous bound times the next factor;
     * the factors repeat cyclically.
     */
    private static long[] geometricBounds(long first, long last, double... factors) {
        List<Long> bounds = new ArrayList<>();
        long bound = first;
        for (int i = 0; bound <= last; i++) {
            bounds.add(bound);
            bound = Math.round(bound * factors[i % factors.length]);
        }
        return bounds.stream().mapToLong(Long::longValue).toArray();
    }

    /** The buckets that all histograms of a kind share. */
    private static final class Scale {
        /** The number of recorded units in one exposed unit. */
        private final double unit;

        private final long[] bounds;
        private final double[] exposedBounds;

        Scale(double unit, long... bounds) {
            this.unit = unit;
            this.bounds = bounds;
            this.exposedBounds =
                    Arrays.stream(bounds).mapToDouble(bound -> bound / unit).toArray();
        }
    }
}
