package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.ProcFsReader;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * One run of redis-benchmark against one server. Immutable.
 *
 * @param cpuMicros the server's CPU time per operation, including background work after the run
 * @param generatorLoad the fraction of a core used by redis-benchmark, which is single-threaded
 */
record RedisBenchmarkRun(double perSecond, double cpuMicros, double generatorLoad) {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(30);
    /** The idle threshold: a tenth of a core over one poll interval. */
    private static final long IDLE_MICROS = 3_000;

    private static final int POLLS_MAX = 100;
    private static final double GENERATOR_LOAD_MAX = 0.9;

    /** Runs redis-benchmark and returns its operations per second. */
    interface Load {
        double run(long count) throws IOException, InterruptedException;
    }

    static RedisBenchmarkRun measure(BenchServer server, long count, Load load)
            throws IOException, InterruptedException {
        OptionalLong served = BenchmarkSanityChecks.commandsServed(server);
        long cpuBefore = server.cpuMicros();
        long generatorBefore = ProcFsReader.endedChildrenCpuMicros();
        long start = System.nanoTime();
        double perSecond = load.run(count);
        double generatorLoad =
                (ProcFsReader.endedChildrenCpuMicros() - generatorBefore) * 1e3 / (System.nanoTime() - start);
        double cpuMicros = (double) (cpuWhenIdle(server) - cpuBefore) / count;
        BenchmarkSanityChecks.requireServed(server, served, count);
        return new RedisBenchmarkRun(perSecond, cpuMicros, generatorLoad);
    }

    /**
     * Returns the server's CPU time once it is idle, so that background work such as an AOF rewrite does not overlap
     * the next server's run.
     */
    private static long cpuWhenIdle(BenchServer server) throws IOException {
        long now = server.cpuMicros();
        for (int poll = 0; poll < POLLS_MAX; poll++) {
            long before = now;
            LockSupport.parkNanos(POLL_NANOS);
            now = server.cpuMicros();
            if (now - before < IDLE_MICROS && !server.hasChildProcess()) {
                break;
            }
        }
        return now;
    }

    /** Adds the samples {@code id.throughput} and {@code id.cpu}, and prints them. */
    void recordSamples(BenchmarkEnvironment env, BenchServer server, String id, String title) {
        env.versusRedis(id + ".throughput", title, "op/s").add(server.name(), perSecond);
        env.versusRedis(id + ".cpu", title, "µs CPU/op").add(server.name(), cpuMicros);
        if (generatorLoad > GENERATOR_LOAD_MAX) {
            env.note("redis-benchmark used over 90 %% of a core in some rounds, so compare the servers by their CPU"
                    + " time.");
        }
        env.printProgress(
                "%-6s %s: %,.0f/s, %.3f µs CPU; generator %.0f %%",
                server.name(), id, perSecond, cpuMicros, 100 * generatorLoad);
    }
}
