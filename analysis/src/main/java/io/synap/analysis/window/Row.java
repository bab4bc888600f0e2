package io.synap.analysis.window;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.command.Listing;
import io.synap.analysis.store.Json;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;

/** One endpoint's metrics in a time range. Immutable. */
public record Row(long startMillis, long endMillis, Endpoint endpoint, Figures figures) {
    /** The fields of a row that covers the whole range of its list. */
    static final Listing<Row> OF_RANGE = Figures.fields(
                    Endpoint.fields(
                            Listing.<Row>of("id", row -> row.startMillis + " " + row.endpoint.id()), Row::endpoint),
                    Row::figures)
            .orderedBy("trafficCount", true);

    static final Listing<Row> OF_WINDOW = OF_RANGE.time("windowStart", Row::startMillis)
            .time("windowEnd", Row::endMillis)
            .orderedBy("windowStart", true);

    private static final DateTimeFormatter TIME =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

    static Row of(Span span, Window.Series series) {
        return new Row(span.startMs(), span.endMs(), series.endpoint(), series.figures());
    }

    /** As JavaScript writes a date. */
    static String time(long millis) {
        return TIME.format(Instant.ofEpochMilli(millis));
    }

    static ObjectNode range(long startMillis, long endMillis) {
        return Json.MAPPER
                .createObjectNode()
                .put("windowStart", time(startMillis))
                .put("windowEnd", time(endMillis));
    }

    public ObjectNode json() {
        return figures.writeTo(endpoint.writeTo(range(startMillis, endMillis)));
    }
}
