package io.synap.bench.row;

import io.synap.bench.broker.BrokerDestination;
import io.synap.bench.broker.SynapQueueBenchClient;
import io.synap.bench.client.QueueDrainLoad;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.OperationCost;
import io.synap.bench.websocket.WebSocketQueueLoad;
import java.io.IOException;
import java.util.DoubleSummaryStatistics;
import java.util.function.Consumer;

/** The rows in which one consumer empties a filled queue. Thread-safe, no state. */
public final class QueueDrainBenchmarks {
    private static final long MESSAGES = 500_000;
    private static final int BATCH = 100;
    private static final int WORKER_CONCURRENCY = 4;
    private static final int WORKER_PREFETCH = 2_000;
    private static final int SOCKET_PREFETCH = 1_000;
    private static final String QUEUE = "bench";

    private interface Drain {
        OperationCost run(BenchServer server) throws IOException, InterruptedException;
    }

    private QueueDrainBenchmarks() {}
    /** A worker of the Java client processes and acknowledges the messages. */
    public static void worker(BenchmarkEnvironment benchmarkEnvironment) throws IOException, InterruptedException {
        int messages = Math.toIntExact(benchmarkEnvironment.settings().count(MESSAGES));
        Drain drain = server -> {
            QueueDrainLoad.Plan plan =
                    new QueueDrainLoad.Plan(server.httpPort(), QUEUE, WORKER_CONCURRENCY, WORKER_PREFETCH, BATCH);
            return new QueueDrainLoad(plan, messages).run(server::cpuMicros);
        };
        measure(benchmarkEnvironment, messages, drain, cost -> {
            benchmarkEnvironment
                    .synapMetric("client.worker.throughput", "worker: receive, handle, ack", "msg/s")
                    .add(cost.perSecond());
            benchmarkEnvironment
                    .synapMetric("client.worker.client", "worker", "µs client CPU/msg")
                    .add(cost.generatorMicros());
            benchmarkEnvironment
                    .synapMetric("client.worker.server", "worker", "µs server CPU/msg")
                    .add(cost.serverMicros());
            benchmarkEnvironment.printProgress(
                    "%,.0f msg/s, CPU of the client %.2f µs, of the server %.2f µs",
                    cost.perSecond(), cost.generatorMicros(), cost.serverMicros());
        });
        benchmarkEnvironment.note(
                "%,d messages per round; %d handlers with up to %d messages each; prefetch %,d",
                messages, WORKER_CONCURRENCY, BATCH, WORKER_PREFETCH);
    }
    /** One WebSocket receives the messages in batches, and acknowledges them. */
    public static void webSocket(BenchmarkEnvironment benchmarkEnvironment) throws IOException, InterruptedException {
        long messages = benchmarkEnvironment.settings().count(MESSAGES);
        DoubleSummaryStatistics generatorMicros = new DoubleSummaryStatistics();
        Drain drain = server -> {
            WebSocketQueueLoad.Plan plan =
                    new WebSocketQueueLoad.Plan(server.httpPort(), "/ws", QUEUE, BATCH, SOCKET_PREFETCH);
            return new WebSocketQueueLoad(plan).consume(messages, server::cpuMicros);
        };
        measure(benchmarkEnvironment, messages, drain, cost -> {
            benchmarkEnvironment
                    .synapMetric("ws.queue.throughput", "receive, ack", "msg/s")
                    .add(cost.perSecond());
            benchmarkEnvironment
                    .synapMetric("ws.queue.cpu", "receive, ack", "µs CPU/msg")
                    .add(cost.serverMicros());
            generatorMicros.accept(cost.generatorMicros());
            benchmarkEnvironment.printProgress(
                    "%,.0f msg/s, %.2f µs CPU; generator %.2f µs CPU",
                    cost.perSecond(), cost.serverMicros(), cost.generatorMicros());
        });
        benchmarkEnvironment.note(
                "%,d messages per round, %d per frame, at most %,d unacknowledged; the generator's CPU: %.2f µs/msg",
                messages, BATCH, SOCKET_PREFETCH, generatorMicros.getMin());
    }

    private static void measure(
            BenchmarkEnvironment benchmarkEnvironment, long messages, Drain drain, Consumer<OperationCost> recorder)
            throws IOException, InterruptedException {
        BenchServer server = benchmarkEnvironment.startSynap(BenchPersistenceMode.EVERYSEC);
        BrokerDestination queue = new BrokerDestination(new SynapQueueBenchClient(), server.port(), QUEUE).create();
        benchmarkEnvironment.printProgress("warming");
        for (int round = -1; round < benchmarkEnvironment.rounds(); round++) {
            queue.fill(messages, BrokerDestination.FILL_BATCH);
            OperationCost cost = drain.run(server);
            queue.awaitMessageCount(0);
            if (round >= 0) {
                recorder.accept(cost);
            }
        }
    }
}
