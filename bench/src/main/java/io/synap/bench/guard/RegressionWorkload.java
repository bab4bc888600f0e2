package io.synap.bench.guard;

import io.synap.bench.broker.KeyWriteBenchClient;
import io.synap.bench.broker.KvBenchConnection;
import io.synap.bench.broker.RedisListBenchClient;
import io.synap.bench.broker.SynapQueueBenchClient;
import io.synap.bench.pubsub.NatsPubSubProtocol;
import io.synap.bench.pubsub.RespPubSubProtocol;
import io.synap.bench.server.RedisLauncher;
import java.util.List;

/**
 * A workload of the regression guard.
 *
 * @param timeFactor by how much the times of a {@link MeasurementDurations} are multiplied, for long slices or much code to compile
 * @param rivals the servers for the baseline; Redis is the first
 */
record RegressionWorkload(
        String name,
        RegressionServerSetup setup,
        FixedWorkLoadGenerator.Opener load,
        int timeFactor,
        List<BaselinePeer> rivals) {
    private static final int SET_PERCENT = 20;

    /**
     * A peer by its name in the catalogue, and its load.
     *
     * @param alike whether its load is the counterpart of the family's
     */
    record BaselinePeer(String name, FixedWorkLoadGenerator.Opener load, boolean alike) {
        BaselinePeer(String name, FixedWorkLoadGenerator.Opener load) {
            this(name, load, true);
        }
    }

    /** Where Redis has no counterpart of a load, its SET and GET are the unit. */
    private static final BaselinePeer REDIS_KEYS =
            new BaselinePeer(RedisLauncher.NAME, LoadGeneratorFactory.keys(SET_PERCENT), false);

    static final List<RegressionWorkload> ALL = List.of(
            inMemory("kv", LoadGeneratorFactory.keys(SET_PERCENT), redis(LoadGeneratorFactory.keys(SET_PERCENT))),
            inMemory(
                    "queue",
                    LoadGeneratorFactory.queue(new SynapQueueBenchClient()),
                    redis(LoadGeneratorFactory.queue(new RedisListBenchClient()))),
            inMemory("stream", LoadGeneratorFactory::stream, redis(LoadGeneratorFactory::stream)),
            inMemory(
                    "pubsub",
                    LoadGeneratorFactory.fanout(new RespPubSubProtocol()),
                    redis(LoadGeneratorFactory.fanout(new RespPubSubProtocol())),
                    new BaselinePeer("nats", LoadGeneratorFactory.fanout(new NatsPubSubProtocol()))),
            inMemory("http", LoadGeneratorFactory::http, REDIS_KEYS),
            inMemory("ws", LoadGeneratorFactory::webSocket, REDIS_KEYS),
            new RegressionWorkload(
                    "logs",
                    RegressionServerSetup.MEMORY,
                    LogIngestLoad.until("synap_logs_processed_lines_total"),
                    2,
                    List.of(REDIS_KEYS)),
            new RegressionWorkload(
                    "persistence",
                    RegressionServerSetup.DURABLE,
                    LoadGeneratorFactory.keys(100),
                    1,
                    List.of(redis(LoadGeneratorFactory.keys(100)))),
            new RegressionWorkload(
                    "cluster",
                    RegressionServerSetup.CLUSTER,
                    LoadGeneratorFactory.writes(new KeyWriteBenchClient(KvBenchConnection.Protocol.RESP)),
                    3,
                    List.of(
                            redis(LoadGeneratorFactory.writes(
                                    new KeyWriteBenchClient(KvBenchConnection.Protocol.RESP))),
                            new BaselinePeer(
                                    "etcd",
                                    LoadGeneratorFactory.writes(
                                            new KeyWriteBenchClient(KvBenchConnection.Protocol.ETCD))))));

    /** A busy machine slows different loads by different factors, so their ratio counts less than that of equal loads. */
    RegressionVerdict.Rules rules(RegressionVerdict.Rules ofSuite) {
        if (rivals.stream().allMatch(BaselinePeer::alike)) {
            return ofSuite;
        }
        RegressionSeverity driftMax = ofSuite.driftMax().compareTo(RegressionSeverity.WARNING) > 0
                ? RegressionSeverity.WARNING
                : RegressionSeverity.FINE;
        return new RegressionVerdict.Rules(ofSuite.runsMax(), ofSuite.slowdownMax(), driftMax);
    }

    private static RegressionWorkload inMemory(
            String name, FixedWorkLoadGenerator.Opener load, BaselinePeer... rivals) {
        return new RegressionWorkload(name, RegressionServerSetup.MEMORY, load, 1, List.of(rivals));
    }

    private static BaselinePeer redis(FixedWorkLoadGenerator.Opener load) {
        return new BaselinePeer(RedisLauncher.NAME, load);
    }
}
