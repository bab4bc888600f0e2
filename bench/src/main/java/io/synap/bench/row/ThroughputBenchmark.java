package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.RedisBenchmarkRunner;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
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
public record ThroughputBenchmark(String name, BenchPersistenceMode persistence, List<Work> works)
        implements BenchmarkScenario {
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
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeInstalled(RedisBenchmarkRunner.PROGRAM);
        List<BenchServer> servers = env.start(persistence);
        Map<String, Long> counts = new HashMap<>();
        Map<Work, GeneratorCosts> generators = new LinkedHashMap<>();
        for (BenchServer server : env.turns(0, servers)) {
            env.say("warming %s", server.name());
            ClosedLoopGenerator.load(server.port(), 0, RedisBenchmarkRunner.KEY_SPACE, LOAD_CONNECTIONS);
            // All are warmed before any is measured, because they share code that is compiled again for each.
            for (Work work : works) {
                Duration warmUp = env.warmUp(env.sources().get(servers.indexOf(server)));
                counts.put(server.name() + id(work), warm(env, server, work, warmUp));
            }
        }
        for (int round = 0; round < env.rounds(); round++) {
            for (Work work : works) {
                GeneratorCosts generator = generators.computeIfAbsent(work, _ -> new GeneratorCosts());
                for (BenchServer server : env.turns(round, servers)) {
                    long count = Objects.requireNonNull(counts.get(server.name() + id(work)));
                    RedisBenchmarkRun run = slice(env, server, work, count);
                    run.keep(env, server, id(work), title(work));
                    generator.add(server.name(), 100 * run.generatorLoad());
                }
            }
        }
        for (BenchServer server : env.turns(0, servers)) {
            BenchmarkSanityChecks.requireKeySpace(server);
        }
        generators.forEach((work, generator) -> generatorNote(env, work, generator));
    }

    /** Returns how many operations the warm server does in the time of a slice. */
    private static long warm(BenchmarkEnvironment env, BenchServer server, Work work, Duration warmUp)
            throws IOException, InterruptedException {
        double sliceSeconds = env.settings().steady().toMillis() / 1e3 / SLICES;
        long batch = (long) env.settings().clients() * work.pipeline();
        long count = FIRST_REQUESTS * batch;
        long end = System.nanoTime() + (env.settings().quick() ? 0 : warmUp.toNanos());
        for (int run = 0; run < 2 || System.nanoTime() - end < 0; run++) {
            // The first run is too short to tell the speed well, so the second one aims at half a slice.
            double seconds = run == 0 ? sliceSeconds / 2 : sliceSeconds;
            count = batch
                    * Math.max(FIRST_REQUESTS, (long)
                            (slice(env, server, work, count).perSecond() * seconds / batch));
        }
        return count;
    }

    private static RedisBenchmarkRun slice(BenchmarkEnvironment env, BenchServer server, Work work, long count)
            throws IOException, InterruptedException {
        RedisBenchmarkRunner driver = env.redisBenchmark();
        return RedisBenchmarkRun.measure(
                server, count, all -> driver.run(server.port(), work.operation(), work.pipeline(), all));
    }

    private void generatorNote(BenchmarkEnvironment env, Work work, GeneratorCosts generator) {
        List<String> limited = env.sources().stream()
                .map(BenchServerProvider::name)
                .filter(server -> generator.median(server) >= GENERATOR_BUSY)
                .toList();
        env.note(
                "%s: the generator used of one core %s%s",
                title(work),
                generator.describe("%2$.0f %% with %1$s", generator::median),
                limited.isEmpty() ? "" : "; it limits the throughput of " + String.join(", ", limited));
    }

    private String title(Work work) {
        return work.operation() + ", pipeline " + work.pipeline()
                + (persistence == BenchPersistenceMode.NONE
                        ? ""
                        : ", " + persistence.name().toLowerCase(Locale.ROOT));
    }

    private String id(Work work) {
        return name + "." + work.operation().toLowerCase(Locale.ROOT) + ".p" + work.pipeline();
    }
}
