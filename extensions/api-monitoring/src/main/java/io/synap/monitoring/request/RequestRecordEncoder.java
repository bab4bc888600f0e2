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
    static final double PARTS_OF_DEGREE = 10_000;

    /** Fields of the event: how many records it has, and the earliest and the latest of their times. */
    private static final String COUNT = "count";

    private static final String FROM = "from";
    private static final String TO = "to";

    /** A reader keeps a page of events on the heap. */
    private static final int FULL_BYTES = 64 << 10;

    /** It also keeps the records of one event, which can be much larger than their encoding. */
    static final int FULL_RECORDS = 8192;

    private static final int FULL_CHARS = 1 << 20;

    /** The delta base of the first record. */
    static final HttpRequestRecord START = HttpRequestRecord.of(0, "", "", 0, 0);

    /** The bytes of the mask of changed fields. */
    static final int MASK_BYTES = 3;

    /** Of the paths and ids of a batch in columns. With shared prefixes, a hostile batch could have gigabytes. */
    static final int COLUMN_CHARS_MAX = 2 * FULL_CHARS;

    /** The start, the duration and the mask have the first columns, and each field of the mask a further one. */
    static final int FIXED_COLUMNS = 3;

    static final int COLUMNS = FIXED_COLUMNS + 18;

    /** The columns before the paths and ids, which form a group of their own. */
    static final int SUMMARY_COLUMNS = FIXED_COLUMNS + 11;

    private final ColumnWriter[] columns = new ColumnWriter[COLUMNS];
    private final Map<String, Integer> texts = new HashMap<>();
    private final Map<GeoLocation, Integer> places = new HashMap<>();
    private int count;
    private int chars;
    private HttpRequestRecord last = START;

    // Of the record that is being written: the fields that have changed, the index of the next field, and the present
    // column.
    private int mask;
    private int field;
    private ColumnWriter out;

    private long fromMillis = Long.MAX_VALUE;
    private long toMillis = Long.MIN_VALUE;

    public RequestRecordEncoder() {
        this(false);
    }

    private RequestRecordEncoder(boolean isColumnar) {
        out = new ColumnWriter(1024);
        out.number(VERSION);
        Arrays.setAll(columns, _ -> isColumnar ? new ColumnWriter(64) : out);
        texts.put("", 1);
        places.put(GeoLocation.NONE, 1);
    }

    /** An event of {@link #toEvent} in columns, which needs feature level 7; itself if that is smaller. */
    static NewEvent<byte[]> inColumns(NewEvent<byte[]> rows) {
        RequestRecordEncoder batch = new RequestRecordEncoder(true);
        RequestRecordDecoder.read(rows.data(), true, batch::add);
        if (batch.count > FULL_RECORDS || batch.chars > COLUMN_CHARS_MAX) {
            return rows;
        }
        List<ColumnWriter> all = List.of(batch.columns);
        return ColumnBatch.encode(List.of(all.subList(0, SUMMARY_COLUMNS), all.subList(SUMMARY_COLUMNS, COLUMNS)))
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
        columns[0].signed(record.timeMillis() - last.timeMillis());
        fromMillis = Math.min(fromMillis, record.timeMillis());
        toMillis = Math.max(toMillis, record.timeMillis());
        columns[1].number(record.durationMicros());
        ColumnWriter masks = columns[2];
        int maskAt = masks.length();
        for (int i = 0; i < MASK_BYTES; i++) {
            masks.put(0);
        }
        mask = 0;
        field = 0;
        number(record.status(), last.status());
        number(record.requestBytes(), last.requestBytes());
        number(record.responseBytes(), last.responseBytes());
        shared(record.method(), last.method());
        shared(record.endpoint(), last.endpoint());
        shared(record.service(), last.service());
        shared(record.version(), last.version());
        shared(record.stage(), last.stage());
        shared(record.user(), last.user());
        shared(record.ip(), last.ip());
        if (changes(record.geo().isKnown() || last.geo().isKnown())) {
            place(record.geo());
        }
        own(record.path(), last.path());
        own(record.id(), last.id());
        own(record.correlationId(), last.correlationId());
        own(record.causationId(), last.causationId());
        own(record.traceId(), last.traceId());
        own(record.spanId(), last.spanId());
        own(record.parentSpanId(), last.parentSpanId());
        for (int i = 0; i < MASK_BYTES; i++) {
            masks.set(maskAt + i, mask >>> (Byte.SIZE * i));
        }
        last = record;
        count++;
    }

    /** The same records, with locations for the addresses of those that have none. */
    public RequestRecordEncoder located(Function<String, GeoLocation> placeOfAddress) {
        RequestRecordEncoder located = new RequestRecordEncoder();
        RequestRecordDecoder.read(
                out.toArray(),
                true,
                each -> located.add(each.geo().isKnown() ? each : each.at(placeOfAddress.apply(each.ip()))));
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
        return bytes() >= FULL_BYTES || count >= FULL_RECORDS || chars >= FULL_CHARS;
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

    private boolean changes(boolean differs) {
        mask |= differs ? 1 << field : 0;
        out = columns[FIXED_COLUMNS + field++];
        return differs;
    }

    private void number(long number, long before) {
        if (changes(number != before)) {
            out.number(number);
        }
    }

    private void shared(String text, String before) {
        if (changes(!text.equals(before))) {
            shared(text);
        }
    }

    /** Paths and ids usually start as those before them. */
    private void own(String text, String before) {
        if (changes(!text.equals(before))) {
            int common = 0;
            int end = Math.min(text.length(), before.length());
            while (common < end && text.charAt(common) == before.charAt(common) && text.charAt(common) < 0x80) {
                common++;
            }
            out.number(common);
            out.text(text, common);
            chars += text.length();
        }
    }

    @SuppressWarnings("EnumOrdinal") // The order is stored.
    private void place(GeoLocation geo) {
        if (isFirst(places, geo)) {
            out.number(geo.source().ordinal());
            shared(geo.country());
            shared(geo.region());
            shared(geo.city());
            degrees(geo.lat());
            degrees(geo.lon());
        }
    }

    private void degrees(double degrees) {
        out.number(Double.isNaN(degrees) ? 0 : 1 + Math.round((degrees + 180) * PARTS_OF_DEGREE));
    }

    private void shared(String text) {
        if (isFirst(texts, text)) {
            out.text(text);
        }
    }

    /** Writes the number of a value, or 0 if the value has none yet and must follow. */
    private <T> boolean isFirst(Map<T, Integer> numbers, T value) {
        Integer known = numbers.get(value);
        if (known == null) {
            numbers.put(value, numbers.size() + 1);
        }
        out.number(known == null ? 0 : known);
        return known == null;
    }
}
