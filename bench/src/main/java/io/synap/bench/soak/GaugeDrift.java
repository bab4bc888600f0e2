package io.synap.bench.soak;

import io.synap.bench.report.BenchSamples;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * A gauge's drift: the medians of the first, middle and last third of its samples. Medians ignore spikes, and three of
 * them distinguish a continuing leak from a one-time jump. Immutable.
 *
 * @param noise the standard error of the difference of two such medians
 */
record GaugeDrift(LeakGauge gauge, double first, double middle, double last, double noise) {
    static final int SAMPLES_MIN = 12;

    /**
     * Converts the median absolute deviation of successive differences to the standard deviation of a sample, assuming
     * normal noise (1.4826 / sqrt(2)).
     */
    private static final double MAD_TO_SIGMA = 1.048;

    /** The standard error of a median is this many times that of a mean. */
    private static final double MEDIAN_ERROR = 1.253;

    private static final double STANDARD_ERRORS_MIN = 4;

    /** The minimum share of the total growth between each two adjacent thirds. A steady leak has about half. */
    private static final double GROWTH_SHARE_MIN = 0.25;

    /** Computes the drift; empty if there are too few samples. */
    static Optional<GaugeDrift> of(LeakGauge gauge, List<Double> samples) {
        int size = samples.size();
        if (size < SAMPLES_MIN) {
            return Optional.empty();
        }
        int third = size / 3;
        List<Double> changes = IntStream.range(1, size)
                .mapToObj(i -> samples.get(i) - samples.get(i - 1))
                .toList();
        double slope = median(changes);
        double deviation = MAD_TO_SIGMA
                * median(changes.stream().map(each -> Math.abs(each - slope)).toList());
        return Optional.of(new GaugeDrift(
                gauge,
                median(samples.subList(0, third)),
                median(samples.subList(third, size - third)),
                median(samples.subList(size - third, size)),
                MEDIAN_ERROR * deviation * Math.sqrt(2.0 / third)));
    }

    /** Uses the nearest-rank median, because an interpolated one could fall in the middle of a jump. */
    private static double median(List<Double> samples) {
        return new BenchSamples(samples).quantile(0.5).orElseThrow();
    }

    double growth() {
        return last - first;
    }

    /**
     * Whether the growth is continuous, and exceeds both the allowance and the noise.
     *
     * @param clustered whether the servers form a cluster
     */
    boolean indicatesLeak(boolean clustered) {
        return growth() > Math.max(gauge.allowance(first, clustered), STANDARD_ERRORS_MIN * noise)
                && Math.min(middle - first, last - middle) >= GROWTH_SHARE_MIN * growth();
    }
}
