package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.LineChartData;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.PersistenceMode;
import io.synap.bench.system.CpuTimeSample;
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
final class KeyspaceGrowthBenchmark implements BenchmarkRow {
    private static final long KEYS_MIN = 10_000;
    private static final long KEYS_MAX = 10_000_000;
    private static final int LOAD_CONNECTIONS = 2;
    private static final int CONNECTIONS = 8;
    private static final Duration SLICE = Duration.ofMillis(500);
    private static final Duration WARM_UP = Duration.ofSeconds(3);

    private record Measure(String id, String title, String unit, boolean logarithmic) {
        String at(long keys) {
            return "growth." + keys + "." + id;
        }
    }

    private static final Measure MEMORY = new Measure("memory", "resident memory for each key", "bytes", true);
    private static final Measure GET = new Measure("get-cpu", "GET, pipeline 16", "µs CPU/op", false);
    private static final Measure SET = new Measure("set-cpu", "SET, pipeline 16", "µs CPU/op", false);

    @Override
    public String name() {
        return "growth";
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        List<Long> sizes = LongStream.iterate(
                        KEYS_MIN, keys -> keys <= stage.settings().count(KEYS_MAX), keys -> keys * 10)
                .boxed()
                .toList();
        SampleCollector samples = new SampleCollector();
        try (ServersUnderTest serversUnderTest = stage.start(PersistenceMode.NONE)) {
            List<BenchServer> servers = serversUnderTest.all();
            long loaded = 0;
            for (long keys : sizes) {
                for (BenchServer server : stage.turns(0, servers)) {
                    grow(server, loaded, keys);
                    samples.add(server.name(), MEMORY.at(keys), server.residentKib() * 1024.0 / keys);
                    stage.say(String.format(Locale.ROOT, "%-6s has %,d keys", server.name(), keys));
                }
                loaded = keys;
                for (int round = 0; round < stage.settings().rounds(); round++) {
                    for (BenchServer server : stage.turns(round, servers)) {
                        samples.add(server.name(), GET.at(keys), cpuMicros(server, keys, 0));
                        samples.add(server.name(), SET.at(keys), cpuMicros(server, keys, 100));
                    }
                }
            }
            return result(samples, servers, sizes);
        }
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
        CpuTimeSample before = CpuTimeSample.now(server::cpuMicros);
        long done = ClosedLoopGenerator.mixed(server.port(), keys, CONNECTIONS, SLICE, setPercent);
        return CpuTimeSample.now(server::cpuMicros).since(before).serverMicrosEach(done);
    }

    private BenchmarkRowResult.Measured result(SampleCollector samples, List<BenchServer> servers, List<Long> sizes) {
        List<BenchmarkMetric> figures = new ArrayList<>();
        List<LineChartData> curves = new ArrayList<>();
        for (Measure measure : List.of(MEMORY, GET, SET)) {
            for (long keys : sizes) {
                String title = String.format(Locale.ROOT, "%s, %,d keys", measure.title(), keys);
                figures.add(samples.unguarded(measure.at(keys), title, measure.unit(), MetricDirection.LOWER));
            }
            List<LineChartData.Line> lines = servers.stream()
                    .map(server -> new LineChartData.Line(
                            server.name(),
                            sizes.stream()
                                    .map(keys -> new LineChartData.Point(
                                            (double) keys, samples.median(server.name(), measure.at(keys))))
                                    .toList()))
                    .toList();
            curves.add(new LineChartData(
                    "growth." + measure.id(),
                    "As the data grows: " + measure.title(),
                    new LineChartData.Axis("stored", "keys", true),
                    new LineChartData.Axis(measure.title(), measure.unit(), measure.logarithmic()),
                    lines));
        }
        return new BenchmarkRowResult.Measured(
                name(),
                samples.forEachPeer(figures),
                List.of("memory is that of the whole process, so with few keys it is mostly the program's own"),
                curves);
    }
}
