package io.synap.server.core.metrics;

import static java.lang.Double.NaN;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.config.MetricsConfig;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The sampling of metrics into the history of the charts, on a manual clock. */
class ChartHistoryTest {
    private static final ChartSubject MAIL = ChartSubject.queue("mail");

    private final AtomicLong nanos = new AtomicLong();
    private final MetricSourceRegistry sources =
            new MetricSourceRegistry(new MetricsConfig(true, "synap_", Map.of(), false, 100), Path.of("."));
    private final ChartHistory history = new ChartHistory(nanos::get);
    private final ChartSampler sampler = new ChartSampler(sources, history, nanos::get);
    /** The depth of each queue, and also its number of published messages. */
    private final Map<String, Integer> queues = new HashMap<>();

    ChartHistoryTest() {
        sources.add(families -> {
            families.gauge("queue_depth", "", this::addQueues);
            families.chartCounter("queue_published", this::addQueues);
        });
    }

    private void addQueues(MetricFamilies.Points<Number> points) {
        queues.forEach((name, count) -> points.add(count, "queue", name));
    }

    @AfterEach
    void close() {
        sampler.close();
        sources.close();
    }

    private void sampleAfterFiveSeconds() {
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(5));
        sampler.sample();
    }

    @SuppressWarnings("unchecked") // The result is a JSON object.
    private Map<String, List<Double>> lines(ChartSubject subject) {
        return (Map<String, List<Double>>)
                Objects.requireNonNull(history.read(subject, Long.MAX_VALUE).get("lines"));
    }

    @Test
    void counterHasARateExceptAtFirstAndAfterADecrease() {
        for (int count : List.of(100, 103, 1, 11)) {
            queues.put("mail", count);
            sampleAfterFiveSeconds();
        }

        assertThat(lines(MAIL))
                .isEqualTo(Map.of(
                        "depth", List.of(100.0, 103.0, 1.0, 11.0),
                        "published_per_second", List.of(NaN, 0.6, NaN, 2.0)));
    }

    @Test
    void onlyTheLastSamplesAreKeptAndASpanSelectsAmongThem() {
        for (int count = 1; count <= 500; count++) {
            queues.put("mail", count);
            sampleAfterFiveSeconds();
        }

        assertThat(lines(MAIL).get("depth")).hasSize(360).startsWith(141.0).endsWith(500.0);
        assertThat(history.read(MAIL, 7_000))
                .isEqualTo(Map.of(
                        "ages_ms",
                        List.of(5_000L, 0L),
                        "lines",
                        Map.of("depth", List.of(499.0, 500.0), "published_per_second", List.of(0.2, 0.2))));
    }

    @Test
    void queueBeyondTheLimitGetsAHistoryWhenAnotherIsDeleted() {
        for (int i = 0; i < ChartHistory.SUBJECTS_MAX; i++) {
            queues.put("q" + i, 1);
        }
        sampleAfterFiveSeconds();
        queues.put("mail", 7);
        sampleAfterFiveSeconds();
        assertThat(lines(MAIL)).isEmpty();

        queues.remove("q0");
        sampleAfterFiveSeconds();

        assertThat(lines(ChartSubject.queue("q0"))).isEmpty();
        assertThat(lines(MAIL).get("depth")).containsExactly(NaN, NaN, 7.0);
    }

    @Test
    void queueNamedOtherDoesNotShowTheSumOfFurtherQueues() {
        queues.put("other", 7);
        sampleAfterFiveSeconds();

        assertThat(lines(ChartSubject.queue("other"))).isEmpty();
    }

    @Test
    void latencyIsThatOfTheIntervalWithoutOperationsThatWait() {
        Histogram publishes = Histogram.ofRequests();
        Histogram receives = Histogram.ofRequests();
        sources.add(families -> families.sparseHistogram("queue_operation_duration_seconds", "", points -> {
            points.add(publishes, "operation", "publish");
            points.add(receives, "operation", "receive");
        }));
        publishes.record(TimeUnit.SECONDS.toNanos(1));
        sampleAfterFiveSeconds();
        publishes.record(TimeUnit.MILLISECONDS.toNanos(2));
        receives.record(TimeUnit.SECONDS.toNanos(1));
        sampleAfterFiveSeconds();
        sampleAfterFiveSeconds();

        assertThat(lines(ChartSubject.SERVER).get("queue_p99_ms")).containsExactly(NaN, 1.99, NaN);
    }

    @Test
    void slowSamplesAreTakenLessOften() {
        sources.add(_ -> nanos.addAndGet(TimeUnit.MILLISECONDS.toNanos(180)));
        queues.put("mail", 1);
        for (int turn = 0; turn < 10; turn++) {
            sampleAfterFiveSeconds();
        }

        // After the second, each is followed by a pause of 18 seconds.
        assertThat(lines(MAIL).get("depth")).hasSize(4);
    }

    @Test
    void failingSourceHidesNoOtherAndUnchartedFamiliesAreNotComputed() {
        sources.add(_ -> {
            throw new IllegalStateException("a source that fails on purpose");
        });
        sources.add(families -> {
            families.gauge("stream_buffer_size", "", _ -> {
                throw new AssertionError("no chart shows this");
            });
            families.gauge("http_connections", "", points -> points.add(3));
        });
        sampleAfterFiveSeconds();

        assertThat(lines(ChartSubject.SERVER).get("http_connections")).containsExactly(3.0);
    }
}
