package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.pubsub.FanoutLoadGenerator;
import io.synap.bench.pubsub.PubSubDialect;
import io.synap.bench.pubsub.PubSubTopology;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.PersistenceMode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Pub/sub: deliveries per second, and the server's CPU time per delivery. Confined to the measuring thread. */
public final class FanoutBenchmark implements BenchmarkRow {
    private static final int PIPELINE = 16;
    /** Far below the limit at which any of the servers disconnects a subscriber. */
    private static final long AHEAD_BYTES_MAX = 4L << 20;
    /** The time that connections need to warm up. */
    private static final Duration LEAD = Duration.ofMillis(300);

    /** A server and its protocol; Synap is the first. Each has a separate source. */
    public record Side(String name, BenchServerProvider source, PubSubDialect dialect) {}

    /**
     * The parameters of a row.
     *
     * @param title the title of its metrics
     */
    record Spec(String name, String title, PubSubTopology subject, int subscribers) {}

    private final Spec spec;
    private final List<Side> sides;
    private final SampleCollector samples = new SampleCollector();
    private final Map<String, Double> generatorMicros = new HashMap<>();

    FanoutBenchmark(Spec spec, List<Side> sides) {
        this.spec = spec;
        this.sides = List.copyOf(sides);
    }

    @Override
    public String name() {
        return spec.name();
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        List<BenchServerProvider> sources = sides.stream().map(Side::source).toList();
        try (ServersUnderTest serversUnderTest = stage.start(sources, PersistenceMode.NONE, UnaryOperator.identity())) {
            List<BenchServer> servers = serversUnderTest.all();
            for (BenchServer server : stage.turns(0, servers)) {
                Side side = sides.get(servers.indexOf(server));
                stage.say("warming " + side.name());
                var _ = fanout(side, server, stage.warmUp(side.source()));
            }
            for (int round = 0; round < stage.settings().rounds(); round++) {
                for (BenchServer server : stage.turns(round, servers)) {
                    Side side = sides.get(servers.indexOf(server));
                    keep(stage, side, fanout(side, server, stage.settings().steady()));
                }
            }
        }
        return new BenchmarkRowResult.Measured(name(), figures(), List.of(generatorNote()));
    }

    private FanoutLoadGenerator.Outcome fanout(Side side, BenchServer server, Duration measured)
            throws IOException, InterruptedException {
        FanoutLoadGenerator.Plan plan = new FanoutLoadGenerator.Plan(
                spec.subject(), spec.subscribers(), PIPELINE, AHEAD_BYTES_MAX, LEAD, measured);
        return new FanoutLoadGenerator(plan, side.dialect(), server.port(), server::cpuMicros).run();
    }

    private void keep(BenchmarkEnvironment stage, Side side, FanoutLoadGenerator.Outcome outcome) {
        samples.add(side.name(), id("throughput"), outcome.perSecond());
        samples.add(side.name(), id("cpu"), outcome.serverMicros());
        generatorMicros.merge(side.name(), outcome.generatorMicros(), Math::min);
        stage.say(String.format(
                Locale.ROOT,
                "%-6s %,10.0f deliveries/s, %.3f µs CPU; generator %.3f µs CPU; %,d deliveries, all compared",
                side.name(),
                outcome.perSecond(),
                outcome.serverMicros(),
                outcome.generatorMicros(),
                outcome.deliveries()));
    }

    private List<BenchmarkMetric> figures() {
        List<String> peers = sides.stream().skip(1).map(Side::name).toList();
        List<BenchmarkMetric> figures = new ArrayList<>();
        figures.addAll(samples.beside(peers, id("throughput"), spec.title(), "deliveries/s", MetricDirection.HIGHER));
        figures.addAll(samples.beside(peers, id("cpu"), spec.title(), "µs CPU/delivery", MetricDirection.LOWER));
        return figures;
    }

    private String generatorNote() {
        List<String> parts = new ArrayList<>();
        for (Side side : sides) {
            Double micros = generatorMicros.get(side.name());
            if (micros != null) {
                parts.add(String.format(Locale.ROOT, "%s %.3f", side.name(), micros));
            }
        }
        return "1 publisher at pipeline %d; µs of the generator's CPU/delivery: %s"
                .formatted(PIPELINE, String.join(", ", parts));
    }

    private String id(String figure) {
        return "pubsub." + spec.name() + '.' + figure;
    }
}
