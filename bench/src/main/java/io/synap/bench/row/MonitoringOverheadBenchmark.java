package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.load.WrkRunner;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.PersistenceMode;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * What it costs the whole server to record GET over HTTP, with storing and folding. Runs on a recorded key and on another
 * one take turns in one process, because two processes differ by more than this cost. Confined to the measuring thread.
 */
final class MonitoringOverheadBenchmark implements BenchmarkRow {
    private static final Duration RUN = Duration.ofSeconds(3);
    private static final Duration QUICK_RUN = Duration.ofSeconds(1);

    /** Longer than records wait in the server. It is idle if it uses little CPU in this time. */
    private static final Duration LOOK = Duration.ofMillis(1500);

    private static final long IDLE_MICROS = 50_000;
    private static final int LOOKS_MAX = 4;

    /** The code that runs once for each batch is compiled late. */
    private static final int WARM_RUNS = 6;

    private static final String DROPPED = "synap_monitor_dropped_records_total{reason=\"overflow\"}";

    @Override
    public String name() {
        return "monitor";
    }

    @Override
    public Optional<String> obstacle(BenchmarkEnvironment stage) {
        return stage.ours().startable()
                ? new HttpBenchmark().obstacle(stage)
                : Optional.of("the server is already running");
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        Duration run = stage.settings().quick() ? QUICK_RUN : RUN;
        SampleCollector samples = new SampleCollector();
        try (ServersUnderTest serversUnderTest = stage.start(
                List.of(stage.ours()),
                PersistenceMode.EVERYSEC,
                options -> options.withSettings("monitor.paths=[/api/v1/kv/bench:y*]"))) {
            BenchServer server = serversUnderTest.ours();
            String recorded = HttpBenchmark.prepare(server, "bench:y");
            String other = HttpBenchmark.prepare(server, "bench:n");
            WrkRunner wrk = new WrkRunner(stage.children(), stage.settings().clients());
            var _ = wrk.run(other, run);
            var _ = cpuMicros(
                    server, wrk, recorded, run.multipliedBy(stage.settings().quick() ? 1 : WARM_RUNS));
            // Records may be dropped while the code is still compiled.
            double dropped = server.metric(DROPPED);
            for (int round = 0; round < stage.settings().rounds(); round++) {
                double without = cpuMicros(server, wrk, other, run);
                double with = cpuMicros(server, wrk, recorded, run);

                samples.add(server.name(), "monitor.cpu", with);
                samples.add(server.name(), "monitor.cpu-off", without);
                samples.add(server.name(), "monitor.ratio", with / without);
            }
            if (server.metric("synap_monitor_received_records_total{protocol=\"edge\"}") == 0
                    || server.metric(DROPPED) > dropped) {
                throw new MeasurementException("the server has not recorded all requests");
            }
        }
        return new BenchmarkRowResult.Measured(
                name(),
                List.of(
                        samples.figure("monitor.cpu", "HTTP GET, recorded", "µs CPU/req", MetricDirection.LOWER),
                        samples.figure(
                                "monitor.cpu-off", "HTTP GET, not recorded", "µs CPU/req", MetricDirection.LOWER),
                        samples.unguarded("monitor.ratio", "HTTP GET, recorded / not", "×", MetricDirection.LOWER)),
                List.of());
    }

    private static double cpuMicros(BenchServer server, WrkRunner wrk, String url, Duration run)
            throws IOException, InterruptedException {
        long before = server.cpuMicros();
        long requests = wrk.run(url, run).requests();
        return (double) (cpuWhenIdle(server) - before) / requests;
    }

    /** The last records are stored and folded after the run. Asking the server about them would add to its time. */
    private static long cpuWhenIdle(BenchServer server) throws IOException {
        long now = server.cpuMicros();
        for (int look = 0; look < LOOKS_MAX; look++) {
            long before = now;
            LockSupport.parkNanos(LOOK.toNanos());
            now = server.cpuMicros();
            if (now - before <= IDLE_MICROS) {
                break;
            }
        }
        return now;
    }
}
