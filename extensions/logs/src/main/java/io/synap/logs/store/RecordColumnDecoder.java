package io.synap.logs.store;

import static io.synap.extension.columns.ColumnReader.require;
import static io.synap.logs.store.RecordColumnFormat.ATTRIBUTES_MAX;
import static io.synap.logs.store.RecordColumnFormat.CLOCK;
import static io.synap.logs.store.RecordColumnFormat.END;
import static io.synap.logs.store.RecordColumnFormat.FIXED_SLOTS;
import static io.synap.logs.store.RecordColumnFormat.FRACTION;
import static io.synap.logs.store.RecordColumnFormat.FRACTION_DIGITS;
import static io.synap.logs.store.RecordColumnFormat.MESSAGE_END;
import static io.synap.logs.store.RecordColumnFormat.MESSAGE_START;
import static io.synap.logs.store.RecordColumnFormat.RECORDS_MAX;
import static io.synap.logs.store.RecordColumnFormat.VALUE_END;
import static io.synap.logs.store.RecordColumnFormat.VALUE_START;

import io.synap.extension.columns.ColumnBatch;
import io.synap.extension.columns.ColumnReader;
import io.synap.extension.columns.ColumnWriter;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.store.RecordColumnFormat.Shape;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;

/**
 * Decodes the output of {@link RecordColumnEncoder}. A record consists of a <em>shape</em> (a dictionary entry with
 * shared fields, such as the level and attribute names), a body, and <em>slots</em> (thread, trace id, span id, then
 * attribute values). Marker bytes in the body delimit the message and the slot values that occur in it; other values
 * are in the values column.
 *
 * <p>A corrupt batch throws IllegalArgumentException, possibly after some records were delivered. Confined to one
 * thread.
 */
final class RecordColumnDecoder {
    /** The length of "mm:ss". */
    private static final int CLOCK_CHARS = 5;

    /** The estimated overhead per record and per attribute, excluding their strings. */
    private static final int RECORD_BYTES = 128;

    private static final int ATTRIBUTE_BYTES = 8;

    private final ColumnReader times;
    private final ColumnReader shapeNumbers;
    private final ColumnReader patternIds;
    private final ColumnReader shapeTexts;
    private final ColumnReader bodies;
    private final ColumnReader values;
    private final ColumnReader labels;
    private final List<Shape> shapes = new ArrayList<>();
    private LokiStreamLabels senderLabels = LokiStreamLabels.NONE;

    /** How many more attributes and labels the batch may contain. This bounds the allocation for corrupt data. */
    private int attributesLeft = ATTRIBUTES_MAX;

    // Scratch state for the record being decoded.
    private final ColumnWriter body = new ColumnWriter(256);
    private final ColumnWriter value = new ColumnWriter(64);
    private final byte[] digits = new byte[FRACTION_DIGITS];

    /** The start and the end of each slot in the body; -1 if it is in the column of values. */
    private int[] slotSpans = new int[32];

    /** The start of the message in the body; -1 if the message is in the values column. */
    private int messageStart;

    private int messageEnd;
    private int valueBytes;

    private RecordColumnDecoder(ColumnBatch batch) {
        // A batch has two column groups: group 0 has three numeric columns, and group 1 has four text columns.
        List<ColumnReader> numbers = batch.columns(0, 3);
        times = numbers.get(0);
        shapeNumbers = numbers.get(1);
        patternIds = numbers.get(2);
        List<ColumnReader> texts = batch.columns(1, 4);
        shapeTexts = texts.get(0);
        bodies = texts.get(1);
        values = texts.get(2);
        labels = texts.get(3);
    }

    /**
     * Passes the selected records before {@code endIndex} to the visitor. Skipped records are not decoded to strings.
     */
    static void decode(byte[] data, int endIndex, IntPredicate isSelected, LogRecord.RecordVisitor visitor) {
        RecordColumnDecoder decoder = new RecordColumnDecoder(new ColumnBatch(data));
        // The time column starts with its unit, followed by one delta per record.
        long unitNanos = decoder.times.readVarint();
        long timeInUnits = 0;
        for (int index = 0; index < endIndex && decoder.times.hasMore(); index++) {
            require(index < RECORDS_MAX);
            timeInUnits += decoder.times.readZigZag();
            Shape shape = decoder.nextShape();
            decoder.nextLabels();
            decoder.nextBody(shape, timeInUnits * unitNanos);
            if (isSelected.test(index)) {
                LogRecord record = decoder.readRecord(shape, timeInUnits * unitNanos);
                visitor.visit(index, record, decoder.estimateBytes(shape));
            } else {
                decoder.skipValues(shape);
            }
        }
    }

    /** Reads a shape reference: 0 if a shape definition follows, otherwise the 1-based number of an earlier shape. */
    private Shape nextShape() {
        int number = shapeNumbers.readVarintBelow(shapes.size() + 1);
        if (number == 0) {
            shapes.add(Shape.read(shapeTexts, patternIds, attributesLeft));
        }
        Shape shape = number == 0 ? shapes.getLast() : shapes.get(number - 1);
        attributesLeft -= shape.names().size();
        require(attributesLeft >= 0);
        return shape;
    }

    /**
     * Reads the labels, then the metadata. Each starts with 0 if it equals the previous record's, otherwise with its
     * size plus 1.
     */
    private void nextLabels() {
        int count = labels.readVarintBelow(attributesLeft + 2);
        if (count > 0) {
            senderLabels = new LokiStreamLabels(
                    Collections.unmodifiableSortedMap(new TreeMap<>(readStringMap(count - 1))),
                    senderLabels.metadata());
        }
        count = labels.readVarintBelow(attributesLeft + 2);
        if (count > 0) {
            senderLabels = new LokiStreamLabels(senderLabels.labels(), readStringMap(count - 1));
        }
    }

    private Map<String, String> readStringMap(int count) {
        attributesLeft -= count;
        Map<String, String> texts = new LinkedHashMap<>();
        for (int i = 0; i < count; i++) {
            texts.put(labels.readString(), labels.readString());
        }
        return texts;
    }

    /**
     * Decodes the next body and its value spans. Values cannot overlap, so a record's strings total at most three times
     * its body.
     */
    private void nextBody(Shape shape, long timeNanos) {
        int slots = FIXED_SLOTS + shape.names().size();
        slotSpans = slotSpans.length < 2 * slots ? new int[2 * slots] : slotSpans;
        Arrays.fill(slotSpans, 0, 2 * slots, -1);
        body.clear();
        messageStart = -1;
        messageEnd = -1;
        int openSlot = -1;
        int timeMarkers = 0;
        // Markers are the byte values from CLOCK up, which UTF-8 never uses. copyBelow copies the text before the next
        // marker and returns that marker.
        for (int marker; (marker = bodies.copyBelow(CLOCK, body)) != END; ) {
            // CLOCK and FRACTION, the two lowest markers, expand to timestamp digits. A body has at most two of them.
            require(marker > FRACTION || ++timeMarkers <= 2);
            switch (marker) {
                case CLOCK -> {
                    RecordColumnFormat.clock(timeNanos, digits);
                    body.put(digits, 0, CLOCK_CHARS);
                }
                case FRACTION -> {
                    RecordColumnFormat.fraction(timeNanos, digits);
                    body.put(digits, 0, bodies.readVarintBelow(FRACTION_DIGITS + 1));
                }
                case VALUE_START -> {
                    require(openSlot < 0);
                    openSlot = bodies.readVarintBelow(slots);
                    slotSpans[2 * openSlot] = body.length();
                }
                case VALUE_END -> {
                    require(openSlot >= 0);
                    slotSpans[2 * openSlot + 1] = body.length();
                    openSlot = -1;
                }
                case MESSAGE_START -> messageStart = body.length();
                case MESSAGE_END -> messageEnd = body.length();
                default -> require(false);
            }
        }
        messageEnd = messageEnd < 0 ? body.length() : messageEnd;
        require(openSlot < 0 && messageStart <= messageEnd);
    }

    private LogRecord readRecord(Shape shape, long timeNanos) {
        valueBytes = 0;
        String message = messageStart < 0 ? nextValue() : body.toText(messageStart, messageEnd);
        String thread = readSlot(shape, 0);
        String traceId = readSlot(shape, 1);
        String spanId = readSlot(shape, 2);
        Map<String, String> fields = new LinkedHashMap<>();
        for (int i = 0; i < shape.names().size(); i++) {
            fields.put(shape.names().get(i), readSlot(shape, FIXED_SLOTS + i));
        }
        ParsedLogEntry entry = new ParsedLogEntry(
                body.toText(0, body.length()),
                message,
                timeNanos,
                shape.level(),
                shape.logger(),
                thread,
                traceId,
                spanId,
                fields,
                shape.format(),
                shape.lines(),
                shape.continuation());
        return new LogRecord(entry, shape.patternId(), shape.template(), senderLabels);
    }

    private String readSlot(Shape shape, int slot) {
        if (!shape.has(slot)) {
            return "";
        }
        if (slotSpans[2 * slot] < 0) {
            return nextValue();
        }
        valueBytes += slotSpans[2 * slot + 1] - slotSpans[2 * slot];
        return body.toText(slotSpans[2 * slot], slotSpans[2 * slot + 1]);
    }

    private String nextValue() {
        value.clear();
        var _ = values.copyBelow(END, value);
        valueBytes += value.length();
        return value.toText(0, value.length());
    }

    private void skipValues(Shape shape) {
        if (messageStart < 0) {
            var _ = values.skipBelow(END);
        }
        for (int slot = 0; slot < FIXED_SLOTS + shape.names().size(); slot++) {
            if (shape.has(slot) && slotSpans[2 * slot] < 0) {
                var _ = values.skipBelow(END);
            }
        }
    }

    /** Estimates the size of the last decoded record. */
    private int estimateBytes(Shape shape) {
        int bytes = RECORD_BYTES + body.length() + valueBytes + shape.template().length();
        for (String name : shape.names()) {
            bytes += ATTRIBUTE_BYTES + name.length();
        }
        return bytes;
    }
}
