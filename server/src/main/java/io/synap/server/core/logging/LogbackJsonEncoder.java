package io.synap.server.core.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Writes one JSON object per line: {@code timestamp} (ISO 8601, UTC), {@code level}, {@code logger}, {@code thread},
 * {@code message}, {@code exception} (a stack trace, if there is one), then the fields of the diagnostic context and of
 * the event. Thread-safe.
 *
 * <p>The JSON encoder of Logback has other names, and nests the context.
 */
final class LogbackJsonEncoder extends EncoderBase<ILoggingEvent> {
    private static final byte[] NOTHING = {};
    private static final Set<String> STANDARD_FIELDS =
            Set.of("timestamp", "level", "logger", "thread", "message", "exception");

    /** Unlike {@code Instant.toString}, it always has milliseconds. */
    private static final DateTimeFormatter TIMESTAMP =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

    private final JsonFactory json = new JsonFactory();

    @Override
    public byte[] encode(ILoggingEvent event) {
        ByteArrayOutputStream line = new ByteArrayOutputStream(256);
        try (JsonGenerator fields = json.createGenerator(line)) {
            fields.writeStartObject();
            fields.writeStringField("timestamp", timestamp(event));
            fields.writeStringField("level", event.getLevel().toString());
            fields.writeStringField("logger", event.getLoggerName());
            fields.writeStringField("thread", event.getThreadName());
            writeText(fields, "message", event.getFormattedMessage());
            IThrowableProxy failure = event.getThrowableProxy();
            if (failure != null) {
                writeText(fields, "exception", ThrowableProxyUtil.asString(failure));
            }
            writeFields(fields, event);
            fields.writeEndObject();
            fields.writeRaw('\n');
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return line.toByteArray();
    }

    @Override
    public byte[] headerBytes() {
        return NOTHING;
    }

    @Override
    public byte[] footerBytes() {
        return NOTHING;
    }

    private static String timestamp(ILoggingEvent event) {
        return TIMESTAMP.format(Instant.ofEpochMilli(event.getTimeStamp()));
    }

    /** Writes the context and event fields, except those named like a standard field. */
    private static void writeFields(JsonGenerator fields, ILoggingEvent event) throws IOException {
        for (Map.Entry<String, Object> field : ServerLogFields.of(event).entrySet()) {
            if (!STANDARD_FIELDS.contains(field.getKey())) {
                writeField(fields, field.getKey(), field.getValue());
            }
        }
    }

    /** Half a surrogate pair, which a client's text can contain, is written as a question mark. */
    private static void writeText(JsonGenerator fields, String name, String text) throws IOException {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        fields.writeFieldName(name);
        fields.writeUTF8String(utf8, 0, utf8.length);
    }

    private static void writeField(JsonGenerator fields, String name, Object value) throws IOException {
        switch (value) {
            case Boolean flag -> fields.writeBooleanField(name, flag);
            case Integer number -> fields.writeNumberField(name, number);
            case Long number -> fields.writeNumberField(name, number);
            default -> writeText(fields, name, value.toString());
        }
    }
}
