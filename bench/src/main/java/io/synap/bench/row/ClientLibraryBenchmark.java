package io.synap.bench.row;

import io.synap.bench.client.KvClientDriver;
import io.synap.bench.client.LettuceDriver;
import io.synap.bench.client.PipelinedCallLoad;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.PersistenceMode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;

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
    public record Side(String name, KvClientDriver.Opener opener) {}

    private final List<Side> sides;
    private final SampleCollector samples = new SampleCollector();

    ClientLibraryBenchmark(List<Side> sides) {
        this.sides = List.copyOf(sides);
    }

    @Override
    public String name() {
        return "kv";
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        try (ServersUnderTest serversUnderTest =
                stage.start(List.of(stage.ours()), PersistenceMode.EVERYSEC, UnaryOperator.identity())) {
            BenchServer server = serversUnderTest.ours();
            for (Side side : sides) {
                stage.say("warming " + side.name());
                run(stage, side, server, false);
            }
            for (int round = 0; round < stage.settings().rounds(); round++) {
                for (Side side : stage.turns(round, sides, Side::name)) {
                    run(stage, side, server, true);
                }
            }
        }
        return new BenchmarkRowResult.Measured(
                name(),
                figures(),
                List.of(String.format(
                        Locale.ROOT,
                        "%,d calls per figure, at most %,d in flight, %,d keys, values of 64 bytes; one by one: %,d"
                                + " calls; Lettuce %s",
                        stage.settings().count(CALLS),
                        WINDOW,
                        KEYS,
                        SINGLE_CALLS,
                        LettuceDriver.version())));
    }

    private void run(BenchmarkEnvironment stage, Side side, BenchServer server, boolean kept)
            throws IOException, InterruptedException {
        try (KvClientDriver driver = side.opener().open(server.httpPort(), server.port())) {
            long calls = stage.settings().count(CALLS);
            for (boolean writes : new boolean[] {true, false}) {
                PipelinedCallLoad load =
                        new PipelinedCallLoad(new PipelinedCallLoad.Plan(writes, KEYS, WINDOW), driver);
                PipelinedCallLoad.Outcome outcome = load.run(calls, server::cpuMicros);
                if (kept) {
                    keep(stage, side, writes ? "set" : "get", outcome);
                }
            }
            double single =
                    new PipelinedCallLoad(new PipelinedCallLoad.Plan(false, KEYS, 1), driver).oneByOne(SINGLE_CALLS);
            if (kept) {
                samples.add(side.name(), PREFIX + "single.time", single);
                stage.say(String.format(Locale.ROOT, "%-16s one by one %.1f µs", side.name(), single));
            }
        }
    }

    private void keep(BenchmarkEnvironment stage, Side side, String call, PipelinedCallLoad.Outcome outcome) {
        samples.add(side.name(), PREFIX + call + ".throughput", outcome.perSecond());
        samples.add(side.name(), PREFIX + call + ".client", outcome.clientMicros());
        samples.add(side.name(), PREFIX + call + ".server", outcome.serverMicros());
        stage.say(String.format(
                Locale.ROOT,
                "%-16s %s %,10.0f/s, CPU of the client %.2f µs, of the server %.2f µs",
                side.name(),
                call,
                outcome.perSecond(),
                outcome.clientMicros(),
                outcome.serverMicros()));
    }

    private List<BenchmarkMetric> figures() {
        List<String> peers = sides.stream().skip(1).map(Side::name).toList();
        List<BenchmarkMetric> figures = new ArrayList<>();
        for (String call : List.of("set", "get")) {
            String title = call.toUpperCase(Locale.ROOT) + ", pipelined";
            figures.addAll(
                    samples.beside(peers, PREFIX + call + ".throughput", title, "ops/s", MetricDirection.HIGHER));
            figures.addAll(
                    samples.beside(peers, PREFIX + call + ".client", title, "µs client CPU/op", MetricDirection.LOWER));
            figures.addAll(
                    samples.beside(peers, PREFIX + call + ".server", title, "µs server CPU/op", MetricDirection.LOWER));
        }
        figures.addAll(samples.beside(peers, PREFIX + "single.time", "GET, one by one", "µs", MetricDirection.LOWER));
        return figures;
    }
}
