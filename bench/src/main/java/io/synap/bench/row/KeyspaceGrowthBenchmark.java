package io.synap.bench.row;

import io.synap.bench.harness.BenchSampleCollector;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.report.LineChartData;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.CpuStopwatch;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.LongStream;

/**
 * Measures memory per key and CPU time per GET and SET while the keyspace grows from 10,000 keys by factors of ten.
 * Confined to the measuring thread.
 */
public final class KeyspaceGrowthBenchmark implements BenchmarkScenario {
    private static final long KEYS_MIN = 10_000;
    private static final long KEYS_MAX = 10_000_000;
    private static final int LOAD_CONNECTIONS = 2;
    private static final int CONNECTIONS = 8;
    private static final Duration SLICE = Duration.ofMillis(500);
    private static final Duration WARM_UP = Duration.ofSeconds(3);

    private record Measure(String id, String title, String unit, boolean logarithmic) {
        BenchSampleCollector collector(BenchmarkEnvironment env, long keys) {
            String label = String.format(Locale.ROOT, "%s, %,d keys", title, keys);
            return env.versusRedis("growth." + keys + "." + id, label, unit).unguarded();
        }
    }

    private static final Measure MEMORY = new Measure("memory", "RSS per key", "bytes", /* logarithmic= */ true);
    private static final Measure GET =
            new Measure("get-cpu", "GET, pipeline 16", "µs CPU/op", /* logarithmic= */ false);
    private static final Measure SET =
            new Measure("set-cpu", "SET, pipeline 16", "µs CPU/op", /* logarithmic= */ false);

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        List<Long> sizes = LongStream.iterate(
                        KEYS_MIN, keys -> keys <= env.settings().count(KEYS_MAX), keys -> keys * 10)
                .boxed()
                .toList();
        List<Measure> measures = List.of(MEMORY, GET, SET);
        // The table is ordered by measure, and then by size.
        measures.forEach(measure -> sizes.forEach(keys -> measure.collector(env, keys)));
        List<BenchServer> servers = env.start(BenchPersistenceMode.NONE);
        long loaded = 0;
        for (long keys : sizes) {
            for (BenchServer server : env.inRoundOrder(0, servers)) {
                grow(server, loaded, keys);
                MEMORY.collector(env, keys).add(server.name(), server.residentKib() * 1024.0 / keys);
                env.printProgress("%-6s has %,d keys", server.name(), keys);
            }
            loaded = keys;
            for (int round = 0; round < env.rounds(); round++) {
                for (BenchServer server : env.inRoundOrder(round, servers)) {
                    GET.collector(env, keys).add(server.name(), cpuMicros(server, keys, 0));
                    SET.collector(env, keys).add(server.name(), cpuMicros(server, keys, 100));
                }
            }
        }
        measures.forEach(measure -> addCurve(env, measure, servers, sizes));
        env.note("memory is that of the whole process, so with few keys it is mostly the program's own");
    }

    private static void addCurve(
            BenchmarkEnvironment env, Measure measure, List<BenchServer> servers, List<Long> sizes) {
        List<LineChartData.Line> lines = new ArrayList<>();
        for (BenchServer server : servers) {
            List<LineChartData.Point> points = sizes.stream()
                    .map(keys -> new LineChartData.Point(
                            (double) keys, measure.collector(env, keys).median(server.name())))
                    .toList();
            lines.add(new LineChartData.Line(server.name(), points));
        }
        env.addChart(new LineChartData(
                "growth." + measure.id(),
                "As the data grows: " + measure.title(),
                new LineChartData.Axis("stored", "keys", /* logarithmic= */ true),
                new LineChartData.Axis(measure.title(), measure.unit(), measure.logarithmic()),
                lines));
    }

    private static void grow(BenchServer server, long from, long to) throws IOException, InterruptedException {
        if (from == 0) {
            BenchmarkSanityChecks.requireEmpty(server);
        }
        ClosedLoopGenerator.load(server.port(), from, to, LOAD_CONNECTIONS);
        BenchmarkSanityChecks.requireLoaded(server, to);
        if (from == 0) {
            var _ = ClosedLoopGenerator.runMixed(server.port(), to, CONNECTIONS, WARM_UP, 50);
        }
    }

    private static double cpuMicros(BenchServer server, long keys, int setPercent)
            throws IOException, InterruptedException {
        CpuStopwatch watch = new CpuStopwatch(server::cpuMicros);
        long operations = ClosedLoopGenerator.runMixed(server.port(), keys, CONNECTIONS, SLICE, setPercent);
        return watch.costPerOperation(operations).serverMicros();
    }
}
