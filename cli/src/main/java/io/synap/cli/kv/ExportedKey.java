package io.synap.cli.kv;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.synap.cli.output.CliResultBuilder;
import io.synap.cli.output.PlainTextFormatter;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.protocol.text.JsonErrorMessages;
import io.synap.protocol.text.UnknownNameMessages;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.OptionalLong;

/**
 * A line of an export: {@code {"key":…,"value":…,"expire_at_ms":…}}, with {@code key_base64} and
 * {@code value_base64} for bytes that are not text. Immutable; callers must not change the arrays.
 */
final class ExportedKey {
    private static final JsonFactory JSON = new JsonFactory();
    private static final List<String> FIELDS = List.of("key", "key_base64", "value", "value_base64", "expire_at_ms");

    private final byte[] key;
    private final byte[] value;
    /** The expiry time in epoch milliseconds. */
    private final OptionalLong deadlineMillis;

    private ExportedKey(byte[] key, byte[] value, OptionalLong deadlineMillis) {
        this.key = key;
        this.value = value;
        this.deadlineMillis = deadlineMillis;
    }

    /** The line of a key without a TTL, as JSON. */
    static Value toJsonLine(Value key, Value value) {
        return fields(key, value).build();
    }

    /** The line of a key that expires, as JSON. */
    static Value toJsonLine(Value key, Value value, long deadlineMillis) {
        return fields(key, value).number("expire_at_ms", deadlineMillis).build();
    }

    private static CliResultBuilder fields(Value key, Value value) {
        return new CliResultBuilder().value("key", key).value("value", asText(value));
    }

    /** Converts a stored value to text, even if it looks like JSON. Binary values are returned unchanged. */
    static Value asText(Value value) {
        return value instanceof Value.Octets || value.isNull() ? value : new Value.Text(PlainTextFormatter.of(value));
    }

    /** @throws IllegalArgumentException if the line is invalid */
    static ExportedKey parse(String line) {
        byte[] key = null;
        byte[] value = null;
        OptionalLong deadline = OptionalLong.empty();
        try (JsonParser in = JSON.createParser(line)) {
            if (in.nextToken() != JsonToken.START_OBJECT) {
                throw new IllegalArgumentException("not a JSON object");
            }
            for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
                JsonToken token = in.nextToken();
                switch (name) {
                    case "key" -> key = text(in, token);
                    case "value" -> value = text(in, token);
                    case "key_base64" -> key = Base64.getDecoder().decode(in.getText());
                    case "value_base64" -> value = Base64.getDecoder().decode(in.getText());
                    case "expire_at_ms" -> deadline = OptionalLong.of(in.getLongValue());
                    default -> throw new IllegalArgumentException(UnknownNameMessages.ofField(name, FIELDS));
                }
            }
            if (in.nextToken() != null) {
                throw new IllegalArgumentException("unexpected text after the JSON object");
            }
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(
                    "not a JSON object: " + JsonErrorMessages.simplify(e.getOriginalMessage()), e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (key == null || value == null) {
            throw new IllegalArgumentException(key == null ? "'key' is missing" : "'value' is missing");
        }
        return new ExportedKey(key, value, deadline);
    }

    private static byte[] text(JsonParser in, JsonToken token) throws IOException {
        if (!token.isScalarValue() || token == JsonToken.VALUE_NULL) {
            throw new IllegalArgumentException("'" + in.currentName() + "' is not text");
        }
        return in.getText().getBytes(StandardCharsets.UTF_8);
    }

    Arguments arguments() {
        Arguments arguments = Arguments.none().bytes("key", key).bytes("value", value);
        deadlineMillis.ifPresent(millis -> arguments.integer("expire_at_ms", millis));
        return arguments;
    }
}
