package io.synap.cli.event;

import io.synap.cli.command.JsonToRequestConverter;
import io.synap.cli.output.AnsiStyle;
import io.synap.cli.output.CliEventLineBuilder;
import io.synap.cli.output.CliResultBuilder;
import io.synap.cli.output.JsonValueParser;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Formats events. Stateless. */
public final class CliEventFormatter {
    private CliEventFormatter() {}

    /** The columns of a page of events. */
    public static TableColumns columns() {
        return addTo(new TableColumns());
    }

    /** Appends the event columns to a table definition. */
    public static TableColumns addTo(TableColumns columns) {
        return columns.column("offset")
                .instant("time", "timestamp")
                .column("event")
                .column("key")
                .column("data");
    }

    /** Decodes an event's binary data as text or JSON if it is valid UTF-8. */
    public static Value withDecodedData(Value event) {
        if (!(event.get("data") instanceof Value.Octets octets)) {
            return event;
        }
        String text = new String(octets.value(), StandardCharsets.UTF_8);
        if (!Arrays.equals(text.getBytes(StandardCharsets.UTF_8), octets.value())) {
            return event;
        }
        boolean container = text.startsWith("{") || text.startsWith("[");
        Value data = container && JsonToRequestConverter.isValidJson(text) ? new Value.Json(text) : unquoted(text);
        return new CliResultBuilder().addAll(event).value("data", data).build();
    }

    /** The content of a JSON string; any other text unchanged. */
    private static Value unquoted(String text) {
        try {
            return text.startsWith("\"") ? JsonValueParser.parse(text) : new Value.Text(text);
        } catch (IllegalArgumentException e) {
            return new Value.Text(text);
        }
    }

    /** Describes an event of a subscription on one line. */
    public static String describe(AnsiStyle style, WireEvent event) {
        CliEventLineBuilder line = new CliEventLineBuilder(style).time(event.get("timestamp"));
        return switch (event.type()) {
            case "event" ->
                line.detail("offset", event.get("offset"))
                        .name(event.get("event"))
                        .detail("key", event.get("key"))
                        .content(event.get("data"))
                        .toString();
            case "gap" ->
                line.kind("gap")
                        .detail("from", event.get("from"))
                        .detail("to", event.get("to"))
                        .toString();
            case "join", "leave" ->
                line.kind(event.type())
                        .name(event.get("member"))
                        .detail("members", event.get("members"))
                        .detail("info", event.get("info"))
                        .toString();
            default ->
                line.kind(event.type()).detail("members", event.get("members")).toString();
        };
    }
}
