package io.synap.bench.report;

import io.synap.bench.system.MachineInfo;
import java.util.List;

/** Results for testing the output formats. */
final class ExampleResults {
    private static final MachineInfo MACHINE =
            new MachineInfo("Some CPU", 2, "Linux 6.1", "Temurin 25.0.3", "Redis 7.0.15", "ext4", "2026-01-02");

    private ExampleResults() {}

    static BenchmarkMetric figure(
            String id,
            MetricDirection metricDirection,
            PerformanceTarget target,
            BenchSamples ours,
            BenchSamples theirs) {
        return new BenchmarkMetric(id, id, "unit", metricDirection, target, true, ours, "Redis", theirs);
    }

    /** One measurement compared with two other servers, and one of Synap only. */
    static BenchSuiteResults amongSeveral() {
        return new BenchSuiteResults(
                MACHINE,
                "./synap bench queue",
                List.of(new BenchScenarioResult.Measured(
                        "everysec",
                        List.of(
                                through("rabbitmq-quorum", "RabbitMQ quorum", 20_000),
                                through("nats-jetstream", "NATS JetStream", 100_000),
                                figure(
                                        "queue.memory.bytes",
                                        MetricDirection.LOWER,
                                        new PerformanceTarget.Own(180),
                                        BenchSamples.of(171.3),
                                        BenchSamples.NONE)),
                        List.of())));
    }

    private static BenchmarkMetric through(String id, String peer, double theirs) {
        return new BenchmarkMetric(
                "queue.everysec." + id + ".throughput",
                "publish, receive, ack",
                "msg/s",
                MetricDirection.HIGHER,
                PerformanceTarget.none(),
                true,
                BenchSamples.of(400_000),
                peer,
                BenchSamples.of(theirs));
    }

    static BenchSuiteResults results() {
        BenchmarkMetric speed = new BenchmarkMetric(
                "p64.set.p64.throughput",
                "SET, pipeline 64",
                "op/s",
                MetricDirection.HIGHER,
                new PerformanceTarget.Ratio(2),
                true,
                BenchSamples.of(1_999_000, 2_000_000, 2_100_000),
                "Redis",
                BenchSamples.of(800_000));
        BenchmarkMetric cost = new BenchmarkMetric(
                "p64.set.p64.cpu",
                "SET, pipeline 64",
                "µs CPU/op",
                MetricDirection.LOWER,
                new PerformanceTarget.Ratio(0.6),
                true,
                BenchSamples.of(0.65),
                "Redis",
                BenchSamples.of(1));
        BenchmarkMetric start = new BenchmarkMetric(
                "restart.empty",
                "empty start <first answer>",
                "ms",
                MetricDirection.LOWER,
                new PerformanceTarget.Own(1500),
                true,
                BenchSamples.of(612.4),
                "Redis",
                BenchSamples.NONE);
        return new BenchSuiteResults(
                MACHINE,
                "./synap bench kv",
                List.of(
                        new BenchScenarioResult.Measured("p64", List.of(speed, cost), List.of()),
                        new BenchScenarioResult.Measured("restart", List.of(start), List.of("a note")),
                        new BenchScenarioResult.Skipped("http", "wrk is not installed"),
                        new BenchScenarioResult.Failed("always", "error reply: ERR full")));
    }
}
