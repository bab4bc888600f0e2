package io.synap.client.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;

/**
 * Values as JSON documents. It requires Jackson 2 (com.fasterxml.jackson.core:jackson-databind), and
 * {@link Jackson3Codec} requires Jackson 3. Immutable and thread-safe.
 *
 * <p>JSON members that the type does not have are ignored. To change this, pass a configured mapper.
 *
 * {@snippet :
 * record Person(String name, int age) {}
 *
 * Kv<Person> people = client.kv(JsonCodec.of(Person.class));
 * people.set("person:1", new Person("Ann", 44));
 * Kv<List<Person>> families = client.kv(JsonCodec.of(new TypeReference<List<Person>>() {}));
 * }
 */
public final class JsonCodec<T> implements Codec<T> {
    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .findAndAddModules()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .enable(StreamWriteFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    private final JavaType type;
    private final ObjectWriter writer;
    private final ObjectReader reader;

    private JsonCodec(ObjectMapper mapper, JavaType type) {
        this.type = type;
        this.writer = mapper.writerFor(type);
        this.reader = mapper.readerFor(type);
    }

    public static <T> JsonCodec<T> of(Class<T> type) {
        return of(MAPPER, type);
    }

    /** Creates a codec for a generic type, such as {@code List<Person>}. */
    public static <T> JsonCodec<T> of(TypeReference<T> type) {
        return of(MAPPER, type);
    }

    /** Creates a codec with a custom mapper, which must not be reconfigured afterwards. */
    public static <T> JsonCodec<T> of(ObjectMapper mapper, Class<T> type) {
        return new JsonCodec<>(mapper, mapper.constructType(type));
    }

    public static <T> JsonCodec<T> of(ObjectMapper mapper, TypeReference<T> type) {
        return new JsonCodec<>(mapper, mapper.constructType(type));
    }

    /**
     * @throws IllegalArgumentException if Jackson cannot write the value, or could not read it again
     */
    @Override
    public byte[] encode(T value) {
        try {
            byte[] json = writer.writeValueAsBytes(value);
            if (JsonReadLimits.mayBeUnreadable(json)) {
                try (JsonParser parser = reader.createParser(json)) {
                    parser.nextToken();
                    parser.skipChildren();
                }
            }
            return json;
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(
                    "a " + type.toCanonical() + " cannot be written as JSON: " + e.getOriginalMessage(), e);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public T decode(byte[] bytes) {
        try {
            T value = reader.readValue(bytes);
            if (value == null) {
                throw new IllegalArgumentException("JSON null cannot be read as " + type.toCanonical());
            }
            return value;
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(
                    "the JSON cannot be read as " + type.toCanonical() + ": " + e.getOriginalMessage(), e);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public String toString() {
        return "JSON of " + type.toCanonical();
    }
}
