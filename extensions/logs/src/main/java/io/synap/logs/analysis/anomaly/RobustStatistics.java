package io.synap.logs.analysis.anomaly;

import java.util.Arrays;

/** Outlier-resistant statistics, and the count model. Stateless. */
public final class RobustStatistics {
    /** Makes the median absolute deviation of a normal distribution its standard deviation. */
    private static final double MAD_SCALE = 1.4826;

    private RobustStatistics() {}

    /** 0 if there are no values. */
    public static double median(double[] values) {
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        return sorted.length == 0 ? 0 : (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
    }

    /** An estimate of the standard deviation around a centre. */
    public static double spread(double[] values, double centre) {
        return MAD_SCALE
                * median(Arrays.stream(values)
                        .map(value -> Math.abs(value - centre))
                        .toArray());
    }

    /** The chance that a Poisson count is so far from its mean is at most e to the minus this. */
    public static double surprise(double count, double mean) {
        return Math.max(0, (count == 0 ? 0 : count * Math.log(count / mean)) - count + mean);
    }

    /** To three decimal places. */
    public static double round(double value) {
        return Math.abs(value) > 1e12 ? value : Math.round(value * 1000) / 1000.0;
    }
}
