package io.synap.server.control.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.metrics.HistogramSnapshot;
import io.synap.server.core.performance.CustomMetrics;
import io.synap.server.core.performance.PerformanceMonitor;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Handlers for performance monitor commands. Confined to one event loop. */
public final class PerformanceHandlers {
    private final PerformanceMonitor monitor;

    /** Adds the commands to the registry. */
    public PerformanceHandlers(PerformanceMonitor monitor, CommandRegistry registry) {
        this.monitor = monitor;
        registry.add(PerformanceDescriptors.GET, call -> respond(call, monitor.overview()))
                .add(PerformanceDescriptors.LIST_BASELINES, call -> respond(call, monitor.listBaselines()))
                .add(PerformanceDescriptors.SET_BASELINE, this::setBaseline)
                .add(
                        PerformanceDescriptors.CAPTURE_BASELINES,
                        call -> respond(call, monitor.captureBaselines(operation(call))))
                .add(
                        PerformanceDescriptors.RESET_BASELINES,
                        call -> respond(call, monitor.resetBaselines(operation(call))))
                .add(PerformanceDescriptors.LIST_METRICS, call -> respond(call, monitor.listCustomMetrics()))
                .add(PerformanceDescriptors.RECORD_METRIC, this::record)
                .add(PerformanceDescriptors.DELETE_METRIC, this::delete);
    }

    private static void respond(CommandCall call, CompletionStage<Map<String, Object>> result) {
        call.await(result, value -> call.out().any(value));
    }

    private static @Nullable String operation(CommandCall call) {
        return call.arguments().textOrNull(PerformanceDescriptors.OPERATION);
    }

    private void setBaseline(CommandCall call) {
        JsonObjectReader fields = call.payload();
        respond(
                call,
                monitor.setBaseline(
                        fields.text(PerformanceDescriptors.OPERATION),
                        number("mean_ms", fields.requireNode(PerformanceDescriptors.MEAN_MS))));
    }

    private void record(CommandCall call) {
        JsonObjectReader fields = call.payload();
        String name = name(call);
        String type = fields.text(PerformanceDescriptors.TYPE);
        HistogramSnapshot series = monitor.customMetrics()
                .record(new CustomMetrics.Change(
                        name,
                        type,
                        Objects.requireNonNullElse(fields.textOrNull(PerformanceDescriptors.HELP), ""),
                        fields.has(PerformanceDescriptors.BUCKETS)
                                ? numbers(fields, PerformanceDescriptors.BUCKETS.name(), CustomMetrics.BUCKETS_MAX)
                                : List.of(),
                        labels(fields),
                        values(fields, type)));
        ResultEncoder out =
                call.out().beginObject().name("name").text(name).name("value").fraction(series.sum());
        if (type.equals(CustomMetrics.HISTOGRAM)) {
            out.name("count").number(series.count());
        }
        out.endObject();
    }

    private static List<Double> values(JsonObjectReader fields, String type) {
        if (fields.has(PerformanceDescriptors.VALUES)) {
            if (fields.has(PerformanceDescriptors.VALUE)) {
                throw JsonObjectReader.invalid("give value or values, not both");
            }
            return numbers(fields, PerformanceDescriptors.VALUES.name(), CustomMetrics.VALUE_COUNT_MAX);
        }
        return List.of(
                type.equals(CustomMetrics.COUNTER) && !fields.has(PerformanceDescriptors.VALUE)
                        ? 1
                        : number("value", fields.requireNode(PerformanceDescriptors.VALUE)));
    }

    private static Map<String, String> labels(JsonObjectReader fields) {
        Map<String, String> labels = new HashMap<>();
        if (fields.has(PerformanceDescriptors.LABELS)) {
            JsonObjectReader object = fields.object(PerformanceDescriptors.LABELS);
            object.names().forEach(name -> labels.put(name, object.text(name)));
        }
        return labels;
    }

    private static List<Double> numbers(JsonObjectReader fields, String name, int countMax) {
        return fields.array(name, countMax)
                .valueStream()
                .map(element -> number(name, element))
                .toList();
    }

    private static double number(String name, JsonNode value) {
        if (!value.isNumber()) {
            throw JsonObjectReader.invalid("field '" + name + "' takes only numbers");
        }
        return value.doubleValue();
    }

    private void delete(CommandCall call) {
        boolean deleted = monitor.customMetrics().delete(name(call));
        call.out().beginObject().name("deleted").flag(deleted).endObject();
    }

    private static String name(CommandCall call) {
        NativeByteString name = new NativeByteString();
        call.name(0, name, PerformanceDescriptors.METRIC_NAME.name());
        return BinaryNameEscaper.escape(name.toArray());
    }
}
