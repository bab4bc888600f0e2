package io.synap.logs.ingest.shipper;

import static io.synap.logs.ingest.shipper.IngestTextDecoder.malformed;

import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.LokiStreamLabels;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Loki's push API. Like Loki, it stores the valid lines of a partly invalid request and responds with 400. Stateless.
 */
final class LokiPushProtocol implements IngestProtocol {
    private static final String QUOTED = "\"((?:[^\"\\\\]|\\\\.)*+)\"";
    private static final Pattern LABEL = Pattern.compile(
            "\\s*+(?:" + QUOTED + "|([^\\s=,\"]++))\\s*+=\\s*+" + QUOTED + "\\s*+,?\\s*+", Pattern.DOTALL);

    /** The lines with one set of labels. */
    private record Stream(String id, LogAttributeCollector labels) {
        Stream(LogAttributeCollector labels) {
            this(LokiStreamLabels.stream(labels.fingerprint(), labels.map(), labels.map()), labels);
        }

        RawLogLine line(String text, long timeNanos, LogAttributeCollector metadata) {
            // Keep the level exactly as the client sent it, in a separate attribute.
            metadata.put(LokiStreamLabels.SENT_LEVEL, metadata.get("level"));
            // If structured metadata overrides a label's value, the stream id must be rebuilt for this line.
            boolean shadowsLabel =
                    !Collections.disjoint(labels.map().keySet(), metadata.map().keySet());
            Map<String, String> attributes = metadata.withDefaults(labels);
            String stream = shadowsLabel ? LokiStreamLabels.stream(labels.fingerprint(), labels.map(), attributes) : id;
            return IngestTextDecoder.line(text, stream, timeNanos, attributes, /* isCompleteEntry= */ false);
        }
    }

    @Override
    public String name() {
        return "loki";
    }

    @Override
    public ExtensionReply.Bytes receive(
            ExtensionRequest request, CompressedRequestBody payload, LogIngestBatch ingestBatch) throws IOException {
        byte[] body = payload.bytes();
        ingestBatch.deduplicateByContent(body);
        if (isJson(IngestTextDecoder.contentType(request), body)) {
            readJson(LazyJsonValue.parseSingleObject(body, 0, body.length), ingestBatch);
        } else {
            byte[] message = SnappyDecompressor.decompress(body, payload);
            for (ProtobufFieldReader push = new BinaryProtobufReader(message, 0, message.length); push.next(); ) {
                if (push.is(1, "streams")) {
                    ingestBatch.readGroup(() -> readProtobufStream(push.message(), ingestBatch));
                }
            }
        }
        LogIngestBatch.Receipt receipt = ingestBatch.commit();
        return receipt.rejected() == 0
                ? new ExtensionReply.Bytes(204, Map.of(), ByteBuffer.allocate(0))
                : refuse(request, 400, "", receipt.explanation());
    }

    /**
     * Detects a JSON body. A Snappy block can also start with '{', but these second bytes would be copy tags, which
     * cannot come first.
     */
    private static boolean isJson(String contentType, byte[] body) {
        return contentType.contains("json")
                || (!contentType.contains("protobuf")
                        && body.length > 1
                        && body[0] == '{'
                        && " \n\r\"".indexOf(body[1]) >= 0);
    }

    private static void readJson(LazyJsonValue push, LogIngestBatch ingestBatch) {
        LazyJsonValue streams = push.findNonNullMember("streams");
        if (streams == null) {
            throw malformed("the body has no streams");
        }
        for (LazyJsonValue element : streams.elements()) {
            ingestBatch.readGroup(() -> readJsonStream(element, ingestBatch));
        }
    }

    private static void readJsonStream(LazyJsonValue json, LogIngestBatch ingestBatch) {
        LazyJsonValue labels = json.findNonNullMember("stream");
        LazyJsonValue values = json.findNonNullMember("values");
        if (values == null) {
            throw malformed("a stream has no values");
        }
        Stream stream = new Stream(labels == null ? new LogAttributeCollector() : attributes(labels));
        for (LazyJsonValue element : values.elements()) {
            ingestBatch.read(() -> parseJsonEntry(element, stream));
        }
    }

    private static RawLogLine parseJsonEntry(LazyJsonValue entry, Stream stream) {
        LazyJsonValue time = entry.isArray() ? entry.nextChild(null) : null;
        LazyJsonValue line = time == null ? null : entry.nextChild(time);
        if (time == null || line == null) {
            throw malformed("a value must be an array of a time and a line");
        }
        LazyJsonValue metadata = entry.nextChild(line);
        return stream.line(
                line.text(),
                EpochNanos.of(time),
                metadata == null || metadata.isNull() ? new LogAttributeCollector() : attributes(metadata));
    }

    private static LogAttributeCollector attributes(LazyJsonValue object) {
        LogAttributeCollector attributes = new LogAttributeCollector();
        for (LazyJsonValue member : object.members()) {
            attributes.put(member.name(), member.isNull() ? "" : member.text());
        }
        return attributes;
    }

    private static void readProtobufStream(ProtobufFieldReader fields, LogIngestBatch ingestBatch) {
        Stream stream = new Stream(fields.find(1, "labels") ? parseLabels(fields.text()) : new LogAttributeCollector());
        for (ProtobufFieldReader entries = fields.fromStart(); entries.next(); ) {
            if (entries.is(2, "entries")) {
                ingestBatch.read(() -> parseProtobufEntry(entries.message(), stream));
            }
        }
    }

    private static RawLogLine parseProtobufEntry(ProtobufFieldReader entry, Stream stream) {
        String line = "";
        long timeNanos = 0;
        LogAttributeCollector metadata = new LogAttributeCollector();
        while (entry.next()) {
            if (entry.is(1, "timestamp")) {
                ProtobufFieldReader seconds = entry.message();
                ProtobufFieldReader nanos = seconds.fromStart();
                timeNanos = EpochNanos.of(
                        seconds.find(1, "seconds") ? seconds.integer() : 0,
                        nanos.find(2, "nanos") ? nanos.integer() : 0);
            } else if (entry.is(2, "line")) {
                line = entry.text();
            } else if (entry.is(3, "structuredMetadata")) {
                ProtobufFieldReader name = entry.message();
                ProtobufFieldReader value = name.fromStart();
                metadata.put(name.find(1, "name") ? name.text() : "", value.find(2, "value") ? value.text() : "");
            }
        }
        return stream.line(line, timeNanos, metadata);
    }

    /**
     * Parses {@code {job="api", level="info"}}. Some clients do not escape quotes, so unparsable text is kept verbatim
     * in the attribute {@code labels}.
     */
    private static LogAttributeCollector parseLabels(String text) {
        LogAttributeCollector labels = new LogAttributeCollector();
        String inner = text.strip();
        inner = inner.startsWith("{") && inner.endsWith("}") ? inner.substring(1, inner.length() - 1) : inner;
        Matcher label = LABEL.matcher(inner);
        int position = 0;
        for (; label.region(position, inner.length()).lookingAt(); position = label.end()) {
            String name = label.group(1) == null ? label.group(2) : LazyJsonValue.unescape(label.group(1));
            labels.put(name, LazyJsonValue.unescape(label.group(3)));
        }
        labels.put("labels", inner.substring(position).isBlank() ? "" : text);
        return labels;
    }
}
