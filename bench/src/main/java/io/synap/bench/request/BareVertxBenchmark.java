package io.synap.bench.request;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.server.BareVertxLauncher;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Compares request throughput and CPU time of a warmed-up Synap with those of a bare Vert.x handler. Confined to the
 * measuring thread.
 */
public record BareVertxBenchmark(List<KeyRequest> requests) implements BenchmarkScenario {
    /** The speed of a shared machine changes within seconds, so the servers alternate in many short slices. */
    private static final Duration SLICE = Duration.ofSeconds(1);

    private static final int SLICES_PER_ROUND = 2;
    private static final Duration WARM_UP = Duration.ofSeconds(10);

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        requests.forEach(request -> request.assumeRunnable(env));
        List<BenchServer> servers =
                env.start(List.of(env.synap(), new BareVertxLauncher(env.children())), BenchPersistenceMode.NONE);
        for (BenchServer server : servers) {
            KeyRequest.storeKey(server);
            for (KeyRequest request : requests) {
                var _ = request.run(env, server, env.settings().quick() ? SLICE : WARM_UP.dividedBy(requests.size()));
            }
        }
        for (int slice = 0; slice < env.rounds() * SLICES_PER_ROUND; slice++) {
            for (KeyRequest request : requests) {
                for (BenchServer server : slice % 2 == 0 ? servers : servers.reversed()) {
                    OperationCost cost = request.run(env, server, SLICE);
                    env.versusPeers(request.id + ".requests", request.title, "req/s")
                            .add(server.name(), cost.perSecond());
                    env.versusPeers(request.id + ".cpu", request.title, "µs CPU/req")
                            .add(server.name(), cost.serverMicros());
                }
            }
        }
        env.note(
                "%d connections, turns of one second, no persistence",
                env.settings().clients());
    }
}
