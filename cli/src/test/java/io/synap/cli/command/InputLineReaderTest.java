package io.synap.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InputLineReaderTest {
    private static List<String> read(String input) {
        return read(input.getBytes(StandardCharsets.UTF_8));
    }

    private static List<String> read(byte[] input) {
        return read(input, new InputEncoding(Optional.empty()));
    }

    private static List<String> read(byte[] input, String encoding) {
        return read(input, new InputEncoding(Optional.of(encoding)));
    }

    private static List<String> read(byte[] input, InputEncoding encoding) {
        InputLineReader lines = new InputLineReader(new ByteArrayInputStream(input), encoding);
        List<String> read = new ArrayList<>();
        for (Optional<byte[]> line = lines.next(); line.isPresent(); line = lines.next()) {
            read.add(lines.lineNumber() + ":" + new String(line.get(), StandardCharsets.UTF_8));
        }
        return read;
    }

    @Test
    void blankLinesAreSkippedButCountInLineNumbers() {
        assertThat(read("a\n\n  \r\nb c\r\n")).containsExactly("1:a", "4:b c");
    }

    @Test
    void lastLineIsReadEvenWithoutTrailingNewline() {
        assertThat(read("a\nb")).containsExactly("1:a", "2:b");
        assertThat(read("")).isEmpty();
        assertThat(read("\n")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE"})
    void utf16AndUtf32InputIsDecodedByItsByteOrderMarkOrItsName(String charset) {
        String text = "größe ☃\r\n\r\nȊ\u0a0a\r\n";
        assertThat(read(("\ufeff" + text).getBytes(Charset.forName(charset))))
                .containsExactly("1:größe ☃", "3:Ȋ\u0a0a");
        assertThat(read(text.getBytes(Charset.forName(charset)), charset)).containsExactly("1:größe ☃", "3:Ȋ\u0a0a");
        assertThat(read("日本\n".getBytes(Charset.forName(charset)), charset)).containsExactly("1:日本");
    }

    @Test
    void nonUnicodeInputRequiresAnExplicitEncoding() {
        byte[] saved = "a\r\ngrün\r\n".getBytes(Charset.forName("windows-1252"));
        assertThatThrownBy(() -> read(saved))
                .hasMessageStartingWith("line 2: byte 0xfc after 'gr' is not UTF-8")
                .hasMessageContaining("--encoding windows-1252");
        assertThat(read(saved, "windows-1252")).containsExactly("1:a", "2:grün");
        assertThat(read(saved, "binary")).containsExactly("1:a", "2:gr\ufffdn");
        assertThatThrownBy(() -> read(saved, "ansi?")).hasMessageContaining("'ansi?' is not an encoding");
    }

    @Test
    void lineAboveTheLengthLimitIsRejectedWithItsLineNumber() {
        byte[] endless = new byte[InputLineReader.LINE_BYTES_MAX + 2];
        Arrays.fill(endless, (byte) 'x');
        InputLineReader lines =
                new InputLineReader(new ByteArrayInputStream(endless), new InputEncoding(Optional.empty()));
        assertThatThrownBy(lines::next)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("line 1 holds more than");
    }

    @Test
    void utf16WithoutAByteOrderMarkIsRefusedWithItsCause() {
        for (String encoding : List.of("", "UTF-16")) {
            assertThatThrownBy(() -> read("a\nb\n".getBytes(StandardCharsets.UTF_16LE), encoding))
                    .hasMessageContainingAll("line 1", "UTF-16 without a byte order mark", "--encoding UTF-16LE");
        }
    }
}
