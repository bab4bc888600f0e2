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

/** Answers LogQL queries. Stateless. */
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
            Steps steps = Steps.of(parameters.start() / step * step, Math.ceilDiv(parameters.end(), step) * step, step);
            write(call, query.metrics(call.lines(), steps), true);
            return;
        }
        LogResult result = logs(call, query);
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

    private static LogResult logs(Call call, LogQl query) {
        Parameters parameters = call.parameters();
        long interval = parameters.duration("interval", 0);
        long[] last = {-1};
        // Only a line that passes the query starts an interval.
        Lines spaced = (scan, order, reader) -> call.lines().read(scan, order, line -> {
            if ((last[0] >= 0 && Math.abs(line.nanos() - last[0]) < interval)
                    || query.pipeline().apply(line) == null) {
                return true;
            }
            last[0] = line.nanos();
            return reader.test(line);
        });
        return query.logs(
                interval == 0 ? call.lines() : spaced,
                parameters.start(),
                parameters.end(),
                parameters.isForward() ? Lines.Order.OLDEST_FIRST : Lines.Order.NEWEST_FIRST,
                parameters.limit());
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
