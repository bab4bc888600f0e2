package io.synap.monitoring.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.synap.extension.http.GeoLocation;
import io.synap.extension.http.HttpRequestRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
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
    void randomRecordsComeBack() {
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
        assertThat(read(batch.located(_ -> PLACES.get(2)).toEvent().data(), true))
                .isEqualTo(records.stream()
                        .map(each -> each.geo().isKnown() ? each : each.at(PLACES.get(2)))
                        .toList());
        assertThatIllegalArgumentException().isThrownBy(() -> read(Arrays.copyOf(bytes, bytes.length - 1), true));
    }
}
