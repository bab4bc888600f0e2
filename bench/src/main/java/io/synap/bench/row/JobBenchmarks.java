package io.synap.bench.row;

import io.synap.bench.client.NodeJobLoad;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.load.BenchHttpClient;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.SynapHome;
import io.synap.bench.system.LiveHeapHistogram;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;

/** The rows in which Node.js starts no-op jobs and awaits their results. Thread-safe, no state. */
public final class JobBenchmarks {
    private static final int CONCURRENCY = 100;
    private static final int WARM_UP_FACTOR = 6;
    private static final Duration CLIENT_WARM_UP = Duration.ofSeconds(2);
    private static final Duration SINGLE_DURATION = Duration.ofSeconds(1);
    private static final long JOBS = 200_000;
    private static final long DELAYED_JOBS = 1_000_000;

    /** The memory may grow by this much after the history has filled. Ten bytes for each job would exceed it. */
    private static final double GROWTH_MIB_MAX = 1.5;

    private static final double MIB = 1 << 20;

    private record Footprint(int rooms, double dataMib, double heapMib) {}

    private JobBenchmarks() {}

    /** Compares Synap with BullMQ on the other targets. Each server syncs a write before it replies. */
    public static void awaited(BenchmarkEnvironment env, List<BenchmarkTarget<String>> targets)
            throws IOException, InterruptedException {
        NodeJobLoad load = install(env);
        env.startTargets(targets, BenchPersistenceMode.ALWAYS);
        for (BenchmarkTarget<String> target : env.targetsInRoundOrder(0, targets)) {
            env.printProgress("warming %s", target.name());
            // The path of a job is long, so the JIT compiler needs more time than for other rows.
            Duration warmUp = env.warmUp(target.source()).multipliedBy(WARM_UP_FACTOR);
            var _ = load.runFor(env.server(target), CONCURRENCY, Duration.ZERO, warmUp);
        }
        Duration duration = env.settings().steady().multipliedBy(2);
        for (int round = 0; round < env.rounds(); round++) {
            for (BenchmarkTarget<String> target : env.targetsInRoundOrder(round, targets)) {
                BenchServer server = env.server(target);
                record(env, target.name(), load.runFor(server, CONCURRENCY, CLIENT_WARM_UP, duration));
                env.versusPeers("queue.jobs.single", "one job at a time, median", "ms")
                        .add(
                                target.name(),
                                load.runFor(server, 1, SINGLE_DURATION, SINGLE_DURATION)
                                        .p50Millis());
            }
        }
        env.note("%d awaited jobs at once, and a worker with the same concurrency", CONCURRENCY);
    }

    private static void record(BenchmarkEnvironment env, String name, NodeJobLoad.Result result) {
        env.versusPeers("queue.jobs.throughput", "start, work, await the result", "jobs/s")
                .add(name, result.cost().perSecond());
        env.versusPeers("queue.jobs.p50", "latency, median", "ms").add(name, result.p50Millis());
        env.versusPeers("queue.jobs.p99", "latency, p99", "ms").unguarded().add(name, result.p99Millis());
        env.versusPeers("queue.jobs.cpu", "server", "µs CPU/job")
                .add(name, result.cost().serverMicros());
        env.versusPeers("queue.jobs.client", "Node.js", "µs CPU/job")
                .add(name, result.cost().generatorMicros());
        env.printProgress(
                "%-18s %,8.0f jobs/s, p50 %.1f ms, p99 %.1f ms, CPU of the server %.0f µs, of Node.js %.0f µs",
                name,
                result.cost().perSecond(),
                result.p50Millis(),
                result.p99Millis(),
                result.cost().serverMicros(),
                result.cost().generatorMicros());
    }

    /** Compares the memory of a delayed job, and the latencies beside many of them. */
    public static void backlog(BenchmarkEnvironment env, List<BenchmarkTarget<String>> targets)
            throws IOException, InterruptedException {
        NodeJobLoad load = install(env);
        env.startTargets(targets, BenchPersistenceMode.ALWAYS);
        long jobs = env.settings().count(DELAYED_JOBS);
        for (BenchmarkTarget<String> target : targets) {
            BenchServer server = env.server(target);
            long bytesBefore = usedMemory(server);
            NodeJobLoad.BacklogLatencies latencies = load.runWithBacklog(server, jobs);
            double bytes = (double) (usedMemory(server) - bytesBefore) / jobs;
            String name = target.name();
            env.versusPeers("queue.jobs-backlog.bytes", "memory of a delayed job", "bytes")
                    .add(name, bytes);
            env.versusPeers("queue.jobs-backlog.run.p50", "new job to its result, median", "ms")
                    .add(name, latencies.runP50());
            env.versusPeers("queue.jobs-backlog.run.p99", "new job to its result, p99", "ms")
                    .unguarded()
                    .add(name, latencies.runP99());
            env.versusPeers("queue.jobs-backlog.find.p50", "lookup by id, median", "ms")
                    .add(name, latencies.findP50());
            env.versusPeers("queue.jobs-backlog.find.p99", "lookup by id, p99", "ms")
                    .unguarded()
                    .add(name, latencies.findP99());
            env.printProgress("%-18s %.0f bytes for each job, %s", name, bytes, latencies);
        }
        env.note("%,d delayed jobs", jobs);
    }

    private static long usedMemory(BenchServer server) throws IOException {
        return Long.parseLong(Objects.requireNonNull(server.info("memory").get("used_memory")));
    }

    /** Fails if the rooms or the memory grow with the number of jobs. */
    public static void memory(BenchmarkEnvironment env) throws IOException, InterruptedException {
        NodeJobLoad load = install(env);
        BenchServer server = env.startSynap(BenchPersistenceMode.ALWAYS);
        long jobs = env.settings().count(JOBS);
        var _ = load.runJobs(server, CONCURRENCY, jobs / 10);
        Footprint early = record(env, server, "early", jobs / 10);
        var _ = load.runJobs(server, CONCURRENCY, jobs - jobs / 10);
        Footprint late = record(env, server, "late", jobs);
        if (late.rooms() > early.rooms()
                || late.dataMib() - early.dataMib() > GROWTH_MIB_MAX
                || late.heapMib() - early.heapMib() > GROWTH_MIB_MAX) {
            throw new MeasurementException("the server grows with its jobs: from " + early + " to " + late);
        }
    }

    private static Footprint record(BenchmarkEnvironment env, BenchServer server, String id, long jobs)
            throws IOException, InterruptedException {
        Footprint footprint = new Footprint(
                new BenchHttpClient(server.httpPort())
                        .get("/api/v1/streams")
                        .required("data")
                        .size(),
                usedMemory(server) / MIB,
                LiveHeapHistogram.of(env.children(), server.pid()).bytes() / MIB);
        String prefix = "queue.jobs-memory." + id;
        String title = String.format(Locale.ROOT, " after %,d jobs", jobs);
        env.synapMetric(prefix + ".rooms", "rooms" + title, "rooms").add(footprint.rooms());
        env.synapMetric(prefix + ".data", "data" + title, "MiB").add(footprint.dataMib());
        env.synapMetric(prefix + ".heap", "live heap" + title, "MiB").add(footprint.heapMib());
        env.printProgress("%s%s", footprint, title);
        return footprint;
    }

    private static NodeJobLoad install(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeInstalled("node");
        env.assumeInstalled("npm");
        Optional<Path> folder =
                SynapHome.find().map(home -> home.resolve("bench/jobs")).filter(Files::isDirectory);
        env.assume(folder.isPresent(), "it needs a checkout");
        return NodeJobLoad.install(env.children(), folder.orElseThrow());
    }
}
