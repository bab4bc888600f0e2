package io.synap.bench.history;

import io.synap.bench.broker.InterleavedRooms;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.server.StartupTimeProbe;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Fills many small rooms with many times the memory limit, and measures disk usage and restart time. The rooms get
 * their history from the server's setting. Confined to the measuring thread.
 *
 * @param id the prefix of the metric ids
 */
public record SmallRoomsBenchmark(String id, int roomCount, int eventsPerRoom, long memoryBytes)
        implements BenchmarkScenario {
    /** The smallest {@code memory.max} that a server accepts. */
    private static final long MEMORY_BYTES_MIN = 16 << 20;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        InterleavedRooms rooms = new InterleavedRooms((int) env.settings().count(roomCount), eventsPerRoom);
        Path folder = env.newFolder(env.synap());
        ServerLaunchOptions options = ServerLaunchOptions.of(BenchPersistenceMode.EVERYSEC, folder)
                .withSettings(
                        "memory.max="
                                + Math.max(MEMORY_BYTES_MIN, env.settings().count(memoryBytes)),
                        "persistence.history.room_memory_bytes=1mb");
        try (BenchServer server = env.launch(env.synap(), options)) {
            server.awaitReady(BenchmarkEnvironment.READY_TIMEOUT);
            fill(env, server, rooms);
        }
        recordValue(env, "disk", "data folder / payloads", "×", (double) allocatedBytes(folder) / rooms.payloadBytes());
        try (BenchServer server = env.launch(env.synap(), options)) {
            var length = new StartupTimeProbe.Probe(
                    List.of("XLEN", InterleavedRooms.name(0)), Integer.toString(eventsPerRoom));
            long firstReplyNanos = StartupTimeProbe.await(server, length, BenchmarkEnvironment.READY_TIMEOUT);
            recordValue(env, "restart", "restart to first XLEN", "ms", (firstReplyNanos - server.startedNanos()) / 1e6);
            try (BenchRespClient connection = server.connect()) {
                CpuStopwatch watch = new CpuStopwatch(server::cpuMicros);
                rooms.verify(connection);
                recordCost(env, "read", watch.costPerOperation(rooms.events()));
            }
        }
        env.note(
                "no append was refused; all %,d events of %,d rooms were read back after the restart",
                rooms.events(), rooms.rooms());
    }

    private void fill(BenchmarkEnvironment env, BenchServer server, InterleavedRooms rooms) throws IOException {
        try (BenchRespClient connection = server.connect()) {
            CpuStopwatch watch = new CpuStopwatch(server::cpuMicros);
            rooms.append(connection);
            recordCost(env, "append", watch.costPerOperation(rooms.events()));
        }
        var _ = HistoryRooms.awaitSealed(server);
        recordValue(env, "files", "history files", "files", server.metric("synap_history_files"));
        String written = "synap_history_written_bytes_total{operation=\"%s\"}";
        recordValue(
                env,
                "amplification",
                "merged bytes / sealed bytes",
                "×",
                server.metric(written.formatted("merge")) / server.metric(written.formatted("seal")));
        recordValue(
                env,
                "outlines",
                "outlines in memory",
                "bytes/event",
                server.metric("synap_history_outline_bytes") / rooms.events());
        server.stopCleanly();
    }

    private void recordValue(BenchmarkEnvironment env, String name, String title, String unit, double value) {
        env.synapMetric(id + "." + name, title, unit).add(value);
        env.printProgress("%s: %,.2f %s", title, value, unit);
    }

    private void recordCost(BenchmarkEnvironment env, String phase, OperationCost cost) {
        env.synapMetric(id + "." + phase + ".throughput", phase, "event/s").add(cost.perSecond());
        env.synapMetric(id + "." + phase + ".cpu", phase, "µs CPU/event").add(cost.serverMicros());
        env.printProgress("%s: %,.0f event/s, %.2f µs CPU", phase, cost.perSecond(), cost.serverMicros());
    }

    /** Counts whole blocks of the file system, because a small file wastes a noticeable part of its last one. */
    private static long allocatedBytes(Path folder) throws IOException {
        long block = Files.getFileStore(folder).getBlockSize();
        try (Stream<Path> paths = Files.walk(folder)) {
            return paths.mapToLong(path -> Math.ceilDiv(path.toFile().length(), block) * block)
                    .sum();
        }
    }
}
