package io.synap.analysis.logql;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** A part of a metric query. Immutable. */
interface Expression {
    /** The series have different labels. The caller can change them. */
    List<Series> evaluate(Evaluation evaluation);

    /** Whether the order of the series has a meaning. */
    default boolean isSorted() {
        return false;
    }

    /** A number, which an operator applies to every series of its other side. */
    record Scalar(double value) implements Expression {
        @Override
        public List<Series> evaluate(Evaluation evaluation) {
            return new Vector(value).evaluate(evaluation);
        }
    }

    /** One series without labels. */
    record Vector(double value) implements Expression {
        @Override
        public List<Series> evaluate(Evaluation evaluation) {
            Series series = evaluation.series(new TreeMap<>());
            evaluation.forEachStep(step -> series.set(step, value));
            return List.of(series);
        }
    }

    /** The function {@code label_replace}. */
    record Replace(Expression inner, String target, String replacement, String source, Pattern pattern)
            implements Expression {
        @Override
        public List<Series> evaluate(Evaluation evaluation) {
            Map<SortedMap<String, String>, Series> results = new LinkedHashMap<>();
            for (Series series : inner.evaluate(evaluation)) {
                SortedMap<String, String> labels = new TreeMap<>(series.labels());
                Matcher matcher = pattern.matcher(labels.getOrDefault(source, ""));
                if (matcher.matches()) {
                    try {
                        labels.put(target, Regexes.expand(replacement, matcher));
                    } catch (IllegalArgumentException tooLong) {
                        throw LogQl.refusal("label_replace: " + tooLong.getMessage());
                    }
                    labels.remove(target, "");
                }
                Series result = results.computeIfAbsent(labels, evaluation::series);
                evaluation.forEachValue(series, step -> {
                    if (result.has(step)) {
                        throw LogQl.refusal("label_replace gives several series the labels " + Labels.text(labels));
                    }
                    result.set(step, series.value(step));
                });
            }
            return List.copyOf(results.values());
        }

        @Override
        public boolean isSorted() {
            return inner.isSorted();
        }
    }
}
