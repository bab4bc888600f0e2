package io.synap.logs.store;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.synap.client.room.RoomEvent;
import io.synap.extension.columns.ColumnBatch;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.parse.ParsedLogEntry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A parsed entry with its pattern. Each event in a project's records room holds the records of one
 * {@link RawLineBatch}. Immutable.
 *
 * @param patternId empty if the entry has no pattern
 * @param template the pattern's template when the entry was mined
 * @param sent the labels and metadata supplied by the sender
 */
public record LogRecord(ParsedLogEntry entry, String patternId, String template, LokiStreamLabels sent) {
    /** The type of the event. */
    public static final String EVENT_TYPE = "records";

    /**
     * The event field that lists, comma-separated, the indexes of records that are the first occurrence of their
     * pattern.
     */
    public static final String FIRST_OCCURRENCES_FIELD = "first";

    /** The attribute with the template, as in OpenTelemetry. */
    public static final String TEMPLATE_ATTRIBUTE = "log.record.template";

    /** A field of the event: the earliest and the latest time of its records, in milliseconds. Older events lack it. */
    public static final String TIME_RANGE_FIELD = "times";

    /** A field of the event: the time of receipt in milliseconds, if that is not the time in its stream id. */
    public static final String RECEIVE_TIME_FIELD = "received";

    /** A record whose time is later than its receipt by more than this counts as {@link IngestProblem#WRONG_TIME}. */
    public static final long AHEAD_MILLIS_MAX = 15 * 60_000;

    private static final Map<String, LogEntryLevel> LEVELS = Stream.of(LogEntryLevel.values())
            .collect(Collectors.toUnmodifiableMap(LogEntryLevel::text, level -> level));

    /**
     * Returns the value of the {@link #TIME_RANGE_FIELD} field: the earliest and latest record time in milliseconds, separated by
     * a space.
     */
    public static String encodeTimeRange(List<LogRecord> records, long receivedMillis) {
        LongSummaryStatistics times = records.stream()
                .mapToLong(record -> record.entry.timeNanos())
                .map(nanos -> nanos == 0 ? receivedMillis : Math.floorDiv(nanos, 1_000_000))
                .summaryStatistics();
        return times.getMin() + " " + times.getMax();
    }

    /** Whether an event may contain records in [fromMillis, toMillis). */
    public static boolean canOverlap(RoomEvent<byte[]> event, long fromMillis, long toMillis) {
        long[] times = timeRangeMillisOf(event);
        return times[0] < toMillis && times[1] >= fromMillis;
    }

    /** The earliest and the latest time that the records of an event can have, in milliseconds. */
    public static long[] timeRangeMillisOf(RoomEvent<byte[]> event) {
        String[] times = event.fields().getOrDefault(TIME_RANGE_FIELD, "").split(" ", -1);
        return times.length == 2
                ? new long[] {Long.parseLong(times[0]), Long.parseLong(times[1])}
                : new long[] {Long.MIN_VALUE, Long.MAX_VALUE};
    }

    /** A record whose protocol has no labels. */
    public LogRecord(ParsedLogEntry entry, String patternId, String template) {
        this(entry, patternId, template, LokiStreamLabels.NONE);
    }

    /** Encodes records in the columnar format, or by {@link #encodeJsonLines} if they exceed its limits. */
    public static byte[] encodeColumns(List<LogRecord> records) {
        return RecordColumnEncoder.encode(records).orElseGet(() -> encodeJsonLines(records));
    }

    static LogEntryLevel parseLevel(String text) {
        return LEVELS.getOrDefault(text, LogEntryLevel.UNKNOWN);
    }

    /**
     * Encodes records as compressed JSON Lines. Labels and metadata are written only when they differ from the previous
     * record's.
     */
    public static byte[] encodeJsonLines(List<LogRecord> records) {
        LokiStreamLabels[] previousLabels = {LokiStreamLabels.NONE};
        return CompressedJsonLines.write(records, (record, json) -> {
            record.write(json, previousLabels[0]);
            previousLabels[0] = record.sent;
        });
    }

    /** Returns the indexes of the event's records that are the first occurrence of their pattern. */
    public static Set<Integer> firstOccurrenceIndexes(RoomEvent<byte[]> event) {
        String first = event.fields().get(FIRST_OCCURRENCES_FIELD);
        return first == null
                ? Set.of()
                : Stream.of(first.split(",", -1)).map(Integer::valueOf).collect(Collectors.toSet());
    }

    /**
     * Decodes an event of a records room. The marker of {@link LogProjectRooms#create} has no type and no records. It is visible
     * while a project is created, and stays if the server stops then.
     */
    public static List<LogRecord> decode(RoomEvent<byte[]> event) {
        return event.type().isEmpty() ? List.of() : decode(event.value());
    }

    /**
     * Decodes an event's records.
     *
     * @throws RuntimeException if the data is neither columnar nor JSON Lines
     */
    public static List<LogRecord> decode(byte[] data) {
        if (ColumnBatch.isColumnar(data)) {
            List<LogRecord> records = new ArrayList<>();
            RecordColumnDecoder.decode(data, Integer.MAX_VALUE, _ -> true, (_, record, _) -> records.add(record));
            return records;
        }
        LokiStreamLabels[] previousLabels = {LokiStreamLabels.NONE};
        return CompressedJsonLines.read(data, json -> {
            LogRecord record = read(json, previousLabels[0]);
            previousLabels[0] = record.sent;
            return record;
        });
    }

    /** Takes the records that {@link #decode(byte[], BitSet, RecordVisitor)} finds. */
    public interface RecordVisitor {
        /** @param bytes the approximate size of the record's JSON */
        void visit(int index, LogRecord record, int bytes);
    }

    /**
     * Decodes the records at these indexes, in order. A skipped record is parsed only if a selected record inherits its
     * labels.
     */
    public static void decode(byte[] data, BitSet indexes, RecordVisitor recordVisitor) {
        if (ColumnBatch.isColumnar(data)) {
            RecordColumnDecoder.decode(data, indexes.length(), indexes::get, recordVisitor);
            return;
        }
        byte[] lines = CompressedJsonLines.decompress(data);
        // Latin-1 maps each byte to one character. Quotes inside values are escaped, so no value can look like a member
        // name.
        String text = new String(lines, StandardCharsets.ISO_8859_1);
        LokiStreamLabels senderLabels = LokiStreamLabels.NONE;
        int skippedFrom = 0;
        for (int index = 0, start = 0, end; index < indexes.length() && start < lines.length; index++, start = end) {
            int lineFeed = text.indexOf('\n', start);
            end = lineFeed < 0 ? lines.length : lineFeed + 1;
            if (!indexes.get(index)) {
                continue;
            }
            // Labels and metadata are stored only when they change, so parse the last skipped line that set each of
            // them.
            TreeSet<Integer> labelLineStarts = new TreeSet<>();
            for (String member : List.of(",\"labels\":{", ",\"metadata\":{")) {
                if (text.indexOf(member, skippedFrom, start) >= 0) {
                    labelLineStarts.add(text.lastIndexOf('\n', text.lastIndexOf(member, start)) + 1);
                }
            }
            for (int lineStart : labelLineStarts) {
                senderLabels = read(lines, lineStart, senderLabels).sent;
            }
            LogRecord record = read(lines, start, senderLabels);
            recordVisitor.visit(index, record, end - start);
            senderLabels = record.sent;
            skippedFrom = end;
        }
    }

    private static LogRecord read(byte[] lines, int start, LokiStreamLabels previousLabels) {
        return CompressedJsonLines.readOne(lines, start, json -> read(json, previousLabels));
    }

    private void write(JsonLineWriter json, LokiStreamLabels previousLabels) {
        json.raw("{\"body\":").text(entry.body());
        if (entry.timeNanos() != 0) {
            json.raw(",\"time_ns\":").number(entry.timeNanos());
        }
        if (entry.body().endsWith(entry.message())) {
            json.raw(",\"message_start\":")
                    .number((long) entry.body().length() - entry.message().length());
        } else {
            json.raw(",\"message\":").text(entry.message());
        }
        json.raw(",\"format\":").text(entry.format());
        json.raw(",\"level\":").text(entry.level().text());
        json.textIfAny(",\"logger\":", entry.logger()).textIfAny(",\"thread\":", entry.thread());
        json.textIfAny(",\"trace_id\":", entry.traceId()).textIfAny(",\"span_id\":", entry.spanId());
        if (entry.lines() != 1) {
            json.raw(",\"lines\":").number(entry.lines());
        }
        if (entry.continuation()) {
            json.raw(",\"continuation\":true");
        }
        json.textIfAny(",\"pattern_id\":", patternId);
        if (!sent.labels().equals(previousLabels.labels())) {
            json.raw(",\"labels\":{").members(sent.labels()).raw("}");
        }
        if (!sent.metadata().equals(previousLabels.metadata())) {
            json.raw(",\"metadata\":{").members(sent.metadata()).raw("}");
        }
        json.raw(",\"attributes\":{").members(entry.fields());
        // Write the template last, so that it overrides a sender's attribute of the same name.
        json.raw(entry.fields().isEmpty() ? "\"" + TEMPLATE_ATTRIBUTE + "\":" : ",\"" + TEMPLATE_ATTRIBUTE + "\":")
                .text(template)
                .raw("}}");
    }

    private static LogRecord read(JsonParser json, LokiStreamLabels previousLabels) throws IOException {
        LokiStreamLabels senderLabels = previousLabels;
        Map<String, String> fields = new HashMap<>();
        String body = "";
        String message = null;
        String format = ParsedLogEntry.UNPARSED;
        LogEntryLevel level = LogEntryLevel.UNKNOWN;
        String logger = "";
        String thread = "";
        String traceId = "";
        String spanId = "";
        String patternId = "";
        boolean continuation = false;
        long timeNanos = 0;
        int messageStart = 0;
        int lines = 1;
        while (json.nextToken() == JsonToken.FIELD_NAME) {
            String name = json.currentName();
            json.nextToken();
            switch (name) {
                case "body" -> body = json.getText();
                case "message" -> message = json.getText();
                case "format" -> format = json.getText();
                case "level" -> level = parseLevel(json.getText());
                case "logger" -> logger = json.getText();
                case "thread" -> thread = json.getText();
                case "trace_id" -> traceId = json.getText();
                case "span_id" -> spanId = json.getText();
                case "pattern_id" -> patternId = json.getText();
                case "continuation" -> continuation = true;
                case "time_ns" -> timeNanos = json.getLongValue();
                case "message_start" -> messageStart = json.getIntValue();
                case "lines" -> lines = json.getIntValue();
                case "attributes" -> fields = CompressedJsonLines.readMembers(json);
                case "labels" ->
                    senderLabels = new LokiStreamLabels(
                            Collections.unmodifiableSortedMap(new TreeMap<>(CompressedJsonLines.readMembers(json))),
                            senderLabels.metadata());
                case "metadata" ->
                    senderLabels = new LokiStreamLabels(senderLabels.labels(), CompressedJsonLines.readMembers(json));
                default -> json.skipChildren();
            }
        }
        String template = Objects.requireNonNullElse(fields.remove(TEMPLATE_ATTRIBUTE), "");
        String text = message == null ? body.substring(messageStart) : message;
        ParsedLogEntry entry = new ParsedLogEntry(
                body, text, timeNanos, level, logger, thread, traceId, spanId, fields, format, lines, continuation);
        return new LogRecord(entry, patternId, template, senderLabels);
    }
}
