package io.synap.bench.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.bench.report.BenchSamples;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.PerformanceTarget;
import io.synap.bench.server.SynapLauncher;
import java.util.List;
import org.junit.jupiter.api.Test;

class BenchSampleCollectorTest {
    @Test
    void resultsContainASeparateComparisonWithEachCompetingServer() {
        BenchSampleCollector samples = new BenchSampleCollector(
                "queue.durable.throughput", "through", "msg/s", BenchSampleCollector.Comparison.PEERS);
        samples.add(SynapLauncher.NAME, 500);
        samples.add("RabbitMQ quorum", 100);
        samples.add("NATS JetStream", 250);

        List<BenchmarkMetric> figures = samples.metrics();

        assertThat(figures)
                .extracting(BenchmarkMetric::id)
                .containsExactly("queue.durable.rabbitmq-quorum.throughput", "queue.durable.nats-jetstream.throughput");
        assertThat(figures.getFirst().target()).isEqualTo(new PerformanceTarget.Ratio(5));
        assertThat(figures.getFirst().mark()).isEqualTo(BenchmarkMetric.Mark.PASS);
        assertThat(figures.getLast().target()).isEqualTo(PerformanceTarget.none());
        assertThat(figures.getLast().ratio()).hasValue(2);
    }

    @Test
    void metricHasOnlySynapSamplesWhenNoCompetitorWasMeasured() {
        BenchSampleCollector samples = new BenchSampleCollector(
                "queue.durable.throughput", "through", "msg/s", BenchSampleCollector.Comparison.PEERS);
        samples.add(SynapLauncher.NAME, 500);

        assertThat(samples.metrics())
                .singleElement()
                .extracting(BenchmarkMetric::id, BenchmarkMetric::theirs)
                .containsExactly("queue.durable.throughput", BenchSamples.NONE);
    }
}
