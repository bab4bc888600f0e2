package io.synap.bench.row;

import io.synap.bench.broker.BrokerDestination;
import io.synap.bench.broker.SynapQueueBenchClient;
import io.synap.bench.client.ClientBuildLoader;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.server.BaselineClusterLauncher;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.SynapHome;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** Compares this checkout's Java client with that of another build, in turns on one server. Confined to the measuring thread. */
public record ClientBuildBenchmark(Path baselineHome) {
    private static final long CALLS = 500_000;
    private static final long MESSAGES = 200_000;
    private static final int WARM_UP_ROUNDS = 4;
    private static final String QUEUE = "bench";

    private record Side(String name, ClientBuildLoader.Loads loads) {}

    private interface Sample {
        OperationCost take(ClientBuildLoader.Loads loads) throws IOException, InterruptedException;
    }

    public void kv(BenchmarkEnvironment env) throws IOException, InterruptedException {
        BenchServer server = env.startSynap(BenchPersistenceMode.EVERYSEC);
        long calls = env.settings().count(CALLS);
        compare(env, "SET", loads -> loads.calls(server.httpPort(), /* writes= */ true, calls, server::cpuMicros));
        compare(env, "GET", loads -> loads.calls(server.httpPort(), /* writes= */ false, calls, server::cpuMicros));
    }

    public void worker(BenchmarkEnvironment env) throws IOException, InterruptedException {
        BenchServer server = env.startSynap(BenchPersistenceMode.EVERYSEC);
        int messages = Math.toIntExact(env.settings().count(MESSAGES));
        BrokerDestination queue = new BrokerDestination(new SynapQueueBenchClient(), server.port(), QUEUE).create();
        compare(env, "worker", loads -> {
            queue.fill(messages, BrokerDestination.FILL_BATCH);
            OperationCost cost = loads.drain(server.httpPort(), QUEUE, messages, server::cpuMicros);
            queue.awaitMessageCount(0);
            return cost;
        });
    }

    private void compare(BenchmarkEnvironment env, String title, Sample sample)
            throws IOException, InterruptedException {
        String id = "client." + title.toLowerCase(Locale.ROOT);
        try (ClientBuildLoader own = new ClientBuildLoader(SynapHome.find().orElseThrow());
                ClientBuildLoader baseline = new ClientBuildLoader(baselineHome)) {
            List<Side> sides = List.of(
                    new Side(SynapLauncher.NAME, own.loads()),
                    new Side(BaselineClusterLauncher.NAME, baseline.loads()));
            for (int round = -WARM_UP_ROUNDS; round < env.rounds(); round++) {
                for (Side side : env.inRoundOrder(round, sides, Side::name)) {
                    OperationCost cost = sample.take(side.loads());
                    if (round >= 0) {
                        env.versusPeers(id + ".throughput", title, "ops/s").add(side.name(), cost.perSecond());
                        env.versusPeers(id + ".client", title, "µs client CPU/op")
                                .add(side.name(), cost.generatorMicros());
                        env.printProgress("%-16s %s %,10.0f/s", side.name(), title, cost.perSecond());
                    }
                }
            }
        }
    }
}
