package io.synap.bench.row;

import io.synap.bench.broker.BrokerClient;
import io.synap.bench.broker.ConnectionPool;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkSnapshotTrigger;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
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

/**
 * Compares a queue with many messages to one with few: publishing, receiving, recovery. It measures only Synap.
 * Confined to the measuring thread.
 */
final class QueueDepthBenchmark implements BenchmarkRow {
    private static final String DEEP = "deep";
    private static final String SHALLOW = "shallow";
    private static final long SHALLOW_MESSAGES = 5_000;
    private static final int CONNECTIONS = 4;
    private static final int FILL_BATCH = 512;
    private static final int BATCH = 32;
    /**
     * How many messages a turn publishes and then takes: enough that the time for starting threads is not significant.
     */
    private static final long TURN_MESSAGES = 16_384;

    private static final double MILLI = 1e6;
    /** Two starts always differ by tens of milliseconds; below this value their ratio would be random. */
    private static final double GROWTH_MILLIS_MIN = 300;

    private final BenchmarkTarget ours;
    private final SampleCollector samples = new SampleCollector();
    private final List<BenchmarkMetric> figures = new ArrayList<>();

    QueueDepthBenchmark(BenchmarkTarget ours) {
        this.ours = ours;
    }

    @Override
    public String name() {
        return "depth";
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        long messages = stage.settings().keys();
        Path folder = stage.newFolder(ours.source());
        try {
            recoveries(stage, folder, messages);
            rates(stage, folder);
        } finally {
            stage.children().delete(folder);
        }
        figures(messages);
        return new BenchmarkRowResult.Measured(
                name(),
                figures,
                List.of(String.format(
                        Locale.ROOT,
                        "deep: %,d messages, shallow: %,d; turns of %,d messages in batches of %d",
                        messages,
                        SHALLOW_MESSAGES,
                        TURN_MESSAGES,
                        BATCH)));
    }

    /** Measures restarts of a growing queue: with half of the messages, then with all. */
    private void recoveries(BenchmarkEnvironment stage, Path folder, long messages)
            throws IOException, InterruptedException {
        double shallow = recovery(stage, folder, SHALLOW, 0, SHALLOW_MESSAGES);
        double half = recovery(stage, folder, DEEP, 0, messages / 2);
        double whole = recovery(stage, folder, DEEP, messages / 2, messages);
        own("restart.shallow", shallow);
        own("restart.deep", whole);
        own("restart.each", whole * 1e3 / messages);
        if (half - shallow >= GROWTH_MILLIS_MIN) {
            own("restart.growth", (whole - half) / (half - shallow));
        }
    }

    /** Adds messages, stops the server, and returns the milliseconds of the next start, as the median of the rounds. */
    private double recovery(BenchmarkEnvironment stage, Path folder, String queue, long from, long to)
            throws IOException, InterruptedException {
        try (BenchServer server = launch(stage, folder)) {
            server.awaitReady(BenchmarkEnvironment.READY_TIMEOUT);
            if (from == 0) {
                ours.client().create(server.port(), queue);
            }
            long beforeSnapshot = from + (to - from) / 10 * 9;
            fill(server, queue, beforeSnapshot - from);
            BenchmarkSnapshotTrigger.take(server);
            fill(server, queue, to - beforeSnapshot);
            running(server).requireHeld(queue, to);
            server.stopCleanly();
        }
        StartupTimeProbe.Probe question = new StartupTimeProbe.Probe(List.of("QLEN", queue), Long.toString(to));
        List<Double> restarts = new ArrayList<>();
        for (int round = 0; round < stage.settings().rounds(); round++) {
            try (BenchServer server = launch(stage, folder)) {
                long answered = StartupTimeProbe.await(server, question, BenchmarkEnvironment.READY_TIMEOUT);
                restarts.add((answered - server.startedNanos()) / MILLI);
                server.stopCleanly();
            }
        }
        double millis = new SampleSeries(restarts).median().orElseThrow();
        stage.say(String.format(Locale.ROOT, "restarted with %,d messages in %,.0f ms", to, millis));
        return millis;
    }

    private BenchServer launch(BenchmarkEnvironment stage, Path folder) throws IOException, InterruptedException {
        return stage.launch(ours.source(), LaunchOptions.of(PersistenceMode.EVERYSEC, folder));
    }

    private BenchmarkTarget.Running running(BenchServer server) {
        return new BenchmarkTarget.Running(ours.name(), server, ours.client());
    }

    private void fill(BenchServer server, String queue, long count) throws IOException, InterruptedException {
        try (ConnectionPool connectionPool = crew(server, queue, 0, FILL_BATCH)) {
            var _ = connectionPool.publish(count);
        }
    }

    private ConnectionPool crew(BenchServer server, String queue, int takers, int batch)
            throws IOException, InterruptedException {
        BrokerClient client = ours.client();
        return ConnectionPool.of(
                CONNECTIONS,
                takers,
                batch,
                () -> client.publisher(server.port(), queue),
                () -> client.taker(server.port(), queue, batch));
    }

    /** Measures both queues on one server, in turns. */
    private void rates(BenchmarkEnvironment stage, Path folder) throws IOException, InterruptedException {
        try (BenchServer server = launch(stage, folder)) {
            server.awaitReady(BenchmarkEnvironment.READY_TIMEOUT);
            try (ConnectionPool deep = crew(server, DEEP, CONNECTIONS, BATCH);
                    ConnectionPool shallow = crew(server, SHALLOW, CONNECTIONS, BATCH)) {
                turns(stage, server, shallow, "warm");
                turns(stage, server, deep, "warm");
                for (int round = 0; round < stage.settings().rounds(); round++) {
                    turns(stage, server, shallow, SHALLOW);
                    turns(stage, server, deep, DEEP);
                }
            }
            running(server).requireHeld(DEEP, stage.settings().keys());
            running(server).requireHeld(SHALLOW, SHALLOW_MESSAGES);
            server.stopCleanly();
        }
    }

    private void turns(BenchmarkEnvironment stage, BenchServer server, ConnectionPool connectionPool, String which)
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
        own("publish." + which, messages * 1e9 / publishNanos);
        own("take." + which, messages * 1e9 / takeNanos);
        own("cpu." + which, cpu);
        stage.say(String.format(
                Locale.ROOT,
                "%-8s publish %,.0f msg/s, receive and ack %,.0f msg/s, %.2f µs CPU/msg",
                which,
                messages * 1e9 / publishNanos,
                messages * 1e9 / takeNanos,
                cpu));
    }

    private void figures(long messages) {
        String deep = String.format(Locale.ROOT, ", %,d deep", messages);
        compared("publish", "publish" + deep, "msg/s", MetricDirection.HIGHER);
        compared("take", "receive, ack" + deep, "msg/s", MetricDirection.HIGHER);
        compared("cpu", "publish, receive, ack" + deep, "µs CPU/msg", MetricDirection.LOWER);
        figures.add(figure("restart.shallow", "restart, shallow", "ms", MetricDirection.LOWER));
        figures.add(figure("restart.deep", "restart" + deep, "ms", MetricDirection.LOWER));
        figures.add(figure("restart.each", "restart" + deep, "µs/msg", MetricDirection.LOWER));
        BenchmarkMetric growth = samples.ownUnguarded(
                full("restart.growth"),
                "restart, second half of the messages / first half",
                "×",
                MetricDirection.LOWER);
        if (!growth.ours().samples().isEmpty()) {
            figures.add(growth);
        }
    }

    private void compared(String id, String title, String unit, MetricDirection better) {
        double ratio = samples.median(SynapLauncher.NAME, full(id + '.' + DEEP))
                / samples.median(SynapLauncher.NAME, full(id + '.' + SHALLOW));
        own(id + ".ratio", ratio);
        figures.add(figure(id + '.' + DEEP, title, unit, better));
        figures.add(figure(id + ".ratio", title + " / shallow", "×", better));
    }

    private BenchmarkMetric figure(String id, String title, String unit, MetricDirection better) {
        return samples.own(full(id), title, unit, better);
    }

    private void own(String id, double value) {
        samples.add(SynapLauncher.NAME, full(id), value);
    }

    private static String full(String id) {
        return "queue.depth." + id;
    }
}
