package io.synap.monitoring.request;

import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomEvent;
import io.synap.extension.http.GeoLocation;
import io.synap.extension.http.HttpRequestRecord;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Encodes records as one event; docs/internals/data-format.md has the format, and {@link RequestRecordDecoder} reads it. A record has only the
 * fields in which it differs from the one before, and texts that many requests share are written once. Confined to one thread.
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
    private static final int FULL_RECORDS = 8192;

    private static final int FULL_CHARS = 1 << 20;

    /** The delta base of the first record. */
    static final HttpRequestRecord START = HttpRequestRecord.of(0, "", "", 0, 0);

    /** The bytes of the mask of changed fields. */
    static final int MASK_BYTES = 3;

    private final Map<String, Integer> texts = new HashMap<>();
    private final Map<GeoLocation, Integer> places = new HashMap<>();
    private byte[] bytes = new byte[1024];
    private int length;
    private int count;
    private int chars;
    private HttpRequestRecord last = START;

    // Of the record that is being written: the fields that have changed, and the bit of the next field.
    private int mask;
    private int bit;

    private long fromMillis = Long.MAX_VALUE;
    private long toMillis = Long.MIN_VALUE;

    public RequestRecordEncoder() {
        number(VERSION);
        texts.put("", 1);
        places.put(GeoLocation.NONE, 1);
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
        signed(record.timeMillis() - last.timeMillis());
        fromMillis = Math.min(fromMillis, record.timeMillis());
        toMillis = Math.max(toMillis, record.timeMillis());
        number(record.durationMicros());
        reserve(MASK_BYTES);
        int maskAt = length;
        length += MASK_BYTES;
        mask = 0;
        bit = 1;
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
            bytes[maskAt + i] = (byte) (mask >>> (Byte.SIZE * i));
        }
        last = record;
        count++;
    }

    /** The same records, with locations for the addresses of those that have none. */
    public RequestRecordEncoder located(Function<String, GeoLocation> placeOfAddress) {
        RequestRecordEncoder located = new RequestRecordEncoder();
        RequestRecordDecoder.read(
                Arrays.copyOf(bytes, length),
                true,
                each -> located.add(each.geo().isKnown() ? each : each.at(placeOfAddress.apply(each.ip()))));
        return located;
    }

    public int count() {
        return count;
    }

    public int bytes() {
        return length;
    }

    /** Whether further records belong into another batch. */
    public boolean isFull() {
        return length >= FULL_BYTES || count >= FULL_RECORDS || chars >= FULL_CHARS;
    }

    public NewEvent<byte[]> toEvent() {
        return NewEvent.of(Arrays.copyOf(bytes, length))
                .type(TYPE)
                .field(COUNT, Integer.toString(count))
                .field(FROM, Long.toString(fromMillis))
                .field(TO, Long.toString(toMillis));
    }

    private boolean changes(boolean differs) {
        mask |= differs ? bit : 0;
        bit <<= 1;
        return differs;
    }

    private void number(long number, long before) {
        if (changes(number != before)) {
            number(number);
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
            number(common);
            text(text, common);
            chars += text.length();
        }
    }

    @SuppressWarnings("EnumOrdinal") // The order is stored.
    private void place(GeoLocation geo) {
        if (isFirst(places, geo)) {
            number(geo.source().ordinal());
            shared(geo.country());
            shared(geo.region());
            shared(geo.city());
            degrees(geo.lat());
            degrees(geo.lon());
        }
    }

    private void degrees(double degrees) {
        number(Double.isNaN(degrees) ? 0 : 1 + Math.round((degrees + 180) * PARTS_OF_DEGREE));
    }

    private void shared(String text) {
        if (isFirst(texts, text)) {
            text(text, 0);
        }
    }

    /** Writes the number of a value, or 0 if the value has none yet and must follow. */
    private <T> boolean isFirst(Map<T, Integer> numbers, T value) {
        Integer known = numbers.get(value);
        if (known == null) {
            numbers.put(value, numbers.size() + 1);
        }
        number(known == null ? 0 : known);
        return known == null;
    }

    private void text(String text, int from) {
        int start = length;
        number((long) text.length() - from);
        reserve(text.length() - from);
        int all = 0;
        for (int i = from; i < text.length(); i++) {
            all |= text.charAt(i);
            bytes[length++] = (byte) text.charAt(i);
        }
        if (all >= 0x80) {
            byte[] utf8 = text.substring(from).getBytes(StandardCharsets.UTF_8);
            length = start;
            number(utf8.length);
            reserve(utf8.length);
            System.arraycopy(utf8, 0, bytes, length, utf8.length);
            length += utf8.length;
        }
    }

    private void signed(long number) {
        number((number << 1) ^ (number >> 63));
    }

    private void number(long number) {
        reserve(10);
        long rest = number;
        for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
            bytes[length++] = (byte) (rest | 0x80);
        }
        bytes[length++] = (byte) rest;
    }

    private void reserve(int more) {
        if (length + more > bytes.length) {
            bytes = Arrays.copyOf(bytes, 2 * (length + more));
        }
    }
}
