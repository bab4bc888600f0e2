package io.synap.bench.row;

import io.synap.bench.broker.BrokerLoadGenerator;
import io.synap.bench.broker.ConnectionPool;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.PersistenceMode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.HdrHistogram.Histogram;

/** Queues or streams: throughput, latency of confirms, and the server's CPU time. Confined to the measuring thread. */
final class BrokerThroughputBenchmark implements BenchmarkRow {
    private static final double NANOS_PER_MILLI = 1e6;
    private static final int FILL_CONNECTIONS = 4;
    /** The time that connections need to warm up. */
    private static final Duration LEAD = Duration.ofMillis(300);
    /**
     * The parameters of a row.
     *
     * @param group the first part of the ids of its metrics
     * @param title the title of its metrics
     * @param item the unit that is counted, as in {@code msg/s}
     * @param preload how many messages exist at the start
     */
    record Spec(
            String group,
            String name,
            PersistenceMode persistence,
            String title,
            String item,
            int publishers,
            int takers,
            int batch,
            long preload) {}

    private final Spec spec;
    private final List<BenchmarkTarget> entrants;
    private final SampleCollector samples = new SampleCollector();
    private final Map<String, Long> held = new HashMap<>();
    private final Map<String, Double> generatorMicros = new HashMap<>();

    BrokerThroughputBenchmark(Spec spec, List<BenchmarkTarget> entrants) {
        this.spec = spec;
        this.entrants = entrants;
    }

    @Override
    public String name() {
        return spec.name();
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        try (ServersUnderTest serversUnderTest =
                stage.start(BenchmarkTarget.sources(entrants), spec.persistence(), UnaryOperator.identity())) {
            List<BenchmarkTarget.Running> running = BenchmarkTarget.running(entrants, serversUnderTest);
            Duration measured = stage.settings().steady();
            for (BenchmarkTarget.Running one :
                    stage.turns(0, running, each -> each.server().name())) {
                one.client().create(one.server().port(), one.object(spec.name()));
                preload(one);
                stage.say("warming " + one.name());
                var _ = flow(
                        one, stage.warmUp(entrants.get(running.indexOf(one)).source()));
            }
            for (int round = 0; round < stage.settings().rounds(); round++) {
                for (BenchmarkTarget.Running one :
                        stage.turns(round, running, each -> each.server().name())) {
                    keep(stage, one, flow(one, measured));
                }
            }
        }
        return new BenchmarkRowResult.Measured(name(), figures(), List.of(generatorNote()));
    }

    private void preload(BenchmarkTarget.Running one) throws IOException, InterruptedException {
        held.put(one.name(), spec.preload());
        if (spec.preload() > 0) {
            String object = one.object(spec.name());
            int port = one.server().port();
            // In batches of the size that is read, because Kafka returns only whole batches.
            try (ConnectionPool connectionPool = ConnectionPool.of(
                    FILL_CONNECTIONS,
                    0,
                    spec.batch(),
                    () -> one.client().publisher(port, object),
                    () -> one.client().taker(port, object, spec.batch()))) {
                var _ = connectionPool.publish(spec.preload());
            }
            one.requireHeld(object, spec.preload());
        }
    }

    private BrokerLoadGenerator.Outcome flow(BenchmarkTarget.Running one, Duration measured)
            throws IOException, InterruptedException {
        String object = one.object(spec.name());
        int port = one.server().port();
        long backlogMax = 8L * spec.batch() * Math.max(spec.publishers(), spec.takers());
        BrokerLoadGenerator.Plan plan = new BrokerLoadGenerator.Plan(
                spec.publishers(), spec.takers(), spec.batch(), backlogMax, LEAD, measured);
        BrokerLoadGenerator.Outcome outcome = new BrokerLoadGenerator(
                        plan,
                        () -> one.client().publisher(port, object),
                        () -> one.client().taker(port, object, spec.batch()),
                        one.server()::cpuMicros)
                .run();
        // Events that are only read stay.
        long removed = spec.publishers() > 0 ? outcome.taken() : 0;
        held.merge(one.name(), outcome.published() - removed, Long::sum);
        one.requireHeld(object, held.getOrDefault(one.name(), 0L));
        return outcome;
    }

    private void keep(BenchmarkEnvironment stage, BenchmarkTarget.Running one, BrokerLoadGenerator.Outcome outcome) {
        samples.add(one.name(), id("throughput"), outcome.perSecond());
        samples.add(one.name(), id("cpu"), outcome.serverMicros());
        generatorMicros.merge(one.name(), outcome.generatorMicros(), Math::min);
        Histogram confirms = outcome.confirmNanos();
        String confirmed = "";
        if (confirms.getTotalCount() > 0) {
            double p99 = confirms.getValueAtPercentile(99) / NANOS_PER_MILLI;
            confirmed = String.format(Locale.ROOT, ", confirm p99 %.2f ms", p99);
            samples.add(one.name(), id("confirm.p50"), confirms.getValueAtPercentile(50) / NANOS_PER_MILLI);
            samples.add(one.name(), id("confirm.p99"), p99);
        }
        stage.say(String.format(
                Locale.ROOT,
                "%-16s %,9.0f %s/s, %.2f µs CPU%s; generator %.2f µs CPU",
                one.name(),
                outcome.perSecond(),
                spec.item(),
                outcome.serverMicros(),
                confirmed,
                outcome.generatorMicros()));
    }

    private List<BenchmarkMetric> figures() {
        List<String> peers = BenchmarkTarget.peers(entrants);
        String confirm = spec.batch() == 1 ? "confirm" : "confirm of " + spec.batch();
        List<BenchmarkMetric> figures = new ArrayList<>();
        figures.addAll(
                samples.beside(peers, id("throughput"), spec.title(), spec.item() + "/s", MetricDirection.HIGHER));
        figures.addAll(samples.beside(peers, id("cpu"), spec.title(), "µs CPU/" + spec.item(), MetricDirection.LOWER));
        if (spec.publishers() > 0) {
            figures.addAll(samples.beside(peers, id("confirm.p50"), confirm + ", p50", "ms", MetricDirection.LOWER));
            figures.addAll(samples.beside(peers, id("confirm.p99"), confirm + ", p99", "ms", MetricDirection.LOWER));
        }
        return figures;
    }

    private String generatorNote() {
        List<String> parts = new ArrayList<>();
        for (BenchmarkTarget benchmarkTarget : entrants) {
            Double micros = generatorMicros.get(benchmarkTarget.name());
            if (micros != null) {
                parts.add(String.format(Locale.ROOT, "%s %.2f", benchmarkTarget.name(), micros));
            }
        }
        return "%d publishers and %d takers; µs of the generator's CPU/%s: %s"
                .formatted(spec.publishers(), spec.takers(), spec.item(), String.join(", ", parts));
    }

    private String id(String figure) {
        return spec.group() + '.' + spec.name() + '.' + figure;
    }
}
