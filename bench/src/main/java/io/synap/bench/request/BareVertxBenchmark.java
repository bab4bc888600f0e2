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

/** Warm requests beside a bare Vert.x handler. Confined to the measuring thread. */
public record BareVertxBenchmark(List<KeyRequest> requests) implements BenchmarkScenario {
    /** The speed of a shared machine changes within seconds, so the turns are short and many. */
    private static final Duration TURN = Duration.ofSeconds(1);

    private static final int TURNS_PER_ROUND = 2;
    private static final Duration WARM_UP = Duration.ofSeconds(10);

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        requests.forEach(request -> request.assumeRunnable(env));
        List<BenchServer> servers =
                env.start(List.of(env.ours(), new BareVertxLauncher(env.children())), BenchPersistenceMode.NONE);
        for (BenchServer server : servers) {
            KeyRequest.storeKey(server);
            for (KeyRequest request : requests) {
                var _ = request.run(env, server, env.settings().quick() ? TURN : WARM_UP.dividedBy(requests.size()));
            }
        }
        for (int turn = 0; turn < env.rounds() * TURNS_PER_ROUND; turn++) {
            for (KeyRequest request : requests) {
                for (BenchServer server : turn % 2 == 0 ? servers : servers.reversed()) {
                    OperationCost cost = request.run(env, server, TURN);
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
