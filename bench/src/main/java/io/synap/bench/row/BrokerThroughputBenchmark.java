package io.synap.bench.row;

import io.synap.bench.broker.BrokerBenchClient;
import io.synap.bench.broker.BrokerDestination;
import io.synap.bench.broker.BrokerLoadGenerator;
import io.synap.bench.harness.BenchSampleCollector;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.HdrHistogram.Histogram;

/**
 * Measures the throughput, publisher confirm latency and server CPU time of a queue or stream on each target (a server
 * with its client). {@link ClusterWriteBenchmark} reuses this for key writes, where publishing a message sets a key.
 * Confined to the measuring thread.
 */
public final class BrokerThroughputBenchmark implements BenchmarkScenario {
    /** Limits how far the publishers may run ahead of the consumers. */
    private static final long BACKLOG_BATCHES_PER_CLIENT = 8L;

    private static final double NANOS_PER_MILLI = 1e6;

    /** The warm-up time of fresh connections before each measurement. */
    static final Duration CONNECTION_WARM_UP = Duration.ofMillis(300);

    /**
     * A load on a queue or a stream.
     *
     * @param title the title of its metrics
     * @param item the unit that is counted, as in {@code msg/s}
     * @param takers the number of consumers
     * @param preload how many messages exist at the start
     */
    public record Spec(
            String title,
            String item,
            BenchPersistenceMode persistence,
            int publishers,
            int takers,
            int batch,
            long preload) {
        public static final Spec QUEUE =
                new Spec("publish, receive, ack", "msg", BenchPersistenceMode.EVERYSEC, 8, 8, 32, 0);
        public static final Spec SYNCED_QUEUE =
                new Spec("publish, receive, ack, fsync always", "msg", BenchPersistenceMode.ALWAYS, 8, 8, 32, 0);
        public static final Spec BULK_APPEND =
                new Spec("append, pipeline 512, everysec", "event", BenchPersistenceMode.EVERYSEC, 2, 0, 512, 0);
        public static final Spec SYNCED_PUBLISH =
                new Spec("publish, fsync always", "msg", BenchPersistenceMode.ALWAYS, 50, 0, 1, 0);
        public static final Spec APPEND =
                new Spec("append, pipeline 16, everysec", "event", BenchPersistenceMode.EVERYSEC, 8, 0, 16, 0);
        public static final Spec READ =
                new Spec("read, batches of 100", "event", BenchPersistenceMode.EVERYSEC, 0, 8, 100, 200_000);
        public static final Spec SET =
                new Spec("quorum SET, pipeline 1", "op", BenchPersistenceMode.EVERYSEC, 50, 0, 1, 0);
        public static final Spec TRANSACTION =
                new Spec("a condition and three writes", "txn", BenchPersistenceMode.EVERYSEC, 50, 0, 1, 0);
    }

    private final Spec spec;

    /** The number of messages that each target must hold, keyed by target name. It is verified after every load. */
    private final Map<String, Long> expectedCounts = new HashMap<>();

    private final String id;
    private final List<BenchmarkTarget<BrokerBenchClient>> targets;
    private final GeneratorCosts generatorCosts = new GeneratorCosts();

    /**
     * Creates the benchmark.
     *
     * @param id the prefix of its metric ids, as {@code SUITE.ROW}
     */
    public BrokerThroughputBenchmark(String id, Spec spec, List<BenchmarkTarget<BrokerBenchClient>> targets) {
        this.id = id;
        this.spec = spec;
        this.targets = targets;
    }

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        List<BenchmarkTarget<BrokerBenchClient>> compared = env.withFsyncPolicy(targets);
        for (BenchmarkTarget<BrokerBenchClient> target : env.targetsInRoundOrder(0, compared)) {
            start(env, target);
            env.printProgress("warming %s", target.name());
            var _ = runLoad(env, target, env.warmUp(target.source()));
        }
        measureRounds(env, compared);
    }

    /** Starts the target's server, and creates and preloads its destination. */
    void start(BenchmarkEnvironment env, BenchmarkTarget<BrokerBenchClient> target)
            throws IOException, InterruptedException {
        env.startTargets(List.of(target), spec.persistence());
        BrokerDestination destination = destination(env, target).create();
        expectedCounts.put(target.name(), spec.preload());
        if (spec.preload() > 0) {
            // Preloads with the read batch size, because Kafka returns only whole batches.
            destination.fill(spec.preload(), spec.batch());
            destination.awaitMessageCount(spec.preload());
        }
    }

    void measureRounds(BenchmarkEnvironment env, List<BenchmarkTarget<BrokerBenchClient>> compared)
            throws IOException, InterruptedException {
        for (int round = 0; round < env.rounds(); round++) {
            for (BenchmarkTarget<BrokerBenchClient> target : env.targetsInRoundOrder(round, compared)) {
                recordOutcome(
                        env, target.name(), runLoad(env, target, env.settings().steady()));
            }
        }
        env.note(
                "%d publishers and %d consumers; µs of the generator's CPU/%s: %s",
                spec.publishers(), spec.takers(), spec.item(), generatorCosts.describe("%s %.2f", generatorCosts::min));
    }

    BrokerDestination destination(BenchmarkEnvironment env, BenchmarkTarget<BrokerBenchClient> target) {
        String name = id.substring(id.indexOf('.') + 1) + '-' + target.id();
        BenchServer server = env.server(target);
        int port = target.client().usesHttpPort() ? server.httpPort() : server.port();
        return new BrokerDestination(target.client(), port, name);
    }

    BrokerLoadGenerator.Outcome runLoad(
            BenchmarkEnvironment env, BenchmarkTarget<BrokerBenchClient> target, Duration measured)
            throws IOException, InterruptedException {
        return runLoad(env, target, spec.publishers(), CONNECTION_WARM_UP, measured);
    }

    BrokerLoadGenerator.Outcome runLoad(
            BenchmarkEnvironment env,
            BenchmarkTarget<BrokerBenchClient> target,
            int publishers,
            Duration warmUp,
            Duration measured)
            throws IOException, InterruptedException {
        BrokerDestination destination = destination(env, target);
        long backlogMax = BACKLOG_BATCHES_PER_CLIENT * spec.batch() * Math.max(publishers, spec.takers());
        BrokerLoadGenerator.Plan plan =
                new BrokerLoadGenerator.Plan(publishers, spec.takers(), spec.batch(), backlogMax, warmUp, measured);
        BrokerLoadGenerator.Outcome outcome = new BrokerLoadGenerator(
                        plan,
                        () -> destination.client().publisher(destination.port(), destination.name()),
                        () -> destination.client().consumer(destination.port(), destination.name(), spec.batch()),
                        env.server(target)::cpuMicros)
                .run();
        // A read-only load removes no events.
        long removed = publishers > 0 ? outcome.consumed() : 0;
        verifyAdded(env, target, outcome.published() - removed);
        return outcome;
    }

    /** Fails unless the target has gained exactly this many messages since the last check. */
    void verifyAdded(BenchmarkEnvironment env, BenchmarkTarget<BrokerBenchClient> target, long added)
            throws IOException, InterruptedException {
        destination(env, target).awaitMessageCount(expectedCounts.merge(target.name(), added, Long::sum));
    }

    BenchSampleCollector throughput(BenchmarkEnvironment env) {
        return env.versusPeers(id + ".throughput", spec.title(), spec.item() + "/s");
    }

    private void recordOutcome(BenchmarkEnvironment env, String name, BrokerLoadGenerator.Outcome outcome) {
        OperationCost cost = outcome.cost();
        throughput(env).add(name, cost.perSecond());
        env.versusPeers(id + ".cpu", spec.title(), "µs CPU/" + spec.item()).add(name, cost.serverMicros());
        generatorCosts.add(name, cost.generatorMicros());
        Histogram confirms = outcome.confirmNanos();
        String confirmLatencyText = "";
        if (confirms.getTotalCount() > 0) {
            String title = spec.batch() == 1 ? "confirm" : "confirm of " + spec.batch();
            double p50 = confirms.getValueAtPercentile(50) / NANOS_PER_MILLI;
            double p99 = confirms.getValueAtPercentile(99) / NANOS_PER_MILLI;
            env.versusPeers(id + ".confirm.p50", title + ", p50", "ms").add(name, p50);
            env.versusPeers(id + ".confirm.p99", title + ", p99", "ms").add(name, p99);
            confirmLatencyText = String.format(Locale.ROOT, ", confirm p99 %.2f ms", p99);
        }
        env.printProgress(
                "%-16s %,9.0f %s/s, %.2f µs CPU%s; generator %.2f µs CPU",
                name, cost.perSecond(), spec.item(), cost.serverMicros(), confirmLatencyText, cost.generatorMicros());
    }
}
