package io.synap.bench.history;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.report.BenchSamples;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.server.StartupTimeProbe;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Measures resident memory, disk usage and restart time for a stream (a "room") that is many times larger than the
 * memory limit, so that most events are in history files on disk. The restart is also timed with a tenth of the events,
 * to show how it scales. Confined to the measuring thread.
 */
public final class HistoryCapacityBenchmark implements BenchmarkScenario {
    private static final String ID = "history.capacity.";
    private static final String ROOM = "orders";

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        long tenth = HistoryRooms.events(env, 10);
        Path small = env.newFolder(env.synap());
        try (BenchServer server = start(env, small)) {
            var _ = HistoryRooms.fill(server, HistoryRooms.sealedRoom(server, ROOM), tenth);
            server.stopCleanly();
        }
        double smallMillis = measureRestart(env, small, tenth, "restart-tenth");
        env.children().delete(small);

        long events = 10 * tenth;
        Path folder = env.newFolder(env.synap());
        try (BenchServer server = start(env, folder)) {
            recordCost(env, "append", HistoryRooms.fill(server, HistoryRooms.sealedRoom(server, ROOM), events), events);
            env.synapMetric(ID + "disk", "history files", "bytes/event").add(HistoryRooms.awaitSealed(server) / events);
            env.synapMetric(ID + "outlines", "outlines in memory", "bytes/event")
                    .add(server.metric("synap_history_outline_bytes") / events);
            stop(env, server, "append");
        }
        env.synapMetric(ID + "restart.growth", "restart, all / a tenth", "×")
                .unguarded()
                .add(measureRestart(env, folder, events, "restart") / smallMillis);
        try (BenchServer server = start(env, folder)) {
            recordCost(env, "read", HistoryRooms.read(server, HistoryRooms.sealedRoom(server, ROOM), events), events);
            stop(env, server, "read");
        }
        env.note("all %,d events were read back after the restarts, and compared byte by byte", events);
    }

    private static BenchServer launch(BenchmarkEnvironment env, Path folder) throws IOException, InterruptedException {
        return env.launch(
                env.synap(),
                ServerLaunchOptions.of(BenchPersistenceMode.EVERYSEC, folder).withSettings(HistoryRooms.MEMORY_MAX));
    }

    private static BenchServer start(BenchmarkEnvironment env, Path folder) throws IOException, InterruptedException {
        BenchServer server = launch(env, folder);
        server.awaitReady(BenchmarkEnvironment.READY_TIMEOUT);
        return server;
    }

    private static void recordCost(BenchmarkEnvironment env, String phase, OperationCost cost, long events) {
        String title = String.format(Locale.ROOT, "%s %,d events", phase, events);
        env.synapMetric(ID + phase + ".throughput", title, "event/s").add(cost.perSecond());
        env.synapMetric(ID + phase + ".cpu", title, "µs CPU/event").add(cost.serverMicros());
        env.printProgress("%s: %,.0f event/s, %.2f µs CPU", title, cost.perSecond(), cost.serverMicros());
    }

    private static void stop(BenchmarkEnvironment env, BenchServer server, String phase) {
        server.stopCleanly();
        env.synapMetric(ID + phase + ".resident", "peak resident memory, " + phase, "MiB")
                .add(server.residentKibMax() / 1024.0);
    }

    /** Returns the median time from launch to the first correct XLEN reply, in milliseconds. */
    private static double measureRestart(BenchmarkEnvironment env, Path folder, long events, String id)
            throws IOException, InterruptedException {
        StartupTimeProbe.Probe length = new StartupTimeProbe.Probe(List.of("XLEN", ROOM), Long.toString(events));
        String title = String.format(Locale.ROOT, "restart to first XLEN, %,d events", events);
        List<Double> millis = new ArrayList<>();
        for (int round = 0; round < env.rounds(); round++) {
            try (BenchServer server = launch(env, folder)) {
                long firstReplyNanos = StartupTimeProbe.await(server, length, BenchmarkEnvironment.READY_TIMEOUT);
                millis.add((firstReplyNanos - server.startedNanos()) / 1e6);
                env.synapMetric(ID + id, title, "ms").add(millis.getLast());
                env.printProgress("%s: %,.0f ms", title, millis.getLast());
                server.stopCleanly();
            }
        }
        return new BenchSamples(millis).median().orElseThrow();
    }
}
