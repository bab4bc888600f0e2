package io.synap.logs.ingest.shipper;

import static io.synap.logs.descriptor.LogIngestDescriptors.INDEX;
import static io.synap.logs.ingest.shipper.IngestTextDecoder.malformed;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.Sha256;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.parse.TimestampParser;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Elasticsearch's bulk API: a line with an action, then a line with a document. Each action gets a result. Stateless. */
final class ElasticsearchBulkProtocol implements IngestProtocol {
    /** The official clients refuse a server without the second header. */
    private static final Map<String, String> HEADERS =
            Map.of("Content-Type", "application/json", "X-Elastic-Product", "Elasticsearch");

    private static final Set<String> ACTIONS = Set.of("index", "create", "update", "delete");
    private static final String RSYSLOG_TIME = "timereported";
    private static final Set<String> TIME_FIELDS = Set.of("@timestamp", "timestamp", "time", RSYSLOG_TIME);
    /** The Elasticsearch version to report. Clients choose their request format by it. */
    private static final String VERSION = "8.19.0";
    /** Heap bytes reserved per response character: the buffer grows by doubling and is copied twice. */
    private static final int RESPONSE_HEAP_FACTOR = 4;

    /** @param id the document's {@code _id}; empty if it has none */
    private record Action(String name, String index, String id) {}

    @Override
    public String name() {
        return "bulk";
    }

    /** A combined response to the version, health and licence probes that clients send at startup. */
    static ExtensionReply info() {
        return reply(
                200,
                SnakeCaseJson.write(Map.of(
                        "name", "synap",
                        "cluster_name", "synap",
                        "status", "green",
                        "version", Map.of("number", VERSION, "build_flavor", "default"),
                        "license", Map.of("status", "active", "type", "basic"))));
    }

    @Override
    public ExtensionReply.Bytes receive(
            ExtensionRequest request, CompressedRequestBody payload, LogIngestBatch ingestBatch) throws IOException {
        byte[] body = payload.bytes();
        String index = request.text(INDEX, "");
        StringBuilder items = new StringBuilder();
        for (int position = nextLine(body, 0); position < body.length; ) {
            Action action = parseAction(body, position, index);
            int documentStart = nextLine(body, LazyJsonValue.lineEnd(body, position));
            // After an invalid action line, the next action must not be consumed as its document.
            boolean hasDocument = documentStart < body.length
                    && (action == null
                            ? parseAction(body, documentStart, index) == null
                            : !action.name().equals("delete"));
            if (hasDocument && action != null && action.id().isEmpty()) {
                ingestBatch.deduplicateIfTimesDiffer(
                        () -> timeNanosOf(body, documentStart), () -> index + Sha256.hex(body));
            }
            // Adds the line. The result is the reason for its rejection, or null.
            String error = ingestBatch.read(
                    () -> identified(toLogLine(action, body, hasDocument ? documentStart : -1), action, ingestBatch));
            String item = "{\"" + (action == null ? "index" : action.name()) + "\":" + itemResult(error) + "}";
            ingestBatch.reserveHeap((long) RESPONSE_HEAP_FACTOR * item.length());
            items.append(items.isEmpty() ? "" : ",").append(item);
            position = hasDocument ? nextLine(body, LazyJsonValue.lineEnd(body, documentStart)) : documentStart;
        }
        boolean errors = ingestBatch.commit().rejected() > 0;
        items.insert(0, "{\"took\":0,\"errors\":" + errors + ",\"items\":[").append("]}");
        return reply(200, items.toString().getBytes(UTF_8));
    }

    /**
     * Gives a document with an id its deduplication key. The key includes the content, because the sender gets 201
     * before duplicates are detected, so another document with the same id must be stored too.
     */
    private static RawLogLine identified(RawLogLine line, @Nullable Action action, LogIngestBatch ingestBatch) {
        if (action == null || action.id().isEmpty()) {
            return line;
        }
        String name = action.index().length() + " " + action.id().length() + " " + action.index() + action.id();
        return line.withDeduplicationKey(ingestBatch.deduplicationKey(name + line.text()));
    }

    /** Returns the time of a document; 0 if it has none in a usual field, or if it is malformed. */
    private static long timeNanosOf(byte[] body, int documentStart) {
        try {
            for (LazyJsonValue field : LazyJsonValue.parseSingleObject(
                            body, documentStart, LazyJsonValue.lineEnd(body, documentStart))
                    .members()) {
                if (TIME_FIELDS.contains(field.name())) {
                    return TimestampParser.parse(field.text(), ZoneOffset.UTC, System.currentTimeMillis());
                }
            }
            return 0;
        } catch (SynapException e) {
            return 0;
        }
    }

    /** Skips empty lines. */
    private static int nextLine(byte[] body, int from) {
        return LazyJsonValue.skipBlanks(body, from, body.length);
    }

    /** Returns null if the line is not a valid action. */
    private static @Nullable Action parseAction(byte[] body, int position, String defaultIndex) {
        try {
            LazyJsonValue action = LazyJsonValue.parseSingleObject(
                            body, position, LazyJsonValue.lineEnd(body, position))
                    .nextChild(null);
            if (action == null || !ACTIONS.contains(action.name())) {
                return null;
            }
            LazyJsonValue index = action.findNonNullMember("_index");
            LazyJsonValue id = action.findNonNullMember("_id");
            return new Action(action.name(), index == null ? defaultIndex : index.text(), id == null ? "" : id.text());
        } catch (SynapException e) {
            return null;
        }
    }

    /** @param documentStart the document's offset in the body; -1 if the action has no document */
    private static RawLogLine toLogLine(@Nullable Action action, byte[] body, int documentStart) {
        if (action == null) {
            throw malformed("the line is not an action such as {\"index\":{}}");
        }
        if (action.name().equals("update") || action.name().equals("delete")) {
            throw malformed("logs cannot be changed; the action must be index or create");
        }
        if (documentStart < 0) {
            throw malformed("the action has no document");
        }
        LazyJsonValue json =
                LazyJsonValue.parseSingleObject(body, documentStart, LazyJsonValue.lineEnd(body, documentStart));
        String text = json.text();
        LogAttributeCollector attributes = new LogAttributeCollector();
        attributes.put("index", action.index());
        long timeNanos = text.contains(RSYSLOG_TIME) ? readRsyslog(json, attributes) : 0;
        if (text.contains("\"kubernetes\":{") && KubernetesMetadata.read(json, attributes)) {
            // Each container gets its own stream, because formats differ. A "log" field is one output line, which may
            // be part of a multi-line entry.
            return new RawLogLine(
                    text, attributes.fingerprint(), timeNanos, attributes.map(), !text.contains("\"log\":\""));
        }
        return new RawLogLine(text, action.index(), timeNanos, attributes.map(), /* whole= */ true);
    }

    /**
     * Reads the level from rsyslog's default template and returns the timestamp, or 0 for other documents, where
     * "priority" is not a log level.
     */
    private static long readRsyslog(LazyJsonValue json, LogAttributeCollector attributes) {
        try {
            LazyJsonValue time = json.findNonNullMember(RSYSLOG_TIME);
            LazyJsonValue priority = json.findNonNullMember("priority");
            if (time == null || priority == null) {
                return 0;
            }
            attributes.put("default_level", priority.text());
            return EpochNanos.of(time);
        } catch (SynapException e) {
            return 0;
        }
    }

    private static String itemResult(@Nullable String error) {
        return error == null
                ? "{\"status\":201}"
                : new String(errorJson(400, "illegal_argument_exception", error), UTF_8);
    }

    /**
     * Sends retryable errors as plain text. rsyslog ignores the status: it drops its lines after any JSON response, and
     * retries otherwise.
     */
    @Override
    public ExtensionReply.Bytes refuse(ExtensionRequest request, int status, String code, String message) {
        return IngestProtocol.isRetryable(status)
                ? IngestProtocol.super.refuse(request, status, code, message)
                : reply(status, errorJson(status, code.toLowerCase(Locale.ROOT), message));
    }

    private static byte[] errorJson(int status, String type, String reason) {
        return SnakeCaseJson.write(Map.of("status", status, "error", Map.of("type", type, "reason", reason)));
    }

    private static ExtensionReply.Bytes reply(int status, byte[] json) {
        return new ExtensionReply.Bytes(status, HEADERS, ByteBuffer.wrap(json));
    }
}
