package io.synap.analysis.shipper;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.analysis.command.Request;
import io.synap.analysis.parse.LineReader;
import io.synap.analysis.parse.Received;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Set;

/**
 * Decodes Synap's own batches. The content decides between JSON and lines of text, because many senders name no type.
 * Stateless.
 */
final class OwnBatch {
    private static final int HEAD_BYTES = 8 << 10;
    private static final String WRONG_TYPE = "a line must be a string or an object";

    private OwnBatch() {}

    /** Reads the argument of {@code logs.ingest}. */
    static void read(JsonNode lines, Shipment shipment) {
        for (JsonNode each : lines) {
            if (each.isTextual() || each.isObject()) {
                shipment.add(line(each.isObject() ? each.toString() : each.textValue(), each.isObject()));
            } else {
                shipment.reject(WRONG_TYPE);
            }
        }
    }

    static void read(String contentType, Payload payload, Shipment shipment) throws IOException {
        boolean saysLines = contentType.contains("ndjson") || contentType.contains("jsonl");
        if (!saysLines && !startsAsLines(payload.head(HEAD_BYTES))) {
            byte[] bytes = payload.bytes();
            if (isJson(bytes, contentType.contains("json"))) {
                readJson(bytes, shipment);
                return;
            }
        }
        try (InputStream in = payload.open()) {
            LineReader lines = new LineReader(in);
            for (String line = lines.next(); line != null; line = lines.next()) {
                shipment.add(Received.of(line));
            }
            shipment.cut(lines.cutLines());
        }
    }

    /** Text, or two lines that start with the same bracket and are not parts of one value. */
    private static boolean startsAsLines(byte[] head) {
        int start = JsonValue.skipBlanks(head, 0, head.length);
        if (start == head.length || (head[start] != '[' && head[start] != '{')) {
            return true;
        }
        int end = JsonValue.lineEnd(head, start);
        return end + 1 < head.length
                && head[end + 1] == head[start]
                && ",:[".indexOf(head[end - (head[end - 1] == '\r' ? 2 : 1)]) < 0;
    }

    /**
     * Whether the body is one array or object, or several that are not one a line.
     *
     * @param required whether to throw if the first value is invalid
     */
    private static boolean isJson(byte[] bytes, boolean required) {
        int start = JsonValue.skipBlanks(bytes, 0, bytes.length);
        int at = start;
        try {
            while (at < bytes.length) {
                JsonValue value = JsonValue.first(bytes, at, bytes.length).checked();
                int next = JsonValue.skipBlanks(bytes, value.end(), bytes.length);
                if (at == start && next < bytes.length) {
                    int lineEnd = JsonValue.lineEnd(bytes, start);
                    if (lineEnd >= value.end() && lineEnd < next) {
                        return false;
                    }
                }
                at = next;
            }
            return true;
        } catch (SynapException invalid) {
            if (required && at == start) {
                throw invalid;
            }
            return false;
        }
    }

    private static void readJson(byte[] bytes, Shipment shipment) {
        for (int at = 0; at < bytes.length; ) {
            JsonValue value = JsonValue.first(bytes, at, bytes.length);
            JsonValue lines = value.isArray() ? value : linesOf(value);
            if (lines.isArray()) {
                lines.elements().forEach(each -> add(each, shipment));
            } else {
                add(value, shipment);
            }
            at = JsonValue.skipBlanks(bytes, value.end(), bytes.length);
        }
    }

    /** The array of {@code {"lines":[…]}}; any other object is an entry, and is returned itself. */
    private static JsonValue linesOf(JsonValue object) {
        JsonValue lines = object;
        boolean hasArguments = false;
        for (JsonValue each : object.members()) {
            if (each.name().equals("lines") && each.isArray()) {
                lines = each;
            } else if (Set.of("project", "source").contains(each.name())) {
                hasArguments = true;
            } else {
                return object;
            }
        }
        if (hasArguments && lines.isArray()) {
            throw Request.invalid("the project belongs in the path, and the source in the query: ?source=NAME");
        }
        return lines;
    }

    private static void add(JsonValue value, Shipment shipment) {
        if (value.isString() || value.isObject()) {
            shipment.add(line(value.text(), value.isObject()));
        } else {
            shipment.reject(WRONG_TYPE);
        }
    }

    private static Received line(String text, boolean whole) {
        return Texts.line(text, "", 0, Map.of(), whole);
    }
}
