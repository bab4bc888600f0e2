package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.OperationCost;
import io.synap.bench.websocket.RoomFanoutLoad;
import java.io.IOException;
import java.time.Duration;
import org.HdrHistogram.Histogram;

/** Measures the delivery latency of room events to 1,000 WebSocket subscribers. Confined to the measuring thread. */
public final class RoomFanoutBenchmark implements BenchmarkScenario {
    private static final int SUBSCRIBERS = 1_000;
    private static final int EVENTS_PER_SECOND = 100;
    private static final String ROOM = "bench";
    private static final double NANOS_PER_MILLI = 1e6;
    /** The JIT warm-up, whose results are discarded. */
    private static final Duration WARM_UP = Duration.ofSeconds(5);

    private double generatorMicros = Double.MAX_VALUE;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        BenchServer server = env.startSynap(BenchPersistenceMode.EVERYSEC);
        try (BenchRespClient client = server.connect();
                RoomFanoutLoad fanoutLoad = new RoomFanoutLoad(server.httpPort())) {
            // A room must exist before it can be followed.
            RoomFanoutLoad.Appender appender = data -> client.text("XADD", ROOM, "*", "data", data);
            appender.append("the first");
            fanoutLoad.connect(SUBSCRIBERS, "/ws/streams/" + ROOM + "?from=next");
            env.printProgress("warming");
            var _ = fanoutLoad.measure(EVENTS_PER_SECOND, WARM_UP, appender, server::cpuMicros);
            for (int round = 0; round < env.rounds(); round++) {
                recordOutcome(
                        env,
                        fanoutLoad.measure(EVENTS_PER_SECOND, env.settings().steady(), appender, server::cpuMicros));
            }
        }
        env.note(
                "%,d WebSockets, %d events/s; the generator's CPU: %.2f µs/delivery",
                SUBSCRIBERS, EVENTS_PER_SECOND, generatorMicros);
    }

    private void recordOutcome(BenchmarkEnvironment env, RoomFanoutLoad.Outcome outcome) {
        Histogram latency = outcome.latencyNanos();
        OperationCost cost = outcome.cost();
        double p50 = latency.getValueAtPercentile(50) / NANOS_PER_MILLI;
        double p99 = latency.getValueAtPercentile(99) / NANOS_PER_MILLI;
        double p999 = latency.getValueAtPercentile(99.9) / NANOS_PER_MILLI;
        double max = latency.getMaxValue() / NANOS_PER_MILLI;
        String id = "ws.room-1000.";
        env.synapMetric(id + "p50", "delivery latency, p50", "ms").add(p50);
        env.synapMetric(id + "p99", "delivery latency, p99", "ms").add(p99);
        env.synapMetric(id + "p999", "delivery latency, p99.9", "ms")
                .unguarded()
                .add(p999);
        env.synapMetric(id + "max", "delivery latency, max", "ms").unguarded().add(max);
        env.synapMetric(id + "lost", "lost deliveries", "deliveries").add((double) outcome.lost());
        env.synapMetric(id + "cpu", "append and deliver", "µs CPU/delivery").add(cost.serverMicros());
        generatorMicros = Math.min(generatorMicros, cost.generatorMicros());
        env.printProgress(
                "%,d deliveries, %d lost: p50 %.2f ms, p99 %.2f ms, longest %.2f ms, %.2f µs CPU; generator %.2f µs"
                        + " CPU",
                outcome.deliveries(), outcome.lost(), p50, p99, max, cost.serverMicros(), cost.generatorMicros());
    }
}
