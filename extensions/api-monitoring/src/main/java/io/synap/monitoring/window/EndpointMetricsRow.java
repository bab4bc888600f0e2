package io.synap.monitoring.window;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.text.SnakeCaseJson;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;

/** One endpoint's metrics in a time range. Immutable. */
public record EndpointMetricsRow(long startMillis, long endMillis, EndpointKey endpoint, RequestStatistics figures) {
    /** The fields of a row that covers the whole range of its list. */
    static final ListQuerySchema<EndpointMetricsRow> OF_RANGE = RequestStatistics.fields(
                    EndpointKey.fields(
                            ListQuerySchema.<EndpointMetricsRow>of(
                                    "id", row -> row.startMillis + " " + row.endpoint.id()),
                            EndpointMetricsRow::endpoint),
                    EndpointMetricsRow::figures)
            .orderedBy("trafficCount", true);

    static final ListQuerySchema<EndpointMetricsRow> OF_WINDOW = OF_RANGE.time(
                    "windowStart", EndpointMetricsRow::startMillis)
            .time("windowEnd", EndpointMetricsRow::endMillis)
            .orderedBy("windowStart", true);

    private static final DateTimeFormatter TIME =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

    static EndpointMetricsRow of(RollupInterval span, RollupWindow.Series series) {
        return new EndpointMetricsRow(span.startMs(), span.endMs(), series.endpoint(), series.figures());
    }

    /** As JavaScript writes a date. */
    static String time(long millis) {
        return TIME.format(Instant.ofEpochMilli(millis));
    }

    static ObjectNode range(long startMillis, long endMillis) {
        return SnakeCaseJson.object().put("windowStart", time(startMillis)).put("windowEnd", time(endMillis));
    }

    public ObjectNode json() {
        return figures.writeTo(endpoint.writeTo(range(startMillis, endMillis)));
    }
}
