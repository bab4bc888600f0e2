package io.synap.server.transport.resp.codec;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CaseInsensitiveNameTableTest {
    @ParameterizedTest
    @ValueSource(strings = {"A", "AZ", "GET", "SORT_RO", "ZINCRBY@", "[ZREVRANGEBYSCORE"})
    void lookupIgnoresLetterCaseButNoOtherDifference(String name) {
        CaseInsensitiveNameTable<String> table = new CaseInsensitiveNameTable<>();
        table.put(name, name);
        try (Arena arena = Arena.ofConfined()) {
            for (int at = 0; at < name.length(); at++) {
                for (int other = 0; other < 256; other++) {
                    byte[] bytes = name.getBytes(StandardCharsets.US_ASCII);
                    bytes[at] = (byte) other;
                    boolean same = other == name.charAt(at) || other == Character.toLowerCase(name.charAt(at));

                    assertThat(table.get(arena.allocateFrom(JAVA_BYTE, bytes).address(), bytes.length))
                            .as("byte %d at %d", other, at)
                            .isEqualTo(same ? name : null);
                }
            }
        }
    }
}
