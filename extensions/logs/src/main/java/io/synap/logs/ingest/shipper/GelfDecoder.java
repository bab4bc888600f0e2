package io.synap.logs.ingest.shipper;

import static io.synap.logs.ingest.shipper.IngestTextDecoder.malformed;

import io.synap.logs.parse.RawLogLine;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.util.List;
import java.util.function.LongConsumer;

/** Decodes messages of the Graylog Extended Log Format. Stateless. */
public final class GelfDecoder {
    /** The limit on the decompressed size of one UDP or TCP message. */
    public static final int MESSAGE_BYTES_MAX = 1 << 20;

    /** Log levels, indexed by syslog severity. */
    private static final List<String> LEVELS =
            List.of("fatal", "fatal", "fatal", "error", "warn", "info", "info", "debug");

    private static final double SECONDS_MAX = Long.MAX_VALUE / 1e9;

    private GelfDecoder() {}

    /**
     * Decodes a complete message, which can be compressed with gzip or zlib.
     *
     * @throws SynapException MALFORMED, BODY_TOO_LARGE
     */
    public static RawLogLine decode(byte[] message) {
        return decode(message, _ -> {});
    }

    /** @param reserveHeap called with the decompressed size before the buffer is allocated; may throw */
    public static RawLogLine decode(byte[] message, LongConsumer reserveHeap) {
        // A zlib header has the compression method (8, deflate) in the low four bits of the first byte.
        boolean isZlib = message.length > 0 && (message[0] & 0x0f) == 8;
        try {
            byte[] json =
                    new CompressedRequestBody(message, isZlib ? "deflate" : "", MESSAGE_BYTES_MAX, reserveHeap).bytes();
            return decode(LazyJsonValue.parseSingleObject(json, 0, json.length));
        } catch (IOException e) {
            throw malformed("the message cannot be decompressed: " + e.getMessage());
        }
    }

    static RawLogLine decode(LazyJsonValue message) {
        String shortMessage = "";
        String fullMessage = "";

        long timeNanos = 0;
        LogAttributeCollector attributes = new LogAttributeCollector();
        for (LazyJsonValue field : message.members()) {
            String text = field.isNull() ? "" : field.text();
            switch (field.name()) {
                case "version" -> {}
                case "short_message" -> shortMessage = text;
                case "message" -> shortMessage = shortMessage.isEmpty() ? text : shortMessage;
                case "full_message" -> fullMessage = text;
                case "timestamp" -> timeNanos = text.isEmpty() ? 0 : parseTimeNanos(field, attributes);
                case "level" -> attributes.put("level", level(text));
                case "_logger_name" -> attributes.put("logger", text);
                case "_thread_name" -> attributes.put("thread", text);
                default -> attributes.put(field.name().substring(field.name().startsWith("_") ? 1 : 0), text);
            }
        }
        if (shortMessage.isEmpty() && fullMessage.isEmpty()) {
            throw malformed("the message has no short_message");
        }
        String level = attributes.get("level");
        // Docker's driver sends 6 for all standard output, and 3 for all standard error.
        boolean isDocker = !attributes.get("container_id").isEmpty() && (level.equals("info") || level.equals("error"));
        if (isDocker) {
            attributes.rename("level", "default_level");
        }
        // The full message usually repeats the short one, before a stack trace.
        String text = fullMessage.isEmpty()
                ? shortMessage
                : fullMessage.startsWith(shortMessage) ? fullMessage : shortMessage + "\n" + fullMessage;
        String stream = attributes.get("host") + " " + attributes.get("container_name") + (isDocker ? " " + level : "");
        return IngestTextDecoder.line(text, stream.strip(), timeNanos, attributes.map(), /* isCompleteEntry= */ false);
    }

    private static String level(String text) {
        int severity = text.length() == 1 ? text.charAt(0) - '0' : -1;
        return severity >= 0 && severity < LEVELS.size() ? LEVELS.get(severity) : text;
    }

    /**
     * Parses the timestamp. An invalid one is stored as an attribute, because errors cannot be reported to a UDP
     * sender.
     */
    private static long parseTimeNanos(LazyJsonValue timestamp, LogAttributeCollector attributes) {
        double seconds;
        try {
            seconds = timestamp.doubleValue();
        } catch (SynapException e) {
            seconds = -1;
        }
        if (seconds < 0 || seconds >= SECONDS_MAX) {
            attributes.put("timestamp", timestamp.text());
            return 0;
        }
        return Math.round(seconds * 1e6) * 1000;
    }
}
