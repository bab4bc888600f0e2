package io.synap.logs.ingest.shipper;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.parse.LogFileReader;
import io.synap.logs.parse.LogLineReader;
import io.synap.logs.parse.RawLogLine;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.TextEncoding;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Set;

/**
 * Decodes Synap's native ingest batches. JSON or plain text is detected from the content, because many senders omit the
 * Content-Type. Stateless.
 */
final class SynapLogBatchDecoder {
    private static final int HEAD_BYTES = 8 << 10;
    private static final String WRONG_TYPE = "a line must be a string or an object";

    private SynapLogBatchDecoder() {}

    /** Reads the argument of {@code logs.ingest}. */
    static void read(JsonNode lines, LogIngestBatch ingestBatch) {
        for (JsonNode element : lines) {
            if (element.isTextual() || element.isObject()) {
                ingestBatch.add(
                        line(element.isObject() ? element.toString() : element.textValue(), element.isObject()));
            } else {
                ingestBatch.reject(WRONG_TYPE);
            }
        }
    }

    static void read(
            String contentType, TextEncoding declared, CompressedRequestBody payload, LogIngestBatch ingestBatch)
            throws IOException {
        byte[] head = payload.head(HEAD_BYTES);
        if (!declared.orMarkOf(head, head.length).isUtf8()) {
            read(contentType, TextEncoding.UTF_8, payload.toUtf8(declared), ingestBatch);
            return;
        }
        boolean isNdjson = contentType.contains("ndjson") || contentType.contains("jsonl");
        if (!isNdjson && !startsAsLines(head)) {
            byte[] bytes = payload.bytes();
            if (isJson(bytes, contentType.contains("json"))) {
                readJson(bytes, ingestBatch);
                return;
            }
        }
        try (InputStream in = payload.open()) {
            if (isNdjson) {
                readNdjson(in, ingestBatch);
            } else {
                readFile(in, ingestBatch);
            }
        }
    }

    /**
     * Reads NDJSON. Each line is one entry, even if it looks like an envelope: the object in which another tool's log
     * export wraps an array of entries.
     */
    private static void readNdjson(InputStream in, LogIngestBatch ingestBatch) throws IOException {
        LogLineReader lines = new LogLineReader(in);
        for (String line = lines.next(); line != null; line = lines.next()) {
            ingestBatch.add(RawLogLine.of(line).asRestIf(lines.isRest()));
        }
    }

    /** Reads the body like an uploaded file: as plain lines, or as a JSON or CSV export. */
    private static void readFile(InputStream in, LogIngestBatch ingestBatch) throws IOException {
        LogFileReader lines = new LogFileReader(in);
        for (RawLogLine line = lines.nextLine(); line != null; line = lines.nextLine()) {
            ingestBatch.add(line);
        }
        ingestBatch.countTruncated(lines.cutLines());
    }

    /**
     * Whether the body looks line-oriented: plain text, or two lines that start with the same bracket and are not
     * part of one JSON value.
     */
    private static boolean startsAsLines(byte[] head) {
        int start = LazyJsonValue.skipBlanks(head, 0, head.length);
        if (start == head.length || (head[start] != '[' && head[start] != '{')) {
            return true;
        }
        int end = LazyJsonValue.lineEnd(head, start);
        // If the first line ends with a comma, a colon or an opening bracket, the second line continues the same JSON
        // value.
        return end + 1 < head.length
                && head[end + 1] == head[start]
                && ",:[".indexOf(head[end - (head[end - 1] == '\r' ? 2 : 1)]) < 0;
    }

    /**
     * Whether the body is one JSON array or object, or a sequence of them that is not NDJSON.
     *
     * @param required whether to throw if the first value is invalid
     */
    private static boolean isJson(byte[] bytes, boolean required) {
        int start = LazyJsonValue.skipBlanks(bytes, 0, bytes.length);
        int position = start;
        try {
            while (position < bytes.length) {
                LazyJsonValue value = LazyJsonValue.parseFirstValue(bytes, position, bytes.length)
                        .validateShallow();
                int next = LazyJsonValue.skipBlanks(bytes, value.end(), bytes.length);
                if (position == start && next < bytes.length) {
                    int lineEnd = LazyJsonValue.lineEnd(bytes, start);
                    // The first value fills exactly the first line and more data follows, so the body is NDJSON.
                    if (lineEnd >= value.end() && lineEnd < next) {
                        return false;
                    }
                }
                position = next;
            }
            return true;
        } catch (SynapException e) {
            if (required && position == start) {
                throw e;
            }
            return false;
        }
    }

    private static void readJson(byte[] bytes, LogIngestBatch ingestBatch) throws IOException {
        for (int position = 0; position < bytes.length; ) {
            LazyJsonValue value = LazyJsonValue.parseFirstValue(bytes, position, bytes.length);
            int from = value.end() - value.length();
            LazyJsonValue lines = value.isArray() ? value : linesOf(value);
            if (lines.isArray()) {
                lines.elements().forEach(element -> add(element, ingestBatch));
            } else if (LogFileReader.isEnvelope(bytes, from, value.end())) {
                readFile(new ByteArrayInputStream(bytes, from, value.length()), ingestBatch);
            } else {
                add(value, ingestBatch);
            }
            position = LazyJsonValue.skipBlanks(bytes, value.end(), bytes.length);
        }
    }

    /** The array of {@code {"lines":[…]}}; any other object is an entry, and is returned itself. */
    private static LazyJsonValue linesOf(LazyJsonValue object) {
        LazyJsonValue lines = object;
        boolean hasArguments = false;
        for (LazyJsonValue member : object.members()) {
            if (member.name().equals("lines") && member.isArray()) {
                lines = member;
            } else if (Set.of("project", "source").contains(member.name())) {
                hasArguments = true;
            } else {
                return object;
            }
        }
        if (hasArguments && lines.isArray()) {
            throw ExtensionRequest.invalid(
                    "the project belongs in the path, and the source in the query: ?source=NAME");
        }
        return lines;
    }

    private static void add(LazyJsonValue value, LogIngestBatch ingestBatch) {
        if (value.isString() || value.isObject()) {
            ingestBatch.read(() -> line(value.text(), value.isObject()));
        } else {
            ingestBatch.reject(WRONG_TYPE);
        }
    }

    private static RawLogLine line(String text, boolean isCompleteEntry) {
        return IngestTextDecoder.line(text, "", 0, Map.of(), isCompleteEntry);
    }
}
