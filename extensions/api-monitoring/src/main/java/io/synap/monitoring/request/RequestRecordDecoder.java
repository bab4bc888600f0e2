package io.synap.monitoring.request;

import io.synap.client.room.RoomEvent;
import io.synap.extension.http.GeoLocation;
import io.synap.extension.http.HttpRequestRecord;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Decodes what {@link RequestRecordEncoder} has encoded. An event of another type has no records. A damaged one gives an
 * IllegalArgumentException, possibly after some of its records. Confined to one thread.
 */
public final class RequestRecordDecoder {
    private final byte[] bytes;
    private final boolean isWhole;
    private final List<String> texts = new ArrayList<>(List.of(""));
    private final List<GeoLocation> places = new ArrayList<>(List.of(GeoLocation.NONE));
    private int at;
    private HttpRequestRecord last = RequestRecordEncoder.START;

    /** The lowest bit tells whether the next field has changed. */
    private int mask;

    private RequestRecordDecoder(byte[] bytes, boolean isWhole) {
        this.bytes = bytes;
        this.isWhole = isWhole;
    }

    public static List<HttpRequestRecord> records(RoomEvent<byte[]> event) {
        List<HttpRequestRecord> records = new ArrayList<>();
        read(event, true, records::add);
        return records;
    }

    /** The records without their paths and ids, which are empty. This is faster: it creates no text for each record. */
    public static void summaries(RoomEvent<byte[]> event, Consumer<HttpRequestRecord> taker) {
        read(event, false, taker);
    }

    private static void read(RoomEvent<byte[]> event, boolean isWhole, Consumer<HttpRequestRecord> taker) {
        if (event.type().orElse("").equals(RequestRecordEncoder.TYPE)) {
            read(event.data().orElse(new byte[0]), isWhole, taker);
        }
    }

    static void read(byte[] bytes, boolean isWhole, Consumer<HttpRequestRecord> taker) {
        RequestRecordDecoder reader = new RequestRecordDecoder(bytes, isWhole);
        if (bytes.length == 0 || bytes[reader.at++] != RequestRecordEncoder.VERSION) {
            throw new IllegalArgumentException("a batch of requests has an unknown version");
        }
        while (reader.at < bytes.length) {
            try {
                reader.last = reader.record();
            } catch (IndexOutOfBoundsException cut) {
                throw new IllegalArgumentException("a batch of requests is damaged", cut);
            }
            taker.accept(reader.last);
        }
    }

    private HttpRequestRecord record() {
        long change = number();
        long timeMillis = last.timeMillis() + ((change >>> 1) ^ -(change & 1));
        long durationMicros = number();
        mask = 0;
        for (int i = 0; i < RequestRecordEncoder.MASK_BYTES; i++) {
            mask |= (bytes[at++] & 0xff) << (Byte.SIZE * i);
        }
        int status = hasChanged() ? (int) number() : last.status();
        long requestBytes = hasChanged() ? number() : last.requestBytes();
        long responseBytes = hasChanged() ? number() : last.responseBytes();
        String method = hasChanged() ? shared() : last.method();
        String endpoint = hasChanged() ? shared() : last.endpoint();
        String service = hasChanged() ? shared() : last.service();
        String version = hasChanged() ? shared() : last.version();
        String stage = hasChanged() ? shared() : last.stage();
        String user = hasChanged() ? shared() : last.user();
        String ip = hasChanged() ? shared() : last.ip();
        GeoLocation geo = hasChanged() ? place() : last.geo();
        return new HttpRequestRecord(
                timeMillis,
                durationMicros,
                status,
                method,
                endpoint,
                own(last.path()),
                service,
                requestBytes,
                responseBytes,
                own(last.id()),
                own(last.correlationId()),
                own(last.causationId()),
                own(last.traceId()),
                own(last.spanId()),
                own(last.parentSpanId()),
                user,
                version,
                stage,
                ip,
                geo);
    }

    private boolean hasChanged() {
        boolean isSet = (mask & 1) != 0;
        mask >>>= 1;
        return isSet;
    }

    private String own(String before) {
        if (!hasChanged()) {
            return before;
        }
        int common = (int) number();
        String rest = text(isWhole);
        return isWhole && common > 0 ? before.substring(0, common) + rest : rest;
    }

    @SuppressWarnings("EnumOrdinal") // The order is stored.
    private GeoLocation place() {
        int known = (int) number();
        if (known != 0) {
            return places.get(known - 1);
        }
        GeoLocation.Source source = GeoLocation.Source.values()[(int) number()];
        places.add(new GeoLocation(shared(), shared(), shared(), degrees(), degrees(), source));
        return places.getLast();
    }

    private double degrees() {
        long stored = number();
        return stored == 0
                ? Double.NaN
                : (stored - 1 - 180 * RequestRecordEncoder.PARTS_OF_DEGREE) / RequestRecordEncoder.PARTS_OF_DEGREE;
    }

    private String shared() {
        int known = (int) number();
        if (known != 0) {
            return texts.get(known - 1);
        }
        texts.add(text(true));
        return texts.getLast();
    }

    private String text(boolean isWanted) {
        int length = (int) number();
        int start = Objects.checkFromIndexSize(at, length, bytes.length);
        at += length;
        return isWanted && length > 0 ? new String(bytes, start, length, StandardCharsets.UTF_8) : "";
    }

    private long number() {
        long number = 0;
        for (int shift = 0; ; shift += 7) {
            number |= (bytes[at] & 0x7fL) << shift;
            if (bytes[at++] >= 0) {
                return number;
            }
        }
    }
}
