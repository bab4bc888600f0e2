package io.synap.logs.analysis.duration;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;

/**
 * Detects trends and change points in a duration series. Uses the mean logarithm of each time bucket, which dampens
 * outliers and expresses changes as ratios. Immutable.
 */
final class DurationTrend {
    private static final int TREND_BUCKETS_MIN = 8;
    /** The z-score threshold for a trend (p = 0.001). */
    private static final double TREND_DEVIATIONS = 3.3;

    private static final double TREND_FACTOR_MIN = 1.2;
    private static final int SEGMENT_BUCKETS_MIN = 3;
    /** The z-score threshold for a change point. It is high because the best of many candidates is tested. */
    private static final double CHANGE_DEVIATIONS = 5;

    private static final double CHANGE_FACTOR_MIN = 1.25;

    private final long[] starts;
    private final double[] meanLogarithms;

    /** @param sums the sum of log durations per bucket */
    DurationTrend(TimeBucketSums sums) {
        SortedMap<Long, TimeBucketSums.Bucket> buckets = sums.byStart();
        starts = buckets.keySet().stream().mapToLong(start -> start).toArray();
        meanLogarithms = buckets.values().stream()
                .mapToDouble(bucket -> bucket.sum() / (double) bucket.count())
                .toArray();
    }

    /** Detects a trend with the Mann-Kendall test and measures it with the Theil-Sen estimator. */
    BottleneckDetector.Trend trend() {
        int size = meanLogarithms.length;
        if (size < TREND_BUCKETS_MIN) {
            return new BottleneckDetector.Trend("unknown", 1);
        }
        double[] slopes = new double[size * (size - 1) / 2];
        int pairs = 0;
        double signs = 0;
        for (int later = 1; later < size; later++) {
            for (int earlier = 0; earlier < later; earlier++) {
                double change = meanLogarithms[later] - meanLogarithms[earlier];
                slopes[pairs++] = change / (later - earlier);
                signs += Math.signum(change);
            }
        }
        Arrays.sort(slopes);
        double change = slopes[pairs / 2] * (size - 1);
        // Without a trend, the variance of the Mann-Kendall statistic is n(n - 1)(2n + 5) / 18.
        double deviations = Math.abs(signs) / Math.sqrt(size * (size - 1.0) * (2.0 * size + 5) / 18);
        boolean hasTrend = deviations >= TREND_DEVIATIONS && Math.abs(change) >= Math.log(TREND_FACTOR_MIN);
        return new BottleneckDetector.Trend(
                !hasTrend ? "steady" : change > 0 ? "rising" : "falling", BottleneckDetector.rounded(Math.exp(change)));
    }

    /** Finds change points by binary segmentation, each with the means of its two adjacent segments. */
    List<BottleneckDetector.Change> changes() {
        List<Integer> bounds = new ArrayList<>(List.of(0));
        split(0, meanLogarithms.length, bounds);
        bounds.add(meanLogarithms.length);
        List<BottleneckDetector.Change> changes = new ArrayList<>();
        for (int i = 1; i + 1 < bounds.size(); i++) {
            double before = mean(bounds.get(i - 1), bounds.get(i));
            double after = mean(bounds.get(i), bounds.get(i + 1));
            if (Math.abs(after - before) >= Math.log(CHANGE_FACTOR_MIN)) {
                changes.add(new BottleneckDetector.Change(
                        starts[bounds.get(i)],
                        BottleneckDetector.rounded(Math.exp(before)),
                        BottleneckDetector.rounded(Math.exp(after))));
            }
        }
        return changes;
    }

    private void split(int from, int to, List<Integer> bounds) {
        int best = -1;
        double explained = 0;
        for (int splitIndex = from + SEGMENT_BUCKETS_MIN; splitIndex <= to - SEGMENT_BUCKETS_MIN; splitIndex++) {
            // This is the sum of squares that a split at this index explains.
            double squares = Math.pow(mean(splitIndex, to) - mean(from, splitIndex), 2)
                    * (splitIndex - from)
                    * (to - splitIndex)
                    / (to - from);
            if (squares > explained) {
                best = splitIndex;
                explained = squares;
            }
        }
        // If a linear fit explains more variance, this is a trend and not a change point.
        if (best >= 0
                && explained > CHANGE_DEVIATIONS * CHANGE_DEVIATIONS * noise(from, to)
                && explained > explainedByLine(from, to)) {
            split(from, best, bounds);
            bounds.add(best);
            split(best, to, bounds);
        }
    }

    /** Estimates the variance from successive differences, which are barely affected by a level shift. */
    private double noise(int from, int to) {
        double squares = 0;
        for (int i = from + 1; i < to; i++) {
            squares += Math.pow(meanLogarithms[i] - meanLogarithms[i - 1], 2);
        }
        return squares / (2.0 * (to - from - 1));
    }

    private double explainedByLine(int from, int to) {
        double products = 0;
        double squares = 0;
        for (int i = from; i < to; i++) {
            double centredIndex = i - (from + to - 1) / 2.0;
            products += centredIndex * meanLogarithms[i];
            squares += centredIndex * centredIndex;
        }
        return products * products / squares;
    }

    private double mean(int from, int to) {
        double sum = 0;
        for (int i = from; i < to; i++) {
            sum += meanLogarithms[i];
        }
        return sum / (to - from);
    }
}
