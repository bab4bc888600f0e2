package io.synap.logs.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.synap.extension.columns.ColumnBatch;
import io.synap.extension.columns.ColumnWriter;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.parse.ParsedLogEntry;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RecordColumnsTest {
    private static final long SEED = Long.getLong("synap.seed", 1);

    /** 1970-01-01T07:07:07.123Z */
    private static final long TIME_NANOS = 25_627_123_000_000L;

    private static final List<String> WORDS =
            List.of("07:07", ":07", ".123", "1", "23", " ", "=", "é", "😀", "a", "\n", "\ud800", "");

    private final Random random = new Random(SEED);

    @Test
    void columnarAndJsonLinesFormatsDecodeToTheSameRecords() {
        for (int round = 0; round < 300; round++) {
            List<LogRecord> records = Stream.generate(this::randomRecord)
                    .limit(random.nextInt(30))
                    .toList();
            List<LogRecord> expected = LogRecord.decode(LogRecord.encodeJsonLines(records));
            byte[] data = RecordColumnEncoder.encode(records).orElseThrow();
            BitSet some = BitSet.valueOf(new long[] {random.nextLong() & ((1L << records.size()) - 1)});
            List<LogRecord> found = new ArrayList<>();
            LogRecord.decode(data, some, (_, record, _) -> found.add(record));

            // As texts, so that the order of the attributes counts.
            assertThat(LogRecord.decode(data)).as("seed %d", SEED).hasToString(expected.toString());
            assertThat(found)
                    .as("seed %d", SEED)
                    .isEqualTo(some.stream().mapToObj(expected::get).toList());
        }
    }

    @Test
    void previouslyStoredColumnarBytesStillDecodeToTheSameRecords() {
        ParsedLogEntry entry = new ParsedLogEntry(
                "07:07:07.123 [main] WARN user=ann is slow",
                "user=ann is slow",
                TIME_NANOS,
                LogEntryLevel.WARN,
                "app",
                "main",
                "t1",
                "",
                Map.of("user", "ann"),
                "header",
                1,
                false);
        LogRecord record = new LogRecord(
                entry,
                "p1",
                "user=<*> is slow",
                new LokiStreamLabels(new TreeMap<>(Map.of("job", "web")), Map.of("n", "1")));
        byte[] stored = HexFormat.of()
                .parseHex(
                        "02030903030fc0843de6a7b81800000001010270310429840109127328b52ffd20c85503008405066865616465720106"
                                + "010475736572047761726e03617070103d3c2a3e20697320736c6f7730373af82ef903205bfa006d61696efb5d205741"
                                + "524e20fcfa03616e6efbfe743102036a6f620377656202016e0131000000000500ba0ceba9c99c22c8a58e14d6c403");

        assertThat(LogRecord.decode(stored)).containsExactly(record, record, record);
    }

    @Test
    void timestampAndFieldValuesRepeatedInBodyAreStoredOnce() {
        List<LogRecord> records = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            String id = HexFormat.of().toHexDigits(random.nextLong());
            int millis = random.nextInt(100, 1000);
            String body = "07:07:07." + millis + " paid id=" + id;
            long nanos = TIME_NANOS + (millis - 123) * 1_000_000L;
            records.add(new LogRecord(
                    new ParsedLogEntry(
                            body, "paid", nanos, LogEntryLevel.INFO, "", "", id, "", Map.of(), "logfmt", 1, false),
                    "p",
                    "paid"));
        }

        // The random id has 8 bytes, and the time 1.2.
        assertThat(LogRecord.encodeColumns(records).length).as("seed %d", SEED).isLessThan(300 * 13);
    }

    @Test
    void batchExceedingColumnarFormatLimitsFallsBackToJsonLines() {
        Map<String, String> wide = new LinkedHashMap<>();
        IntStream.range(0, 300).forEach(i -> wide.put("k" + i, "v" + i));
        ParsedLogEntry entry =
                new ParsedLogEntry(wide.toString(), "", 0, LogEntryLevel.INFO, "", "", "", "", wide, "json", 1, false);
        LogRecord withAttributes = new LogRecord(entry, "", "");

        assertThat(LogRecord.decode(
                        RecordColumnEncoder.encode(List.of(withAttributes)).orElseThrow()))
                .containsExactly(withAttributes);
        for (List<LogRecord> records : List.of(
                Collections.nCopies(500, withAttributes),
                Collections.nCopies(9000, new LogRecord(ParsedLogEntry.unparsed("a"), "", "")),
                List.of(new LogRecord(ParsedLogEntry.unparsed("é".repeat(1_100_000)), "", "")))) {
            byte[] data = LogRecord.encodeColumns(records);
            assertThat(ColumnBatch.isColumnar(data)).isFalse();
            assertThat(LogRecord.decode(data).equals(records)).isTrue();
        }
    }

    @Test
    void decodingACorruptBatchNeverThrowsAnUnexpectedException() {
        for (int round = 0; round < 3000; round++) {
            byte[] data = LogRecord.encodeColumns(
                    Stream.generate(this::randomRecord).limit(1 + round % 3).toList());
            data[random.nextInt(1, data.length)] =
                    (byte) (random.nextBoolean() ? random.nextInt(0xf8, 0x100) : random.nextInt());

            Throwable failure = catchThrowable(() -> LogRecord.decode(data));

            if (failure != null) {
                assertThat(failure).as("seed %d", SEED).hasMessage("a batch is damaged");
            }
        }
    }

    @Test
    void decoderRejectsDecompressionBomb() {
        ColumnWriter header = new ColumnWriter(16);
        List.of(2L, 1L, (long) Integer.MAX_VALUE - 16, 0L).forEach(header::writeVarint);

        assertThatIllegalArgumentException().isThrownBy(() -> new ColumnBatch(header.toArray()));
        assertThat(LogRecord.decode(batchOf(10, 10, 1))).hasSize(10);
        assertThatIllegalArgumentException().isThrownBy(() -> LogRecord.decode(batchOf(9000, 0, 1)));
        assertThatIllegalArgumentException().isThrownBy(() -> LogRecord.decode(batchOf(500, 500, 1)));
        assertThatIllegalArgumentException().isThrownBy(() -> LogRecord.decode(batchOf(1, 0, 1000)));
    }

    private static byte[] batchOf(int records, int attributes, int clocks) {
        List<ColumnWriter> columns =
                Stream.generate(() -> new ColumnWriter(16)).limit(7).toList();
        columns.get(0).writeVarint(1);
        new RecordColumnFormat.Shape(
                        "", LogEntryLevel.INFO, "", "", "", 1, false, 0, Collections.nCopies(attributes, "k"))
                .write(columns.get(3), columns.get(2));
        for (int i = 0; i < records; i++) {
            columns.get(0).writeZigZag(0);
            columns.get(1).writeVarint(Math.min(i, 1));
            IntStream.range(0, clocks).forEach(_ -> columns.get(4).put(RecordColumnFormat.CLOCK));
            columns.get(4).put(RecordColumnFormat.END);
            IntStream.rangeClosed(0, attributes).forEach(_ -> columns.get(5).put(RecordColumnFormat.END));
            columns.get(6).put(new byte[2], 0, 2);
        }
        return ColumnBatch.encode(List.of(columns.subList(0, 3), columns.subList(3, 7)))
                .orElseThrow();
    }

    /**
     * Returns a random record whose field values are mostly substrings of its body that overlap each other and the
     * timestamp.
     */
    private LogRecord randomRecord() {
        List<String> body = Stream.generate(() -> WORDS.get(random.nextInt(WORDS.size())))
                .limit(random.nextInt(12))
                .toList();
        Map<String, String> fields = new LinkedHashMap<>();
        for (int i = random.nextInt(5); i > 0; i--) {
            fields.put(random.nextInt(9) == 0 ? LogRecord.TEMPLATE_ATTRIBUTE : "k" + random.nextInt(6), part(body));
        }
        long[] times = {0, TIME_NANOS, TIME_NANOS + 1, random.nextLong(), Long.MIN_VALUE};
        ParsedLogEntry entry = new ParsedLogEntry(
                String.join("", body),
                part(body),
                times[random.nextInt(times.length)],
                random.nextBoolean() ? LogEntryLevel.UNKNOWN : LogEntryLevel.FATAL,
                part(body),
                part(body),
                part(body),
                part(body),
                fields,
                "text",
                random.nextInt(3),
                random.nextBoolean());
        LokiStreamLabels sent = random.nextBoolean()
                ? LokiStreamLabels.NONE
                : new LokiStreamLabels(new TreeMap<>(Map.of("app", "a" + random.nextInt(2))), Map.of("n", part(body)));
        return new LogRecord(entry, "p" + random.nextInt(2), part(body), sent);
    }

    private String part(List<String> body) {
        int from = random.nextInt(body.size() + 1);
        String part = String.join("", body.subList(from, random.nextInt(from, body.size() + 1)));
        return random.nextInt(8) == 0 ? part + "other" : part;
    }
}
