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
 * A workload of the performance regression check. It is compared with a reference build, and with other servers
 * ("peers"). An increase of the CPU ratio to a peer over the stored baseline is called drift.
 *
 * @param timeFactor multiplies the {@link MeasurementDurations}, for workloads with slow batches or a long JIT
 *     warm-up
 * @param rivals the peers, with Redis first
 */
record RegressionWorkload(
        String name,
        RegressionServerSetup setup,
        FixedWorkLoadGenerator.Opener load,
        int timeFactor,
        List<BaselinePeer> rivals) {
    private static final int SET_PERCENT = 20;

    /**
     * A peer's catalog name and its load.
     *
     * @param alike whether that load is equivalent to Synap's
     */
    record BaselinePeer(String name, FixedWorkLoadGenerator.Opener load, boolean alike) {
        BaselinePeer(String name, FixedWorkLoadGenerator.Opener load) {
            this(name, load, /* alike= */ true);
        }
    }

    /** The reference for workloads without a Redis equivalent: SET and GET on Redis. */
    private static final BaselinePeer REDIS_KEYS =
            new BaselinePeer(RedisLauncher.NAME, LoadGeneratorFactory.keys(SET_PERCENT), /* alike= */ false);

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

    /**
     * Lowers the maximum drift severity if a peer runs a different load, because a busy machine slows different loads
     * by different factors.
     */
    RegressionVerdict.Rules rules(RegressionVerdict.Rules suiteRules) {
        if (rivals.stream().allMatch(BaselinePeer::alike)) {
            return suiteRules;
        }
        RegressionSeverity driftMax = suiteRules.driftMax().compareTo(RegressionSeverity.WARNING) > 0
                ? RegressionSeverity.WARNING
                : RegressionSeverity.FINE;
        return new RegressionVerdict.Rules(suiteRules.runsMax(), suiteRules.slowdownMax(), driftMax);
    }

    private static RegressionWorkload inMemory(
            String name, FixedWorkLoadGenerator.Opener load, BaselinePeer... rivals) {
        return new RegressionWorkload(name, RegressionServerSetup.MEMORY, load, 1, List.of(rivals));
    }

    private static BaselinePeer redis(FixedWorkLoadGenerator.Opener load) {
        return new BaselinePeer(RedisLauncher.NAME, load);
    }
}
