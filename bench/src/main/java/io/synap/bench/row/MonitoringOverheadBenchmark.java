package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.WrkRunner;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures the server CPU overhead of monitoring HTTP GET requests, including storage and aggregation. Runs on a
 * monitored and an unmonitored key alternate in one process, because the noise between processes exceeds this overhead.
 * Confined to the measuring thread.
 */
public final class MonitoringOverheadBenchmark implements BenchmarkScenario {
    private static final Duration RUN = Duration.ofSeconds(3);
    private static final Duration QUICK_RUN = Duration.ofSeconds(1);

    /**
     * Exceeds the time that the server buffers records. The server counts as idle if it uses little CPU in one
     * interval.
     */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(1500);

    private static final long IDLE_MICROS = 50_000;
    private static final int POLLS_MAX = 4;

    /** The warm-up is long, because per-batch code is JIT-compiled late. */
    private static final int WARM_RUNS = 6;

    private static final String DROPPED = "synap_monitor_dropped_records_total{reason=\"overflow\"}";

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        env.assumeInstalled("wrk");
        Duration run = env.settings().quick() ? QUICK_RUN : RUN;
        BenchServer server = env.startSynap(BenchPersistenceMode.EVERYSEC, "monitor.paths=[/api/v1/kv/bench:y*]");
        String monitoredUrl = HttpBenchmark.prepare(server, "bench:y");
        String unmonitoredUrl = HttpBenchmark.prepare(server, "bench:n");
        WrkRunner wrk = new WrkRunner(env.children(), env.settings().clients());
        var _ = wrk.run(unmonitoredUrl, run);
        var _ = cpuMicros(
                server, wrk, monitoredUrl, run.multipliedBy(env.settings().quick() ? 1 : WARM_RUNS));
        // Records may be dropped during JIT warm-up, so only later drops count.
        double dropped = server.metric(DROPPED);
        for (int round = 0; round < env.rounds(); round++) {
            double unmonitoredMicros = cpuMicros(server, wrk, unmonitoredUrl, run);
            double monitoredMicros = cpuMicros(server, wrk, monitoredUrl, run);
            env.versusRedis("monitor.cpu", "HTTP GET, recorded", "µs CPU/req").add(monitoredMicros);
            env.versusRedis("monitor.cpu-off", "HTTP GET, not recorded", "µs CPU/req")
                    .add(unmonitoredMicros);
            env.versusRedis("monitor.ratio", "HTTP GET, recorded / not", "×")
                    .unguarded()
                    .add(monitoredMicros / unmonitoredMicros);
        }
        if (server.metric("synap_monitor_received_records_total{protocol=\"edge\"}") == 0
                || server.metric(DROPPED) > dropped) {
            throw new MeasurementException("the server has not recorded all requests");
        }
    }

    private static double cpuMicros(BenchServer server, WrkRunner wrk, String url, Duration run)
            throws IOException, InterruptedException {
        long before = server.cpuMicros();
        long requests = wrk.run(url, run).requests();
        return (double) (cpuWhenIdle(server) - before) / requests;
    }

    /** The last records are stored and rolled up after the run. Polling the server would add to its time. */
    private static long cpuWhenIdle(BenchServer server) throws IOException {
        long now = server.cpuMicros();
        for (int poll = 0; poll < POLLS_MAX; poll++) {
            long before = now;
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            now = server.cpuMicros();
            if (now - before <= IDLE_MICROS) {
                break;
            }
        }
        return now;
    }
}
