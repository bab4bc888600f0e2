package io.synap.logs.parse;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogLineReaderTest {
    private static List<String> lines(LogLineReader reader) throws IOException {
        List<String> lines = new ArrayList<>();
        for (String line = reader.next(); line != null; line = reader.next()) {
            lines.add(line);
        }
        return lines;
    }

    private static List<String> lines(byte[] bytes) throws IOException {
        return lines(new LogLineReader(new ByteArrayInputStream(bytes)));
    }

    @ParameterizedTest
    @CsvSource({
        "UTF-8,false",
        "UTF-8,true",
        "UTF-16LE,false",
        "UTF-16LE,true",
        "UTF-16BE,false",
        "UTF-16BE,true",
        "windows-1252,false"
    })
    void detectsEncodingWithAndWithoutBom(Charset charset, boolean withMark) throws IOException {
        // Longer than the reader's buffer.
        String text = (withMark ? "\uFEFF" : "") + "Größe 5 €\r\n\n".repeat(10_000) + "end";
        List<String> lines = lines(text.getBytes(charset));
        assertThat(lines)
                .hasSize(20_001)
                .startsWith("Größe 5 €", "")
                .endsWith("end")
                .containsOnly("Größe 5 €", "", "end");
    }

    @Test
    void decompressesGzipAndStripsAnsiColors() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
            out.write("\033[1;31mERROR\033[0m ü \uFFFD\n".getBytes(UTF_8));
        }
        assertThat(lines(bytes.toByteArray())).containsExactly("ERROR ü \uFFFD");
    }

    @ParameterizedTest
    @CsvSource({"UTF-8", "UTF-16LE", "UTF-16BE"})
    void longLineIsReturnedInPartsOfWholeCharacters(String charset) throws IOException {
        String line = "a" + "ü€😀".repeat(500_000);
        LogLineReader reader = new LogLineReader(
                new ByteArrayInputStream(("\uFEFF" + line + "\nnext\n").getBytes(Charset.forName(charset))));
        List<StringBuilder> lines = new ArrayList<>();

        for (String part = reader.next(); part != null; part = reader.next()) {
            assertThat(part).hasSizeLessThanOrEqualTo(LogLineReader.LINE_BYTES_MAX);
            lines.add((reader.isRest() ? lines.removeLast() : new StringBuilder()).append(part));
        }

        assertThat(lines).map(StringBuilder::toString).containsExactly(line, "next");
    }

    @Test
    void carriageReturnEndsLinesOnlyInInputWithoutLineFeeds() throws IOException {
        assertThat(lines("a\u00A0b\rc\r".getBytes(UTF_8))).containsExactly("a b", "c");
        assertThat(lines("1 %\r2 %\nend".getBytes(UTF_8))).containsExactly("1 %\r2 %", "end");
    }

    @ParameterizedTest
    @CsvSource({"UTF-8,64", "UTF-8,200001", "UTF-16LE,32", "UTF-16BE,70000"})
    void runOfNulBytesEndsTheLineWithoutLosingLaterLines(Charset charset, int zeros) throws IOException {
        String hole = "\0".repeat(zeros);
        String text = "\uFEFFfirst\n" + hole + "second\ntorn" + hole + "one\0zero\n" + hole;
        LogLineReader reader = new LogLineReader(new ByteArrayInputStream(text.getBytes(charset)));

        assertThat(lines(reader)).containsExactly("first", "second", "torn", "one\0zero");
    }

    @Test
    void truncatedUtf8CharacterDoesNotTriggerCharsetFallback() throws IOException {
        byte[] line = "Größe €".getBytes(UTF_8);

        assertThat(lines(Arrays.copyOf(line, line.length - 1))).containsExactly("Größe \uFFFD");
        assertThat(lines("„groß“ für".getBytes(Charset.forName("windows-1252"))))
                .containsExactly("„groß“ für");
    }

    @Test
    void stripsAnsiEscapeSequencesAndDoubledCarriageReturns() throws IOException {
        assertThat(lines("\033[1G\033[?25l\033[38:5:1mERROR\033(B\033[m failed\r\r\n".getBytes(UTF_8)))
                .containsExactly("ERROR failed");
    }

    @Test
    void anEmptyFileHasNoLines() throws IOException {
        assertThat(lines(new byte[0])).isEmpty();
    }
}
