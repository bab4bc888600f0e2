package io.synap.protocol.oplog;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class BinaryNameEscaperTest {
    @Test
    void validUtf8IsNotEscaped() {
        for (String name :
                new String[] {"", "orders", "café 日本 🎉", "a\"b\\c\nd", "C:\\xml", "\ufffd", "\\x", "\\xFF"}) {
            assertThat(BinaryNameEscaper.escape(Bytes.utf8(name))).isEqualTo(name);
        }
    }

    @Test
    void invalidUtf8BytesAreHexEscaped() {
        assertThat(BinaryNameEscaper.escape(new byte[] {'a', (byte) 0xff, (byte) 0xe2, (byte) 0x82, 'b'}))
                .isEqualTo("a\\xff\\xe2\\x82b");
        assertThat(BinaryNameEscaper.escape(new byte[] {(byte) 0xed, (byte) 0xa0, (byte) 0x80}))
                .isEqualTo("\\xed\\xa0\\x80");
    }

    @Test
    void distinctNamesHaveDistinctEscapedForms() {
        byte[] alphabet = {'\\', 'x', 'f', '5', 'c', (byte) 0xff, (byte) 0xc3, (byte) 0xa9};
        Set<String> shown = new HashSet<>();
        int names = 0;
        for (int length = 0; length <= 5; length++) {
            int ofLength = (int) Math.pow(alphabet.length, length);
            for (int number = 0; number < ofLength; number++) {
                byte[] name = new byte[length];
                for (int i = 0, rest = number; i < length; i++, rest /= alphabet.length) {
                    name[i] = alphabet[rest % alphabet.length];
                }
                shown.add(BinaryNameEscaper.escape(name));
                names++;
            }
        }
        assertThat(shown).hasSize(names);
        assertThat(BinaryNameEscaper.escape("\\xff".getBytes(StandardCharsets.UTF_8)))
                .isEqualTo("\\x5cxff");
    }
}
