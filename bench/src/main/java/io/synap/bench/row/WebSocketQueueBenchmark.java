package io.synap.bench.row;

import io.synap.bench.broker.ConnectionPool;
import io.synap.bench.broker.SynapQueueClient;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.PersistenceMode;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.websocket.QueueSubscriber;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;

/**
 * Receives the messages of a queue in batches over one WebSocket, and acknowledges them. Confined to the measuring
 * thread.
 */
final class WebSocketQueueBenchmark implements BenchmarkRow {
    private static final long MESSAGES = 500_000;
    private static final int BATCH = 100;
    private static final int PREFETCH = 1_000;
    private static final int FILL_CONNECTIONS = 4;
    private static final int FILL_BATCH = 512;
    private static final String QUEUE = "bench";

    private final SynapQueueClient client = new SynapQueueClient();
    private final SampleCollector samples = new SampleCollector();
    private double generatorMicros = Double.MAX_VALUE;

    @Override
    public String name() {
        return "queue";
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        long messages = stage.settings().count(MESSAGES);
        try (ServersUnderTest serversUnderTest =
                stage.start(List.of(stage.ours()), PersistenceMode.EVERYSEC, UnaryOperator.identity())) {
            BenchServer server = serversUnderTest.ours();
            client.create(server.port(), QUEUE);
            stage.say("warming");
            var _ = taken(server, messages);
            for (int round = 0; round < stage.settings().rounds(); round++) {
                keep(stage, taken(server, messages));
            }
        }
        return new BenchmarkRowResult.Measured(
                name(),
                List.of(
                        samples.own("ws.queue.throughput", "receive, ack", "msg/s", MetricDirection.HIGHER),
                        samples.own("ws.queue.cpu", "receive, ack", "µs CPU/msg", MetricDirection.LOWER)),
                List.of(String.format(
                        Locale.ROOT,
                        "%,d messages per round, %d per frame, at most %,d unacknowledged; the generator's CPU: %.2f"
                                + " µs/msg",
                        messages,
                        BATCH,
                        PREFETCH,
                        generatorMicros)));
    }

    private QueueSubscriber.Outcome taken(BenchServer server, long messages) throws IOException, InterruptedException {
        try (ConnectionPool connectionPool = ConnectionPool.of(
                FILL_CONNECTIONS,
                0,
                FILL_BATCH,
                () -> client.publisher(server.port(), QUEUE),
                () -> client.taker(server.port(), QUEUE, FILL_BATCH))) {
            var _ = connectionPool.publish(messages);
        }
        QueueSubscriber.Plan plan = new QueueSubscriber.Plan(server.httpPort(), "/ws", QUEUE, BATCH, PREFETCH);
        QueueSubscriber.Outcome outcome = new QueueSubscriber(plan).take(messages, server::cpuMicros);
        new BenchmarkTarget.Running(server.name(), server, client).requireHeld(QUEUE, 0);
        return outcome;
    }

    private void keep(BenchmarkEnvironment stage, QueueSubscriber.Outcome outcome) {
        samples.add(SynapLauncher.NAME, "ws.queue.throughput", outcome.perSecond());
        samples.add(SynapLauncher.NAME, "ws.queue.cpu", outcome.serverMicros());
        generatorMicros = Math.min(generatorMicros, outcome.generatorMicros());
        stage.say(String.format(
                Locale.ROOT,
                "%,.0f msg/s, %.2f µs CPU; generator %.2f µs CPU",
                outcome.perSecond(),
                outcome.serverMicros(),
                outcome.generatorMicros()));
    }
}
