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
     * @param bounds inclusive upper bounds, ascending. All snapshots of one series share this array
     * @param counts the count of each bucket, followed by that of the overflow bucket
     */
    public HistogramSnapshot(double[] bounds, long[] counts, double sum) {
        this.bounds = bounds;
        this.counts = counts;
        this.sum = sum;
    }

    public static HistogramSnapshot empty(double[] bounds) {
        return new HistogramSnapshot(bounds, new long[bounds.length + 1], 0);
    }

    /** The upper bound of a bucket; infinite for the last bucket. */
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
        long[] newCounts = counts.clone();
        for (double value : values) {
            int bucket = 0;
            while (value > bound(bucket)) {
                bucket++;
            }
            newCounts[bucket]++;
        }
        return new HistogramSnapshot(
                bounds, newCounts, sum + Arrays.stream(values).sum());
    }

    /** Returns the sum of two snapshots with the same buckets. */
    public HistogramSnapshot plus(HistogramSnapshot other) {
        return combined(other, 1);
    }

    /**
     * Returns the delta since an earlier snapshot. If the metric was deleted and recreated in between, the earlier
     * snapshot has another bounds array and is ignored.
     */
    @SuppressWarnings("ReferenceEquality") // The array is the identity of the series.
    public HistogramSnapshot since(HistogramSnapshot earlier) {
        return earlier.bounds == bounds ? combined(earlier, -1) : this;
    }

    private HistogramSnapshot combined(HistogramSnapshot other, int sign) {
        long[] combinedCounts = new long[counts.length];
        Arrays.setAll(combinedCounts, bucket -> counts[bucket] + sign * other.counts[bucket]);
        return new HistogramSnapshot(bounds, combinedCounts, sum + sign * other.sum);
    }

    /**
     * Estimates a quantile as Prometheus does: by linear interpolation within its bucket, capped at the highest bound.
     */
    public double quantile(double quantile) {
        double rank = quantile * count();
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
