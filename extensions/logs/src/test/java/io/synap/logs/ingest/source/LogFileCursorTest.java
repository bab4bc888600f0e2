package io.synap.logs.ingest.source;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.text.TextEncoding;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogFileCursorTest {
    private static final String ENTRY = "{\"level\":\"warn\",\"msg\":\"a\\nb\"}";
    private static final String ROW = "warn;\"a\nb\"\n";

    private final List<String> lines = new ArrayList<>();

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(UTF_8));
    }

    /** Continues reading the file from the cursor, as after a restart. */
    private LogFileCursor read(LogFileCursor cursor, String file) {
        LogFileCursor stored = SnakeCaseJson.read(SnakeCaseJson.write(cursor), LogFileCursor.class);
        ByteBuffer chunk = bytes(file.substring((int) stored.chunkStart()));
        assertThat(stored.matchesTail(chunk, stored.chunkStart())).isTrue();
        return stored.consumeLines(
                chunk,
                stored.chunkStart(),
                TextEncoding.UTF_8,
                false,
                (text, isRest, _) -> lines.add(isRest ? lines.removeLast() + text : text));
    }

    @Test
    void csvOrJsonFileGrowingByteByByteYieldsEachEntryOnce() {
        String array = "[\n" + (ENTRY + ",\n").repeat(59) + ENTRY + "]";
        for (String file : List.of("level;msg\n" + ROW.repeat(60), array, "{\n\"events\":" + array + "}")) {
            lines.clear();
            LogFileCursor cursor = LogFileCursor.START;
            for (int length = 0; length <= file.length(); length++) {
                cursor = read(cursor, file.substring(0, length));
            }
            assertThat(lines).hasSize(60).containsOnly(ENTRY);
        }
    }

    @Test
    void longLinesAndEntriesOfAGrowingFileAreReadWhole() {
        String entry = "{\"msg\":\"" + "x\\\"]".repeat(200_000) + "\"}";
        for (String file : List.of("a " + entry + "\n" + ENTRY + "\n", "[" + entry + "," + ENTRY + "]")) {
            lines.clear();
            LogFileCursor cursor = LogFileCursor.START;
            for (int length = 99_999; length < file.length() + 99_999; length += 99_999) {
                cursor = read(cursor, file.substring(0, Math.min(length, file.length())));
            }
            assertThat(lines).hasSize(2).endsWith(ENTRY);
            assertThat(lines.getFirst()).endsWith(entry);
        }
    }

    @Test
    void entryAddedToAnAlreadyClosedJsonArrayIsRead() {
        var _ = read(read(LogFileCursor.START, "[" + ENTRY + "]\n"), "[" + ENTRY + "," + ENTRY + "]\n");

        assertThat(lines).containsExactly(ENTRY, ENTRY);
    }

    @Test
    void fieldsAfterTheArrayOfAGrowingEnvelopeAreReadWhenTheFileEnds() {
        String grown = "{\"app\":\"a\",\"logs\":[" + ENTRY + "," + ENTRY + "],\"count\":2}\n";
        LogFileCursor cursor = read(LogFileCursor.START, "{\"app\":\"a\",\"logs\":[" + ENTRY + "],\"count\":1}\n");

        var _ = read(cursor, grown)
                .consumeLines(
                        bytes(grown), 0, TextEncoding.UTF_8, /* isFinal= */ true, (text, _, _) -> lines.add(text));

        assertThat(lines).containsExactly("{\"app\":\"a\"}", ENTRY, ENTRY, "{\"count\":2}");
    }

    @Test
    void cursorStartingAtEndOfFileUsesTheCsvHeader() {
        String file = "level;msg\n" + ROW.repeat(200);

        LogFileCursor end =
                LogFileCursor.afterLastCompleteLine(bytes(file), bytes(file.substring(1000)), 1000, TextEncoding.UTF_8);
        var _ = read(end, file + ROW);

        assertThat(lines).containsExactly(ENTRY);
    }

    /** In Shift-JIS, these characters end with the bytes of a backslash and of a vertical bar. */
    @ParameterizedTest
    @ValueSource(strings = {"Shift_JIS", "ISO-2022-JP", "GB18030", "UTF-16LE", "UTF-32BE"})
    void growingFileInAnyEncodingYieldsEachEntryOnce(String name) {
        String entry = "{\"level\":\"warn\",\"msg\":\"ポ表\"}";
        Map<String, String> entriesByFile = Map.of(
                "ポ表\n".repeat(90),
                "ポ表",
                "level|msg\n" + "warn|\"ポ表\"\n".repeat(90),
                entry,
                "[\n" + (entry + ",\n").repeat(89) + entry + "]",
                entry);
        entriesByFile.forEach((text, expected) -> {
            lines.clear();
            byte[] file = text.getBytes(Charset.forName(name));
            LogFileCursor cursor = LogFileCursor.START;
            for (int read = 0, length = 0; length < file.length; read++) {
                length = Math.min(file.length, length + 1 + read % 9);
                ByteBuffer chunk = ByteBuffer.wrap(Arrays.copyOfRange(file, (int) cursor.chunkStart(), length));
                cursor = cursor.consumeLines(
                        chunk, cursor.chunkStart(), TextEncoding.named(name), false, (line, _, _) -> lines.add(line));
            }
            assertThat(lines).hasSize(90).containsOnly(expected);
        });
    }
}
