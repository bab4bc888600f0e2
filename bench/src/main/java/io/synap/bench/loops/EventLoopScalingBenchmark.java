package io.synap.bench.loops;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.LoadRequestEncoder;
import io.synap.bench.load.LoopbackSockets;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.ThreadCpuSampler;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Compares the throughput of one event loop and of several within one server process, so that both run the same
 * JIT-compiled code. Confined to the measuring thread.
 */
public final class EventLoopScalingBenchmark implements BenchmarkScenario {
    private static final int KEYS = 500_000;
    /** While the generator reads the replies of one connection, the loop serves the other. */
    private static final int CONNECTIONS_PER_LOOP = 2;

    private static final Duration WARM_UP = Duration.ofSeconds(2);
    private static final Duration MEASUREMENT_DURATION = Duration.ofMillis(400);
    private static final String VALUE = "v".repeat(LoadRequestEncoder.VALUE_BYTES);
    private static final String SCRIPT = "return redis.call('INCR', KEYS[1])";
    // The kernel truncates thread names to 15 bytes.
    private static final String LOOP_THREAD = "vert.x-eventloo";
    private static final String WAL_WRITER_THREAD = "synap-log";

    private final int loops = Math.max(2, Runtime.getRuntime().availableProcessors() / 2);

    private record Workload(String id, String title, PreEncodedPipelineLoad load) {
        Workload(String id, String title, Function<String, String[]> command) {
            this(id, title, new PreEncodedPipelineLoad(KEYS, command));
        }
    }

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        Workload eval = new Workload("eval", "EVAL", key -> new String[] {"EVAL", SCRIPT, "1", "n" + key});
        measureOnFreshServer(
                env,
                /* undeclaredKeys= */ true,
                List.of(
                        new Workload("get", "GET", key -> new String[] {"GET", key}),
                        new Workload("set", "SET", key -> new String[] {"SET", key, VALUE}),
                        new Workload("incr", "INCR", key -> new String[] {"INCR", "n" + key}),
                        eval));
        measureOnFreshServer(
                env,
                /* undeclaredKeys= */ false,
                List.of(new Workload("declared", "EVAL, declared keys only", eval.load())));
    }

    /**
     * Starts a server, and runs each workload on one event loop and on all.
     *
     * @param undeclaredKeys whether Lua scripts may access keys that are not listed in KEYS
     */
    private void measureOnFreshServer(BenchmarkEnvironment env, boolean undeclaredKeys, List<Workload> workloads)
            throws IOException, InterruptedException {
        List<String> settings = new ArrayList<>(List.of(
                "server.event_loops=" + loops,
                // Raises the snapshot threshold so that no snapshot competes for the CPU.
                "persistence.snapshot.log_bytes=64gb"));
        if (!undeclaredKeys) {
            settings.add("scripts.undeclared_keys=false");
        }
        BenchServer server = env.startSynap(BenchPersistenceMode.EVERYSEC, settings.toArray(String[]::new));
        ClosedLoopGenerator.load(server.port(), 0, KEYS, 2);
        List<SocketChannel> allConnections = new ArrayList<>();
        try {
            // The server assigns connections to event loops round-robin.
            List<SocketChannel> singleLoopConnections = new ArrayList<>();
            for (int i = 0; i < loops * CONNECTIONS_PER_LOOP; i++) {
                allConnections.add(LoopbackSockets.channel(server.port()));
                if (i % loops == 0) {
                    singleLoopConnections.add(allConnections.getLast());
                }
            }
            for (Workload workload : workloads) {
                var _ = workload.load().run(singleLoopConnections, WARM_UP);
                var _ = workload.load().run(allConnections, MEASUREMENT_DURATION);
            }
            for (int round = 0; round < env.rounds(); round++) {
                for (Workload workload : workloads) {
                    for (List<SocketChannel> connections : env.inRoundOrder(
                            round, List.of(singleLoopConnections, allConnections), _ -> server.name())) {
                        measureSlice(env, server, workload, connections);
                    }
                }
            }
        } finally {
            for (SocketChannel connection : allConnections) {
                connection.close();
            }
        }
        env.stopAll();
    }

    /** Runs the load once, and records the throughput and the thread CPU time between two sampler readings. */
    private static void measureSlice(
            BenchmarkEnvironment env, BenchServer server, Workload workload, List<SocketChannel> connections)
            throws IOException, InterruptedException {
        int activeLoops = connections.size() / CONNECTIONS_PER_LOOP;
        ThreadCpuSampler threads = new ThreadCpuSampler(List.of(Path.of("/proc/" + server.pid())));
        var _ = threads.read();
        long startNanos = System.nanoTime();
        double operations = workload.load().run(connections, MEASUREMENT_DURATION);
        long nanos = System.nanoTime() - startNanos;
        var _ = threads.read();
        List<Long> cpuNanosPerLoop = threads.lastIntervalNanos(LOOP_THREAD);
        long loopNanos = cpuNanosPerLoop.stream().mapToLong(each -> each).sum();
        // An event loop counts as loaded if it used more than a quarter of its even share of the CPU time.
        if (cpuNanosPerLoop.stream()
                        .filter(each -> each > loopNanos / (4L * activeLoops))
                        .count()
                != activeLoops) {
            throw new MeasurementException(
                    "the load has not reached " + activeLoops + " event loops: " + cpuNanosPerLoop);
        }
        String id = "scaling.loops." + workload.id() + "." + activeLoops;
        String title = workload.title() + ", " + activeLoops + (activeLoops == 1 ? " loop" : " loops");
        env.synapMetric(id + ".throughput", title, "op/s").unguarded().add(operations * 1e9 / nanos);
        env.synapMetric(id + ".cpu", title + ", event loops", "ns CPU/op")
                .unguarded()
                .add(loopNanos / operations);
        if (!workload.id().equals("get")) {
            long logNanos = threads.lastIntervalNanos(WAL_WRITER_THREAD).stream()
                    .mapToLong(each -> each)
                    .sum();
            env.synapMetric(id + ".log", title + ", log writer", "ns CPU/op")
                    .unguarded()
                    .add(logNanos / operations);
        }
    }
}
