package io.synap.bench.guard;

import io.synap.bench.broker.KeyClient;
import io.synap.bench.broker.RedisListClient;
import io.synap.bench.broker.SynapQueueClient;
import io.synap.bench.pubsub.NatsDialect;
import io.synap.bench.pubsub.RespDialect;
import io.synap.bench.server.RedisSource;
import java.util.List;

/**
 * A workload of the regression guard.
 *
 * @param timeFactor by how much the times of a {@link Pace} are multiplied, for long slices or much code to compile
 * @param rivals the servers for the baseline; Redis is the first
 */
record Family(String name, Setup setup, Load.Opener load, int patience, List<Rival> rivals) {
    private static final int SET_PERCENT = 20;

    /**
     * A peer by its name in the catalogue, and its load.
     *
     * @param alike whether its load is the counterpart of the family's
     */
    record Rival(String name, Load.Opener load, boolean alike) {
        Rival(String name, Load.Opener load) {
            this(name, load, true);
        }
    }

    /** Where Redis has no counterpart of a load, its SET and GET are the unit. */
    private static final Rival REDIS_KEYS = new Rival(RedisSource.NAME, Loads.keys(SET_PERCENT), false);

    static final List<Family> ALL = List.of(
            inMemory("kv", Loads.keys(SET_PERCENT), redis(Loads.keys(SET_PERCENT))),
            inMemory("queue", Loads.queue(new SynapQueueClient()), redis(Loads.queue(new RedisListClient()))),
            inMemory("stream", Loads::stream, redis(Loads::stream)),
            inMemory(
                    "pubsub",
                    Loads.fanout(new RespDialect()),
                    redis(Loads.fanout(new RespDialect())),
                    new Rival("nats", Loads.fanout(new NatsDialect()))),
            inMemory("http", Loads::http, REDIS_KEYS),
            inMemory("ws", Loads::webSocket, REDIS_KEYS),
            new Family("logs", Setup.MEMORY, LogLoad.until("synap_logs_processed_lines_total"), 2, List.of(REDIS_KEYS)),
            new Family("persistence", Setup.DURABLE, Loads.keys(100), 1, List.of(redis(Loads.keys(100)))),
            new Family(
                    "cluster",
                    Setup.CLUSTER,
                    Loads.writes(KeyClient.resp()),
                    3,
                    List.of(redis(Loads.writes(KeyClient.resp())), new Rival("etcd", Loads.writes(KeyClient.etcd())))));

    /** A busy machine slows different loads by different factors, so their ratio counts less than that of equal loads. */
    Verdict.Rules rules(Verdict.Rules ofSuite) {
        if (rivals.stream().allMatch(Rival::alike)) {
            return ofSuite;
        }
        Severity driftMax = ofSuite.driftMax().compareTo(Severity.WARNING) > 0 ? Severity.WARNING : Severity.FINE;
        return new Verdict.Rules(ofSuite.runsMax(), ofSuite.slowdownMax(), driftMax);
    }

    private static Family inMemory(String name, Load.Opener load, Rival... rivals) {
        return new Family(name, Setup.MEMORY, load, 1, List.of(rivals));
    }

    private static Rival redis(Load.Opener load) {
        return new Rival(RedisSource.NAME, load);
    }
}
