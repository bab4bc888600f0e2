package io.synap.client.codec;

import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.StreamWriteFeature;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Values as JSON documents. It requires Jackson 3 (tools.jackson.core:jackson-databind), as in Spring Boot 4, and
 * {@link JsonCodec} requires Jackson 2. Immutable and thread-safe.
 *
 * <p>JSON members that the type does not have are ignored, and a missing primitive is 0 or false. To change this,
 * pass a configured mapper.
 *
 * {@snippet :
 * record Person(String name, int age) {}
 *
 * Kv<Person> people = client.kv(Jackson3Codec.of(Person.class));
 * people.set("person:1", new Person("Ann", 44));
 * }
 */
public final class Jackson3Codec<T> implements Codec<T> {
    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .findAndAddModules()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .enable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
            .enable(StreamWriteFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    private final JavaType type;
    private final ObjectWriter writer;
    private final ObjectReader reader;

    private Jackson3Codec(ObjectMapper mapper, JavaType type) {
        this.type = type;
        this.writer = mapper.writerFor(type);
        this.reader = mapper.readerFor(type);
    }

    public static <T> Jackson3Codec<T> of(Class<T> type) {
        return of(MAPPER, type);
    }

    /** Creates a codec for a generic type, such as {@code List<Person>}. */
    public static <T> Jackson3Codec<T> of(TypeReference<T> type) {
        return of(MAPPER, type);
    }

    /** Creates a codec with a custom mapper. */
    public static <T> Jackson3Codec<T> of(ObjectMapper mapper, Class<T> type) {
        return new Jackson3Codec<>(mapper, mapper.constructType(type));
    }

    public static <T> Jackson3Codec<T> of(ObjectMapper mapper, TypeReference<T> type) {
        return new Jackson3Codec<>(mapper, mapper.constructType(type));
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
        } catch (JacksonException e) {
            throw new IllegalArgumentException(
                    "a " + type.toCanonical() + " cannot be written as JSON: " + e.getOriginalMessage(), e);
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
        } catch (JacksonException e) {
            throw new IllegalArgumentException(
                    "the JSON cannot be read as " + type.toCanonical() + ": " + e.getOriginalMessage(), e);
        }
    }

    @Override
    public String toString() {
        return "JSON of " + type.toCanonical();
    }
}
