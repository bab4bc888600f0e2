package io.synap.bench.row;

import io.synap.bench.broker.BrokerDestination;
import io.synap.bench.broker.ConnectionPool;
import io.synap.bench.broker.SynapQueueBenchClient;
import io.synap.bench.harness.BenchSampleCollector;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.harness.BenchmarkSnapshotTrigger;
import io.synap.bench.report.BenchSamples;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.server.StartupTimeProbe;
import io.synap.bench.server.SynapLauncher;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * Compares publishing, receiving and recovery time of a deep and a shallow queue. It measures only Synap. Confined to
 * the measuring thread.
 */
public final class QueueDepthBenchmark implements BenchmarkScenario {
    private static final String DEEP_QUEUE = "deep";
    private static final String SHALLOW_QUEUE = "shallow";
    private static final long SHALLOW_MESSAGES = 5_000;
    private static final int CONNECTIONS = 4;
    private static final int BATCH = 32;
    /** The messages published and consumed per cycle: enough to make thread startup negligible. */
    private static final long CYCLE_MESSAGES = 16_384;

    private static final double NANOS_PER_MILLI = 1e6;
    /** Startup times vary by tens of milliseconds, so the growth ratio is reported only above this difference. */
    private static final double GROWTH_MILLIS_MIN = 300;

    private record Rates(double publish, double take, double cpuMicros) {}

    private final List<Rates> deepRounds = new ArrayList<>();
    private final List<Rates> shallowRounds = new ArrayList<>();

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        long messages = env.settings().keys();
        Path folder = env.newFolder(env.synap());
        // The restarts of a growing queue: with half of the messages, then with all.
        double shallowMillis = measureRecovery(env, folder, SHALLOW_QUEUE, 0, SHALLOW_MESSAGES);
        double halfDepthMillis = measureRecovery(env, folder, DEEP_QUEUE, 0, messages / 2);
        double fullDepthMillis = measureRecovery(env, folder, DEEP_QUEUE, messages / 2, messages);
        measureRates(env, folder);

        String titleSuffix = String.format(Locale.ROOT, ", %,d deep", messages);
        recordDeepVersusShallow(env, "publish", "publish" + titleSuffix, "msg/s", Rates::publish)
                .higherIsBetter();
        recordDeepVersusShallow(env, "take", "receive, ack" + titleSuffix, "msg/s", Rates::take)
                .higherIsBetter();
        recordDeepVersusShallow(env, "cpu", "publish, receive, ack" + titleSuffix, "µs CPU/msg", Rates::cpuMicros);
        env.synapMetric("queue.depth.restart.shallow", "restart, shallow", "ms").add(shallowMillis);
        env.synapMetric("queue.depth.restart.deep", "restart" + titleSuffix, "ms")
                .add(fullDepthMillis);
        env.synapMetric("queue.depth.restart.each", "restart" + titleSuffix, "µs/msg")
                .add(fullDepthMillis * 1e3 / messages);
        if (halfDepthMillis - shallowMillis >= GROWTH_MILLIS_MIN) {
            env.synapMetric("queue.depth.restart.growth", "restart, second half of the messages / first half", "×")
                    .unguarded()
                    .add((fullDepthMillis - halfDepthMillis) / (halfDepthMillis - shallowMillis));
        }
        env.note(
                "deep: %,d messages, shallow: %,d; turns of %,d messages in batches of %d",
                messages, SHALLOW_MESSAGES, CYCLE_MESSAGES, BATCH);
    }

    /** Adds the metric of the deep queue and its ratio to the shallow one; returns the ratio. */
    private BenchSampleCollector recordDeepVersusShallow(
            BenchmarkEnvironment env, String id, String title, String unit, ToDoubleFunction<Rates> value) {
        BenchSampleCollector metric = env.synapMetric("queue.depth." + id + ".deep", title, unit);
        deepRounds.forEach(each -> metric.add(value.applyAsDouble(each)));
        shallowRounds.forEach(each -> metric.add(SHALLOW_QUEUE, value.applyAsDouble(each)));
        BenchSampleCollector ratio = env.synapMetric("queue.depth." + id + ".ratio", title + " / shallow", "×");
        ratio.add(metric.median(SynapLauncher.NAME) / metric.median(SHALLOW_QUEUE));
        return ratio;
    }

    private static BrokerDestination queue(BenchServer server, String name) {
        return new BrokerDestination(new SynapQueueBenchClient(), server.port(), name);
    }

    /** Adds messages, stops the server, and returns the milliseconds of the next start, as the median of the rounds. */
    private double measureRecovery(
            BenchmarkEnvironment env, Path folder, String queue, long initialDepth, long targetDepth)
            throws IOException, InterruptedException {
        try (BenchServer server = launch(env, folder)) {
            server.awaitReady(BenchmarkEnvironment.READY_TIMEOUT);
            BrokerDestination destination = queue(server, queue);
            if (initialDepth == 0) {
                destination.create();
            }
            // Nine tenths of the added messages go into the snapshot. The rest is replayed from the write-ahead log.
            long beforeSnapshot = initialDepth + (targetDepth - initialDepth) / 10 * 9;
            destination.fill(beforeSnapshot - initialDepth, BrokerDestination.FILL_BATCH);
            BenchmarkSnapshotTrigger.take(server);
            destination.fill(targetDepth - beforeSnapshot, BrokerDestination.FILL_BATCH);
            destination.awaitMessageCount(targetDepth);
            server.stopCleanly();
        }
        StartupTimeProbe.Probe probe = new StartupTimeProbe.Probe(List.of("QLEN", queue), Long.toString(targetDepth));
        List<Double> restarts = new ArrayList<>();
        for (int round = 0; round < env.rounds(); round++) {
            try (BenchServer server = launch(env, folder)) {
                long firstReplyNanos = StartupTimeProbe.await(server, probe, BenchmarkEnvironment.READY_TIMEOUT);
                restarts.add((firstReplyNanos - server.startedNanos()) / NANOS_PER_MILLI);
                server.stopCleanly();
            }
        }
        double millis = new BenchSamples(restarts).median().orElseThrow();
        env.printProgress("restarted with %,d messages in %,.0f ms", targetDepth, millis);
        return millis;
    }

    private BenchServer launch(BenchmarkEnvironment env, Path folder) throws IOException, InterruptedException {
        return env.launch(env.synap(), ServerLaunchOptions.of(BenchPersistenceMode.EVERYSEC, folder));
    }

    /** Measures both queues alternately on one server. */
    private void measureRates(BenchmarkEnvironment env, Path folder) throws IOException, InterruptedException {
        try (BenchServer server = launch(env, folder)) {
            server.awaitReady(BenchmarkEnvironment.READY_TIMEOUT);
            try (ConnectionPool deep = queue(server, DEEP_QUEUE).connect(CONNECTIONS, CONNECTIONS, BATCH);
                    ConnectionPool shallow = queue(server, SHALLOW_QUEUE).connect(CONNECTIONS, CONNECTIONS, BATCH)) {
                runCycles(env, server, shallow, "warm");
                runCycles(env, server, deep, "warm");
                for (int round = 0; round < env.rounds(); round++) {
                    shallowRounds.add(runCycles(env, server, shallow, SHALLOW_QUEUE));
                    deepRounds.add(runCycles(env, server, deep, DEEP_QUEUE));
                }
            }
            queue(server, DEEP_QUEUE).awaitMessageCount(env.settings().keys());
            queue(server, SHALLOW_QUEUE).awaitMessageCount(SHALLOW_MESSAGES);
            server.stopCleanly();
        }
    }

    /**
     * Alternately publishes and consumes {@link #CYCLE_MESSAGES} messages for one measurement window, so each cycle
     * restores the queue's depth.
     */
    private Rates runCycles(BenchmarkEnvironment env, BenchServer server, ConnectionPool connectionPool, String label)
            throws IOException, InterruptedException {
        long publishNanos = 0;
        long consumeNanos = 0;
        long messages = 0;
        long cpuBefore = server.cpuMicros();
        long end = System.nanoTime() + env.settings().steady().toNanos();
        while (System.nanoTime() - end < 0) {
            publishNanos += connectionPool.publish(CYCLE_MESSAGES);
            consumeNanos += connectionPool.consume(CYCLE_MESSAGES);
            messages += CYCLE_MESSAGES;
        }
        double cpu = (double) (server.cpuMicros() - cpuBefore) / messages;
        Rates rates = new Rates(messages * 1e9 / publishNanos, messages * 1e9 / consumeNanos, cpu);
        env.printProgress(
                "%-8s publish %,.0f msg/s, receive and ack %,.0f msg/s, %.2f µs CPU/msg",
                label, rates.publish(), rates.take(), cpu);
        return rates;
    }
}
