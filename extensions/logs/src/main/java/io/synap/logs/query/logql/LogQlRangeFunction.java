package io.synap.logs.query.logql;

import io.synap.logs.query.logql.SampleAggregate.Fold;
import java.util.Arrays;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A function of the lines in a window. Its name in a query is its name in lower case. */
enum LogQlRangeFunction {
    COUNT_OVER_TIME(Fold.SUM),
    RATE(Fold.SUM),
    BYTES_OVER_TIME(Fold.SUM),
    BYTES_RATE(Fold.SUM),
    ABSENT_OVER_TIME(Fold.COUNT),
    SUM_OVER_TIME(Fold.SUM),
    AVG_OVER_TIME(Fold.AVG),
    MIN_OVER_TIME(Fold.MIN),
    MAX_OVER_TIME(Fold.MAX),
    FIRST_OVER_TIME(Fold.FIRST),
    LAST_OVER_TIME(Fold.LAST),
    STDVAR_OVER_TIME(Fold.STDVAR),
    STDDEV_OVER_TIME(Fold.STDDEV),
    QUANTILE_OVER_TIME(Fold.LAST),
    RATE_COUNTER(Fold.LAST);

    /**
     * How partial aggregates are merged. Functions that need the raw samples use LAST only so that {@link #needsOrder}
     * is true for them.
     */
    final Fold fold;

    LogQlRangeFunction(Fold fold) {
        this.fold = fold;
    }

    static @Nullable LogQlRangeFunction of(String word) {
        return Stream.of(values())
                .filter(function -> function.name().equalsIgnoreCase(word))
                .findFirst()
                .orElse(null);
    }

    /**
     * Whether the function accepts a range with or without {@code unwrap}. rate and absent_over_time accept both,
     * functions that count lines or bytes forbid it, and all others require it.
     */
    boolean allows(boolean isUnwrapped) {
        return this == RATE || this == ABSENT_OVER_TIME || isUnwrapped != (this == COUNT_OVER_TIME || countsBytes());
    }

    boolean allowsGrouping() {
        return fold != Fold.SUM && this != ABSENT_OVER_TIME && this != RATE_COUNTER;
    }

    boolean countsBytes() {
        return this == BYTES_OVER_TIME || this == BYTES_RATE;
    }

    boolean isPerSecond() {
        return this == RATE || this == BYTES_RATE || this == RATE_COUNTER;
    }

    /** Whether the function needs the raw samples instead of a {@link SampleAggregate}. */
    boolean needsSamples() {
        return this == QUANTILE_OVER_TIME || this == RATE_COUNTER;
    }

    boolean needsOrder() {
        return fold == Fold.FIRST || fold == Fold.LAST;
    }

    /** Interpolates between the two nearest values. Sorts the values. */
    static double quantile(double quantile, double[] values) {
        if (quantile < 0 || quantile > 1) {
            return quantile < 0 ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
        }
        Arrays.sort(values);
        double rank = quantile * (values.length - 1);
        int lower = (int) rank;
        double weight = rank - lower;
        return weight == 0 ? values[lower] : values[lower] * (1 - weight) + values[lower + 1] * weight;
    }

    /** The increase of a counter. A decrease is treated as a counter reset. */
    static double increase(double[] values) {
        double increase = 0;
        for (int i = 1; i < values.length; i++) {
            increase += values[i] < values[i - 1] ? values[i] : values[i] - values[i - 1];
        }
        return increase;
    }
}
