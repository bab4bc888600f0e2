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
 * Memory for each key, and CPU time for each GET and SET, while one load grows from 10,000 keys by factors of ten.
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
        BenchSampleCollector at(BenchmarkEnvironment env, long keys) {
            String shown = String.format(Locale.ROOT, "%s, %,d keys", title, keys);
            return env.versusRedis("growth." + keys + "." + id, shown, unit).unguarded();
        }
    }

    private static final Measure MEMORY = new Measure("memory", "RSS per key", "bytes", true);
    private static final Measure GET = new Measure("get-cpu", "GET, pipeline 16", "µs CPU/op", false);
    private static final Measure SET = new Measure("set-cpu", "SET, pipeline 16", "µs CPU/op", false);

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        List<Long> sizes = LongStream.iterate(
                        KEYS_MIN, keys -> keys <= env.settings().count(KEYS_MAX), keys -> keys * 10)
                .boxed()
                .toList();
        List<Measure> measures = List.of(MEMORY, GET, SET);
        // The table is ordered by measure, and then by size.
        measures.forEach(measure -> sizes.forEach(keys -> measure.at(env, keys)));
        List<BenchServer> servers = env.start(BenchPersistenceMode.NONE);
        long loaded = 0;
        for (long keys : sizes) {
            for (BenchServer server : env.turns(0, servers)) {
                grow(server, loaded, keys);
                MEMORY.at(env, keys).add(server.name(), server.residentKib() * 1024.0 / keys);
                env.say("%-6s has %,d keys", server.name(), keys);
            }
            loaded = keys;
            for (int round = 0; round < env.rounds(); round++) {
                for (BenchServer server : env.turns(round, servers)) {
                    GET.at(env, keys).add(server.name(), cpuMicros(server, keys, 0));
                    SET.at(env, keys).add(server.name(), cpuMicros(server, keys, 100));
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
                            (double) keys, measure.at(env, keys).median(server.name())))
                    .toList();
            lines.add(new LineChartData.Line(server.name(), points));
        }
        env.curve(new LineChartData(
                "growth." + measure.id(),
                "As the data grows: " + measure.title(),
                new LineChartData.Axis("stored", "keys", true),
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
            var _ = ClosedLoopGenerator.mixed(server.port(), to, CONNECTIONS, WARM_UP, 50);
        }
    }

    private static double cpuMicros(BenchServer server, long keys, int setPercent)
            throws IOException, InterruptedException {
        CpuStopwatch watch = new CpuStopwatch(server::cpuMicros);
        long done = ClosedLoopGenerator.mixed(server.port(), keys, CONNECTIONS, SLICE, setPercent);
        return watch.per(done).serverMicros();
    }
}
