package io.synap.bench.guard;

import java.util.stream.DoubleStream;

/**
 * A cost ratio, estimated from paired samples: 1.3 means 1.3 times the cost.
 *
 * @param low the true median is between {@code low} and {@code high} with a confidence of 95 %
 */
record CostRatioEstimate(double factor, double low, double high, int samples) {
    private static final double NOISE_RATIO_MAX = 1.10;
    private static final double SUSPECT_RATIO_MIN = 1.12;
    private static final double WARNING_RATIO_MIN = 1.20;
    private static final double Z_SCORE_95 = 1.96;

    /** Estimates the median, with a distribution-free confidence interval from the sign test. */
    static CostRatioEstimate of(double... ratios) {
        double[] sorted = DoubleStream.of(ratios).sorted().toArray();
        int count = sorted.length;
        // The number of samples to exclude at each end. The count of samples below the true median is binomial, with
        // mean n / 2 and standard deviation sqrt(n) / 2.
        int outside = Math.max(0, (int) ((count - Z_SCORE_95 * Math.sqrt(count)) / 2) - 1);
        double median = (sorted[count / 2] + sorted[(count - 1) / 2]) / 2;
        return new CostRatioEstimate(median, sorted[outside], sorted[count - 1 - outside], count);
    }

    CostRatioEstimate dividedBy(double divisor) {
        return new CostRatioEstimate(factor / divisor, low / divisor, high / divisor, samples);
    }

    /**
     * A slowdown counts only if the lower confidence bound exceeds 10 %, the noise between two starts of the same
     * build.
     */
    RegressionSeverity severity() {
        return low > NOISE_RATIO_MAX ? RegressionSeverity.of(factor - 1) : RegressionSeverity.FINE;
    }

    /** Whether the slowdown is large enough that a run on fresh servers could reach the failure threshold. */
    boolean isSuspect() {
        return factor >= SUSPECT_RATIO_MIN && low > 1;
    }

    /** Whether more samples could still reach the warning threshold. */
    boolean isInconclusive() {
        return isSuspect() || high >= WARNING_RATIO_MIN;
    }
}
