package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.pubsub.FanoutLoadGenerator;
import io.synap.bench.pubsub.PubSubBenchProtocol;
import io.synap.bench.pubsub.PubSubBenchTopology;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Pub/sub: deliveries per second, and the server's CPU time per delivery. Confined to the measuring thread. */
public record FanoutBenchmark(
        String id,
        String title,
        PubSubBenchTopology benchTopology,
        int subscribers,
        List<BenchmarkTarget<PubSubBenchProtocol>> targets)
        implements BenchmarkScenario {
    private static final int PIPELINE = 16;
    /**
     * The maximum subscriber lag. It is far below the limit at which any of the servers disconnects a slow subscriber.
     */
    private static final long LAG_BYTES_MAX = 4L << 20;
    /** The time that connections need to warm up. */
    private static final Duration CONNECTION_WARM_UP = Duration.ofMillis(300);

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.startTargets(targets, BenchPersistenceMode.NONE);
        for (BenchmarkTarget<PubSubBenchProtocol> target : env.targetsInRoundOrder(0, targets)) {
            env.printProgress("warming %s", target.name());
            var _ = fanout(env, target, env.warmUp(target.source()));
        }
        GeneratorCosts generator = new GeneratorCosts();
        for (int round = 0; round < env.rounds(); round++) {
            for (BenchmarkTarget<PubSubBenchProtocol> target : env.targetsInRoundOrder(round, targets)) {
                FanoutLoadGenerator.Outcome outcome =
                        fanout(env, target, env.settings().steady());
                OperationCost cost = outcome.cost();
                String name = target.name();
                env.versusPeers(id + ".throughput", title, "deliveries/s").add(name, cost.perSecond());
                env.versusPeers(id + ".cpu", title, "µs CPU/delivery").add(name, cost.serverMicros());
                generator.add(name, cost.generatorMicros());
                env.printProgress(
                        "%-6s %,10.0f deliveries/s, %.3f µs CPU; generator %.3f µs CPU; %,d deliveries, all compared",
                        name, cost.perSecond(), cost.serverMicros(), cost.generatorMicros(), outcome.deliveries());
            }
        }
        env.note(
                "1 publisher at pipeline %d; µs of the generator's CPU/delivery: %s",
                PIPELINE, generator.describe("%s %.3f", generator::min));
    }

    private FanoutLoadGenerator.Outcome fanout(
            BenchmarkEnvironment env, BenchmarkTarget<PubSubBenchProtocol> target, Duration measured)
            throws IOException, InterruptedException {
        BenchServer server = env.server(target);
        FanoutLoadGenerator.Plan plan = new FanoutLoadGenerator.Plan(
                benchTopology, subscribers, PIPELINE, LAG_BYTES_MAX, CONNECTION_WARM_UP, measured);
        return new FanoutLoadGenerator(plan, target.client(), server.port(), server::cpuMicros).run();
    }
}
