package io.synap.bench.report;

import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A chart axis that spans from its first tick mark to its last. Ticks are round numbers. Immutable.
 *
 * @param marks the tick values; at least two, ascending
 */
record ChartAxisScale(List<Double> marks, boolean logarithmic) {
    private static final int STEPS_MAX = 6;

    /** A logarithmic range counts as short if its maximum is less than this multiple of its minimum. */
    private static final int SHORT_RANGE = 500;

    private static final List<Integer> TICK_FACTORS = List.of(1, 2, 5);

    /** A linear scale includes zero. The values of a logarithmic one must be positive. */
    static ChartAxisScale of(DoubleSummaryStatistics values, boolean logarithmic) {
        double min = values.getCount() == 0 ? 1 : values.getMin();
        double max = values.getCount() == 0 ? 1 : values.getMax();
        return new ChartAxisScale(
                logarithmic ? logarithmicTicks(min, max) : linearTicks(Math.min(0, min), Math.max(0, max)),
                logarithmic);
    }

    /** Returns ticks at powers of ten, and for a short range also at 2 and 5 times each power. */
    private static List<Double> logarithmicTicks(double min, double max) {
        List<Integer> factors = max / min < SHORT_RANGE ? TICK_FACTORS : List.of(1);
        List<Double> all = IntStream.rangeClosed(
                        (int) Math.floor(Math.log10(min)) - 1, (int) Math.ceil(Math.log10(max)) + 1)
                .boxed()
                .flatMap(exponent -> factors.stream().map(factor -> factor * Math.pow(10, exponent)))
                .toList();
        // Keeps the ticks from the last one at or below the minimum to the first one at or above the maximum.
        int first = (int) all.stream().filter(mark -> mark <= min).count() - 1;
        int last = (int) all.stream().filter(mark -> mark < max).count();
        return all.subList(first, Math.max(first + 1, last) + 1);
    }

    /**
     * Returns evenly spaced ticks. The step is the smallest 1, 2 or 5 times a power of ten that spans the range in
     * {@link #STEPS_MAX} steps.
     */
    private static List<Double> linearTicks(double min, double max) {
        double stepMin = (max > min ? max - min : 1) / STEPS_MAX;
        double power = Math.pow(10, Math.floor(Math.log10(stepMin)));
        double step = power
                * TICK_FACTORS.stream()
                        .filter(factor -> factor * power >= stepMin)
                        .findFirst()
                        .orElse(10);
        int first = (int) Math.floor(min / step);
        return IntStream.rangeClosed(first, Math.max(first + 1, (int) Math.ceil(max / step)))
                .mapToObj(i -> i * step)
                .toList();
    }

    /** Maps a value to its relative position: 0 at the first tick and 1 at the last. */
    double position(double value) {
        return (linear(value) - linear(marks.getFirst())) / (linear(marks.getLast()) - linear(marks.getFirst()));
    }

    private double linear(double value) {
        return logarithmic ? Math.log10(value) : value;
    }
}
