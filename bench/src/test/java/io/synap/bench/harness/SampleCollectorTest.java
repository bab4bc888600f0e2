package io.synap.bench.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.report.PerformanceTarget;
import io.synap.bench.report.SampleSeries;
import io.synap.bench.server.SynapLauncher;
import java.util.List;
import org.junit.jupiter.api.Test;

class SampleCollectorTest {
    @Test
    void everyPeerMeasuredGetsALineWithItsOwnIdAndTarget() {
        SampleCollector samples = new SampleCollector();
        samples.add(SynapLauncher.NAME, "queue.everysec.throughput", 500);
        samples.add("RabbitMQ quorum", "queue.everysec.throughput", 100);
        samples.add("NATS JetStream", "queue.everysec.throughput", 250);

        List<BenchmarkMetric> figures = samples.beside(
                List.of("RabbitMQ quorum", "RabbitMQ classic", "NATS JetStream"),
                "queue.everysec.throughput",
                "through",
                "msg/s",
                MetricDirection.HIGHER);

        assertThat(figures)
                .extracting(BenchmarkMetric::id)
                .containsExactly(
                        "queue.everysec.rabbitmq-quorum.throughput", "queue.everysec.nats-jetstream.throughput");
        assertThat(figures.getFirst().target()).isEqualTo(new PerformanceTarget.Ratio(5));
        assertThat(figures.getFirst().mark()).isEqualTo(BenchmarkMetric.Mark.PASS);
        assertThat(figures.getLast().target()).isEqualTo(PerformanceTarget.none());
        assertThat(figures.getLast().ratio()).hasValue(2);
    }

    @Test
    void withoutPeersOnlySynapIsShown() {
        SampleCollector samples = new SampleCollector();
        samples.add(SynapLauncher.NAME, "queue.everysec.throughput", 500);

        assertThat(samples.beside(List.of(), "queue.everysec.throughput", "through", "msg/s", MetricDirection.HIGHER))
                .singleElement()
                .extracting(BenchmarkMetric::id, BenchmarkMetric::theirs)
                .containsExactly("queue.everysec.throughput", SampleSeries.NONE);
    }
}
