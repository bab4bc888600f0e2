package io.synap.logs.query.logql;

import java.util.BitSet;
import java.util.SortedMap;

/**
 * A time series: non-empty labels, and samples at some of the {@link QueryTimeSteps}. Modified only while its query is
 * evaluated.
 */
public final class LogQlSeries {
    private final SortedMap<String, String> labels;
    private final double[] values;
    private final BitSet present;

    LogQlSeries(SortedMap<String, String> labels, int steps) {
        this.labels = labels;
        this.values = new double[steps];
        this.present = new BitSet(steps);
    }

    public SortedMap<String, String> labels() {
        return labels;
    }

    public boolean has(int step) {
        return present.get(step);
    }

    /** Returns the sample at a step. Valid only if the series {@link #has} that step. */
    public double value(int step) {
        return values[step];
    }

    void set(int step, double value) {
        values[step] = value;
        present.set(step);
    }

    void remove(int step) {
        present.clear(step);
    }

    boolean isEmpty() {
        return present.isEmpty();
    }
}
