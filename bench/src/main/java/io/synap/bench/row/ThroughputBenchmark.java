package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.RedisBenchmark;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.PersistenceMode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Throughput and the server's CPU time per operation, measured with redis-benchmark. Each server gets the same time, not
 * the same number of operations, so that a slow one does not prolong the row. Confined to the measuring thread.
 */
final class ThroughputBenchmark implements BenchmarkRow {
    private static final int LOAD_CONNECTIONS = 4;
    /** Of a server whose speed is not known yet, for each client and pipeline slot. */
    private static final int FIRST_REQUESTS = 20;
    /** A slice takes this part of the steady time. */
    private static final int SLICES = 3;
    /** From this percentage of a core, the generator limits the throughput. */
    private static final double GENERATOR_BUSY = 90;

    /** An operation at one pipeline depth. */
    record Work(String operation, int pipeline) {}

    private final String name;
    private final PersistenceMode persistence;
    private final List<Work> works;
    private final SampleCollector samples = new SampleCollector();

    ThroughputBenchmark(String name, PersistenceMode persistence, List<Work> works) {
        this.name = name;
        this.persistence = persistence;
        this.works = works;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public Optional<String> obstacle(BenchmarkEnvironment stage) {
        return RedisBenchmark.obstacle();
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        List<BenchServerProvider> sources = stage.sources();
        try (ServersUnderTest serversUnderTest = stage.start(persistence)) {
            List<BenchServer> servers = serversUnderTest.all();
            Map<String, Long> counts = new HashMap<>();
            for (BenchServer server : stage.turns(0, servers)) {
                stage.say("warming " + server.name());
                ClosedLoopGenerator.load(server.port(), 0, RedisBenchmark.KEY_SPACE, LOAD_CONNECTIONS);
                // All are warmed before any is measured, because they share code that is compiled again for each.
                for (Work work : works) {
                    Duration warmUp = stage.warmUp(sources.get(servers.indexOf(server)));
                    counts.put(server.name() + id(work), warm(stage, server, work, warmUp));
                }
            }
            for (int round = 0; round < stage.settings().rounds(); round++) {
                for (Work work : works) {
                    for (BenchServer server : stage.turns(round, servers)) {
                        long count = Objects.requireNonNull(counts.get(server.name() + id(work)));
                        slice(stage, server, work, count).keep(stage, samples, server, id(work));
                    }
                }
            }
            for (BenchServer server : stage.turns(0, servers)) {
                BenchmarkSanityChecks.requireKeySpace(server);
            }
        }
        return new BenchmarkRowResult.Measured(
                name,
                figures(),
                works.stream().map(work -> generatorNote(work, sources)).toList());
    }

    /** Returns how many operations the warm server does in the time of a slice. */
    private static long warm(BenchmarkEnvironment stage, BenchServer server, Work work, Duration warmUp)
            throws IOException, InterruptedException {
        double sliceSeconds = stage.settings().steady().toMillis() / 1e3 / SLICES;
        long batch = (long) stage.settings().clients() * work.pipeline();
        long count = FIRST_REQUESTS * batch;
        long end = System.nanoTime() + (stage.settings().quick() ? 0 : warmUp.toNanos());
        for (int run = 0; run < 2 || System.nanoTime() - end < 0; run++) {
            // The first run is too short to tell the speed well, so the second one aims at half a slice.
            double seconds = run == 0 ? sliceSeconds / 2 : sliceSeconds;
            count = batch
                    * Math.max(FIRST_REQUESTS, (long)
                            (slice(stage, server, work, count).perSecond() * seconds / batch));
        }
        return count;
    }

    private static RedisBenchmarkRun slice(BenchmarkEnvironment stage, BenchServer server, Work work, long count)
            throws IOException, InterruptedException {
        RedisBenchmark driver =
                new RedisBenchmark(stage.children(), stage.settings().clients());
        return RedisBenchmarkRun.measure(
                server, count, all -> driver.run(server.port(), work.operation(), work.pipeline(), all));
    }

    private List<BenchmarkMetric> figures() {
        List<BenchmarkMetric> figures = new ArrayList<>();
        for (Work work : works) {
            figures.add(samples.figure(id(work) + ".throughput", title(work), "op/s", MetricDirection.HIGHER));
            figures.add(samples.figure(id(work) + ".cpu", title(work), "µs CPU/op", MetricDirection.LOWER));
        }
        return samples.forEachPeer(figures);
    }

    private String generatorNote(Work work, List<BenchServerProvider> sources) {
        List<String> shares = new ArrayList<>();
        List<String> limited = new ArrayList<>();
        for (BenchServerProvider source : sources) {
            double percent = samples.median(source.name(), id(work) + ".generator");
            shares.add(String.format(Locale.ROOT, "%.0f %% with %s", percent, source.name()));
            if (percent >= GENERATOR_BUSY) {
                limited.add(source.name());
            }
        }
        return title(work) + ": the generator used of one core " + String.join(", ", shares)
                + (limited.isEmpty() ? "" : "; it limits the throughput of " + String.join(", ", limited));
    }

    private String title(Work work) {
        return work.operation() + ", pipeline " + work.pipeline()
                + (persistence == PersistenceMode.NONE
                        ? ""
                        : ", " + persistence.name().toLowerCase(Locale.ROOT));
    }

    private String id(Work work) {
        return name + "." + work.operation().toLowerCase(Locale.ROOT) + ".p" + work.pipeline();
    }
}
