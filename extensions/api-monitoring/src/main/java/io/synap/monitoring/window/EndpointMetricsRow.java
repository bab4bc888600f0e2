package io.synap.monitoring.window;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.text.SnakeCaseJson;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;

/** One endpoint's metrics in a time range. Immutable. */
public record EndpointMetricsRow(long startMillis, long endMillis, EndpointKey endpoint, RequestStatistics statistics) {
    /** The list schema for rows that each aggregate the whole query range. */
    static final ListQuerySchema<EndpointMetricsRow> RANGE_SCHEMA = RequestStatistics.addFields(
                    EndpointKey.addFields(
                            ListQuerySchema.<EndpointMetricsRow>of(
                                    "id", row -> row.startMillis + " " + row.endpoint.id()),
                            EndpointMetricsRow::endpoint),
                    EndpointMetricsRow::statistics)
            .orderedBy("trafficCount", /* descending= */ true);

    static final ListQuerySchema<EndpointMetricsRow> WINDOW_SCHEMA = RANGE_SCHEMA
            .time("windowStart", EndpointMetricsRow::startMillis)
            .time("windowEnd", EndpointMetricsRow::endMillis)
            .orderedBy("windowStart", /* descending= */ true);

    private static final DateTimeFormatter TIME =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

    static EndpointMetricsRow of(RollupInterval interval, RollupWindow.Series series) {
        return new EndpointMetricsRow(interval.startMs(), interval.endMs(), series.endpoint(), series.statistics());
    }

    /** Formats a time like JavaScript's {@code Date.toISOString()}. */
    static String formatTime(long millis) {
        return TIME.format(Instant.ofEpochMilli(millis));
    }

    static ObjectNode rangeJson(long startMillis, long endMillis) {
        return SnakeCaseJson.object()
                .put("windowStart", formatTime(startMillis))
                .put("windowEnd", formatTime(endMillis));
    }

    public ObjectNode json() {
        return statistics.writeTo(endpoint.writeTo(rangeJson(startMillis, endMillis)));
    }
}
