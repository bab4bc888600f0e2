package io.synap.logs.store;

import static io.synap.logs.store.RecordColumnFormat.ATTRIBUTES_MAX;
import static io.synap.logs.store.RecordColumnFormat.CLOCK;
import static io.synap.logs.store.RecordColumnFormat.END;
import static io.synap.logs.store.RecordColumnFormat.FIXED_SLOTS;
import static io.synap.logs.store.RecordColumnFormat.FRACTION;
import static io.synap.logs.store.RecordColumnFormat.FRACTION_DIGITS;
import static io.synap.logs.store.RecordColumnFormat.MARKED_SLOTS_MAX;
import static io.synap.logs.store.RecordColumnFormat.MESSAGE_END;
import static io.synap.logs.store.RecordColumnFormat.MESSAGE_START;
import static io.synap.logs.store.RecordColumnFormat.RECORDS_MAX;
import static io.synap.logs.store.RecordColumnFormat.VALUE_END;
import static io.synap.logs.store.RecordColumnFormat.VALUE_START;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.extension.columns.ColumnBatch;
import io.synap.extension.columns.ColumnWriter;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.store.RecordColumnFormat.Shape;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Encodes a batch of log records in the columnar format. Confined to one thread.
 *
 * <p>Fields that many records share, such as the level and attribute names, form a dictionary-encoded <em>shape</em>.
 * The per-record values (thread, trace id, span id, then attributes) are numbered <em>slots</em>.
 *
 * <p>The message and most slot values are substrings of the body (the raw line). To avoid storing them twice, marker
 * bytes in the body delimit them; other markers replace digits that can be derived from the timestamp. Values not found
 * in the body go to the values column.
 */
final class RecordColumnEncoder {
    /** The bit offset of the marker byte in a packed mark. */
    private static final int MARKER_SHIFT = 16;

    /** The bit offset of the marker's argument in a packed mark. */
    private static final int ARGUMENT_SHIFT = 8;

    /** The length of "mm:ss". */
    private static final int CLOCK_CHARS = 5;

    /** The most occurrences of a value that are tried in one body. */
    private static final int OCCURRENCES_MAX = 8;

    /** Bounds the search for values in a body, which would otherwise be quadratic. */
    private static final int SEARCHED_CHARS_MAX = 1 << 16;

    private final ColumnWriter times = new ColumnWriter(1024);
    private final ColumnWriter shapeNumbers = new ColumnWriter(512);
    private final ColumnWriter patternIds = new ColumnWriter(512);
    private final ColumnWriter shapeTexts = new ColumnWriter(2048);
    private final ColumnWriter bodies;
    private final ColumnWriter values = new ColumnWriter(256);
    private final ColumnWriter labels = new ColumnWriter(512);
    private final Map<Shape, Integer> shapes = new HashMap<>();
    private LokiStreamLabels senderLabels = LokiStreamLabels.NONE;
    private int attributeCount;

    // Scratch state for the record being encoded.
    private final List<String> slots = new ArrayList<>();
    private final byte[] digits = new byte[FRACTION_DIGITS];

    /**
     * The markers to insert into the current body, packed by {@link #queueMarker}: two per slot, two for the message and two
     * for the timestamp.
     */
    private final long[] marks = new long[2 * MARKED_SLOTS_MAX + 4];

    private int markCount;
    private int timeStart;
    private int timeEnd;

    private RecordColumnEncoder(int bodyChars) {
        bodies = new ColumnWriter(bodyChars + bodyChars / 4);
    }

    /** Encodes the records, or returns empty if they exceed the format's limits. */
    static Optional<byte[]> encode(List<LogRecord> records) {
        // Timestamps are delta-encoded in the largest power of ten, up to one second, that divides all of them.
        long unitNanos = 1_000_000_000;
        long chars = 0;
        for (LogRecord record : records) {
            chars += record.entry().body().length();
            while (record.entry().timeNanos() % unitNanos != 0) {
                unitNanos /= 10;
            }
        }
        if (records.size() > RECORDS_MAX || chars > ColumnBatch.PLAIN_BYTES_MAX) {
            return Optional.empty();
        }
        RecordColumnEncoder encoder = new RecordColumnEncoder((int) chars);
        encoder.times.writeVarint(unitNanos);
        long previous = 0;
        for (LogRecord record : records) {
            long time = record.entry().timeNanos() / unitNanos;
            encoder.times.writeZigZag(time - previous);
            previous = time;
            encoder.add(record);
        }
        return encoder.attributeCount > ATTRIBUTES_MAX
                ? Optional.empty()
                : ColumnBatch.encode(List.of(
                        List.of(encoder.times, encoder.shapeNumbers, encoder.patternIds),
                        List.of(encoder.shapeTexts, encoder.bodies, encoder.values, encoder.labels)));
    }

    private void add(LogRecord record) {
        ParsedLogEntry entry = record.entry();
        slots.clear();
        slots.add(entry.thread());
        slots.add(entry.traceId());
        slots.add(entry.spanId());
        int presentFixedSlots = 0;
        for (int slot = 0; slot < FIXED_SLOTS; slot++) {
            presentFixedSlots |= slots.get(slot).isEmpty() ? 0 : 1 << slot;
        }
        List<String> names = new ArrayList<>(entry.fields().size());
        entry.fields().forEach((name, value) -> {
            if (!name.equals(LogRecord.TEMPLATE_ATTRIBUTE)) {
                names.add(JsonLineWriter.storedName(name));
                slots.add(value);
            }
        });
        attributeCount += names.size();
        Shape shape = new Shape(
                entry.format(),
                entry.level(),
                entry.logger(),
                record.patternId(),
                record.template(),
                entry.lines(),
                entry.continuation(),
                presentFixedSlots,
                names);
        Integer shapeNumber = shapes.putIfAbsent(shape, shapes.size());
        // Write 0 if the shape's definition follows, otherwise the 1-based number of the earlier shape.
        shapeNumbers.writeVarint(shapeNumber == null ? 0 : shapeNumber + 1);
        if (shapeNumber == null) {
            shape.write(shapeTexts, patternIds);
        }
        addBody(entry, shape);
        addLabels(record.sent());
    }

    private void addBody(ParsedLogEntry entry, Shape shape) {
        byte[] body = entry.body().getBytes(UTF_8);
        // Latin-1 maps each byte to one character, so string indexes are byte offsets.
        String text = new String(body, ISO_8859_1);
        boolean isAscii = text.equals(entry.body());
        markCount = 0;
        timeStart = 0;
        timeEnd = 0;
        markTime(text, entry.timeNanos());
        markOrStoreMessage(text, isAscii, entry.message());
        int firstValueMark = markCount;
        for (int slot = 0; slot < slots.size(); slot++) {
            boolean isSearched = slot < MARKED_SLOTS_MAX && (long) slot * body.length < SEARCHED_CHARS_MAX;
            if (shape.has(slot) && !(isSearched && tryMarkValueInBody(text, isAscii, slot, firstValueMark))) {
                writeToValuesColumn(slots.get(slot));
            }
        }
        Arrays.sort(marks, 0, markCount);
        int from = 0;
        for (int i = 0; i < markCount; i++) {
            int position = bodyOffsetOf(marks[i]);
            int marker = (int) (marks[i] >> MARKER_SHIFT) & 0xff;
            bodies.put(body, from, position);
            bodies.put(marker);
            if (marker == VALUE_START || marker == FRACTION) {
                bodies.put((int) (marks[i] >> ARGUMENT_SHIFT) & 0xff);
            }
            // Skip the body bytes that the marker replaces.
            from = position + ((int) marks[i] & 0xff);
        }
        bodies.put(body, from, body.length);
        bodies.put(END);
    }

    /**
     * Marks the timestamp's "mm:ss" and fraction digits in the body for replacement by CLOCK and FRACTION markers. The
     * decoder restores them from the record's time.
     */
    private void markTime(String text, long timeNanos) {
        RecordColumnFormat.clock(timeNanos, digits);
        int start = timeNanos == 0 ? -1 : text.indexOf(new String(digits, 0, CLOCK_CHARS, ISO_8859_1));
        if (start < 0) {
            return;
        }
        // If the hour, minute and second are equal, as in 07:07:07, the search for "mm:ss" finds "hh:mm". Skip "hh:" in
        // that case.
        start += text.regionMatches(start + 3, text, start, CLOCK_CHARS) ? 3 : 0;
        queueMarker(start, CLOCK, 0, CLOCK_CHARS);
        timeStart = start;
        timeEnd = start + CLOCK_CHARS;
        RecordColumnFormat.fraction(timeNanos, digits);
        int from = timeEnd + 1;
        int count = 0;
        while (count < FRACTION_DIGITS && from + count < text.length() && text.charAt(from + count) == digits[count]) {
            count++;
        }
        if (count > 0) {
            queueMarker(from, FRACTION, count, count);
            timeEnd = from + count;
        }
    }

    private void markOrStoreMessage(String text, boolean isAscii, String message) {
        String needle = isAscii ? message : utf8AsLatin1(message);
        // The message is usually a suffix of the body. Only short bodies are searched for it elsewhere.
        int start = text.endsWith(needle)
                ? text.length() - needle.length()
                : text.length() > SEARCHED_CHARS_MAX / 8 ? -1 : text.indexOf(needle);
        int end = start + needle.length();
        if (start < 0 || isInsideTimestamp(start) || isInsideTimestamp(end) || (start == end && end < text.length())) {
            writeToValuesColumn(message);
            return;
        }
        queueMarker(start, MESSAGE_START, 0, 0);
        if (end < text.length()) {
            queueMarker(end, MESSAGE_END, 0, 0);
        }
    }

    /**
     * Marks the value if it occurs in the body as a whole word that overlaps no other value, and returns whether it
     * did.
     *
     * @param firstValueMark the index in {@link #marks} from which start and end marks of values alternate
     */
    private boolean tryMarkValueInBody(String text, boolean isAscii, int slot, int firstValueMark) {
        String needle = isAscii ? slots.get(slot) : utf8AsLatin1(slots.get(slot));
        int start = needle.isEmpty() ? -1 : text.indexOf(needle);
        for (int attempt = 0;
                start >= 0 && attempt < OCCURRENCES_MAX;
                attempt++, start = text.indexOf(needle, start + 1)) {
            int end = start + needle.length();
            boolean canMark = !isWordPart(text, start - 1)
                    && !isWordPart(text, end)
                    && !isInsideTimestamp(start)
                    && !isInsideTimestamp(end);
            for (int i = firstValueMark; i < markCount && canMark; i += 2) {
                canMark = end <= bodyOffsetOf(marks[i]) || start >= bodyOffsetOf(marks[i + 1]);
            }
            if (canMark) {
                queueMarker(start, VALUE_START, slot, 0);
                queueMarker(end, VALUE_END, 0, 0);
                return true;
            }
        }
        return false;
    }

    private boolean isInsideTimestamp(int position) {
        return position > timeStart && position < timeEnd;
    }

    private static boolean isWordPart(String text, int index) {
        return index >= 0 && index < text.length() && Character.isLetterOrDigit(text.charAt(index));
    }

    private static String utf8AsLatin1(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    /**
     * Queues a marker for insertion. From high to low bits, it is packed as the position (32 bits), then a sort rank,
     * the marker, its argument and the number of body bytes that it replaces (8 bits each). At the same position, value
     * ends sort first and replacements last.
     */
    private void queueMarker(int position, int marker, int argument, int replacedBytes) {
        long rank = replacedBytes > 0 ? 2 : marker == VALUE_END ? 0 : 1;
        marks[markCount++] = (long) position << 32
                | rank << 24
                | (long) marker << MARKER_SHIFT
                | (long) argument << ARGUMENT_SHIFT
                | replacedBytes;
    }

    private static int bodyOffsetOf(long mark) {
        return (int) (mark >> 32);
    }

    private void writeToValuesColumn(String value) {
        byte[] bytes = value.getBytes(UTF_8);
        values.put(bytes, 0, bytes.length);
        values.put(END);
    }

    private void addLabels(LokiStreamLabels next) {
        writeMapOrRepeatFlag(next.labels(), senderLabels.labels());
        writeMapOrRepeatFlag(next.metadata(), senderLabels.metadata());
        senderLabels = next;
    }

    /** Writes 0 if the map equals the previous record's, otherwise its size plus 1 and its entries. */
    private void writeMapOrRepeatFlag(Map<String, String> texts, Map<String, String> previous) {
        if (texts.equals(previous)) {
            labels.writeVarint(0);
            return;
        }
        attributeCount += texts.size();
        labels.writeVarint(texts.size() + 1L);
        texts.forEach((name, value) -> {
            labels.writeString(JsonLineWriter.storedName(name));
            labels.writeString(value);
        });
    }
}
