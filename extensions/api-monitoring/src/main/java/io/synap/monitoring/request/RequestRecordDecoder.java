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
 * Decodes the batches of HTTP request records that {@link RequestRecordEncoder} writes. Events of other types yield no
 * records. A corrupt event throws IllegalArgumentException, possibly after emitting some records. Confined to one
 * thread.
 *
 * <p>A record consists of a time delta (column 0), a duration (column 1), a bit mask of the fields that differ from the
 * previous record (column 2), and the values of those fields. The fields must be read in the order in which the encoder
 * writes them.
 */
public final class RequestRecordDecoder {
    /**
     * One reader per column; in the row format, all are the same reader. Path and id columns are absent when they are
     * skipped.
     */
    private final List<ColumnReader> columns;

    private final boolean includesPathsAndIds;
    private final List<String> stringDictionary = new ArrayList<>(List.of(""));
    private final List<GeoLocation> locationDictionary = new ArrayList<>(List.of(GeoLocation.NONE));

    /** The reader of the current field, selected by {@link #nextFieldChanged}. */
    private ColumnReader in;

    private int nextColumn;

    /** The total length of the decoded paths and ids, which is limited to reject decompression bombs. */
    private long decodedChars;

    private HttpRequestRecord previous = RequestRecordEncoder.DELTA_BASE;

    /** The lowest bit tells whether the next field has changed. */
    private int changeMask;

    private RequestRecordDecoder(List<ColumnReader> columns, boolean includesPathsAndIds) {
        this.columns = columns;
        this.in = columns.getFirst();
        this.includesPathsAndIds = includesPathsAndIds;
    }

    public static List<HttpRequestRecord> records(RoomEvent<byte[]> event) {
        List<HttpRequestRecord> records = new ArrayList<>();
        decodeEvent(event, /* includesPathsAndIds= */ true, records::add);
        return records;
    }

    /** Emits the records with empty paths and ids, which avoids allocating strings for each record. */
    public static void forEachSummary(RoomEvent<byte[]> event, Consumer<HttpRequestRecord> consumer) {
        decodeEvent(event, /* includesPathsAndIds= */ false, consumer);
    }

    private static void decodeEvent(
            RoomEvent<byte[]> event, boolean includesPathsAndIds, Consumer<HttpRequestRecord> consumer) {
        if (event.type().orElse("").equals(RequestRecordEncoder.TYPE)) {
            read(event.data().orElse(new byte[0]), includesPathsAndIds, consumer);
        }
    }

    static void read(byte[] bytes, boolean includesPathsAndIds, Consumer<HttpRequestRecord> consumer) {
        boolean isColumnar = ColumnBatch.isColumnar(bytes);
        RequestRecordDecoder decoder = new RequestRecordDecoder(
                isColumnar ? columnarReaders(bytes, includesPathsAndIds) : rowFormatReaders(bytes),
                includesPathsAndIds);
        for (int count = 1; decoder.columns.getFirst().hasMore(); count++) {
            decoder.previous = decoder.readRecord();
            ColumnReader.require(!isColumnar
                    || (count <= RequestRecordEncoder.BATCH_RECORDS_MAX
                            && decoder.decodedChars <= RequestRecordEncoder.COLUMN_CHARS_MAX));
            consumer.accept(decoder.previous);
        }
    }

    private static List<ColumnReader> rowFormatReaders(byte[] bytes) {
        if (bytes.length == 0 || bytes[0] != RequestRecordEncoder.VERSION) {
            throw new IllegalArgumentException("a batch of requests has an unknown version");
        }
        return Collections.nCopies(COLUMNS, new ColumnReader(bytes, 1, bytes.length));
    }

    /** Decompresses column group 0 (the summary fields) and, if requested, group 1 (paths and ids). */
    private static List<ColumnReader> columnarReaders(byte[] bytes, boolean includesPathsAndIds) {
        ColumnBatch batch = new ColumnBatch(bytes);
        List<ColumnReader> columns =
                new ArrayList<>(batch.columns(0, SUMMARY_COLUMNS).subList(0, SUMMARY_COLUMNS));
        if (includesPathsAndIds) {
            columns.addAll(batch.columns(1, COLUMNS - SUMMARY_COLUMNS));
        }
        return columns;
    }

    private HttpRequestRecord readRecord() {
        long timeMillis = previous.timeMillis() + columns.get(0).readZigZag();
        long durationMicros = columns.get(1).readVarint();
        changeMask = 0;
        nextColumn = RequestRecordEncoder.FIXED_COLUMNS;
        for (int i = 0; i < RequestRecordEncoder.MASK_BYTES; i++) {
            changeMask |= columns.get(2).nextByte() << (Byte.SIZE * i);
        }
        int status = nextFieldChanged() ? (int) in.readVarint() : previous.status();
        long requestBytes = nextFieldChanged() ? in.readVarint() : previous.requestBytes();
        long responseBytes = nextFieldChanged() ? in.readVarint() : previous.responseBytes();
        String method = nextFieldChanged() ? readDictionaryString() : previous.method();
        String endpoint = nextFieldChanged() ? readDictionaryString() : previous.endpoint();
        String service = nextFieldChanged() ? readDictionaryString() : previous.service();
        String version = nextFieldChanged() ? readDictionaryString() : previous.version();
        String stage = nextFieldChanged() ? readDictionaryString() : previous.stage();
        String user = nextFieldChanged() ? readDictionaryString() : previous.user();
        String ip = nextFieldChanged() ? readDictionaryString() : previous.ip();
        GeoLocation geo = nextFieldChanged() ? readLocation() : previous.geo();
        return new HttpRequestRecord(
                timeMillis,
                durationMicros,
                status,
                method,
                endpoint,
                readPrefixCompressed(previous.path()),
                service,
                requestBytes,
                responseBytes,
                readPrefixCompressed(previous.id()),
                readPrefixCompressed(previous.correlationId()),
                readPrefixCompressed(previous.causationId()),
                readPrefixCompressed(previous.traceId()),
                readPrefixCompressed(previous.spanId()),
                readPrefixCompressed(previous.parentSpanId()),
                user,
                version,
                stage,
                ip,
                geo);
    }

    /** Advances to the next field and returns whether it differs from the previous record. */
    private boolean nextFieldChanged() {
        boolean isSet = (changeMask & 1) != 0 && nextColumn < columns.size();
        in = isSet ? columns.get(nextColumn) : in;
        changeMask >>>= 1;
        nextColumn++;
        return isSet;
    }

    private String readPrefixCompressed(String previousValue) {
        if (!nextFieldChanged()) {
            return previousValue;
        }
        if (!includesPathsAndIds) {
            var _ = in.readVarint();
            var _ = in.skipText();
            return "";
        }
        int prefixLength = in.readVarintBelow(previousValue.length() + 1);
        String text = prefixLength > 0 ? previousValue.substring(0, prefixLength) + in.readString() : in.readString();
        decodedChars += text.length();
        return text;
    }

    @SuppressWarnings("EnumOrdinal") // The ordinals are part of the storage format.
    private GeoLocation readLocation() {
        int reference = in.readVarintBelow(locationDictionary.size() + 1);
        if (reference != 0) {
            return locationDictionary.get(reference - 1);
        }
        GeoLocation.Source[] sources = GeoLocation.Source.values();
        GeoLocation.Source source = sources[in.readVarintBelow(sources.length)];
        locationDictionary.add(new GeoLocation(
                readDictionaryString(),
                readDictionaryString(),
                readDictionaryString(),
                readDegrees(),
                readDegrees(),
                source));
        return locationDictionary.getLast();
    }

    /** Reads a coordinate. 0 means unknown; any other value is {@code 1 + (degrees + 180) * UNITS_PER_DEGREE}. */
    private double readDegrees() {
        long stored = in.readVarint();
        return stored == 0
                ? Double.NaN
                : (stored - 1 - 180 * RequestRecordEncoder.UNITS_PER_DEGREE) / RequestRecordEncoder.UNITS_PER_DEGREE;
    }

    /** Reads a 1-based dictionary index. The index 0 is followed by a literal, which is added to the dictionary. */
    private String readDictionaryString() {
        int reference = in.readVarintBelow(stringDictionary.size() + 1);
        if (reference != 0) {
            return stringDictionary.get(reference - 1);
        }
        stringDictionary.add(in.readString());
        return stringDictionary.getLast();
    }
}
