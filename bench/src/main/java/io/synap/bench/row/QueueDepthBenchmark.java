package io.synap.bench.row;

import io.synap.bench.broker.BrokerDestination;
import io.synap.bench.broker.ConnectionPool;
import io.synap.bench.broker.SynapQueueClient;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkSnapshotTrigger;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.report.SampleSeries;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.LaunchOptions;
import io.synap.bench.server.PersistenceMode;
import io.synap.bench.server.StartupTimeProbe;
import io.synap.bench.server.SynapLauncher;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * Compares a queue with many messages to one with few: publishing, receiving, recovery. It measures only Synap.
 * Confined to the measuring thread.
 */
public final class QueueDepthBenchmark implements BenchmarkRow {
    private static final String DEEP = "deep";
    private static final String SHALLOW = "shallow";
    private static final long SHALLOW_MESSAGES = 5_000;
    private static final int CONNECTIONS = 4;
    private static final int BATCH = 32;
    /**
     * The messages that a turn publishes and consumes: enough to make thread startup negligible.
     */
    private static final long TURN_MESSAGES = 16_384;

    private static final double MILLI = 1e6;
    /** Two starts always differ by tens of milliseconds; below this value their ratio would be random. */
    private static final double GROWTH_MILLIS_MIN = 300;

    private record Rates(double publish, double take, double cpuMicros) {}

    private final List<Rates> deepRounds = new ArrayList<>();
    private final List<Rates> shallowRounds = new ArrayList<>();

    @Override
    public void measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        long messages = stage.settings().keys();
        Path folder = stage.newFolder(stage.ours());
        // The restarts of a growing queue: with half of the messages, then with all.
        double shallow = recovery(stage, folder, SHALLOW, 0, SHALLOW_MESSAGES);
        double half = recovery(stage, folder, DEEP, 0, messages / 2);
        double whole = recovery(stage, folder, DEEP, messages / 2, messages);
        rates(stage, folder);

        String deep = String.format(Locale.ROOT, ", %,d deep", messages);
        compare(stage, "publish", "publish" + deep, "msg/s", Rates::publish).higherIsBetter();
        compare(stage, "take", "receive, ack" + deep, "msg/s", Rates::take).higherIsBetter();
        compare(stage, "cpu", "publish, receive, ack" + deep, "µs CPU/msg", Rates::cpuMicros);
        stage.own("queue.depth.restart.shallow", "restart, shallow", "ms").add(shallow);
        stage.own("queue.depth.restart.deep", "restart" + deep, "ms").add(whole);
        stage.own("queue.depth.restart.each", "restart" + deep, "µs/msg").add(whole * 1e3 / messages);
        if (half - shallow >= GROWTH_MILLIS_MIN) {
            stage.own("queue.depth.restart.growth", "restart, second half of the messages / first half", "×")
                    .unguarded()
                    .add((whole - half) / (half - shallow));
        }
        stage.note(
                "deep: %,d messages, shallow: %,d; turns of %,d messages in batches of %d",
                messages, SHALLOW_MESSAGES, TURN_MESSAGES, BATCH);
    }

    /** Adds the metric of the deep queue and its ratio to the shallow one; returns the ratio. */
    private SampleCollector compare(
            BenchmarkEnvironment stage, String id, String title, String unit, ToDoubleFunction<Rates> value) {
        SampleCollector metric = stage.own("queue.depth." + id + ".deep", title, unit);
        deepRounds.forEach(each -> metric.add(value.applyAsDouble(each)));
        shallowRounds.forEach(each -> metric.add(SHALLOW, value.applyAsDouble(each)));
        SampleCollector ratio = stage.own("queue.depth." + id + ".ratio", title + " / shallow", "×");
        ratio.add(metric.median(SynapLauncher.NAME) / metric.median(SHALLOW));
        return ratio;
    }

    private static BrokerDestination queue(BenchServer server, String name) {
        return new BrokerDestination(new SynapQueueClient(), server.port(), name);
    }

    /** Adds messages, stops the server, and returns the milliseconds of the next start, as the median of the rounds. */
    private double recovery(BenchmarkEnvironment stage, Path folder, String queue, long from, long to)
            throws IOException, InterruptedException {
        try (BenchServer server = launch(stage, folder)) {
            server.awaitReady(BenchmarkEnvironment.READY_TIMEOUT);
            BrokerDestination destination = queue(server, queue);
            if (from == 0) {
                destination.create();
            }
            long beforeSnapshot = from + (to - from) / 10 * 9;
            destination.fill(beforeSnapshot - from, BrokerDestination.FILL_BATCH);
            BenchmarkSnapshotTrigger.take(server);
            destination.fill(to - beforeSnapshot, BrokerDestination.FILL_BATCH);
            destination.requireHeld(to);
            server.stopCleanly();
        }
        StartupTimeProbe.Probe question = new StartupTimeProbe.Probe(List.of("QLEN", queue), Long.toString(to));
        List<Double> restarts = new ArrayList<>();
        for (int round = 0; round < stage.rounds(); round++) {
            try (BenchServer server = launch(stage, folder)) {
                long answered = StartupTimeProbe.await(server, question, BenchmarkEnvironment.READY_TIMEOUT);
                restarts.add((answered - server.startedNanos()) / MILLI);
                server.stopCleanly();
            }
        }
        double millis = new SampleSeries(restarts).median().orElseThrow();
        stage.say("restarted with %,d messages in %,.0f ms", to, millis);
        return millis;
    }

    private BenchServer launch(BenchmarkEnvironment stage, Path folder) throws IOException, InterruptedException {
        return stage.launch(stage.ours(), LaunchOptions.of(PersistenceMode.EVERYSEC, folder));
    }

    /** Measures both queues on one server, in turns. */
    private void rates(BenchmarkEnvironment stage, Path folder) throws IOException, InterruptedException {
        try (BenchServer server = launch(stage, folder)) {
            server.awaitReady(BenchmarkEnvironment.READY_TIMEOUT);
            try (ConnectionPool deep = queue(server, DEEP).connect(CONNECTIONS, CONNECTIONS, BATCH);
                    ConnectionPool shallow = queue(server, SHALLOW).connect(CONNECTIONS, CONNECTIONS, BATCH)) {
                turns(stage, server, shallow, "warm");
                turns(stage, server, deep, "warm");
                for (int round = 0; round < stage.rounds(); round++) {
                    shallowRounds.add(turns(stage, server, shallow, SHALLOW));
                    deepRounds.add(turns(stage, server, deep, DEEP));
                }
            }
            queue(server, DEEP).requireHeld(stage.settings().keys());
            queue(server, SHALLOW).requireHeld(SHALLOW_MESSAGES);
            server.stopCleanly();
        }
    }

    private Rates turns(BenchmarkEnvironment stage, BenchServer server, ConnectionPool connectionPool, String which)
            throws IOException, InterruptedException {
        long publishNanos = 0;
        long takeNanos = 0;
        long messages = 0;
        long cpuBefore = server.cpuMicros();
        long end = System.nanoTime() + stage.settings().steady().toNanos();
        while (System.nanoTime() - end < 0) {
            publishNanos += connectionPool.publish(TURN_MESSAGES);
            takeNanos += connectionPool.take(TURN_MESSAGES);
            messages += TURN_MESSAGES;
        }
        double cpu = (double) (server.cpuMicros() - cpuBefore) / messages;
        Rates rates = new Rates(messages * 1e9 / publishNanos, messages * 1e9 / takeNanos, cpu);
        stage.say(
                "%-8s publish %,.0f msg/s, receive and ack %,.0f msg/s, %.2f µs CPU/msg",
                which, rates.publish(), rates.take(), cpu);
        return rates;
    }
}
