package io.synap.logs.query.logql;

import java.util.BitSet;
import java.util.SortedMap;

/** Labels with a value at some of the {@link QueryTimeSteps}. No label is empty. Only the evaluation of its query changes it. */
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

    /** Has a meaning only if the series {@link #has} the step. */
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
