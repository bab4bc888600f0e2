package io.synap.logs.ingest.shipper;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LazyJsonValueTest {
    private static LazyJsonValue of(byte[] bytes) {
        return LazyJsonValue.parseFirstValue(bytes, 0, bytes.length);
    }

    private static LazyJsonValue of(String json) {
        return of(json.getBytes(UTF_8));
    }

    private static List<String> texts(LazyJsonValue array) {
        List<String> texts = new ArrayList<>();
        array.elements().forEach(each -> texts.add(each.text()));
        return texts;
    }

    @Test
    void parsesRandomJsonWrittenByJackson() {
        long seed = Long.getLong("synap.seed", System.nanoTime());
        Random random = new Random(seed);
        int[] symbols = "\"\\/{}[],: \n\t\0auñ€😀".codePoints().toArray();
        ArrayNode array = SnakeCaseJson.MAPPER.createArrayNode();
        List<String> expected = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(12), 0, symbols.length).forEach(each -> text.appendCodePoint(symbols[each]));
            array.add(text.toString());
            expected.add(text.toString());
            array.addObject().putArray(text.toString()).add(i).addNull().add(text.toString());
            expected.add(array.get(array.size() - 1).toString());
        }

        assertThat(texts(of(array.toPrettyString()))).as("seed " + seed).isEqualTo(expected);
    }

    @Test
    void invalidStringsAndDeepNestingDoNotAffectSiblingElements() {
        String deep = "[".repeat(100_000) + "]".repeat(100_000);
        byte[] json = ("[\"caf\u00e9\", \"C:\\dir\t\\u12\", " + deep + ", \"\\u0041\"]").getBytes(ISO_8859_1);

        assertThat(texts(of(json))).containsExactly("caf\ufffd", "C:\\dir\t\\u12", deep, "A");
    }

    @Test
    void oversizedJsonStringIsRefused() {
        String longest = "x".repeat(IngestTextDecoder.BYTES_MAX);
        LazyJsonValue oversized = of("\"" + longest + "y\"");

        assertThat(of("\"" + longest + "\"").text()).isEqualTo(longest);
        assertThatThrownBy(oversized::text).hasMessageContaining("more than 1048576 bytes");
        assertThat(oversized.startOfText()).isEqualTo(longest);
    }

    @Test
    void parses64BitIntegersWithoutLosingPrecision() {
        assertThat(of("1767225600123456789").longValue()).isEqualTo(1767225600123456789L);
        assertThat(of("\"-9223372036854775808\"").longValue()).isEqualTo(Long.MIN_VALUE);
        assertThat(of("1.5e3").longValue()).isEqualTo(1500);
    }

    @Test
    void malformedJsonIsRejectedWithTheByteOffsetOfTheError() {
        for (String each :
                List.of("", "[1 2]", "[1,]", "[,1]", "{\"a\"}", "{a:1}", "{\"a\":}", "[INFO]", "[\"a]", "[[]")) {
            assertThatThrownBy(() -> of(each).validateShallow(), each)
                    .isInstanceOf(SynapException.class)
                    .hasMessageContaining("at byte");
        }
    }
}
