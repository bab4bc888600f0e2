package io.synap.logs.query.logql;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** An aggregation over series at each step, such as {@code sum by (level) (…)}. */
record VectorAggregation(SampleAggregate.Fold fold, LabelGrouping grouping, LogQlMetricExpression inner)
        implements LogQlMetricExpression {
    @Override
    public List<LogQlSeries> evaluate(LogQlMetricContext evaluation) {
        List<LogQlSeries> results = new ArrayList<>();
        SampleAggregate aggregate = new SampleAggregate(fold);
        grouping.groupSeries(inner.evaluate(evaluation)).forEach((labels, members) -> {
            LogQlSeries result = evaluation.newSeries(labels);
            evaluation.forEachStep(step -> {
                aggregate.set(/* count= */ 0, 0, /* squares= */ 0);
                for (LogQlSeries member : members) {
                    aggregate.add(member.has(step) ? 1 : 0, member.value(step), 0);
                }
                if (aggregate.count > 0) {
                    result.set(step, aggregate.result());
                }
            });
            results.add(result);
        });
        return results;
    }

    /** Orders series by their value at a step. NaN sorts last in both directions, and labels break ties. */
    private static Comparator<LogQlSeries> byValue(int step, boolean isDescending) {
        return Comparator.<LogQlSeries>comparingDouble(
                        series -> isDescending ? -series.value(step) : series.value(step))
                .thenComparing(LogQlSeries::labels, LabelSets.ORDER);
    }

    /** {@code topk} and {@code bottomk}: they choose at each step, and keep all labels. */
    record Top(int count, boolean isDescending, LabelGrouping grouping, LogQlMetricExpression inner)
            implements LogQlMetricExpression {
        @Override
        public List<LogQlSeries> evaluate(LogQlMetricContext evaluation) {
            List<LogQlSeries> vector = inner.evaluate(evaluation);
            for (List<LogQlSeries> members : grouping.groupSeries(vector).values()) {
                evaluation.forEachStep(step -> {
                    evaluation.countVisits(members.size());
                    members.stream()
                            .filter(member -> member.has(step))
                            .sorted(byValue(step, isDescending))
                            .skip(count)
                            .forEach(member -> member.remove(step));
                });
            }
            return vector;
        }
    }

    /** {@code sort} and {@code sort_desc}, which affect only an instant query. */
    record Sort(boolean isDescending, LogQlMetricExpression inner) implements LogQlMetricExpression {
        @Override
        public List<LogQlSeries> evaluate(LogQlMetricContext evaluation) {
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
