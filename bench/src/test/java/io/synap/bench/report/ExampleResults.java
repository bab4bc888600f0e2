package io.synap.bench.report;

import io.synap.bench.system.MachineInfo;
import java.util.List;

/** Results for testing the output formats. */
final class ExampleResults {
    private static final MachineInfo MACHINE =
            new MachineInfo("Some CPU", 2, "Linux 6.1", "Temurin 25.0.3", "Redis 7.0.15", "ext4", "2026-01-02");

    private ExampleResults() {}

    static BenchmarkMetric figure(
            String id, MetricDirection better, PerformanceTarget target, SampleSeries ours, SampleSeries theirs) {
        return new BenchmarkMetric(id, id, "unit", better, target, true, ours, "Redis", theirs);
    }

    /** One measurement compared with two other servers, and one of Synap only. */
    static SuiteResults amongSeveral() {
        return new SuiteResults(
                MACHINE,
                "./synap bench queue",
                List.of(new BenchmarkRowResult.Measured(
                        "everysec",
                        List.of(
                                through("rabbitmq-quorum", "RabbitMQ quorum", 20_000),
                                through("nats-jetstream", "NATS JetStream", 100_000),
                                figure(
                                        "queue.memory.bytes",
                                        MetricDirection.LOWER,
                                        new PerformanceTarget.Own(180),
                                        SampleSeries.of(171.3),
                                        SampleSeries.NONE)),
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
                SampleSeries.of(400_000),
                peer,
                SampleSeries.of(theirs));
    }

    static SuiteResults results() {
        BenchmarkMetric speed = new BenchmarkMetric(
                "p64.set.p64.throughput",
                "SET, pipeline 64",
                "op/s",
                MetricDirection.HIGHER,
                new PerformanceTarget.Ratio(2),
                true,
                SampleSeries.of(1_999_000, 2_000_000, 2_100_000),
                "Redis",
                SampleSeries.of(800_000));
        BenchmarkMetric cost = new BenchmarkMetric(
                "p64.set.p64.cpu",
                "SET, pipeline 64",
                "µs CPU/op",
                MetricDirection.LOWER,
                new PerformanceTarget.Ratio(0.6),
                true,
                SampleSeries.of(0.65),
                "Redis",
                SampleSeries.of(1));
        BenchmarkMetric start = new BenchmarkMetric(
                "restart.empty",
                "empty start <first answer>",
                "ms",
                MetricDirection.LOWER,
                new PerformanceTarget.Own(1500),
                true,
                SampleSeries.of(612.4),
                "Redis",
                SampleSeries.NONE);
        return new SuiteResults(
                MACHINE,
                "./synap bench kv",
                List.of(
                        new BenchmarkRowResult.Measured("p64", List.of(speed, cost), List.of()),
                        new BenchmarkRowResult.Measured("restart", List.of(start), List.of("a note")),
                        new BenchmarkRowResult.Skipped("http", "wrk is not installed"),
                        new BenchmarkRowResult.Failed("always", "error reply: ERR full")));
    }
}
