package io.synap.logs.ingest.shipper;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.LokiStreamLabels;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.Plural;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * OTLP/HTTP log ingestion, in protobuf and JSON. Each field is identified by both its protobuf number and its JSON
 * name, so one parser serves both. The response uses the request's encoding. Stateless.
 */
public final class OtlpLogsProtocol implements IngestProtocol {
    private static final int WIRE_TYPE_LENGTH_DELIMITED = 2;
    private static final String PROTOBUF_CONTENT_TYPE = "application/x-protobuf";
    private static final String JSON_CONTENT_TYPE = "application/json";
    private static final String SEVERITY_PREFIX = "SEVERITY_NUMBER_";
    /** Each level covers four consecutive severity numbers, starting at 1. */
    private static final List<String> LEVELS = List.of("trace", "debug", "info", "warn", "error", "fatal");
    /** The attributes that identify a stream: the emitting process, and the file that a collector tails. */
    private static final List<String> STREAM_ID_ATTRIBUTES = List.of(
            "service.name",
            "service.instance.id",
            "host.name",
            "k8s.pod.name",
            "k8s.container.name",
            "container.name",
            "log.file.path",
            "log.file.name");

    /** The attributes of a resource that become labels of the stream, as in Loki. */
    private static final Set<String> LABEL_ATTRIBUTES = Set.of(
            "service.name",
            "service.namespace",
            "service.instance.id",
            "deployment.environment",
            "deployment.environment.name",
            "cloud.region",
            "cloud.availability_zone",
            "k8s.cluster.name",
            "k8s.namespace.name",
            "k8s.pod.name",
            "k8s.container.name",
            "container.name",
            "k8s.replicaset.name",
            "k8s.deployment.name",
            "k8s.statefulset.name",
            "k8s.daemonset.name",
            "k8s.cronjob.name",
            "k8s.job.name");

    @Override
    public String name() {
        return "otlp";
    }

    @Override
    public ExtensionReply.Bytes receive(
            ExtensionRequest request, CompressedRequestBody payload, LogIngestBatch ingestBatch) throws IOException {
        byte[] body = payload.bytes();
        ingestBatch.deduplicateByContent(body);
        ProtobufFieldReader export = exportRequestReader(request, body);
        while (export.find(1, "resourceLogs")) {
            ingestBatch.readGroup(() -> ingestResourceLogs(export.message(), ingestBatch));
        }
        LogIngestBatch.Receipt receipt = ingestBatch.commit();
        String message = receipt.rejected() > 0
                ? receipt.explanation()
                : receipt.cut() > 0 ? Plural.of(receipt.cut(), "record has", "records have") + " too many labels" : "";
        return exportResponse(request, "rejectedLogRecords", receipt.rejected(), message);
    }

    /** Returns a reader for the body of a logs or traces export request. */
    public static ProtobufFieldReader exportRequestReader(ExtensionRequest request, byte[] body) {
        if (!isJson(request) && !IngestTextDecoder.contentType(request).contains("protobuf")) {
            throw new SynapException(
                    ErrorCode.UNSUPPORTED_MEDIA_TYPE,
                    "the Content-Type must be " + PROTOBUF_CONTENT_TYPE + " or " + JSON_CONTENT_TYPE);
        }
        return isJson(request)
                ? new JsonProtobufReader(LazyJsonValue.parseSingleObject(body, 0, body.length))
                : new BinaryProtobufReader(body, 0, body.length);
    }

    private static boolean isJson(ExtensionRequest request) {
        return IngestTextDecoder.contentType(request).contains("json");
    }

    /** Reads the resource attributes of a ResourceLogs or ResourceSpans message. */
    public static LogAttributeCollector readResourceAttributes(ProtobufFieldReader group) {
        LogAttributeCollector resource = new LogAttributeCollector();
        if (group.find(1, "resource")) {
            for (ProtobufFieldReader fields = group.message(); fields.find(1, "attributes"); ) {
                OtlpAnyValue.put(fields.message(), resource);
            }
        }
        return resource;
    }

    private static void ingestResourceLogs(ProtobufFieldReader logs, LogIngestBatch ingestBatch) {
        LogAttributeCollector resource = readResourceAttributes(logs);
        for (ProtobufFieldReader scopes = logs.fromStart(); scopes.find(2, "scopeLogs"); ) {
            ingestBatch.readGroup(() -> ingestScopeLogs(scopes.message(), resource, ingestBatch));
        }
    }

    private static void ingestScopeLogs(
            ProtobufFieldReader logs, LogAttributeCollector resource, LogIngestBatch ingestBatch) {
        LogAttributeCollector scope = new LogAttributeCollector();
        if (logs.find(1, "scope")) {
            for (ProtobufFieldReader fields = logs.message(); fields.next(); ) {
                if (fields.is(1, "name")) {
                    scope.put("logger", fields.text());
                } else if (fields.is(2, "version")) {
                    scope.put("otel.scope.version", fields.text());
                } else if (fields.is(3, "attributes")) {
                    OtlpAnyValue.put(fields.message(), scope);
                }
            }
        }
        for (ProtobufFieldReader records = logs.fromStart(); records.find(2, "logRecords"); ) {
            ingestBatch.read(() -> toLogLine(records.message(), scope, resource));
        }
    }

    private static RawLogLine toLogLine(
            ProtobufFieldReader record, LogAttributeCollector scope, LogAttributeCollector resource) {
        String body = "";
        String severityText = "";
        long timeNanos = 0;
        long observedNanos = 0;
        // The record's custom attributes are collected separately and added later, so that the level and the trace ids
        // survive the attribute limit.
        LogAttributeCollector attributes = new LogAttributeCollector();
        LogAttributeCollector recordAttributes = new LogAttributeCollector();
        while (record.next()) {
            if (record.is(1, "timeUnixNano")) {
                timeNanos = record.integer();
            } else if (record.is(11, "observedTimeUnixNano")) {
                observedNanos = record.integer();
            } else if (record.is(2, "severityNumber")) {
                attributes.put("level", levelOfSeverity(record.enumValue()));
            } else if (record.is(3, "severityText")) {
                severityText = record.text();
            } else if (record.is(5, "body")) {
                body = OtlpAnyValue.text(record.message());
            } else if (record.is(6, "attributes")) {
                OtlpAnyValue.put(record.message(), recordAttributes);
            } else if (record.is(9, "traceId")) {
                attributes.put("trace_id", emptyIfAllZeros(record.hex()));
            } else if (record.is(10, "spanId")) {
                attributes.put("span_id", emptyIfAllZeros(record.hex()));
            } else if (record.is(12, "eventName")) {
                attributes.put("event.name", record.text());
            }
        }
        // The first value of an attribute wins, so the text is only a fallback for the severity number.
        attributes.put("level", severityText);
        // A record with a severity comes from a logging library and is a complete entry. Without one, it may be a
        // single line of a multi-line entry from a tailed file.
        boolean isCompleteEntry = !attributes.get("level").isEmpty();
        attributes.putAll(recordAttributes);
        attributes.putAll(scope);
        attributes.putAll(resource);
        Map<String, String> labels = new HashMap<>(resource.map());
        labels.keySet().retainAll(LABEL_ATTRIBUTES);
        return IngestTextDecoder.line(
                body.isEmpty() ? attributes.get("event.name") : body,
                LokiStreamLabels.stream(attributes.fingerprint(STREAM_ID_ATTRIBUTES), labels, attributes.map()),
                timeNanos == 0 ? observedNanos : timeNanos,
                attributes.map(),
                isCompleteEntry);
    }

    /** Maps a severity number or enum name to a log level; empty if the severity is unspecified. */
    private static String levelOfSeverity(String severity) {
        if (severity.matches("[1-9]|1[0-9]|2[0-4]")) {
            return LEVELS.get((Integer.parseInt(severity) - 1) / 4);
        }
        String name = severity.replace(SEVERITY_PREFIX, "").toLowerCase(Locale.ROOT);
        return LEVELS.stream().filter(name::startsWith).findFirst().orElse("");
    }

    /** Returns an empty string for an all-zero trace or span id, which OTLP defines as invalid. */
    public static String emptyIfAllZeros(String hex) {
        return hex.replace("0", "").isEmpty() ? "" : hex;
    }

    /** Builds the export response. A partial success with no rejected records carries a warning. */
    public static ExtensionReply.Bytes exportResponse(
            ExtensionRequest request, String rejectedFieldName, long rejected, String message) {
        if (isJson(request)) {
            Object partial = Map.of(rejectedFieldName, Long.toString(rejected), "errorMessage", message);
            return IngestProtocol.reply(
                    200,
                    JSON_CONTENT_TYPE,
                    SnakeCaseJson.write(message.isEmpty() ? Map.of() : Map.of("partialSuccess", partial)));
        }
        ByteArrayOutputStream response = new ByteArrayOutputStream();
        if (!message.isEmpty()) {
            writeLengthDelimitedField(1, encodeNumberAndText(rejected, message), response);
        }
        return IngestProtocol.reply(200, PROTOBUF_CONTENT_TYPE, response.toByteArray());
    }

    /** The body is a {@code google.rpc.Status}. */
    @Override
    public ExtensionReply.Bytes refuse(ExtensionRequest request, int status, String code, String message) {
        int rpcCode = switch (status) {
            case 403 -> 7; // PERMISSION_DENIED
            case 404 -> 5; // NOT_FOUND
            case 409 -> 9; // FAILED_PRECONDITION
            case 429 -> 8; // RESOURCE_EXHAUSTED
            case 503 -> 14; // UNAVAILABLE
            default -> 3; // INVALID_ARGUMENT
        };
        return IngestTextDecoder.contentType(request).contains("protobuf")
                ? IngestProtocol.reply(status, PROTOBUF_CONTENT_TYPE, encodeNumberAndText(rpcCode, message))
                : IngestProtocol.reply(
                        status, JSON_CONTENT_TYPE, SnakeCaseJson.write(Map.of("code", rpcCode, "message", message)));
    }

    /** A status and a partial success both have a number as field 1 and a text as field 2. */
    private static byte[] encodeNumberAndText(long number, String text) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        // The protobuf tag of field 1 with wire type 0 (varint).
        out.write(1 << 3);
        writeVarint(number, out);
        writeLengthDelimitedField(2, text.getBytes(UTF_8), out);
        return out.toByteArray();
    }

    private static void writeLengthDelimitedField(int field, byte[] bytes, ByteArrayOutputStream out) {
        out.write(field << 3 | WIRE_TYPE_LENGTH_DELIMITED);
        writeVarint(bytes.length, out);
        out.writeBytes(bytes);
    }

    private static void writeVarint(long number, ByteArrayOutputStream out) {
        long rest = number;
        for (; rest >= 0x80; rest >>>= 7) {
            out.write((int) rest | 0x80);
        }
        out.write((int) rest);
    }
}
