package io.synap.protocol.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TextEncodingTest {
    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
    void unicodeEncodingIsDetectedWithOrWithoutAByteOrderMark(String name) {
        Charset charset = Charset.forName(name);
        for (String text : new String[] {"", "{", "{\"", "key: Größe ☃ 🙂\r\n"}) {
            assertThat(TextEncoding.read(text.getBytes(charset))).isEqualTo(text);
            assertThat(TextEncoding.read(('\ufeff' + text).getBytes(charset))).isEqualTo(text);
        }
    }

    @Test
    void literalReplacementCharacterIsAcceptedAsValidUtf8() {
        assertThat(TextEncoding.read("a\ufffd".getBytes(StandardCharsets.UTF_8)))
                .isEqualTo("a\ufffd");
    }

    @Test
    void invalidUtf8ByteIsReportedWithItsLineAndColumn() {
        byte[] saved = "ok: 1\nname: Grüße".getBytes(Charset.forName("windows-1252"));
        assertThatThrownBy(() -> TextEncoding.read(saved))
                .isInstanceOfSatisfying(NotTextException.class, wrong -> {
                    assertThat(wrong.line()).isEqualTo(2);
                    assertThat(wrong.column()).isEqualTo(9);
                })
                .hasMessage("byte 0xfc after 'name: Gr' is not UTF-8");
    }
}
