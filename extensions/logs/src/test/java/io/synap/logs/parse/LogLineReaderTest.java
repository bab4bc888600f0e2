package io.synap.logs.parse;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
    @ValueSource(booleans = {false, true})
    void byteOrderMarkAndCarriageReturnsAreStripped(boolean withMark) throws IOException {
        // Longer than the reader's buffer.
        String text = (withMark ? "\uFEFF" : "") + "Größe 5 €\r\n\n".repeat(10_000) + "end";
        List<String> lines = lines(text.getBytes(UTF_8));
        assertThat(lines)
                .hasSize(20_001)
                .startsWith("Größe 5 €", "")
                .endsWith("end")
                .containsOnly("Größe 5 €", "", "end");
    }

    @Test
    void ansiColorsAreStripped() throws IOException {
        assertThat(lines("\033[1;31mERROR\033[0m ü \uFFFD\n".getBytes(UTF_8))).containsExactly("ERROR ü \uFFFD");
    }

    @Test
    void longLineIsReturnedInPartsOfWholeCharacters() throws IOException {
        String line = "a" + "ü€😀".repeat(500_000);
        LogLineReader reader =
                new LogLineReader(new ByteArrayInputStream(("\uFEFF" + line + "\nnext\n").getBytes(UTF_8)));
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
    @ValueSource(ints = {64, 200_001})
    void runOfNulBytesEndsTheLineWithoutLosingLaterLines(int zeros) throws IOException {
        String hole = "\0".repeat(zeros);
        String text = "\uFEFFfirst\n" + hole + "second\ntorn" + hole + "one\0zero\n" + hole;
        LogLineReader reader = new LogLineReader(new ByteArrayInputStream(text.getBytes(UTF_8)));

        assertThat(lines(reader)).containsExactly("first", "second", "torn", "one\0zero");
    }

    @Test
    void invalidBytesBecomeTheReplacementCharacter() throws IOException {
        byte[] line = "Größe €".getBytes(UTF_8);

        assertThat(lines(Arrays.copyOf(line, line.length - 1))).containsExactly("Größe \uFFFD");
        assertThat(lines("für".getBytes(Charset.forName("windows-1252")))).containsExactly("f\uFFFDr");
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
