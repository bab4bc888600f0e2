package io.synap.protocol.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TextEncodingTest {
    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
    void byteOrderMarkGivesTheEncoding(String name) {
        Charset charset = Charset.forName(name);
        for (String text : new String[] {"", "{", "{\"", "key: Größe ☃ 🙂\r\n"}) {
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

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16LE", "UTF-16BE", "UTF-32LE"})
    void wideTextWithoutAMarkIsRefusedWithItsCause(Charset charset) {
        for (String text : new String[] {"key: Größe\n", "ключ\n"}) {
            assertThatThrownBy(() -> TextEncoding.read(text.getBytes(charset)))
                    .hasMessageContaining("UTF-16 without a byte order mark");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "windows-1251, windows-1251, ключ",
        "Shift_JIS, Shift_JIS, 表ソ",
        "UTF-16LE, UTF-16LE, a🙂",
        "UTF-16, x-UTF-16LE-BOM, a🙂",
        "windows-1252, UTF-16, a🙂",
        "IBM037, IBM037, grün"
    })
    void streamIsConvertedFromItsMarkOrElseFromItsNamedEncoding(String name, Charset actual, String word)
            throws IOException {
        String text = word.repeat(20_000);
        InputStream in = TextEncoding.named(name).toUtf8(new ByteArrayInputStream(text.getBytes(actual)));

        assertThat(TextEncoding.UTF_8.decode(in.readAllBytes())).isEqualTo(text);
    }
}
