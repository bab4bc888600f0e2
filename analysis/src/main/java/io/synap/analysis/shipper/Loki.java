package io.synap.analysis.shipper;

import static io.synap.analysis.shipper.Texts.malformed;

import io.synap.analysis.command.Reply;
import io.synap.analysis.command.Request;
import io.synap.analysis.parse.Received;
import io.synap.analysis.store.StreamLabels;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Loki's push API. Like Loki, it stores the good lines of a request with bad ones, and answers 400. Stateless. */
final class Loki implements Protocol {
    private static final String QUOTED = "\"((?:[^\"\\\\]|\\\\.)*+)\"";
    private static final Pattern LABEL = Pattern.compile(
            "\\s*+(?:" + QUOTED + "|([^\\s=,\"]++))\\s*+=\\s*+" + QUOTED + "\\s*+,?\\s*+", Pattern.DOTALL);

    /** The lines with one set of labels. */
    private record Stream(String id, Attributes labels) {
        Stream(Attributes labels) {
            this(StreamLabels.stream(labels.fingerprint(), labels.map(), labels.map()), labels);
        }

        Received line(String text, long timeNanos, Attributes metadata) {
            metadata.put(StreamLabels.SENT_LEVEL, metadata.get("level"));
            boolean hidesLabel =
                    !Collections.disjoint(labels.map().keySet(), metadata.map().keySet());
            Map<String, String> all = metadata.over(labels);
            String stream = hidesLabel ? StreamLabels.stream(labels.fingerprint(), labels.map(), all) : id;
            return Texts.line(text, stream, timeNanos, all, false);
        }
    }

    @Override
    public String name() {
        return "loki";
    }

    @Override
    public Reply.Bytes receive(Request request, Payload payload, Shipment shipment) throws IOException {
        byte[] body = payload.bytes();
        if (isJson(Texts.contentType(request), body)) {
            readJson(JsonValue.object(body, 0, body.length), shipment);
        } else {
            byte[] message = Snappy.decompress(body, payload);
            for (Fields push = new ProtobufFields(message, 0, message.length); push.next(); ) {
                if (push.is(1, "streams")) {
                    shipment.readGroup(() -> readStream(push.message(), shipment));
                }
            }
        }
        Shipment.Receipt receipt = shipment.commit();
        return receipt.rejected() == 0
                ? new Reply.Bytes(204, Map.of(), ByteBuffer.allocate(0))
                : refuse(request, 400, "", receipt.explanation());
    }

    /** Snappy can start with a brace, but never with a copy after it, as these bytes would be. */
    private static boolean isJson(String contentType, byte[] body) {
        return contentType.contains("json")
                || (!contentType.contains("protobuf")
                        && body.length > 1
                        && body[0] == '{'
                        && " \n\r\"".indexOf(body[1]) >= 0);
    }

    private static void readJson(JsonValue push, Shipment shipment) {
        JsonValue streams = push.member("streams");
        if (streams == null) {
            throw malformed("the body has no streams");
        }
        for (JsonValue each : streams.elements()) {
            shipment.readGroup(() -> readStream(each, shipment));
        }
    }

    private static void readStream(JsonValue json, Shipment shipment) {
        JsonValue labels = json.member("stream");
        JsonValue values = json.member("values");
        if (values == null) {
            throw malformed("a stream has no values");
        }
        Stream stream = new Stream(labels == null ? new Attributes() : attributes(labels));
        for (JsonValue each : values.elements()) {
            shipment.read(() -> entry(each, stream));
        }
    }

    private static Received entry(JsonValue entry, Stream stream) {
        JsonValue time = entry.isArray() ? entry.after(null) : null;
        JsonValue line = time == null ? null : entry.after(time);
        if (time == null || line == null) {
            throw malformed("a value must be an array of a time and a line");
        }
        JsonValue metadata = entry.after(line);
        return stream.line(
                line.text(),
                Nanos.of(time),
                metadata == null || metadata.isNull() ? new Attributes() : attributes(metadata));
    }

    private static Attributes attributes(JsonValue object) {
        Attributes attributes = new Attributes();
        for (JsonValue each : object.members()) {
            attributes.put(each.name(), each.isNull() ? "" : each.text());
        }
        return attributes;
    }

    private static void readStream(Fields fields, Shipment shipment) {
        Stream stream = new Stream(fields.find(1, "labels") ? labels(fields.text()) : new Attributes());
        for (Fields entries = fields.again(); entries.next(); ) {
            if (entries.is(2, "entries")) {
                shipment.read(() -> entry(entries.message(), stream));
            }
        }
    }

    private static Received entry(Fields entry, Stream stream) {
        String line = "";
        long timeNanos = 0;
        Attributes metadata = new Attributes();
        while (entry.next()) {
            if (entry.is(1, "timestamp")) {
                Fields seconds = entry.message();
                Fields nanos = seconds.again();
                timeNanos = Nanos.of(
                        seconds.find(1, "seconds") ? seconds.integer() : 0,
                        nanos.find(2, "nanos") ? nanos.integer() : 0);
            } else if (entry.is(2, "line")) {
                line = entry.text();
            } else if (entry.is(3, "structuredMetadata")) {
                Fields name = entry.message();
                Fields value = name.again();
                metadata.put(name.find(1, "name") ? name.text() : "", value.find(2, "value") ? value.text() : "");
            }
        }
        return stream.line(line, timeNanos, metadata);
    }

    /** Reads {@code {job="api", level="info"}}. Some clients do not escape quotes; what is unreadable is kept as it is. */
    private static Attributes labels(String text) {
        Attributes labels = new Attributes();
        String inner = text.strip();
        inner = inner.startsWith("{") && inner.endsWith("}") ? inner.substring(1, inner.length() - 1) : inner;
        Matcher label = LABEL.matcher(inner);
        int at = 0;
        for (; label.region(at, inner.length()).lookingAt(); at = label.end()) {
            String name = label.group(1) == null ? label.group(2) : JsonValue.unescaped(label.group(1));
            labels.put(name, JsonValue.unescaped(label.group(3)));
        }
        labels.put("labels", inner.substring(at).isBlank() ? "" : text);
        return labels;
    }
}
