package io.synap.analysis.logql;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** An aggregation over series at each step, such as {@code sum by (level) (…)}. */
record Aggregation(Summary.Fold fold, Grouping grouping, Expression inner) implements Expression {
    @Override
    public List<Series> evaluate(Evaluation evaluation) {
        List<Series> results = new ArrayList<>();
        Summary summary = new Summary(fold);
        grouping.split(inner.evaluate(evaluation)).forEach((labels, members) -> {
            Series result = evaluation.series(labels);
            evaluation.forEachStep(step -> {
                summary.set(0, 0, 0);
                for (Series member : members) {
                    summary.add(member.has(step) ? 1 : 0, member.value(step), 0);
                }
                if (summary.count > 0) {
                    result.set(step, summary.result());
                }
            });
            results.add(result);
        });
        return results;
    }

    /** NaN is last in both directions. The labels decide between equal values. */
    private static Comparator<Series> byValue(int step, boolean isDescending) {
        return Comparator.<Series>comparingDouble(series -> isDescending ? -series.value(step) : series.value(step))
                .thenComparing(Series::labels, Labels.ORDER);
    }

    /** {@code topk} and {@code bottomk}: they choose at each step, and keep all labels. */
    record Top(int count, boolean isDescending, Grouping grouping, Expression inner) implements Expression {
        @Override
        public List<Series> evaluate(Evaluation evaluation) {
            List<Series> all = inner.evaluate(evaluation);
            for (List<Series> members : grouping.split(all).values()) {
                evaluation.forEachStep(step -> {
                    evaluation.visit(members.size());
                    members.stream()
                            .filter(member -> member.has(step))
                            .sorted(byValue(step, isDescending))
                            .skip(count)
                            .forEach(member -> member.remove(step));
                });
            }
            return all;
        }
    }

    /** {@code sort} and {@code sort_desc}, which affect only an instant query. */
    record Sort(boolean isDescending, Expression inner) implements Expression {
        @Override
        public List<Series> evaluate(Evaluation evaluation) {
            return inner.evaluate(evaluation).stream()
                    .sorted(byValue(0, isDescending))
                    .toList();
        }

        @Override
        public boolean isSorted() {
            return true;
        }
    }
}
