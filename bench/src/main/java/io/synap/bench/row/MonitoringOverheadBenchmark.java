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
 * The cost for the whole server of recording GET over HTTP, with storing and folding. Runs on a recorded key and on another
 * one take turns in one process, because two processes differ by more than this cost. Confined to the measuring thread.
 */
public final class MonitoringOverheadBenchmark implements BenchmarkScenario {
    private static final Duration RUN = Duration.ofSeconds(3);
    private static final Duration QUICK_RUN = Duration.ofSeconds(1);

    /** Longer than records wait in the server. It is idle if it uses little CPU in this time. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(1500);

    private static final long IDLE_MICROS = 50_000;
    private static final int POLLS_MAX = 4;

    /** The code that runs once for each batch is compiled late. */
    private static final int WARM_RUNS = 6;

    private static final String DROPPED = "synap_monitor_dropped_records_total{reason=\"overflow\"}";

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        env.assumeInstalled("wrk");
        Duration run = env.settings().quick() ? QUICK_RUN : RUN;
        BenchServer server = env.startOurs(BenchPersistenceMode.EVERYSEC, "monitor.paths=[/api/v1/kv/bench:y*]");
        String recorded = HttpBenchmark.prepare(server, "bench:y");
        String other = HttpBenchmark.prepare(server, "bench:n");
        WrkRunner wrk = new WrkRunner(env.children(), env.settings().clients());
        var _ = wrk.run(other, run);
        var _ = cpuMicros(server, wrk, recorded, run.multipliedBy(env.settings().quick() ? 1 : WARM_RUNS));
        // Records may be dropped while the code is still compiled.
        double dropped = server.metric(DROPPED);
        for (int round = 0; round < env.rounds(); round++) {
            double without = cpuMicros(server, wrk, other, run);
            double with = cpuMicros(server, wrk, recorded, run);
            env.versusRedis("monitor.cpu", "HTTP GET, recorded", "µs CPU/req").add(with);
            env.versusRedis("monitor.cpu-off", "HTTP GET, not recorded", "µs CPU/req")
                    .add(without);
            env.versusRedis("monitor.ratio", "HTTP GET, recorded / not", "×")
                    .unguarded()
                    .add(with / without);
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
        for (int look = 0; look < POLLS_MAX; look++) {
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
