package io.synap.bench.row;

import io.synap.bench.gclog.GcLog;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.report.SampleSeries;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.LaunchOptions;
import io.synap.bench.server.PersistenceMode;
import io.synap.bench.server.SynapLauncher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;

/** Memory with many keys, and the garbage collector's pauses under a mixed load. Confined to the measuring thread. */
final class KeyMemoryBenchmark implements BenchmarkRow {
    private static final int LOAD_CONNECTIONS = 4;
    private static final int MIXED_CONNECTIONS = 8;
    private static final double MIB = 1 << 20;

    @Override
    public String name() {
        return "memory";
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        SampleCollector samples = new SampleCollector();
        List<String> notes = new ArrayList<>();
        Path logFolder = stage.children().temporaryFolder("synap-bench-log-");

        try (ServersUnderTest serversUnderTest =
                stage.start(stage.sources(), PersistenceMode.NONE, options -> logged(options, logFolder))) {
            Path log = logFolder.resolve(serversUnderTest.ours().pid() + ".log");
            for (BenchServer server : stage.turns(0, serversUnderTest.all())) {
                load(stage, server, samples);
            }
            int linesBefore = lines(log).size();
            mixed(stage, serversUnderTest.ours(), samples);
            List<String> during = lines(log);
            for (BenchServer server : stage.turns(
                    0, serversUnderTest.all().subList(1, serversUnderTest.all().size()))) {
                mixed(stage, server, samples);
            }
            // The last lines of the log are written when the server stops.
            serversUnderTest.ours().close();
            pauses(GcLog.parse(during.subList(linesBefore, during.size())), log, samples, notes);
            heap(GcLog.parse(lines(log)), samples);
        } finally {
            stage.children().delete(logFolder);
        }
        return new BenchmarkRowResult.Measured(name(), figures(stage, samples), notes);
    }

    /** Otherwise the JVM would rotate the log at 20 MB. */
    private static LaunchOptions logged(LaunchOptions options, Path folder) {
        return options.withJavaOption(
                "-Xlog:gc*,safepoint:file=" + folder.resolve("%p.log") + ":uptime,level,tags:filecount=0");
    }

    private static List<String> lines(Path log) throws IOException {
        return Files.exists(log) ? Files.readAllLines(log) : List.of();
    }

    private static void load(BenchmarkEnvironment stage, BenchServer server, SampleCollector samples)
            throws IOException, InterruptedException {
        long keys = stage.settings().keys();
        BenchmarkSanityChecks.requireEmpty(server);
        long start = System.nanoTime();
        ClosedLoopGenerator.load(server.port(), 0, keys, LOAD_CONNECTIONS);
        double seconds = (System.nanoTime() - start) / 1e9;
        BenchmarkSanityChecks.requireLoaded(server, keys);
        samples.add(server.name(), "memory.resident", server.residentKib() / 1024.0);
        stage.say(String.format(Locale.ROOT, "%-5s loaded %,d keys in %.1f s", server.name(), keys, seconds));
    }

    private static void mixed(BenchmarkEnvironment stage, BenchServer server, SampleCollector samples)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        long done = ClosedLoopGenerator.mixed(
                server.port(),
                stage.settings().keys(),
                MIXED_CONNECTIONS,
                stage.settings().mixedLoad());
        double rate = done / ((System.nanoTime() - start) / 1e9);
        BenchmarkSanityChecks.requireLoaded(server, stage.settings().keys());
        samples.add(server.name(), "memory.mixed", rate);
        samples.add(server.name(), "memory.resident.after", server.residentKib() / 1024.0);
        stage.say(String.format(Locale.ROOT, "%-5s mixed load: %,.0f op/s", server.name(), rate));
    }

    private void pauses(GcLog during, Path log, SampleCollector samples, List<String> notes) {
        if (!Files.exists(log)) {
            notes.add("no GC log: the server was not started by this benchmark, or ignores SYNAP_JAVA_OPTS");
            return;
        }
        SampleSeries pauses = new SampleSeries(during.pauses());
        SampleSeries safepoints = new SampleSeries(during.safepoints());
        // Without pauses the longest pause is 0.
        own(samples, "memory.pause.p99", pauses.quantile(0.99).orElse(0));
        own(samples, "memory.pause.p999", pauses.quantile(0.999).orElse(0));
        own(samples, "memory.pause.max", pauses.quantile(1).orElse(0));
        own(samples, "memory.safepoint.max", safepoints.quantile(1).orElse(0));
        notes.add("%d GC pauses and %d safepoints in the mixed load"
                .formatted(pauses.samples().size(), safepoints.samples().size()));
    }

    private static void heap(GcLog whole, SampleCollector samples) {
        mebibytes(samples, "memory.heap.used", whole.usedBytes());
        mebibytes(samples, "memory.heap.committed", whole.committedBytes());
        mebibytes(samples, "memory.heap.max", whole.maxBytes());
    }

    private static void mebibytes(SampleCollector samples, String id, OptionalLong bytes) {
        if (bytes.isPresent()) {
            own(samples, id, bytes.getAsLong() / MIB);
        }
    }

    private static void own(SampleCollector samples, String id, double value) {
        samples.add(SynapLauncher.NAME, id, value);
    }

    private static List<BenchmarkMetric> figures(BenchmarkEnvironment stage, SampleCollector samples) {
        String keys = String.format(Locale.ROOT, "%,d keys", stage.settings().keys());
        List<BenchmarkMetric> all = List.of(
                samples.figure("memory.resident", "resident, " + keys, "MiB", MetricDirection.LOWER),
                samples.figure("memory.resident.after", "resident after the mixed load", "MiB", MetricDirection.LOWER),
                samples.figure("memory.mixed", "mixed load, pipeline 16", "op/s", MetricDirection.HIGHER),
                samples.unguarded("memory.heap.used", "heap used after the last GC", "MiB", MetricDirection.LOWER),
                samples.unguarded("memory.heap.committed", "heap committed", "MiB", MetricDirection.LOWER),
                samples.unguarded("memory.heap.max", "heap max", "MiB", MetricDirection.LOWER),
                samples.unguarded("memory.pause.p99", "GC pause p99", "ms", MetricDirection.LOWER),
                samples.unguarded("memory.pause.p999", "GC pause p99.9", "ms", MetricDirection.LOWER),
                samples.unguarded("memory.pause.max", "GC pause max", "ms", MetricDirection.LOWER),
                samples.unguarded("memory.safepoint.max", "safepoint max", "ms", MetricDirection.LOWER));
        return samples.forEachPeer(all.stream()
                .filter(figure -> !figure.ours().samples().isEmpty())
                .toList());
    }
}
