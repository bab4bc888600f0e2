package io.synap.logs.query.loki;

import com.fasterxml.jackson.core.JsonGenerator;
import io.synap.logs.query.logql.LabeledLogLine;
import io.synap.logs.query.logql.LogQlMetricResult;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Writes Loki's results. Grafana reads their members in order, and needs the type and the flags first. Stateless. */
final class LokiResultWriter {
    private LokiResultWriter() {}

    /** Starts a result up to its array. */
    static JsonGenerator begin(LokiRequest request, String type) throws IOException {
        JsonGenerator out = request.beginData();
        out.writeStartObject();
        out.writeStringField("resultType", type);
        if (type.equals("streams") && request.parameters().categorizesLabels()) {
            out.writeObjectField("encodingFlags", List.of(LokiApi.CATEGORIZE));
        }
        out.writeArrayFieldStart("result");
        return out;
    }

    /** @param returned the number of lines or series */
    static void end(LokiRequest request, long returned) throws IOException {
        request.out().writeEndArray();
        request.out()
                .writeObjectField(
                        "stats",
                        Map.of("summary", new TreeMap<>(request.source().statisticsSummary(returned))));
        request.out().writeEndObject();
    }

    /** A stream with its entries. */
    record Stream(Map<String, String> stream, List<List<Object>> values) {
        static Stream of(Map<String, String> labels, List<LabeledLogLine> lines, boolean categorizesLabels) {
            return new Stream(
                    labels,
                    lines.stream().map(line -> entry(line, categorizesLabels)).toList());
        }

        private static List<Object> entry(LabeledLogLine line, boolean categorizesLabels) {
            String time = Long.toString(line.nanos());
            if (!categorizesLabels) {
                return List.of(time, line.text());
            }
            Map<String, Map<String, String>> labels =
                    new TreeMap<>(Map.of("structuredMetadata", line.metadata(), "parsed", line.parsed()));
            labels.values().removeIf(Map::isEmpty);
            return List.of(time, line.text(), labels);
        }
    }

    /** Starts a series; its points and {@link #endSeries} follow. */
    static void beginSeries(JsonGenerator out, Map<String, String> labels, boolean isRange) throws IOException {
        out.writeStartObject();
        out.writeObjectField("metric", labels);
        out.writeFieldName(isRange ? "values" : "value");
        if (isRange) {
            out.writeStartArray();
        }
    }

    static void endSeries(JsonGenerator out, boolean isRange) throws IOException {
        if (isRange) {
            out.writeEndArray();
        }
        out.writeEndObject();
    }

    static void point(JsonGenerator out, long nanos, double value) throws IOException {
        out.writeStartArray();
        sample(out, nanos, value);
        out.writeEndArray();
    }

    /** Writes the time as seconds with at most three decimals, and the value as a string. */
    static void sample(JsonGenerator out, long nanos, double value) throws IOException {
        out.writeNumber(BigDecimal.valueOf(nanos / LokiParameters.MILLISECOND_NANOS, 3)
                .stripTrailingZeros()
                .toPlainString());
        out.writeString(LogQlMetricResult.text(value));
    }
}
