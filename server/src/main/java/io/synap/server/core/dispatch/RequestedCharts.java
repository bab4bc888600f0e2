package io.synap.server.core.dispatch;

import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;

import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.server.core.metrics.ChartHistory;
import io.synap.server.core.metrics.ChartSubject;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import java.util.Map;

/**
 * The recent samples that a request for statistics has asked for. Immutable. The command's own permission covers them,
 * because they repeat its statistics.
 *
 * @param fields the fields that the result gets; none if the request has not asked
 */
public record RequestedCharts(Map<String, Object> fields) {
    public static final Field ARGUMENT = integer(
                    "charts_ms", "Also returns the samples that this node has taken within this time.")
            .atLeast(0)
            .optional();

    public static final Field RESULT = field(
                    "charts",
                    FieldSchema.type(
                            "Charts",
                            array("ages_ms", JsonType.INTEGER, "The age of each sample, oldest first."),
                            map(
                                    "lines",
                                    JsonType.arrayOf(JsonType.anyOf(JsonType.NUMBER, JsonType.NULL)),
                                    "A value for each sample, by the name of the line; null is a gap.")),
                    "The recent samples, if charts_ms was given.")
            .optional();

    public static final RequestedCharts NONE = new RequestedCharts(Map.of());

    /** @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT */
    public static RequestedCharts of(RequestParameters arguments, ChartHistory history, ChartSubject subject) {
        if (!arguments.has(ARGUMENT)) {
            return NONE;
        }
        return new RequestedCharts(
                Map.of(RESULT.name(), history.read(subject, IntegerArguments.inRange(arguments, ARGUMENT))));
    }

    /** Adds the samples to the object that is being written. */
    public ResultEncoder writeTo(ResultEncoder out) {
        fields.forEach((name, value) -> out.name(name).any(value));
        return out;
    }
}
