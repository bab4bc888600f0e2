package io.synap.extension.text;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Records as JSON with names in snake case, as they are stored and shown. Thread-safe. */
public final class SnakeCaseJson {
    /** A later version can store more fields. */
    public static final ObjectMapper MAPPER = JsonMapper.builder()
            .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    private SnakeCaseJson() {}

    public static ObjectNode object() {
        return MAPPER.createObjectNode();
    }

    /** A record or a map as a tree. */
    public static ObjectNode object(Object value) {
        return MAPPER.valueToTree(value);
    }

    /** Any value as a tree. A tree is not copied. */
    public static JsonNode tree(Object value) {
        return value instanceof JsonNode json ? json : MAPPER.valueToTree(value);
    }

    public static byte[] write(Object value) {
        try {
            return MAPPER.writeValueAsBytes(value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The SHA-256 of values as a JSON array, in hexadecimal. */
    public static String digest(Object... values) {
        return Sha256.hex(write(values));
    }

    /** Reads what {@link #write} has stored. */
    public static <T> T read(byte[] stored, Class<T> type) {
        try {
            return MAPPER.readValue(stored, type);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The same for a value that has JSON of a user, whose numbers must keep all their digits. */
    public static <T> T readExactly(byte[] stored, Class<T> type) {
        try {
            return MAPPER.reader()
                    .with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                    .without(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
                    .readValue(stored, type);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
