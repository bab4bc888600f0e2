package io.synap.analysis.logql;

import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;

/**
 * An operator between series, or between series and a number.
 *
 * @param isBool a comparison gives 1 or 0, and drops nothing
 */
record Binary(Operator operator, boolean isBool, Matching matching, Expression left, Expression right)
        implements Expression {
    /** The side on which several series can have the same partner. */
    enum Many {
        NONE,
        LEFT,
        RIGHT
    }

    /**
     * How series find their partner on the other side.
     *
     * @param included the labels that a result takes from the side that is not {@code many}
     */
    record Matching(Grouping on, Many many, Set<String> included) {}

    @Override
    public List<Series> evaluate(Evaluation evaluation) {
        if (left instanceof Scalar(double number)) {
            return withNumber(evaluation, right.evaluate(evaluation), number, true);
        }
        if (right instanceof Scalar(double number)) {
            return withNumber(evaluation, left.evaluate(evaluation), number, false);
        }
        List<Series> lefts = left.evaluate(evaluation);
        List<Series> rights = right.evaluate(evaluation);
        if (operator == Operator.OR) {
            return union(evaluation, lefts, filter(evaluation, rights, lefts, false));
        }
        if (operator.isOfSets()) {
            return filter(evaluation, lefts, rights, operator == Operator.AND);
        }
        return matching.many() == Many.RIGHT ? join(evaluation, rights, lefts) : join(evaluation, lefts, rights);
    }

    @Override
    public boolean isSorted() {
        return (left.isSorted() && right instanceof Scalar) || (left instanceof Scalar && right.isSorted());
    }

    private List<Series> withNumber(Evaluation evaluation, List<Series> all, double number, boolean isNumberLeft) {
        for (Series series : all) {
            evaluation.visit(evaluation.steps.count());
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
        return all;
    }

    /** Keeps the values that have a partner, or those that have none. */
    private List<Series> filter(Evaluation evaluation, List<Series> all, List<Series> others, boolean needsPartner) {
        Map<SortedMap<String, String>, BitSet> partners = new HashMap<>();
        for (Series other : others) {
            evaluation.forEachValue(
                    other, partners.computeIfAbsent(matching.on().of(other.labels()), _ -> new BitSet())::set);
        }
        for (Series series : all) {
            evaluation.visit(evaluation.steps.count());
            BitSet steps = partners.getOrDefault(matching.on().of(series.labels()), new BitSet());
            evaluation.forEachValue(series, step -> {
                if (steps.get(step) != needsPartner) {
                    series.remove(step);
                }
            });
        }
        return all;
    }

    private static List<Series> union(Evaluation evaluation, List<Series> lefts, List<Series> rights) {
        Map<SortedMap<String, String>, Series> results = new LinkedHashMap<>();
        lefts.forEach(series -> results.put(series.labels(), series));
        for (Series series : rights) {
            Series same = results.putIfAbsent(series.labels(), series);
            if (same != null) {
                evaluation.forEachValue(series, step -> same.set(step, series.value(step)));
            }
        }
        return List.copyOf(results.values());
    }

    private List<Series> join(Evaluation evaluation, List<Series> many, List<Series> ones) {
        Map<SortedMap<String, String>, Series> results = new LinkedHashMap<>();
        Map<SortedMap<String, String>, List<Series>> partners = matching.on().split(ones);
        matching.on().split(many).forEach((key, members) -> {
            Series[] partnerAt = partnerAtEachStep(evaluation, key, partners.getOrDefault(key, List.of()));
            BitSet matched = new BitSet();
            for (Series series : members) {
                Map<Series, Series> resultOf = new HashMap<>();
                evaluation.forEachValue(series, step -> {
                    Series partner = partnerAt[step];
                    if (partner == null) {
                        return;
                    }
                    Series result = resultOf.computeIfAbsent(
                            partner, _ -> results.computeIfAbsent(labels(series, partner), evaluation::series));
                    if (matching.many() == Many.NONE ? matched.get(step) : result.has(step)) {
                        throw LogQl.refusal("multiple matches for labels " + Labels.text(key) + ": "
                                + (matching.many() == Many.NONE
                                        ? "many-to-one matching must be explicit (group_left/group_right)"
                                        : "grouping labels must ensure unique matches"));
                    }
                    matched.set(step);
                    set(result, step, series.value(step), partner.value(step));
                });
            }
        });
        return List.copyOf(results.values());
    }

    private static Series[] partnerAtEachStep(Evaluation evaluation, Map<String, String> key, List<Series> partners) {
        Series[] partnerAt = new Series[evaluation.steps.count()];
        for (Series partner : partners) {
            evaluation.forEachValue(partner, step -> {
                if (partnerAt[step] != null) {
                    throw LogQl.refusal("found duplicate series for " + Labels.text(key)
                            + "; many-to-many matching not allowed: matching labels must be unique on one side");
                }
                partnerAt[step] = partner;
            });
        }
        return partnerAt;
    }

    private void set(Series result, int step, double own, double partner) {
        boolean isSwapped = matching.many() == Many.RIGHT;
        double value = isSwapped ? operator.apply(partner, own) : operator.apply(own, partner);
        if (!isFilter()) {
            result.set(step, value);
        } else if (value == 1) {
            result.set(step, isSwapped ? partner : own);
        }
    }

    private SortedMap<String, String> labels(Series series, Series partner) {
        if (matching.many() == Many.NONE) {
            return matching.on().of(series.labels());
        }
        SortedMap<String, String> labels = new Grouping(true, matching.included()).of(series.labels());
        labels.putAll(new Grouping(false, matching.included()).of(partner.labels()));
        return labels;
    }

    private boolean isFilter() {
        return operator.isComparison() && !isBool;
    }
}
