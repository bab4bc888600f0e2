package io.synap.server.extension.monitoring;

import static io.synap.server.extension.monitoring.ApiTrafficFixture.DAY;
import static io.synap.server.extension.monitoring.ApiTrafficFixture.MINUTE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.server.testkit.TestSeed;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.DoubleSupplier;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks and logs the accuracy of percentiles, and checks the counts after millions of records. */
@Timeout(300)
class WindowAccuracyTest {
    private static final Logger LOG = LoggerFactory.getLogger(WindowAccuracyTest.class);
    private static final long SEED = TestSeed.get();

    private final Random random = new Random(SEED);
    private final ApiTrafficFixture traffic = new ApiTrafficFixture();

    @AfterEach
    void delete() {
        traffic.close();
    }

    /** Returns latency generators (milliseconds) by distribution name. */
    private Map<String, DoubleSupplier> distributions() {
        return new TreeMap<>(Map.<String, DoubleSupplier>of(
                "uniform", () -> random.nextDouble(1, 1000),
                "exponential", () -> 20 * random.nextExponential(),
                "lognormal", () -> Math.exp(3 + 2 * random.nextGaussian()),
                "pareto", () -> Math.min(1e7, 5 / Math.pow(1 - random.nextDouble(), 1.2)),
                "bimodal", () -> (random.nextInt(20) == 0 ? 2000 : 0.2) * random.nextDouble(0.9, 1.1),
                "constant", () -> 42,
                "tiny", () -> random.nextInt(5) / 1000.0));
    }

    @Test
    void latencyPercentilesAreWithinOnePercentForEveryWindowSize() {
        assertPercentiles(300);
    }

    @Test
    @Tag("nightly")
    void latencyPercentilesAreWithinOnePercentAt10000RequestsPerMinute() {
        assertPercentiles(10_000);
    }

    private void assertPercentiles(int recordsPerMinute) {
        Map<String, DoubleSupplier> distributions = distributions();
        List<HttpRequestRecord> all = new ArrayList<>();
        for (int round = 0; round < 12; round++) {
            // Three minutes in each of four hours, which get slower: the mean of their percentiles would be wrong.
            traffic.at((round / 3 * 300L + round % 3) * MINUTE);
            double factor = 1 + round / 3.0;
            List<HttpRequestRecord> records = new ArrayList<>();
            distributions.forEach((name, millis) -> DoubleStream.generate(millis)
                    .limit(recordsPerMinute)
                    .forEach(each ->
                            records.add(ApiTrafficFixture.request(ApiTrafficFixture.now(), name, 200, each * factor))));
            traffic.send(records);
            all.addAll(records);
        }
        traffic.at(DAY + 20 * MINUTE);
        traffic.process();

        for (String name : distributions.keySet()) {
            List<HttpRequestRecord> own =
                    all.stream().filter(each -> each.endpoint().equals(name)).toList();
            StringBuilder line = new StringBuilder("%-12s worst error".formatted(name));
            for (String size : List.of("1m", "1h", "1d")) {
                String query = traffic.range(0, DAY) + "&endpoint=" + name + "&windowSize=" + size;
                List<JsonNode> windows = new ArrayList<>();
                traffic.get("metrics", query).path("data").forEach(windows::add);
                windows.add(traffic.get("metrics/aggregate", query).path("total"));
                double worst = windows.stream()
                        .mapToDouble(window -> error(window, own))
                        .max()
                        .orElseThrow();
                line.append("  %s: %.2f %%".formatted(size, 100 * worst));
                assertThat(worst)
                        .as("%s by %s with the seed %d", name, size, SEED)
                        .isLessThan(0.01);
            }
            LOG.warn("{}", line);
        }
    }

    /** Returns the largest relative error among the window's three percentiles. */
    private static double error(JsonNode window, List<HttpRequestRecord> records) {
        long from = Instant.parse(window.path("windowStart").asText()).toEpochMilli();
        long to = Instant.parse(window.path("windowEnd").asText()).toEpochMilli();
        double[] sorted = records.stream()
                .filter(each -> each.timeMillis() >= from && each.timeMillis() < to)
                .mapToDouble(HttpRequestRecord::durationMillis)
                .sorted()
                .toArray();
        assertThat(window.path("trafficCount").asInt()).isEqualTo(sorted.length);
        return IntStream.of(50, 95, 99)
                .mapToDouble(percent -> {
                    double exact = sorted[Math.ceilDiv(sorted.length * percent, 100) - 1];
                    double shown = window.path("p" + percent + "Latency").asDouble();
                    return Math.abs(shown - exact) / Math.max(exact, 1e-9);
                })
                .max()
                .orElseThrow();
    }

    @Test
    @Tag("nightly")
    void rollupWorkerCountsMillionsOfRecordsExactly() {
        List<String> countries = List.of("US", "DE", "FR", "BR", "IN", "JP", "GB", "");
        for (int round = 0; round < 4; round++) {
            ApiTrafficFixture.rollupWorker().stop();
            for (int batch = 0; batch < 1000; batch++) {
                traffic.recordStore.append(Stream.generate(() -> ApiTrafficFixture.request(
                                ApiTrafficFixture.now() - random.nextInt(5000),
                                "/api/items" + random.nextInt(200) + "/:id",
                                random.nextInt(100) == 0 ? 500 : 200,
                                Math.exp(3 + random.nextGaussian()),
                                "service" + random.nextInt(2),
                                countries.get(random.nextInt(countries.size()))))
                        .limit(1000)
                        .toList());
            }
            ApiTrafficFixture.rollupWorker().start();
            traffic.process();
            assertThat(traffic.status()).isEqualTo((round + 1) + "000000 0 0 0");
        }
    }
}
