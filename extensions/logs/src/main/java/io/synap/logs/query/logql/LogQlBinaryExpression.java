package io.synap.logs.query.logql;

import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;

/**
 * A LogQL binary operation between two vectors (lists of series), or between a vector and a scalar, with PromQL's
 * vector matching. A step is the index of an evaluation timestamp. A series' partner is the series in the other operand
 * with the same matching labels.
 *
 * @param isBool whether a comparison yields 1 or 0 instead of dropping the samples that fail
 */
record LogQlBinaryExpression(
        LogQlOperator operator,
        boolean isBool,
        Matching matching,
        LogQlMetricExpression left,
        LogQlMetricExpression right)
        implements LogQlMetricExpression {
    /** The "many" side of a many-to-one match (group_left or group_right); NONE for one-to-one. */
    enum Cardinality {
        NONE,
        LEFT,
        RIGHT
    }

    /**
     * The vector matching of the two operands.
     *
     * @param included the labels that a result takes from the side that is not {@code many}
     */
    record Matching(LabelGrouping on, Cardinality many, Set<String> included) {}

    @Override
    public List<LogQlSeries> evaluate(LogQlMetricContext evaluation) {
        if (left instanceof Scalar(double number)) {
            return applyScalar(evaluation, right.evaluate(evaluation), number, /* isNumberLeft= */ true);
        }
        if (right instanceof Scalar(double number)) {
            return applyScalar(evaluation, left.evaluate(evaluation), number, /* isNumberLeft= */ false);
        }
        List<LogQlSeries> leftSeries = left.evaluate(evaluation);
        List<LogQlSeries> rightSeries = right.evaluate(evaluation);
        if (operator == LogQlOperator.OR) {
            return union(
                    evaluation, leftSeries, filter(evaluation, rightSeries, leftSeries, /* needsPartner= */ false));
        }
        if (operator.isSetOperator()) {
            return filter(evaluation, leftSeries, rightSeries, operator == LogQlOperator.AND);
        }
        return matching.many() == Cardinality.RIGHT
                ? join(evaluation, rightSeries, leftSeries)
                : join(evaluation, leftSeries, rightSeries);
    }

    @Override
    public boolean isSorted() {
        return (left.isSorted() && right instanceof Scalar) || (left instanceof Scalar && right.isSorted());
    }

    private List<LogQlSeries> applyScalar(
            LogQlMetricContext evaluation, List<LogQlSeries> vector, double number, boolean isNumberLeft) {
        for (LogQlSeries series : vector) {
            evaluation.countVisits(evaluation.steps.count());
            evaluation.forEachValue(series, step -> {
                double value = series.value(step);
                double result = isNumberLeft ? operator.apply(number, value) : operator.apply(value, number);
                if (!isFilter()) {
                    series.set(step, result);
                } else if (result == 0) {
                    series.remove(step);
                }
            });
        }
        return vector;
    }

    /** Keeps the samples that have a match in {@code others} (and), or those that have none (unless). */
    private List<LogQlSeries> filter(
            LogQlMetricContext evaluation, List<LogQlSeries> vector, List<LogQlSeries> others, boolean needsPartner) {
        Map<SortedMap<String, String>, BitSet> partners = new HashMap<>();
        for (LogQlSeries other : others) {
            evaluation.forEachValue(
                    other, partners.computeIfAbsent(matching.on().groupKey(other.labels()), _ -> new BitSet())::set);
        }
        for (LogQlSeries series : vector) {
            evaluation.countVisits(evaluation.steps.count());
            BitSet steps = partners.getOrDefault(matching.on().groupKey(series.labels()), new BitSet());
            evaluation.forEachValue(series, step -> {
                if (steps.get(step) != needsPartner) {
                    series.remove(step);
                }
            });
        }
        return vector;
    }

    private static List<LogQlSeries> union(
            LogQlMetricContext evaluation, List<LogQlSeries> leftSeries, List<LogQlSeries> rightSeries) {
        Map<SortedMap<String, String>, LogQlSeries> results = new LinkedHashMap<>();
        leftSeries.forEach(series -> results.put(series.labels(), series));
        for (LogQlSeries series : rightSeries) {
            LogQlSeries existing = results.putIfAbsent(series.labels(), series);
            if (existing != null) {
                evaluation.forEachValue(series, step -> existing.set(step, series.value(step)));
            }
        }
        return List.copyOf(results.values());
    }

    private List<LogQlSeries> join(LogQlMetricContext evaluation, List<LogQlSeries> many, List<LogQlSeries> oneSide) {
        Map<SortedMap<String, String>, LogQlSeries> results = new LinkedHashMap<>();
        Map<SortedMap<String, String>, List<LogQlSeries>> partners =
                matching.on().groupSeries(oneSide);
        matching.on().groupSeries(many).forEach((key, members) -> {
            LogQlSeries[] partnerAt = partnerAtEachStep(evaluation, key, partners.getOrDefault(key, List.of()));
            BitSet matched = new BitSet();
            for (LogQlSeries series : members) {
                Map<LogQlSeries, LogQlSeries> resultByPartner = new HashMap<>();
                evaluation.forEachValue(series, step -> {
                    LogQlSeries partner = partnerAt[step];
                    if (partner == null) {
                        return;
                    }
                    LogQlSeries result = resultByPartner.computeIfAbsent(
                            partner,
                            _ -> results.computeIfAbsent(resultLabels(series, partner), evaluation::newSeries));
                    if (matching.many() == Cardinality.NONE ? matched.get(step) : result.has(step)) {
                        throw LogQlQuery.invalidQuery("multiple matches for labels " + LabelSets.text(key) + ": "
                                + (matching.many() == Cardinality.NONE
                                        ? "many-to-one matching must be explicit (group_left/group_right)"
                                        : "grouping labels must ensure unique matches"));
                    }
                    matched.set(step);
                    setResultSample(result, step, series.value(step), partner.value(step));
                });
            }
        });
        return List.copyOf(results.values());
    }

    private static LogQlSeries[] partnerAtEachStep(
            LogQlMetricContext evaluation, Map<String, String> key, List<LogQlSeries> partners) {
        LogQlSeries[] partnerAt = new LogQlSeries[evaluation.steps.count()];
        for (LogQlSeries partner : partners) {
            evaluation.forEachValue(partner, step -> {
                if (partnerAt[step] != null) {
                    throw LogQlQuery.invalidQuery("found duplicate series for " + LabelSets.text(key)
                            + "; many-to-many matching not allowed: matching labels must be unique on one side");
                }
                partnerAt[step] = partner;
            });
        }
        return partnerAt;
    }

    private void setResultSample(LogQlSeries result, int step, double own, double partner) {
        boolean isSwapped = matching.many() == Cardinality.RIGHT;
        double value = isSwapped ? operator.apply(partner, own) : operator.apply(own, partner);
        if (!isFilter()) {
            result.set(step, value);
        } else if (value == 1) {
            result.set(step, isSwapped ? partner : own);
        }
    }

    private SortedMap<String, String> resultLabels(LogQlSeries series, LogQlSeries partner) {
        if (matching.many() == Cardinality.NONE) {
            return matching.on().groupKey(series.labels());
        }
        SortedMap<String, String> labels =
                new LabelGrouping(/* isWithout= */ true, matching.included()).groupKey(series.labels());
        labels.putAll(new LabelGrouping(/* isWithout= */ false, matching.included()).groupKey(partner.labels()));
        return labels;
    }

    private boolean isFilter() {
        return operator.isComparison() && !isBool;
    }
}
