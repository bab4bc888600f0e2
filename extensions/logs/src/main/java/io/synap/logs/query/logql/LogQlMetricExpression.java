package io.synap.logs.query.logql;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** A node in the expression tree of a metric query. Immutable. */
interface LogQlMetricExpression {
    /** Returns series with distinct label sets. The caller may modify the series. */
    List<LogQlSeries> evaluate(LogQlMetricContext evaluation);

    /** Whether the order of the series has a meaning. */
    default boolean isSorted() {
        return false;
    }

    /** A number, which an operator applies to every series of its other side. */
    record Scalar(double value) implements LogQlMetricExpression {
        @Override
        public List<LogQlSeries> evaluate(LogQlMetricContext evaluation) {
            return new Vector(value).evaluate(evaluation);
        }
    }

    /** One series without labels. */
    record Vector(double value) implements LogQlMetricExpression {
        @Override
        public List<LogQlSeries> evaluate(LogQlMetricContext evaluation) {
            LogQlSeries series = evaluation.newSeries(new TreeMap<>());
            evaluation.forEachStep(step -> series.set(step, value));
            return List.of(series);
        }
    }

    /** The function {@code label_replace}. */
    record Replace(LogQlMetricExpression inner, String target, String replacement, String source, Pattern pattern)
            implements LogQlMetricExpression {
        @Override
        public List<LogQlSeries> evaluate(LogQlMetricContext evaluation) {
            Map<SortedMap<String, String>, LogQlSeries> results = new LinkedHashMap<>();
            for (LogQlSeries series : inner.evaluate(evaluation)) {
                SortedMap<String, String> labels = new TreeMap<>(series.labels());
                String value = labels.getOrDefault(source, "");
                evaluation.countRegexWork((long) pattern.programSize() * value.length() + 8L * replacement.length());
                Matcher matcher = pattern.matcher(value);
                if (matcher.matches()) {
                    try {
                        labels.put(target, RegexReplacement.expand(replacement, matcher));
                    } catch (IllegalArgumentException e) {
                        throw LogQlQuery.invalidQuery("label_replace: " + e.getMessage());
                    }
                    labels.remove(target, "");
                }
                LogQlSeries result = results.computeIfAbsent(labels, evaluation::newSeries);
                evaluation.forEachValue(series, step -> {
                    if (result.has(step)) {
                        throw LogQlQuery.invalidQuery(
                                "label_replace gives several series the labels " + LabelSets.text(labels));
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
