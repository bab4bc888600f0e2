package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.pubsub.FanoutLoadGenerator;
import io.synap.bench.pubsub.PubSubDialect;
import io.synap.bench.pubsub.PubSubTopology;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.PersistenceMode;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Pub/sub: deliveries per second, and the server's CPU time per delivery. Confined to the measuring thread. */
public record FanoutBenchmark(
        String id, String title, PubSubTopology subject, int subscribers, List<BenchmarkTarget<PubSubDialect>> targets)
        implements BenchmarkRow {
    private static final int PIPELINE = 16;
    /** Far below the limit at which any of the servers disconnects a subscriber. */
    private static final long AHEAD_BYTES_MAX = 4L << 20;
    /** The time that connections need to warm up. */
    private static final Duration LEAD = Duration.ofMillis(300);

    @Override
    public void measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        stage.startTargets(targets, PersistenceMode.NONE);
        for (BenchmarkTarget<PubSubDialect> target : stage.targetTurns(0, targets)) {
            stage.say("warming %s", target.name());
            var _ = fanout(stage, target, stage.warmUp(target.source()));
        }
        GeneratorCosts generator = new GeneratorCosts();
        for (int round = 0; round < stage.rounds(); round++) {
            for (BenchmarkTarget<PubSubDialect> target : stage.targetTurns(round, targets)) {
                FanoutLoadGenerator.Outcome outcome =
                        fanout(stage, target, stage.settings().steady());
                OperationCost cost = outcome.cost();
                String name = target.name();
                stage.versusPeers(id + ".throughput", title, "deliveries/s").add(name, cost.perSecond());
                stage.versusPeers(id + ".cpu", title, "µs CPU/delivery").add(name, cost.serverMicros());
                generator.add(name, cost.generatorMicros());
                stage.say(
                        "%-6s %,10.0f deliveries/s, %.3f µs CPU; generator %.3f µs CPU; %,d deliveries, all compared",
                        name, cost.perSecond(), cost.serverMicros(), cost.generatorMicros(), outcome.deliveries());
            }
        }
        stage.note(
                "1 publisher at pipeline %d; µs of the generator's CPU/delivery: %s",
                PIPELINE, generator.describe("%s %.3f", generator::least));
    }

    private FanoutLoadGenerator.Outcome fanout(
            BenchmarkEnvironment stage, BenchmarkTarget<PubSubDialect> target, Duration measured)
            throws IOException, InterruptedException {
        BenchServer server = stage.server(target);
        FanoutLoadGenerator.Plan plan =
                new FanoutLoadGenerator.Plan(subject, subscribers, PIPELINE, AHEAD_BYTES_MAX, LEAD, measured);
        return new FanoutLoadGenerator(plan, target.client(), server.port(), server::cpuMicros).run();
    }
}
