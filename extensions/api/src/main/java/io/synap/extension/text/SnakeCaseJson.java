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

/** Serializes records as JSON with snake_case names, for storage and API replies. Thread-safe. */
public final class SnakeCaseJson {
    /** Ignores unknown properties, for forward compatibility. */
    public static final ObjectMapper MAPPER = JsonMapper.builder()
            .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    private SnakeCaseJson() {}

    public static ObjectNode object() {
        return MAPPER.createObjectNode();
    }

    /** Converts a record or map to a JSON object. */
    public static ObjectNode object(Object value) {
        return MAPPER.valueToTree(value);
    }

    /** Converts a value to a JSON tree. An existing tree is returned without copying. */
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

    /** Deserializes the output of {@link #write}. */
    public static <T> T read(byte[] stored, Class<T> type) {
        try {
            return MAPPER.readValue(stored, type);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Like {@link #read}, but preserves the exact digits of numbers, for user-supplied JSON. */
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
