package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.RedisBenchmarkRunner;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.ChildProcess;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;

/**
 * Throughput and the server's CPU time per operation, measured with redis-benchmark. Each server gets the same time, not
 * the same number of operations, so that a slow one does not prolong the row. Confined to the measuring thread.
 */
public record ThroughputBenchmark(String name, BenchPersistenceMode persistence, List<Work> works)
        implements BenchmarkScenario {
    private static final int LOAD_CONNECTIONS = 4;
    /** The requests per client and pipeline slot in the first run, when the server's speed is still unknown. */
    private static final int FIRST_REQUESTS = 20;
    /** One timed run of redis-benchmark (a "slice") lasts the steady-load duration divided by this number. */
    private static final int SLICES = 3;
    /** The CPU usage, in percent of a core, at which the generator counts as the bottleneck. */
    private static final double GENERATOR_SATURATED_PERCENT = 90;

    /** redis-benchmark times a run in whole milliseconds, so even a single client needs this many requests. */
    private static final int REQUESTS_MIN = 500;

    private static final String FSYNC_COUNT = "synap_log_fsync_total";

    /**
     * An operation at one pipeline depth.
     *
     * @param clients the number of connections; if empty, that of {@code --clients}
     * @param writers the number of additional connections that SET the same keys meanwhile
     */
    public record Work(String operation, int pipeline, OptionalInt clients, int writers) {
        public Work(String operation, int pipeline) {
            this(operation, pipeline, OptionalInt.empty(), 0);
        }

        public Work withClients(int count) {
            return new Work(operation, pipeline, OptionalInt.of(count), writers);
        }

        public Work withWriters(int count) {
            return new Work(operation, pipeline, clients, count);
        }

        private int clientCount(BenchmarkEnvironment env) {
            return clients.orElse(env.settings().clients());
        }
    }

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeInstalled(RedisBenchmarkRunner.PROGRAM);
        List<BenchServer> servers = env.start(persistence);
        Map<String, Long> counts = new HashMap<>();
        Map<Work, GeneratorCosts> generators = new LinkedHashMap<>();
        for (BenchServer server : env.inRoundOrder(0, servers)) {
            env.printProgress("warming %s", server.name());
            ClosedLoopGenerator.load(server.port(), 0, RedisBenchmarkRunner.KEY_SPACE, LOAD_CONNECTIONS);
            // Warms up all workloads before measuring any, because each triggers JIT recompilation of shared code.
            for (Work work : works) {
                Duration warmUp = env.warmUp(env.providers().get(servers.indexOf(server)));
                counts.put(server.name() + id(work), warm(env, server, work, warmUp));
            }
        }
        for (int round = 0; round < env.rounds(); round++) {
            for (Work work : works) {
                GeneratorCosts generator = generators.computeIfAbsent(work, _ -> new GeneratorCosts());
                for (BenchServer server : env.inRoundOrder(round, servers)) {
                    long count = Objects.requireNonNull(counts.get(server.name() + id(work)));
                    generator.add(
                            server.name(),
                            100 * measureSlice(env, server, work, count).generatorLoad());
                }
            }
        }
        for (BenchServer server : env.inRoundOrder(0, servers)) {
            BenchmarkSanityChecks.requireKeySpace(server);
        }
        generators.forEach((work, generator) -> generatorNote(env, work, generator));
    }

    private RedisBenchmarkRun measureSlice(BenchmarkEnvironment env, BenchServer server, Work work, long count)
            throws IOException, InterruptedException {
        boolean countsFsyncs = persistence == BenchPersistenceMode.ALWAYS
                && work.operation().equals("SET")
                && server.name().equals(SynapLauncher.NAME);
        double fsyncsBefore = countsFsyncs ? server.metric(FSYNC_COUNT) : 0;
        long commandsBefore = BenchmarkSanityChecks.commandsServed(server).orElse(0);
        RedisBenchmarkRun run = runSlice(env, server, work, count);
        run.recordSamples(env, server, id(work), title(work));
        if (countsFsyncs) {
            env.synapMetric(id(work) + ".writes-per-fsync", title(work), "writes/fsync")
                    .higherIsBetter()
                    .unguarded()
                    .add(count / Math.max(1, server.metric(FSYNC_COUNT) - fsyncsBefore));
        }
        if (work.writers() > 0) {
            long writes = BenchmarkSanityChecks.commandsServed(server).orElse(0) - commandsBefore - count;
            env.versusRedis(id(work) + ".writes", title(work) + ": their SETs", "op/s")
                    .unguarded()
                    .add(server.name(), run.perSecond() * writes / count);
        }
        return run;
    }

    /** Warms up the server, and returns the number of operations that it completes in one slice. */
    private static long warm(BenchmarkEnvironment env, BenchServer server, Work work, Duration warmUp)
            throws IOException, InterruptedException {
        double sliceSeconds = env.settings().steady().toMillis() / 1e3 / SLICES;
        long batch = (long) work.clientCount(env) * work.pipeline();
        long count = Math.max(REQUESTS_MIN, FIRST_REQUESTS * batch);
        long end = System.nanoTime() + (env.settings().quick() ? 0 : warmUp.toNanos());
        for (int run = 0; run < 2 || System.nanoTime() - end < 0; run++) {
            // The first run is too short to tell the speed well, so the second one aims at half a slice.
            double seconds = run == 0 ? sliceSeconds / 2 : sliceSeconds;
            count = batch
                    * Math.max(FIRST_REQUESTS, (long)
                            (runSlice(env, server, work, count).perSecond() * seconds / batch));
        }
        return count;
    }

    private static RedisBenchmarkRun runSlice(BenchmarkEnvironment env, BenchServer server, Work work, long count)
            throws IOException, InterruptedException {
        return RedisBenchmarkRun.measure(server, count, requests -> runLoad(env, server.port(), work, requests));
    }

    private static double runLoad(BenchmarkEnvironment env, int port, Work work, long count)
            throws IOException, InterruptedException {
        RedisBenchmarkRunner driver = new RedisBenchmarkRunner(env.children(), work.clientCount(env));
        if (work.writers() == 0) {
            return driver.run(port, work.operation(), work.pipeline(), count);
        }
        ChildProcess writers =
                new RedisBenchmarkRunner(env.children(), work.writers()).startBackgroundLoad(port, "SET");
        try {
            double perSecond = driver.run(port, work.operation(), work.pipeline(), count);
            if (!writers.isAlive()) {
                throw new MeasurementException("the writers have failed: " + writers.lines());
            }
            return perSecond;
        } finally {
            writers.kill();
        }
    }

    private void generatorNote(BenchmarkEnvironment env, Work work, GeneratorCosts generator) {
        List<String> limited = env.providers().stream()
                .map(BenchServerProvider::name)
                .filter(server -> generator.median(server) >= GENERATOR_SATURATED_PERCENT)
                .toList();
        env.note(
                "%s: the generator used of one core %s%s",
                title(work),
                generator.describe("%2$.0f %% with %1$s", generator::median),
                limited.isEmpty() ? "" : "; it limits the throughput of " + String.join(", ", limited));
    }

    private String title(Work work) {
        return work.operation() + ", pipeline " + work.pipeline()
                + (work.clients().isPresent() ? ", clients " + work.clients().getAsInt() : "")
                + (work.writers() > 0 ? ", beside " + work.writers() + " writers" : "")
                + (persistence == BenchPersistenceMode.NONE
                        ? ""
                        : ", " + persistence.name().toLowerCase(Locale.ROOT));
    }

    private String id(Work work) {
        return name + "." + work.operation().toLowerCase(Locale.ROOT) + ".p" + work.pipeline()
                + (work.clients().isPresent() ? ".c" + work.clients().getAsInt() : "");
    }
}
