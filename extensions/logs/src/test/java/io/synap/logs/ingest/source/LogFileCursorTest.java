package io.synap.logs.ingest.source;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.extension.text.SnakeCaseJson;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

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
    void cursorStartingAtEndOfFileUsesTheCsvHeader() {
        String file = "level;msg\n" + ROW.repeat(200);

        var _ = read(LogFileCursor.afterLastCompleteLine(bytes(file), bytes(file.substring(1000)), 1000), file + ROW);

        assertThat(lines).containsExactly(ENTRY);
    }
}
