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
 * One connection of each client library to the same server, with many concurrent calls and with blocking ones. Confined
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

    private static final List<Side> SIDES = List.of(
            new Side(SynapLauncher.NAME, server -> new SynapBenchDriver(server.httpPort())),
            new Side("Lettuce", server -> new LettuceBenchDriver(server.port(), false)),
            new Side("Lettuce flushed", server -> new LettuceBenchDriver(server.port(), true)));

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        BenchServer server = env.startOurs(BenchPersistenceMode.EVERYSEC);
        for (Side side : SIDES) {
            env.say("warming %s", side.name());
            run(env, side, server, false);
        }
        for (int round = 0; round < env.rounds(); round++) {
            for (Side side : env.turns(round, SIDES, Side::name)) {
                run(env, side, server, true);
            }
        }
        env.note(
                "%,d calls per figure, at most %,d in flight, %,d keys, values of 64 bytes; one by one: %,d"
                        + " calls; Lettuce %s",
                env.settings().count(CALLS), WINDOW, KEYS, SINGLE_CALLS, LettuceBenchDriver.version());
    }

    private void run(BenchmarkEnvironment env, Side side, BenchServer server, boolean kept)
            throws IOException, InterruptedException {
        try (ClientBenchDriver driver = side.opener().apply(server)) {
            long calls = env.settings().count(CALLS);
            for (boolean writes : new boolean[] {true, false}) {
                PipelinedCallLoad load =
                        new PipelinedCallLoad(new PipelinedCallLoad.Plan(writes, KEYS, WINDOW), driver);
                OperationCost outcome = load.run(calls, server::cpuMicros);
                if (kept) {
                    keep(env, side, writes ? "set" : "get", outcome);
                }
            }
            double single =
                    new PipelinedCallLoad(new PipelinedCallLoad.Plan(false, KEYS, 1), driver).oneByOne(SINGLE_CALLS);
            if (kept) {
                env.versusPeers(PREFIX + "single.time", "GET, sequential", "µs").add(side.name(), single);
                env.say("%-16s one by one %.1f µs", side.name(), single);
            }
        }
    }

    private void keep(BenchmarkEnvironment env, Side side, String call, OperationCost cost) {
        String id = PREFIX + call;
        String title = call.toUpperCase(Locale.ROOT) + ", pipelined";
        env.versusPeers(id + ".throughput", title, "ops/s").add(side.name(), cost.perSecond());
        env.versusPeers(id + ".client", title, "µs client CPU/op").add(side.name(), cost.generatorMicros());
        env.versusPeers(id + ".server", title, "µs server CPU/op").add(side.name(), cost.serverMicros());
        env.say(
                "%-16s %s %,10.0f/s, CPU of the client %.2f µs, of the server %.2f µs",
                side.name(), call, cost.perSecond(), cost.generatorMicros(), cost.serverMicros());
    }
}
