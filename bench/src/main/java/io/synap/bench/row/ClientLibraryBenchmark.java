package io.synap.bench.row;

import io.synap.bench.client.KvClientDriver;
import io.synap.bench.client.LettuceDriver;
import io.synap.bench.client.PipelinedCallLoad;
import io.synap.bench.client.SynapDriver;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.PersistenceMode;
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
public final class ClientLibraryBenchmark implements BenchmarkRow {
    private static final long CALLS = 2_000_000;
    private static final int KEYS = 100_000;
    private static final int WINDOW = 1_000;
    private static final int SINGLE_CALLS = 20_000;
    private static final String PREFIX = "client.";

    /** A client library; Synap's is the first. */
    private record Side(String name, Function<BenchServer, KvClientDriver> opener) {}

    private static final List<Side> SIDES = List.of(
            new Side(SynapLauncher.NAME, server -> new SynapDriver(server.httpPort())),
            new Side("Lettuce", server -> new LettuceDriver(server.port(), false)),
            new Side("Lettuce flushed", server -> new LettuceDriver(server.port(), true)));

    @Override
    public void measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        BenchServer server = stage.startOurs(PersistenceMode.EVERYSEC);
        for (Side side : SIDES) {
            stage.say("warming %s", side.name());
            run(stage, side, server, false);
        }
        for (int round = 0; round < stage.rounds(); round++) {
            for (Side side : stage.turns(round, SIDES, Side::name)) {
                run(stage, side, server, true);
            }
        }
        stage.note(
                "%,d calls per figure, at most %,d in flight, %,d keys, values of 64 bytes; one by one: %,d"
                        + " calls; Lettuce %s",
                stage.settings().count(CALLS), WINDOW, KEYS, SINGLE_CALLS, LettuceDriver.version());
    }

    private void run(BenchmarkEnvironment stage, Side side, BenchServer server, boolean kept)
            throws IOException, InterruptedException {
        try (KvClientDriver driver = side.opener().apply(server)) {
            long calls = stage.settings().count(CALLS);
            for (boolean writes : new boolean[] {true, false}) {
                PipelinedCallLoad load =
                        new PipelinedCallLoad(new PipelinedCallLoad.Plan(writes, KEYS, WINDOW), driver);
                OperationCost outcome = load.run(calls, server::cpuMicros);
                if (kept) {
                    keep(stage, side, writes ? "set" : "get", outcome);
                }
            }
            double single =
                    new PipelinedCallLoad(new PipelinedCallLoad.Plan(false, KEYS, 1), driver).oneByOne(SINGLE_CALLS);
            if (kept) {
                stage.versusPeers(PREFIX + "single.time", "GET, one by one", "µs")
                        .add(side.name(), single);
                stage.say("%-16s one by one %.1f µs", side.name(), single);
            }
        }
    }

    private void keep(BenchmarkEnvironment stage, Side side, String call, OperationCost cost) {
        String id = PREFIX + call;
        String title = call.toUpperCase(Locale.ROOT) + ", pipelined";
        stage.versusPeers(id + ".throughput", title, "ops/s").add(side.name(), cost.perSecond());
        stage.versusPeers(id + ".client", title, "µs client CPU/op").add(side.name(), cost.generatorMicros());
        stage.versusPeers(id + ".server", title, "µs server CPU/op").add(side.name(), cost.serverMicros());
        stage.say(
                "%-16s %s %,10.0f/s, CPU of the client %.2f µs, of the server %.2f µs",
                side.name(), call, cost.perSecond(), cost.generatorMicros(), cost.serverMicros());
    }
}
