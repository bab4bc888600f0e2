package io.synap.monitoring.request;

import static io.synap.monitoring.request.RequestRecordEncoder.COLUMNS;
import static io.synap.monitoring.request.RequestRecordEncoder.SUMMARY_COLUMNS;

import io.synap.client.room.RoomEvent;
import io.synap.extension.columns.ColumnBatch;
import io.synap.extension.columns.ColumnReader;
import io.synap.extension.http.GeoLocation;
import io.synap.extension.http.HttpRequestRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/**
 * Decodes what {@link RequestRecordEncoder} has encoded. An event of another type has no records. A damaged one gives an
 * IllegalArgumentException, possibly after some of its records. Confined to one thread.
 */
public final class RequestRecordDecoder {
    /** In rows they are all the same. Those of paths and ids are missing if they can be skipped. */
    private final List<ColumnReader> columns;

    private final boolean isWhole;
    private final List<String> texts = new ArrayList<>(List.of(""));
    private final List<GeoLocation> places = new ArrayList<>(List.of(GeoLocation.NONE));
    private ColumnReader in;
    private int field;
    private long chars;
    private HttpRequestRecord last = RequestRecordEncoder.START;

    /** The lowest bit tells whether the next field has changed. */
    private int mask;

    private RequestRecordDecoder(List<ColumnReader> columns, boolean isWhole) {
        this.columns = columns;
        this.in = columns.getFirst();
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
        boolean isColumnar = ColumnBatch.isColumnar(bytes);
        RequestRecordDecoder reader =
                new RequestRecordDecoder(isColumnar ? columns(bytes, isWhole) : rows(bytes), isWhole);
        for (int count = 1; reader.columns.getFirst().hasMore(); count++) {
            reader.last = reader.record();
            ColumnReader.require(!isColumnar
                    || (count <= RequestRecordEncoder.FULL_RECORDS
                            && reader.chars <= RequestRecordEncoder.COLUMN_CHARS_MAX));
            taker.accept(reader.last);
        }
    }

    private static List<ColumnReader> rows(byte[] bytes) {
        if (bytes.length == 0 || bytes[0] != RequestRecordEncoder.VERSION) {
            throw new IllegalArgumentException("a batch of requests has an unknown version");
        }
        return Collections.nCopies(COLUMNS, new ColumnReader(bytes, 1, bytes.length));
    }

    private static List<ColumnReader> columns(byte[] bytes, boolean isWhole) {
        ColumnBatch batch = new ColumnBatch(bytes);
        List<ColumnReader> columns =
                new ArrayList<>(batch.columns(0, SUMMARY_COLUMNS).subList(0, SUMMARY_COLUMNS));
        if (isWhole) {
            columns.addAll(batch.columns(1, COLUMNS - SUMMARY_COLUMNS));
        }
        return columns;
    }

    private HttpRequestRecord record() {
        long timeMillis = last.timeMillis() + columns.get(0).signed();
        long durationMicros = columns.get(1).number();
        mask = 0;
        field = RequestRecordEncoder.FIXED_COLUMNS;
        for (int i = 0; i < RequestRecordEncoder.MASK_BYTES; i++) {
            mask |= columns.get(2).nextByte() << (Byte.SIZE * i);
        }
        int status = hasChanged() ? (int) in.number() : last.status();
        long requestBytes = hasChanged() ? in.number() : last.requestBytes();
        long responseBytes = hasChanged() ? in.number() : last.responseBytes();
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

    /** Moves to the next field. */
    private boolean hasChanged() {
        boolean isSet = (mask & 1) != 0 && field < columns.size();
        in = isSet ? columns.get(field) : in;
        mask >>>= 1;
        field++;
        return isSet;
    }

    private String own(String before) {
        if (!hasChanged()) {
            return before;
        }
        if (!isWhole) {
            var _ = in.number();
            var _ = in.skipText();
            return "";
        }
        int common = in.below(before.length() + 1);
        String text = common > 0 ? before.substring(0, common) + in.text() : in.text();
        chars += text.length();
        return text;
    }

    @SuppressWarnings("EnumOrdinal") // The order is stored.
    private GeoLocation place() {
        int known = in.below(places.size() + 1);
        if (known != 0) {
            return places.get(known - 1);
        }
        GeoLocation.Source[] sources = GeoLocation.Source.values();
        GeoLocation.Source source = sources[in.below(sources.length)];
        places.add(new GeoLocation(shared(), shared(), shared(), degrees(), degrees(), source));
        return places.getLast();
    }

    private double degrees() {
        long stored = in.number();
        return stored == 0
                ? Double.NaN
                : (stored - 1 - 180 * RequestRecordEncoder.PARTS_OF_DEGREE) / RequestRecordEncoder.PARTS_OF_DEGREE;
    }

    private String shared() {
        int known = in.below(texts.size() + 1);
        if (known != 0) {
            return texts.get(known - 1);
        }
        texts.add(in.text());
        return texts.getLast();
    }
}
