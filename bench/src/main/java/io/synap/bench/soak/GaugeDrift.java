package io.synap.bench.soak;

import io.synap.bench.report.BenchSamples;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * A gauge's drift: the medians of the first, the middle and the last third of its samples. Medians ignore
 * spikes, and three of them tell a leak, which goes on, from a single step. Immutable.
 *
 * @param noise the standard error of the difference of two such medians
 */
record GaugeDrift(LeakGauge gauge, double first, double middle, double last, double noise) {
    static final int SAMPLES_MIN = 12;

    /** Makes the median distance of two samples the standard deviation of one, if the noise is normal. */
    private static final double DEVIATION_PER_DISTANCE = 1.048;

    /** The standard error of a median is this many times that of a mean. */
    private static final double MEDIAN_ERROR = 1.253;

    private static final double ERRORS_MIN = 4;

    /** A leak has about half of its growth between any two thirds. */
    private static final double PART_MIN = 0.25;

    /** Empty if there are too few samples. */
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
        double deviation = DEVIATION_PER_DISTANCE
                * median(changes.stream().map(each -> Math.abs(each - slope)).toList());
        return Optional.of(new GaugeDrift(
                gauge,
                median(samples.subList(0, third)),
                median(samples.subList(third, size - third)),
                median(samples.subList(size - third, size)),
                MEDIAN_ERROR * deviation * Math.sqrt(2.0 / third)));
    }

    /** It is one of the samples. The mean of two could lie in the middle of a step. */
    private static double median(List<Double> samples) {
        return new BenchSamples(samples).quantile(0.5).orElseThrow();
    }

    double growth() {
        return last - first;
    }

    /** @param member whether the servers are members of a cluster */
    boolean grows(boolean member) {
        return growth() > Math.max(gauge.allowance(first, member), ERRORS_MIN * noise)
                && Math.min(middle - first, last - middle) >= PART_MIN * growth();
    }
}
