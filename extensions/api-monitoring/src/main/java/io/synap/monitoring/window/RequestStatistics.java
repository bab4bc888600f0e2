package io.synap.monitoring.window;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ListQuerySchema;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Summary statistics of a set of requests. Durations are in milliseconds. Immutable.
 *
 * @param errors the number of 5xx responses
 * @param clientErrors the number of 4xx responses
 * @param apdex the Apdex score: (fast + tolerable / 2) / count
 */
public record RequestStatistics(
        long count,
        long errors,
        long clientErrors,
        double p50,
        double p95,
        double p99,
        double mean,
        double max,
        double apdex,
        long requestBytes,
        long responseBytes) {
    public static final RequestStatistics NONE = new RequestAggregate().statistics();

    private static final MathContext DIGITS = new MathContext(6);

    /** The fields that are null in JSON when the count is 0. */
    private static final List<Map.Entry<String, ToDoubleFunction<RequestStatistics>>> DECIMALS = List.of(
            Map.entry("errorRate", RequestStatistics::errorRate),
            Map.entry("p50Latency", RequestStatistics::p50),
            Map.entry("p95Latency", RequestStatistics::p95),
            Map.entry("p99Latency", RequestStatistics::p99),
            Map.entry("avgLatency", RequestStatistics::mean),
            Map.entry("maxLatency", RequestStatistics::max),
            Map.entry("apdex", RequestStatistics::apdex),
            Map.entry("qualityScore", RequestStatistics::quality));

    private static final List<Map.Entry<String, Function<RequestStatistics, Long>>> INTEGERS = List.of(
            Map.entry("trafficCount", RequestStatistics::count),
            Map.entry("errorCount", RequestStatistics::errors),
            Map.entry("clientErrorCount", RequestStatistics::clientErrors),
            Map.entry("requestSize", RequestStatistics::requestBytes),
            Map.entry("responseSize", RequestStatistics::responseBytes));

    static <T> ListQuerySchema<T> addFields(
            ListQuerySchema<T> baseSchema, Function<T, RequestStatistics> statisticsOf) {
        ListQuerySchema<T> schema = baseSchema;
        for (var field : INTEGERS) {
            schema = schema.integer(field.getKey(), statisticsOf.andThen(field.getValue()));
        }
        for (var field : DECIMALS) {
            schema = schema.decimal(
                    field.getKey(), row -> rounded(field.getValue().applyAsDouble(statisticsOf.apply(row))));
        }
        return schema;
    }

    /** Returns the ratio of 5xx responses, from 0 to 1. */
    public double errorRate() {
        return (double) errors / Math.max(1, count);
    }

    /** Returns the quality score from 0 to 100: Apdex weighted by the success rate. */
    double quality() {
        return 100 * apdex * (1 - errorRate());
    }

    /** Rounds to six significant digits. */
    public static double rounded(double value) {
        return new BigDecimal(value, DIGITS).doubleValue();
    }

    ObjectNode writeTo(ObjectNode json) {
        INTEGERS.forEach(field -> json.put(field.getKey(), field.getValue().apply(this)));
        DECIMALS.forEach(field -> json.put(
                field.getKey(),
                count == 0 ? null : Double.valueOf(rounded(field.getValue().applyAsDouble(this)))));
        return json;
    }
}
