package io.synap.bench.report;

import java.util.Arrays;
import java.util.List;
import java.util.OptionalDouble;

/** The samples of one metric, one per round, in order; empty if it was not measured. Immutable. */
public record BenchSamples(List<Double> samples) {
    public static final BenchSamples NONE = new BenchSamples(List.of());

    public BenchSamples {
        samples = List.copyOf(samples);
    }

    public static BenchSamples of(double... samples) {
        return new BenchSamples(Arrays.stream(samples).boxed().toList());
    }

    /** The middle sample; for an even number the mean of the two middle ones. */
    public OptionalDouble median() {
        if (samples.isEmpty()) {
            return OptionalDouble.empty();
        }
        double[] sorted = sorted();
        int middle = sorted.length / 2;
        return OptionalDouble.of(sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2);
    }

    /** Half the distance between the smallest and the greatest sample, as a fraction of the median; needs two samples. */
    public OptionalDouble spread() {
        double median = Math.abs(median().orElse(0));
        if (samples.size() < 2 || median == 0) {
            return OptionalDouble.empty();
        }
        double[] sorted = sorted();
        return OptionalDouble.of((sorted[sorted.length - 1] - sorted[0]) / 2 / median);
    }

    /** The smallest sample that is not exceeded by at least this fraction of all samples (nearest rank). */
    public OptionalDouble quantile(double fraction) {
        if (samples.isEmpty()) {
            return OptionalDouble.empty();
        }
        int rank = (int) Math.ceil(fraction * samples.size());
        return OptionalDouble.of(sorted()[Math.clamp(rank - 1, 0, samples.size() - 1)]);
    }

    private double[] sorted() {
        return samples.stream().mapToDouble(Double::doubleValue).sorted().toArray();
    }
}
