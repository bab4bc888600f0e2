package io.synap.monitoring.request;

import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomEvent;
import io.synap.extension.columns.ColumnBatch;
import io.synap.extension.columns.ColumnWriter;
import io.synap.extension.http.GeoLocation;
import io.synap.extension.http.HttpRequestRecord;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Encodes records as one event; docs/internals/data-format.md has the format, and {@link RequestRecordDecoder} reads it. A record has only the
 * fields in which it differs from the one before, and texts that many requests share are written once. Confined to one thread.
 *
 * <p>The format in rows and the one in columns have the same values. In rows, all columns are the same buffer.
 */
public final class RequestRecordEncoder {
    public static final String TYPE = "requests";

    static final int VERSION = 1;

    /** Coordinates are stored in these parts of a degree, which are about 11 m. */
    static final double UNITS_PER_DEGREE = 10_000;

    /** Fields of the event: how many records it has, and the earliest and the latest of their times. */
    private static final String COUNT = "count";

    private static final String FROM = "from";
    private static final String TO = "to";

    /** A reader keeps a page of events on the heap. */
    private static final int BATCH_BYTES_MAX = 64 << 10;

    /** It also keeps the records of one event, which can be much larger than their encoding. */
    static final int BATCH_RECORDS_MAX = 8192;

    private static final int BATCH_CHARS_MAX = 1 << 20;

    /** The delta base of the first record. */
    static final HttpRequestRecord DELTA_BASE = HttpRequestRecord.of(0, "", "", 0, 0);

    /** The bytes of the mask of changed fields. */
    static final int MASK_BYTES = 3;

    /** Of the paths and ids of a batch in columns. With shared prefixes, a hostile batch could have gigabytes. */
    static final int COLUMN_CHARS_MAX = 2 * BATCH_CHARS_MAX;

    /** The start, the duration and the mask have the first columns, and each field of the mask a further one. */
    static final int FIXED_COLUMNS = 3;

    static final int COLUMNS = FIXED_COLUMNS + 18;

    /** The columns before the paths and ids, which form a group of their own. */
    static final int SUMMARY_COLUMNS = FIXED_COLUMNS + 11;

    private final ColumnWriter[] columns = new ColumnWriter[COLUMNS];
    private final Map<String, Integer> stringDictionary = new HashMap<>();
    private final Map<GeoLocation, Integer> locationDictionary = new HashMap<>();
    private int count;
    private int chars;
    private HttpRequestRecord previous = DELTA_BASE;

    // Of the record that is being written: the fields that have changed, the index of the next field, and the present
    // column.
    private int changeMask;
    private int fieldIndex;
    private ColumnWriter out;

    private long fromMillis = Long.MAX_VALUE;
    private long toMillis = Long.MIN_VALUE;

    public RequestRecordEncoder() {
        this(false);
    }

    private RequestRecordEncoder(boolean isColumnar) {
        out = new ColumnWriter(1024);
        out.writeVarint(VERSION);
        Arrays.setAll(columns, _ -> isColumnar ? new ColumnWriter(64) : out);
        stringDictionary.put("", 1);
        locationDictionary.put(GeoLocation.NONE, 1);
    }

    /** An event of {@link #toEvent} in columns, which needs feature level 7; itself if that is smaller. */
    static NewEvent<byte[]> toColumnar(NewEvent<byte[]> rows) {
        RequestRecordEncoder batch = new RequestRecordEncoder(true);
        RequestRecordDecoder.read(rows.data(), true, batch::add);
        if (batch.count > BATCH_RECORDS_MAX || batch.chars > COLUMN_CHARS_MAX) {
            return rows;
        }
        List<ColumnWriter> writers = List.of(batch.columns);
        return ColumnBatch.encode(List.of(writers.subList(0, SUMMARY_COLUMNS), writers.subList(SUMMARY_COLUMNS, COLUMNS)))
                .filter(data -> data.length < rows.data().length)
                .map(batch::toEvent)
                .orElse(rows);
    }

    /** An event's record count. */
    public static int count(RoomEvent<byte[]> event) {
        return Integer.parseInt(event.fields().getOrDefault(COUNT, "0"));
    }

    /** Whether an event can have records from one time to before another. */
    public static boolean canOverlap(RoomEvent<byte[]> event, long fromMillis, long toMillis) {
        return count(event) > 0
                && Long.parseLong(event.fields().get(FROM)) < toMillis
                && Long.parseLong(event.fields().get(TO)) >= fromMillis;
    }

    /** Event loops call it for each request, so the usual record allocates nothing. */
    public void add(HttpRequestRecord record) {
        columns[0].writeZigZag(record.timeMillis() - previous.timeMillis());
        fromMillis = Math.min(fromMillis, record.timeMillis());
        toMillis = Math.max(toMillis, record.timeMillis());
        columns[1].writeVarint(record.durationMicros());
        ColumnWriter masks = columns[2];
        int maskPosition = masks.length();
        for (int i = 0; i < MASK_BYTES; i++) {
            masks.put(0);
        }
        changeMask = 0;
        fieldIndex = 0;
        writeNumber(record.status(), previous.status());
        writeNumber(record.requestBytes(), previous.requestBytes());
        writeNumber(record.responseBytes(), previous.responseBytes());
        writeDictionaryString(record.method(), previous.method());
        writeDictionaryString(record.endpoint(), previous.endpoint());
        writeDictionaryString(record.service(), previous.service());
        writeDictionaryString(record.version(), previous.version());
        writeDictionaryString(record.stage(), previous.stage());
        writeDictionaryString(record.user(), previous.user());
        writeDictionaryString(record.ip(), previous.ip());
        if (beginField(record.geo().isKnown() || previous.geo().isKnown())) {
            writeLocation(record.geo());
        }
        writePrefixCompressed(record.path(), previous.path());
        writePrefixCompressed(record.id(), previous.id());
        writePrefixCompressed(record.correlationId(), previous.correlationId());
        writePrefixCompressed(record.causationId(), previous.causationId());
        writePrefixCompressed(record.traceId(), previous.traceId());
        writePrefixCompressed(record.spanId(), previous.spanId());
        writePrefixCompressed(record.parentSpanId(), previous.parentSpanId());
        for (int i = 0; i < MASK_BYTES; i++) {
            masks.set(maskPosition + i, changeMask >>> (Byte.SIZE * i));
        }
        previous = record;
        count++;
    }

    /** The same records, with locations for the addresses of those that have none. */
    public RequestRecordEncoder withLocations(Function<String, GeoLocation> locator) {
        RequestRecordEncoder located = new RequestRecordEncoder();
        RequestRecordDecoder.read(
                out.toArray(),
                true,
                record -> located.add(record.geo().isKnown() ? record : record.withLocation(locator.apply(record.ip()))));
        return located;
    }

    public int count() {
        return count;
    }

    public int bytes() {
        return out.length();
    }

    /** Whether further records belong into another batch. */
    public boolean isFull() {
        return bytes() >= BATCH_BYTES_MAX || count >= BATCH_RECORDS_MAX || chars >= BATCH_CHARS_MAX;
    }

    public NewEvent<byte[]> toEvent() {
        return toEvent(out.toArray());
    }

    private NewEvent<byte[]> toEvent(byte[] data) {
        return NewEvent.of(data)
                .type(TYPE)
                .field(COUNT, Integer.toString(count))
                .field(FROM, Long.toString(fromMillis))
                .field(TO, Long.toString(toMillis));
    }

    private boolean beginField(boolean differs) {
        changeMask |= differs ? 1 << fieldIndex : 0;
        out = columns[FIXED_COLUMNS + fieldIndex++];
        return differs;
    }

    private void writeNumber(long number, long previousValue) {
        if (beginField(number != previousValue)) {
            out.writeVarint(number);
        }
    }

    private void writeDictionaryString(String text, String previousValue) {
        if (beginField(!text.equals(previousValue))) {
            writeDictionaryString(text);
        }
    }

    /** Paths and ids usually start as those before them. */
    private void writePrefixCompressed(String text, String previousValue) {
        if (beginField(!text.equals(previousValue))) {
            int prefixLength = 0;
            int end = Math.min(text.length(), previousValue.length());
            while (prefixLength < end && text.charAt(prefixLength) == previousValue.charAt(prefixLength) && text.charAt(prefixLength) < 0x80) {
                prefixLength++;
            }
            out.writeVarint(prefixLength);
            out.writeString(text, prefixLength);
            chars += text.length();
        }
    }

    @SuppressWarnings("EnumOrdinal") // The order is stored.
    private void writeLocation(GeoLocation geo) {
        if (writeReference(locationDictionary, geo)) {
            out.writeVarint(geo.source().ordinal());
            writeDictionaryString(geo.country());
            writeDictionaryString(geo.region());
            writeDictionaryString(geo.city());
            writeDegrees(geo.lat());
            writeDegrees(geo.lon());
        }
    }

    private void writeDegrees(double degrees) {
        out.writeVarint(Double.isNaN(degrees) ? 0 : 1 + Math.round((degrees + 180) * UNITS_PER_DEGREE));
    }

    private void writeDictionaryString(String text) {
        if (writeReference(stringDictionary, text)) {
            out.writeString(text);
        }
    }

    /** Writes the number of a value, or 0 if the value has none yet and must follow. */
    private <T> boolean writeReference(Map<T, Integer> dictionary, T value) {
        Integer reference = dictionary.get(value);
        if (reference == null) {
            dictionary.put(value, dictionary.size() + 1);
        }
        out.writeVarint(reference == null ? 0 : reference);
        return reference == null;
    }
}
