package io.synap.analysis.loki;

import com.fasterxml.jackson.core.JsonGenerator;
import io.synap.analysis.command.Request;
import io.synap.analysis.logql.Line;
import io.synap.analysis.logql.Lines;
import io.synap.analysis.logql.LogQl;
import io.synap.analysis.logql.LogResult;
import io.synap.analysis.logql.MetricResult;
import io.synap.analysis.logql.Series;
import io.synap.analysis.logql.Steps;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/** Executes LogQL queries. Stateless. */
final class Queries {
    private Queries() {}

    static void instant(Call call) throws IOException {
        LogQl query = LogQl.parse(call.parameters().required("query"));
        if (!query.isMetric()) {
            throw Request.invalid("a log query needs a range; send it to query_range");
        }
        MetricResult result =
                query.metrics(call.lines(), Steps.at(call.parameters().time()));
        if (result.isScalar()) {
            Results.sample(
                    Results.begin(call, "scalar"),
                    result.steps().nanos(0),
                    result.series().getFirst().value(0));
            Results.end(call, 1);
        } else {
            write(call, result, false);
        }
    }

    static void range(Call call) throws IOException {
        Parameters parameters = call.parameters();
        LogQl query = LogQl.parse(parameters.required("query"));
        if (query.isMetric()) {
            // As in Loki, the points are multiples of the step, so that a graph keeps its shape when it is refreshed.
            long step = parameters.step();
            long first = parameters.start() / step;
            long last = Math.ceilDiv(parameters.end(), step);
            // That can add two points to a range that has as many as are allowed.
            Steps steps = Steps.of(Math.max(first, last - Steps.STEPS_MAX) * step, last * step, step);
            write(call, query.metrics(call.lines(), steps), true);
            return;
        }
        LogResult result = query.logs(
                call.lines(),
                parameters.start(),
                parameters.end(),
                parameters.isForward() ? Lines.Order.OLDEST_FIRST : Lines.Order.NEWEST_FIRST,
                parameters.limit(),
                parameters.duration("interval", 0));
        if (result.isPartial()) {
            call.lines().markPartial();
        }
        JsonGenerator out = Results.begin(call, "streams");
        for (Map.Entry<SortedMap<String, String>, List<Line>> each :
                result.streams(parameters.categorizes()).entrySet()) {
            out.writeObject(Results.Stream.of(each.getKey(), each.getValue(), parameters.categorizes()));
        }
        Results.end(call, result.lines().size());
    }

    private static void write(Call call, MetricResult result, boolean isRange) throws IOException {
        if (result.isPartial()) {
            call.lines().markPartial();
        }
        JsonGenerator out = Results.begin(call, isRange ? "matrix" : "vector");
        for (Series series : result.series()) {
            Results.beginSeries(out, series.labels(), isRange);
            for (int step = 0; step < result.steps().count(); step++) {
                if (series.has(step)) {
                    Results.point(out, result.steps().nanos(step), series.value(step));
                }
            }
            Results.endSeries(out, isRange);
        }
        Results.end(call, result.series().size());
    }
}
