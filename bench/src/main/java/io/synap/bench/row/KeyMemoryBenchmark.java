package io.synap.bench.row;

import io.synap.bench.gclog.GcLog;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.report.SampleSeries;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.LaunchOptions;
import io.synap.bench.server.PersistenceMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;

/** Memory with many keys, and the garbage collector's pauses under a mixed load. Confined to the measuring thread. */
public final class KeyMemoryBenchmark implements BenchmarkRow {
    private static final int LOAD_CONNECTIONS = 4;
    private static final int MIXED_CONNECTIONS = 8;
    private static final double MIB = 1 << 20;

    @Override
    public void measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        Path logFolder = stage.newFolder(stage.ours());
        List<BenchServer> servers =
                stage.start(stage.sources(), PersistenceMode.NONE, options -> logged(options, logFolder));
        BenchServer ours = servers.getFirst();
        Path log = logFolder.resolve(ours.pid() + ".log");
        for (BenchServer server : stage.turns(0, servers)) {
            load(stage, server);
        }
        int linesBefore = lines(log).size();
        mixed(stage, ours);
        List<String> during = lines(log);
        for (BenchServer server : stage.turns(0, servers.subList(1, servers.size()))) {
            mixed(stage, server);
        }
        // The last lines of the log are written when the server stops.
        ours.close();
        if (Files.exists(log)) {
            heap(stage, GcLog.parse(lines(log)));
            pauses(stage, GcLog.parse(during.subList(linesBefore, during.size())));
        } else {
            stage.note("no GC log: the server was not started by this benchmark, or ignores SYNAP_JAVA_OPTS");
        }
    }

    /** Otherwise the JVM would rotate the log at 20 MB. */
    private static LaunchOptions logged(LaunchOptions options, Path folder) {
        return options.withJavaOption(
                "-Xlog:gc*,safepoint:file=" + folder.resolve("%p.log") + ":uptime,level,tags:filecount=0");
    }

    private static List<String> lines(Path log) throws IOException {
        return Files.exists(log) ? Files.readAllLines(log) : List.of();
    }

    private static void load(BenchmarkEnvironment stage, BenchServer server) throws IOException, InterruptedException {
        long keys = stage.settings().keys();
        BenchmarkSanityChecks.requireEmpty(server);
        long start = System.nanoTime();
        ClosedLoopGenerator.load(server.port(), 0, keys, LOAD_CONNECTIONS);
        double seconds = (System.nanoTime() - start) / 1e9;
        BenchmarkSanityChecks.requireLoaded(server, keys);
        stage.versusRedis("memory.resident", String.format(Locale.ROOT, "resident, %,d keys", keys), "MiB")
                .add(server.name(), server.residentKib() / 1024.0);
        stage.say("%-5s loaded %,d keys in %.1f s", server.name(), keys, seconds);
    }

    private static void mixed(BenchmarkEnvironment stage, BenchServer server) throws IOException, InterruptedException {
        long start = System.nanoTime();
        long done = ClosedLoopGenerator.mixed(
                server.port(),
                stage.settings().keys(),
                MIXED_CONNECTIONS,
                stage.settings().mixedLoad());
        double rate = done / ((System.nanoTime() - start) / 1e9);
        BenchmarkSanityChecks.requireLoaded(server, stage.settings().keys());
        stage.versusRedis("memory.resident.after", "resident after the mixed load", "MiB")
                .add(server.name(), server.residentKib() / 1024.0);
        stage.versusRedis("memory.mixed", "mixed load, pipeline 16", "op/s").add(server.name(), rate);
        stage.say("%-5s mixed load: %,.0f op/s", server.name(), rate);
    }

    private static void pauses(BenchmarkEnvironment stage, GcLog during) {
        pause(stage, "memory.pause.p99", "GC pause p99", during.pauses(), 0.99);
        pause(stage, "memory.pause.p999", "GC pause p99.9", during.pauses(), 0.999);
        pause(stage, "memory.pause.max", "GC pause max", during.pauses(), 1);
        pause(stage, "memory.safepoint.max", "safepoint max", during.safepoints(), 1);
        stage.note(
                "%d GC pauses and %d safepoints in the mixed load",
                during.pauses().size(), during.safepoints().size());
    }

    /** Without pauses the longest pause is 0. */
    private static void pause(BenchmarkEnvironment stage, String id, String title, List<Double> all, double quantile) {
        double millis = new SampleSeries(all).quantile(quantile).orElse(0);
        stage.versusRedis(id, title, "ms").unguarded().add(millis);
    }

    private static void heap(BenchmarkEnvironment stage, GcLog whole) {
        mebibytes(stage, "memory.heap.used", "heap used after the last GC", whole.usedBytes());
        mebibytes(stage, "memory.heap.committed", "heap committed", whole.committedBytes());
        mebibytes(stage, "memory.heap.max", "heap max", whole.maxBytes());
    }

    private static void mebibytes(BenchmarkEnvironment stage, String id, String title, OptionalLong bytes) {
        bytes.ifPresent(known -> stage.versusRedis(id, title, "MiB").unguarded().add(known / MIB));
    }
}
