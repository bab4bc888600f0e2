package io.synap.client.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

final class Jackson3CodecTest {
    record Person(String name, int age) {}

    private static final Jackson3Codec<Person> PERSON = Jackson3Codec.of(Person.class);

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void eachJacksonVersionReadsWhatTheOtherWrites() {
        Person ann = new Person("Änn 🌍", 44);
        JsonCodec<Person> jackson2 = JsonCodec.of(Person.class);
        assertThat(PERSON.decode(jackson2.encode(ann))).isEqualTo(ann);
        assertThat(jackson2.decode(PERSON.encode(ann))).isEqualTo(ann);
    }

    @Test
    void genericTypesAndTimesRoundTrip() {
        Jackson3Codec<List<Instant>> times = Jackson3Codec.of(new TypeReference<>() {});
        assertThat(times.decode(times.encode(List.of(Instant.EPOCH)))).containsExactly(Instant.EPOCH);
    }

    @Test
    void unknownAndMissingMembersAreAcceptedUnlessTheMapperIsStrict() {
        byte[] json = utf8("{\"name\":\"Ann\",\"born\":1980}");
        assertThat(PERSON.decode(json)).isEqualTo(new Person("Ann", 0));
        JsonMapper strict = JsonMapper.builder()
                .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .build();
        assertThatThrownBy(() -> Jackson3Codec.of(strict, Person.class).decode(json))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void jsonOfAnotherShapeIsRefused() {
        for (String wrong : List.of("", "{", "null", "[]", "{} {}", "{\"age\":\"old\"}")) {
            assertThatThrownBy(() -> PERSON.decode(utf8(wrong)))
                    .as(wrong)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("Person");
        }
    }

    @Test
    void valueThatWouldBeLostIsNotWritten() {
        for (Object value : List.of(new Object(), Map.of(1, "a", "1", "b"), Map.of("k".repeat(60_000), 1))) {
            assertThatThrownBy(() -> Jackson3Codec.of(Object.class).encode(value))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("cannot be written as JSON");
        }
    }
}
