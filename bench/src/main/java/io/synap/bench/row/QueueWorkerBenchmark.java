package io.synap.bench.row;

import io.synap.bench.broker.ConnectionPool;
import io.synap.bench.broker.SynapQueueClient;
import io.synap.bench.client.PipelinedCallLoad;
import io.synap.bench.client.QueueDrainRun;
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
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;

/**
 * A worker of the Java client that processes and acknowledges the messages of a queue. Confined to the measuring
 * thread.
 */
final class QueueWorkerBenchmark implements BenchmarkRow {
    private static final long MESSAGES = 500_000;
    private static final int CONCURRENCY = 4;
    private static final int PREFETCH = 2_000;
    private static final int BATCH = 100;
    private static final int FILL_CONNECTIONS = 4;
    private static final int FILL_BATCH = 512;
    private static final String QUEUE = "bench";

    private final SynapQueueClient filler = new SynapQueueClient();
    private final SampleCollector samples = new SampleCollector();

    @Override
    public String name() {
        return "worker";
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        long messages = stage.settings().count(MESSAGES);
        try (ServersUnderTest serversUnderTest =
                stage.start(List.of(stage.ours()), PersistenceMode.EVERYSEC, UnaryOperator.identity())) {
            BenchServer server = serversUnderTest.ours();
            filler.create(server.port(), QUEUE);
            stage.say("warming");
            var _ = handled(server, messages);
            for (int round = 0; round < stage.settings().rounds(); round++) {
                keep(stage, handled(server, messages));
            }
        }
        return new BenchmarkRowResult.Measured(
                name(),
                List.of(
                        samples.own(
                                "client.worker.throughput",
                                "worker: receive, handle, ack",
                                "msg/s",
                                MetricDirection.HIGHER),
                        samples.own("client.worker.client", "worker", "µs client CPU/msg", MetricDirection.LOWER),
                        samples.own("client.worker.server", "worker", "µs server CPU/msg", MetricDirection.LOWER)),
                List.of(String.format(
                        Locale.ROOT,
                        "%,d messages per round; %d handlers with up to %d messages each; prefetch %,d",
                        messages,
                        CONCURRENCY,
                        BATCH,
                        PREFETCH)));
    }

    private PipelinedCallLoad.Outcome handled(BenchServer server, long messages)
            throws IOException, InterruptedException {
        try (ConnectionPool connectionPool = ConnectionPool.of(
                FILL_CONNECTIONS,
                0,
                FILL_BATCH,
                () -> filler.publisher(server.port(), QUEUE),
                () -> filler.taker(server.port(), QUEUE, FILL_BATCH))) {
            var _ = connectionPool.publish(messages);
        }
        QueueDrainRun.Plan plan = new QueueDrainRun.Plan(server.httpPort(), QUEUE, CONCURRENCY, PREFETCH, BATCH);
        PipelinedCallLoad.Outcome outcome = new QueueDrainRun(plan, Math.toIntExact(messages)).run(server::cpuMicros);
        new BenchmarkTarget.Running(server.name(), server, filler).requireHeld(QUEUE, 0);
        return outcome;
    }

    private void keep(BenchmarkEnvironment stage, PipelinedCallLoad.Outcome outcome) {
        samples.add(SynapLauncher.NAME, "client.worker.throughput", outcome.perSecond());
        samples.add(SynapLauncher.NAME, "client.worker.client", outcome.clientMicros());
        samples.add(SynapLauncher.NAME, "client.worker.server", outcome.serverMicros());
        stage.say(String.format(
                Locale.ROOT,
                "%,.0f msg/s, CPU of the client %.2f µs, of the server %.2f µs",
                outcome.perSecond(),
                outcome.clientMicros(),
                outcome.serverMicros()));
    }
}
