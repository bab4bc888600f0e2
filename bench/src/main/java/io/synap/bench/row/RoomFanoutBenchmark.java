package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.load.RespClient;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.PersistenceMode;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.websocket.RoomFanoutLoad;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import org.HdrHistogram.Histogram;

/** The time until an event reaches a thousand WebSockets that follow its room. Confined to the measuring thread. */
final class RoomFanoutBenchmark implements BenchmarkRow {
    private static final int SUBSCRIBERS = 1_000;
    private static final int EVENTS_PER_SECOND = 100;
    private static final String ROOM = "bench";
    private static final double NANOS_PER_MILLI = 1e6;
    private static final double PERCENTILE_999 = 99.9;
    /** The results are ignored, because a JIT compiler needs several seconds. */
    private static final Duration WARM_UP = Duration.ofSeconds(5);

    private final SampleCollector samples = new SampleCollector();
    private double generatorMicros = Double.MAX_VALUE;

    @Override
    public String name() {
        return "room-1000";
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        try (ServersUnderTest serversUnderTest =
                stage.start(List.of(stage.ours()), PersistenceMode.EVERYSEC, UnaryOperator.identity())) {
            BenchServer server = serversUnderTest.ours();
            try (RespClient client = server.connect();
                    RoomFanoutLoad audience = new RoomFanoutLoad(server.httpPort())) {
                // A room must exist before it can be followed.
                RoomFanoutLoad.Appender appender = data -> client.text("XADD", ROOM, "*", "data", data);
                appender.append("the first");
                audience.connect(SUBSCRIBERS, "/ws/streams/" + ROOM + "?from=next");
                stage.say("warming");
                var _ = audience.measure(EVENTS_PER_SECOND, WARM_UP, appender, server::cpuMicros);
                for (int round = 0; round < stage.settings().rounds(); round++) {
                    Duration measured = stage.settings().steady();
                    keep(stage, audience.measure(EVENTS_PER_SECOND, measured, appender, server::cpuMicros));
                }
            }
        }
        return new BenchmarkRowResult.Measured(
                name(),
                List.of(
                        samples.own(id("p50"), "append to arrival, p50", "ms", MetricDirection.LOWER),
                        samples.own(id("p99"), "append to arrival, p99", "ms", MetricDirection.LOWER),
                        samples.ownUnguarded(id("p999"), "append to arrival, p99.9", "ms", MetricDirection.LOWER),
                        samples.ownUnguarded(id("max"), "append to arrival, longest", "ms", MetricDirection.LOWER),
                        samples.own(id("lost"), "lost deliveries", "deliveries", MetricDirection.LOWER),
                        samples.own(id("cpu"), "append and deliver", "µs CPU/delivery", MetricDirection.LOWER)),
                List.of(String.format(
                        Locale.ROOT,
                        "%,d WebSockets, %d events/s; the generator's CPU: %.2f µs/delivery",
                        SUBSCRIBERS,
                        EVENTS_PER_SECOND,
                        generatorMicros)));
    }

    private void keep(BenchmarkEnvironment stage, RoomFanoutLoad.Outcome outcome) {
        Histogram latency = outcome.latencyNanos();
        own("p50", latency.getValueAtPercentile(50) / NANOS_PER_MILLI);
        own("p99", latency.getValueAtPercentile(99) / NANOS_PER_MILLI);
        own("p999", latency.getValueAtPercentile(PERCENTILE_999) / NANOS_PER_MILLI);
        own("max", latency.getMaxValue() / NANOS_PER_MILLI);
        own("lost", (double) outcome.lost());
        own("cpu", outcome.serverMicros());
        generatorMicros = Math.min(generatorMicros, outcome.generatorMicros());
        stage.say(String.format(
                Locale.ROOT,
                "%,d deliveries, %d lost: p50 %.2f ms, p99 %.2f ms, longest %.2f ms, %.2f µs CPU; generator %.2f µs"
                        + " CPU",
                outcome.deliveries(),
                outcome.lost(),
                latency.getValueAtPercentile(50) / NANOS_PER_MILLI,
                latency.getValueAtPercentile(99) / NANOS_PER_MILLI,
                latency.getMaxValue() / NANOS_PER_MILLI,
                outcome.serverMicros(),
                outcome.generatorMicros()));
    }

    private void own(String figure, double value) {
        samples.add(SynapLauncher.NAME, id(figure), value);
    }

    private String id(String figure) {
        return "ws." + name() + '.' + figure;
    }
}
