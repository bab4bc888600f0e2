package io.synap.bench.request;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.time.Duration;

/**
 * Compares the first five seconds of load after startup with the same process after JIT warm-up. Confined to the
 * measuring thread.
 */
public record FirstSecondsBenchmark(KeyRequest request) implements BenchmarkScenario {
    private static final Duration COLD_WINDOW = Duration.ofSeconds(5);
    private static final Duration WARM_UP = Duration.ofSeconds(6);
    private static final Duration WARM_WINDOW = Duration.ofSeconds(3);
    private static final Duration QUICK = Duration.ofSeconds(1);

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        request.assumeRunnable(env);
        boolean quick = env.settings().quick();
        for (int round = 0; round < env.rounds(); round++) {
            BenchServer server = env.startSynap(BenchPersistenceMode.EVERYSEC);
            KeyRequest.storeKey(server);
            OperationCost first = request.run(env, server, quick ? QUICK : COLD_WINDOW);
            var _ = request.run(env, server, quick ? QUICK : WARM_UP);
            OperationCost warm = request.run(env, server, quick ? QUICK : WARM_WINDOW);
            env.stopAll();
            add(env, "first", "first 5 s", first);
            add(env, "warm", "after 11 s", warm);
            env.synapMetric(request.id + ".first.share", request.title + ", first 5 s", "% of warm")
                    .higherIsBetter()
                    .unguarded()
                    .add(100 * first.perSecond() / warm.perSecond());
        }
        env.note("a start for each round, fsync each second; the CPU time includes the JIT compilers");
    }

    private void add(BenchmarkEnvironment env, String phase, String phaseLabel, OperationCost cost) {
        String id = request.id + '.' + phase;
        String title = request.title + ", " + phaseLabel;
        env.synapMetric(id + ".requests", title, "req/s").unguarded().add(cost.perSecond());
        env.synapMetric(id + ".cpu", title, "µs CPU/req").unguarded().add(cost.serverMicros());
    }
}
