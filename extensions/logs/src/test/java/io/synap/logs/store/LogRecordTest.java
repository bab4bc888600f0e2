package io.synap.logs.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.parse.ParsedLogEntry;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class LogRecordTest {
    @Test
    void specialCharactersAtAnyPositionRoundTripInJsonLinesAndColumnarFormats() {
        List<LogRecord> records = new ArrayList<>();
        for (int character = 0; character < 0x120; character++) {
            for (int position = 0; position < 18; position++) {
                String text = "x".repeat(position) + (char) character + "é😀".repeat(position % 3) + " and the rest";
                ParsedLogEntry entry = new ParsedLogEntry(
                        text,
                        position % 2 == 0 ? "rest" : "other",
                        -position,
                        LogEntryLevel.WARN,
                        text,
                        text,
                        "a",
                        "b",
                        position < 3 ? Map.of() : Map.of(text, text, "k", ""),
                        "json",
                        position,
                        position == 4);
                records.add(new LogRecord(entry, "p1", text));
            }
        }

        assertThat(LogRecord.decode(LogRecord.encodeJsonLines(records))).isEqualTo(records);
        assertThat(LogRecord.decode(RecordColumnEncoder.encode(records).orElseThrow()))
                .isEqualTo(records);
    }

    @Test
    void recordsKeepTheirLabelsWhenOnlyPartOfABatchIsDecoded() {
        List<LogRecord> records = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            ParsedLogEntry entry = new ParsedLogEntry(
                    "é\n" + i, "", i, LogEntryLevel.WARN, "", "", "", "", Map.of(), "json", 1, false);
            LokiStreamLabels sent =
                    new LokiStreamLabels(new TreeMap<>(Map.of("app", "a" + i / 3)), Map.of("n", "" + i / 2));
            records.add(new LogRecord(entry, "p1", "", sent));
        }

        assertEveryChoice(LogRecord.encodeJsonLines(records), records);
        assertEveryChoice(LogRecord.encodeColumns(records), records);
    }

    private static void assertEveryChoice(byte[] data, List<LogRecord> records) {
        // The ninth index is beyond the event.
        for (long choice = 0; choice < 1 << 9; choice++) {
            BitSet indexes = BitSet.valueOf(new long[] {choice});
            List<LogRecord> found = new ArrayList<>();
            LogRecord.decode(data, indexes, (_, record, _) -> found.add(record));
            assertThat(found)
                    .isEqualTo(indexes.get(0, 8).stream().mapToObj(records::get).toList());
        }
    }
}
