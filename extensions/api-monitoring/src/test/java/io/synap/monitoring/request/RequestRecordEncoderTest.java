package io.synap.monitoring.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.synap.extension.columns.ColumnBatch;
import io.synap.extension.columns.ColumnWriter;
import io.synap.extension.http.GeoLocation;
import io.synap.extension.http.HttpRequestRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RequestRecordEncoderTest {
    private static final List<String> TEXTS = List.of("", "/a", "/ab", "/a😀", "/a😁", "/ü", "/a" + "x".repeat(200));
    private static final List<GeoLocation> PLACES = List.of(
            GeoLocation.NONE,
            new GeoLocation("NZ", "", "/a", -41.2866, 174.7756, GeoLocation.Source.IP),
            new GeoLocation("PT", "", "", Double.NaN, Double.NaN, GeoLocation.Source.HEADER));

    private static List<HttpRequestRecord> read(byte[] bytes, boolean isWhole) {
        List<HttpRequestRecord> records = new ArrayList<>();
        RequestRecordDecoder.read(bytes, isWhole, records::add);
        return records;
    }

    @Test
    void randomRecordsRoundTripInRowAndColumnFormats() {
        long seed = Long.getLong("synap.seed", 1);
        Random random = new Random(seed);
        Supplier<String> text = () -> TEXTS.get(random.nextInt(TEXTS.size()));
        List<HttpRequestRecord> records = new ArrayList<>();
        RequestRecordEncoder batch = new RequestRecordEncoder();
        while (!batch.isFull()) {
            records.add(new HttpRequestRecord(
                    random.nextLong(1L << 42),
                    random.nextInt(1000),
                    200 + random.nextInt(2),
                    text.get(),
                    text.get(),
                    text.get(),
                    text.get(),
                    random.nextInt(2),
                    random.nextLong(1L << 40),
                    text.get(),
                    text.get(),
                    text.get(),
                    text.get(),
                    text.get(),
                    text.get(),
                    text.get(),
                    text.get(),
                    text.get(),
                    text.get(),
                    PLACES.get(random.nextInt(PLACES.size()))));
            batch.add(records.getLast());
        }
        byte[] bytes = batch.toEvent().data();

        assertThat(read(bytes, true)).as("seed %d", seed).isEqualTo(records);
        assertThat(read(bytes, false))
                .extracting(HttpRequestRecord::endpoint)
                .isEqualTo(records.stream().map(HttpRequestRecord::endpoint).toList());
        assertThat(read(batch.withLocations(_ -> PLACES.get(2)).toEvent().data(), true))
                .isEqualTo(records.stream()
                        .map(each -> each.geo().isKnown() ? each : each.withLocation(PLACES.get(2)))
                        .toList());
        assertThatIllegalArgumentException().isThrownBy(() -> read(Arrays.copyOf(bytes, bytes.length - 1), true));

        byte[] columns =
                RequestRecordEncoder.toColumnarIfSmaller(batch.toEvent()).data();
        assertThat(columns.length).isLessThan(bytes.length / 2);
        assertThat(read(columns, true)).as("seed %d", seed).isEqualTo(records);
        assertThat(read(columns, false)).isEqualTo(read(bytes, false));
        assertThatIllegalArgumentException().isThrownBy(() -> read(Arrays.copyOf(columns, columns.length - 1), true));
    }

    @Test
    void singleRecordBatchIsNotConvertedToColumnarFormat() {
        RequestRecordEncoder batch = new RequestRecordEncoder();
        batch.add(HttpRequestRecord.of(1, "GET", "/a", 200, 5));

        assertThat(RequestRecordEncoder.toColumnarIfSmaller(batch.toEvent()).data())
                .isEqualTo(batch.toEvent().data());
    }

    @Test
    void decoderRejectsBatchWhosePrefixCompressedStringsExpandToAHugeSize() {
        List<ColumnWriter> columns = Stream.generate(() -> new ColumnWriter(16))
                .limit(RequestRecordEncoder.COLUMNS)
                .toList();
        int summaries = RequestRecordEncoder.SUMMARY_COLUMNS;
        int pathBit = 1 << (summaries - RequestRecordEncoder.FIXED_COLUMNS);
        for (int i = 0; i < 50; i++) {
            columns.get(0).writeZigZag(0);
            columns.get(1).writeVarint(0);
            columns.get(2).put(new byte[] {0, (byte) (pathBit >> 8), 0}, 0, 3);
            columns.get(summaries).writeVarint(i == 0 ? 0 : 100_000);
            columns.get(summaries).writeString(i == 0 ? "x".repeat(100_000) : "");
        }
        byte[] data = ColumnBatch.encode(
                        List.of(columns.subList(0, summaries), columns.subList(summaries, columns.size())))
                .orElseThrow();

        assertThat(read(data, false)).hasSize(50);
        assertThatIllegalArgumentException().isThrownBy(() -> read(data, true));
    }
}
