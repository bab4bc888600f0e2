package io.synap.bench.row;

import io.synap.bench.client.ClientBenchDriver;
import io.synap.bench.client.LettuceBenchDriver;
import io.synap.bench.client.PipelinedCallLoad;
import io.synap.bench.client.SynapBenchDriver;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/**
 * Compares client libraries with one connection each to the same server, using pipelined and blocking calls. Confined
 * to the measuring thread.
 */
public final class ClientLibraryBenchmark implements BenchmarkScenario {
    private static final long CALLS = 2_000_000;
    private static final int KEYS = 100_000;
    private static final int WINDOW = 1_000;
    private static final int SINGLE_CALLS = 20_000;
    private static final String PREFIX = "client.";

    /** A client library; Synap's is the first. */
    private record Side(String name, Function<BenchServer, ClientBenchDriver> opener) {}

    private static final List<Side> LIBRARIES = List.of(
            new Side(SynapLauncher.NAME, server -> new SynapBenchDriver(server.httpPort())),
            new Side("Lettuce", server -> new LettuceBenchDriver(server.port(), /* flushedByCaller= */ false)),
            new Side("Lettuce flushed", server -> new LettuceBenchDriver(server.port(), /* flushedByCaller= */ true)));

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        BenchServer server = env.startSynap(BenchPersistenceMode.EVERYSEC);
        for (Side library : LIBRARIES) {
            env.printProgress("warming %s", library.name());
            run(env, library, server, /* isRecorded= */ false);
        }
        for (int round = 0; round < env.rounds(); round++) {
            for (Side library : env.inRoundOrder(round, LIBRARIES, Side::name)) {
                run(env, library, server, /* isRecorded= */ true);
            }
        }
        env.note(
                "%,d calls per figure, at most %,d in flight, %,d keys, values of 64 bytes; one by one: %,d"
                        + " calls; Lettuce %s",
                env.settings().count(CALLS), WINDOW, KEYS, SINGLE_CALLS, LettuceBenchDriver.version());
    }

    private void run(BenchmarkEnvironment env, Side library, BenchServer server, boolean isRecorded)
            throws IOException, InterruptedException {
        try (ClientBenchDriver driver = library.opener().apply(server)) {
            long calls = env.settings().count(CALLS);
            for (boolean writes : new boolean[] {true, false}) {
                PipelinedCallLoad load =
                        new PipelinedCallLoad(new PipelinedCallLoad.Plan(writes, KEYS, WINDOW), driver);
                OperationCost outcome = load.run(calls, server::cpuMicros);
                if (isRecorded) {
                    recordCost(env, library, writes ? "set" : "get", outcome);
                }
            }
            double sequentialMicros = new PipelinedCallLoad(
                            new PipelinedCallLoad.Plan(/* writes= */ false, KEYS, 1), driver)
                    .medianSequentialMicros(SINGLE_CALLS);
            if (isRecorded) {
                env.versusPeers(PREFIX + "single.time", "GET, sequential", "µs").add(library.name(), sequentialMicros);
                env.printProgress("%-16s one by one %.1f µs", library.name(), sequentialMicros);
            }
        }
    }

    private void recordCost(BenchmarkEnvironment env, Side library, String call, OperationCost cost) {
        String id = PREFIX + call;
        String title = call.toUpperCase(Locale.ROOT) + ", pipelined";
        env.versusPeers(id + ".throughput", title, "ops/s").add(library.name(), cost.perSecond());
        env.versusPeers(id + ".client", title, "µs client CPU/op").add(library.name(), cost.generatorMicros());
        env.versusPeers(id + ".server", title, "µs server CPU/op").add(library.name(), cost.serverMicros());
        env.printProgress(
                "%-16s %s %,10.0f/s, CPU of the client %.2f µs, of the server %.2f µs",
                library.name(), call, cost.perSecond(), cost.generatorMicros(), cost.serverMicros());
    }
}
