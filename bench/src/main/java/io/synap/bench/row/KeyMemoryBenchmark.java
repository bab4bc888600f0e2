package io.synap.bench.row;

import io.synap.bench.gclog.GcLog;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.report.BenchSamples;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.ServerLaunchOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;

/** Memory with many keys, and the garbage collector's pauses under a mixed load. Confined to the measuring thread. */
public final class KeyMemoryBenchmark implements BenchmarkScenario {
    private static final int LOAD_CONNECTIONS = 4;
    private static final int MIXED_CONNECTIONS = 8;
    private static final double MIB = 1 << 20;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        Path logFolder = env.newFolder(env.synap());
        List<BenchServer> servers =
                env.start(env.providers(), BenchPersistenceMode.NONE, options -> withGcLog(options, logFolder));
        BenchServer synap = servers.getFirst();
        Path log = logFolder.resolve(synap.pid() + ".log");
        loadAll(env, servers);
        int linesBefore = lines(log).size();
        runMixedLoad(env, synap);
        List<String> linesAfterLoad = lines(log);
        for (BenchServer server : env.inRoundOrder(0, servers.subList(1, servers.size()))) {
            runMixedLoad(env, server);
        }
        // The last lines of the log are written when the server stops.
        synap.close();
        if (Files.exists(log)) {
            recordHeap(env, GcLog.parse(lines(log)));
            recordPauses(env, GcLog.parse(linesAfterLoad.subList(linesBefore, linesAfterLoad.size())));
        } else {
            env.note("no GC log: the server was not started by this benchmark, or ignores SYNAP_JAVA_OPTS");
        }
    }

    /** Enables the GC log, with {@code filecount=0} so that the JVM does not rotate it at 20 MB. */
    private static ServerLaunchOptions withGcLog(ServerLaunchOptions options, Path folder) {
        return options.withJavaOption(
                "-Xlog:gc*,safepoint:file=" + folder.resolve("%p.log") + ":uptime,level,tags:filecount=0");
    }

    private static List<String> lines(Path log) throws IOException {
        return Files.exists(log) ? Files.readAllLines(log) : List.of();
    }

    private static void loadAll(BenchmarkEnvironment env, List<BenchServer> servers)
            throws IOException, InterruptedException {
        IdleServerBenchmark.settle(env);
        Map<String, Long> emptyKib = new HashMap<>();
        for (BenchServer server : env.inRoundOrder(0, servers)) {
            emptyKib.put(server.name(), server.residentKib());
            load(env, server);
        }
        IdleServerBenchmark.settle(env);
        long keys = env.settings().keys();
        for (BenchServer server : servers) {
            long addedKib = server.residentKib() - emptyKib.getOrDefault(server.name(), 0L);
            env.versusRedis("memory.added", String.format(Locale.ROOT, "added by %,d keys", keys), "MiB")
                    .add(server.name(), addedKib / 1024.0);
        }
    }

    private static void load(BenchmarkEnvironment env, BenchServer server) throws IOException, InterruptedException {
        long keys = env.settings().keys();
        BenchmarkSanityChecks.requireEmpty(server);
        long start = System.nanoTime();
        ClosedLoopGenerator.load(server.port(), 0, keys, LOAD_CONNECTIONS);
        double seconds = (System.nanoTime() - start) / 1e9;
        BenchmarkSanityChecks.requireLoaded(server, keys);
        env.versusRedis("memory.resident", String.format(Locale.ROOT, "resident, %,d keys", keys), "MiB")
                .add(server.name(), server.residentKib() / 1024.0);
        env.printProgress("%-5s loaded %,d keys in %.1f s", server.name(), keys, seconds);
    }

    private static void runMixedLoad(BenchmarkEnvironment env, BenchServer server)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        long operations = ClosedLoopGenerator.runMixed(
                server.port(),
                env.settings().keys(),
                MIXED_CONNECTIONS,
                env.settings().mixedLoad());
        double rate = operations / ((System.nanoTime() - start) / 1e9);
        BenchmarkSanityChecks.requireLoaded(server, env.settings().keys());
        env.versusRedis("memory.resident.after", "resident after the mixed load", "MiB")
                .add(server.name(), server.residentKib() / 1024.0);
        env.versusRedis("memory.mixed", "mixed load, pipeline 16", "op/s").add(server.name(), rate);
        env.printProgress("%-5s mixed load: %,.0f op/s", server.name(), rate);
    }

    private static void recordPauses(BenchmarkEnvironment env, GcLog mixedLoadLog) {
        recordPauseQuantile(env, "memory.pause.p99", "GC pause p99", mixedLoadLog.pauses(), 0.99);
        recordPauseQuantile(env, "memory.pause.p999", "GC pause p99.9", mixedLoadLog.pauses(), 0.999);
        recordPauseQuantile(env, "memory.pause.max", "GC pause max", mixedLoadLog.pauses(), 1);
        recordPauseQuantile(env, "memory.safepoint.max", "safepoint max", mixedLoadLog.safepoints(), 1);
        env.note(
                "%d GC pauses and %d safepoints in the mixed load",
                mixedLoadLog.pauses().size(), mixedLoadLog.safepoints().size());
    }

    /** Records a quantile of the pause times, or 0 if there were no pauses. */
    private static void recordPauseQuantile(
            BenchmarkEnvironment env, String id, String title, List<Double> pauseMillis, double quantile) {
        double millis = new BenchSamples(pauseMillis).quantile(quantile).orElse(0);
        env.versusRedis(id, title, "ms").unguarded().add(millis);
    }

    private static void recordHeap(BenchmarkEnvironment env, GcLog gcLog) {
        recordMebibytes(env, "memory.heap.used", "heap used after the last GC", gcLog.usedBytes());
        recordMebibytes(env, "memory.heap.committed", "heap committed", gcLog.committedBytes());
        recordMebibytes(env, "memory.heap.max", "heap max", gcLog.maxBytes());
    }

    private static void recordMebibytes(BenchmarkEnvironment env, String id, String title, OptionalLong bytes) {
        bytes.ifPresent(value -> env.versusRedis(id, title, "MiB").unguarded().add(value / MIB));
    }
}
