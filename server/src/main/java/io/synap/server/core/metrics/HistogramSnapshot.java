package io.synap.server.core.metrics;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.Exemplars;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.Arrays;

/** The bucket counts and the sum of a histogram. Immutable. */
public final class HistogramSnapshot {
    private final double[] bounds;
    private final long[] counts;
    private final double sum;

    /**
     * The caller must not change the arrays.
     *
     * @param bounds inclusive upper bounds, ascending. All states of one series share this array
     * @param counts of each bucket, and of a further one for greater values
     */
    public HistogramSnapshot(double[] bounds, long[] counts, double sum) {
        this.bounds = bounds;
        this.counts = counts;
        this.sum = sum;
    }

    public static HistogramSnapshot empty(double[] bounds) {
        return new HistogramSnapshot(bounds, new long[bounds.length + 1], 0);
    }

    /** Infinite for the last bucket. */
    public double bound(int bucket) {
        return bucket < bounds.length ? bounds[bucket] : Double.POSITIVE_INFINITY;
    }

    public long count() {
        return Arrays.stream(counts).sum();
    }

    public double sum() {
        return sum;
    }

    HistogramDataPointSnapshot toDataPoint(Labels labels, Exemplars exemplars) {
        double[] upperBounds = new double[counts.length];
        Arrays.setAll(upperBounds, this::bound);
        return new HistogramDataPointSnapshot(
                ClassicHistogramBuckets.of(upperBounds, counts), sum, labels, exemplars, 0);
    }

    public double mean() {
        return sum / Math.max(1, count());
    }

    public HistogramSnapshot with(double[] values) {
        long[] more = counts.clone();
        for (double value : values) {
            int bucket = 0;
            while (value > bound(bucket)) {
                bucket++;
            }
            more[bucket]++;
        }
        return new HistogramSnapshot(bounds, more, sum + Arrays.stream(values).sum());
    }

    /** The values of both, which have the same buckets. */
    public HistogramSnapshot plus(HistogramSnapshot other) {
        return combined(other, 1);
    }

    /** The delta since an earlier snapshot. One of a metric that was since deleted has other bounds, and is ignored. */
    @SuppressWarnings("ReferenceEquality") // The array is the identity of the series.
    public HistogramSnapshot since(HistogramSnapshot earlier) {
        return earlier.bounds == bounds ? combined(earlier, -1) : this;
    }

    private HistogramSnapshot combined(HistogramSnapshot other, int sign) {
        long[] both = new long[counts.length];
        Arrays.setAll(both, bucket -> counts[bucket] + sign * other.counts[bucket]);
        return new HistogramSnapshot(bounds, both, sum + sign * other.sum);
    }

    /** An estimate as that of Prometheus: linear within its bucket, and at most the highest bound. */
    public double quantile(double share) {
        double rank = share * count();
        double lower = 0;
        for (int bucket = 0; bucket < bounds.length; bucket++) {
            if (counts[bucket] > 0 && rank <= counts[bucket]) {
                return lower + (bounds[bucket] - lower) * rank / counts[bucket];
            }
            rank -= counts[bucket];
            lower = bounds[bucket];
        }
        return lower;
    }
}
