package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.RedisBenchmark;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.PersistenceMode;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * Throughput and the server's CPU time per operation, measured with redis-benchmark. Each server gets the same time, not
 * the same number of operations, so that a slow one does not prolong the row. Confined to the measuring thread.
 */
public record ThroughputBenchmark(String name, PersistenceMode persistence, List<Work> works) implements BenchmarkRow {
    private static final int LOAD_CONNECTIONS = 4;
    /** Of a server whose speed is not known yet, for each client and pipeline slot. */
    private static final int FIRST_REQUESTS = 20;
    /** A slice takes this part of the steady time. */
    private static final int SLICES = 3;
    /** From this percentage of a core, the generator limits the throughput. */
    private static final double GENERATOR_BUSY = 90;

    /** An operation at one pipeline depth. */
    public record Work(String operation, int pipeline) {}

    @Override
    public void measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        stage.assumeInstalled(RedisBenchmark.PROGRAM);
        List<BenchServer> servers = stage.start(persistence);
        Map<String, Long> counts = new HashMap<>();
        Map<Work, GeneratorCosts> generators = new LinkedHashMap<>();
        for (BenchServer server : stage.turns(0, servers)) {
            stage.say("warming %s", server.name());
            ClosedLoopGenerator.load(server.port(), 0, RedisBenchmark.KEY_SPACE, LOAD_CONNECTIONS);
            // All are warmed before any is measured, because they share code that is compiled again for each.
            for (Work work : works) {
                Duration warmUp = stage.warmUp(stage.sources().get(servers.indexOf(server)));
                counts.put(server.name() + id(work), warm(stage, server, work, warmUp));
            }
        }
        for (int round = 0; round < stage.rounds(); round++) {
            for (Work work : works) {
                GeneratorCosts generator = generators.computeIfAbsent(work, _ -> new GeneratorCosts());
                for (BenchServer server : stage.turns(round, servers)) {
                    long count = Objects.requireNonNull(counts.get(server.name() + id(work)));
                    RedisBenchmarkRun run = slice(stage, server, work, count);
                    run.keep(stage, server, id(work), title(work));
                    generator.add(server.name(), 100 * run.generatorLoad());
                }
            }
        }
        for (BenchServer server : stage.turns(0, servers)) {
            BenchmarkSanityChecks.requireKeySpace(server);
        }
        generators.forEach((work, generator) -> generatorNote(stage, work, generator));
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
        RedisBenchmark driver = stage.redisBenchmark();
        return RedisBenchmarkRun.measure(
                server, count, all -> driver.run(server.port(), work.operation(), work.pipeline(), all));
    }

    private void generatorNote(BenchmarkEnvironment stage, Work work, GeneratorCosts generator) {
        List<String> limited = stage.sources().stream()
                .map(BenchServerProvider::name)
                .filter(server -> generator.median(server) >= GENERATOR_BUSY)
                .toList();
        stage.note(
                "%s: the generator used of one core %s%s",
                title(work),
                generator.describe("%2$.0f %% with %1$s", generator::median),
                limited.isEmpty() ? "" : "; it limits the throughput of " + String.join(", ", limited));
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
