package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.pubsub.PubSubTopology;
import io.synap.bench.server.PersistenceMode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** All rows, in the order of measurement. Thread-safe, no state. */
public final class BenchmarkCatalogue {

    private static final int QUEUE_CONNECTIONS = 8;
    private static final int QUEUE_BATCH = 32;
    private static final int WAITING_PUBLISHERS = 50;
    private static final int STREAM_CONNECTIONS = 8;
    private static final int APPEND_BATCH = 16;
    private static final int READ_BATCH = 100;
    private static final long READ_EVENTS = 200_000;

    private static final int FANOUT = 10;
    private static final int PATTERNS = 1_000;
    private static final int CHANNELS = 10_000;

    private BenchmarkCatalogue() {}

    /** The rows of {@code bench kv}; the first store is Synap. */
    public static Map<String, BenchmarkRow> keys(List<KvStoresBenchmark.Side> stores) {
        Map<String, BenchmarkRow> rows = byName(List.of(
                plain("p64", 64),
                plain("p16", 16),
                plain("p1", 1),
                new ThroughputBenchmark(
                        "aof",
                        PersistenceMode.EVERYSEC,
                        List.of(new ThroughputBenchmark.Work("SET", 16), new ThroughputBenchmark.Work("SET", 64))),
                new ThroughputBenchmark(
                        "always", PersistenceMode.ALWAYS, List.of(new ThroughputBenchmark.Work("SET", 1))),
                new KeyMemoryBenchmark(),
                new KvStoresBenchmark(stores),
                LatencyBenchmark.KEYS));
        return withRowsOf(rows, List.of(http(), size(), collections()));
    }

    /** The rows of {@code bench size}. */
    public static Map<String, BenchmarkRow> size() {
        return byName(List.of(new KeyspaceGrowthBenchmark(), new RestartBenchmark(), new SnapshotLatencyBenchmark()));
    }

    /** The rows of {@code bench collections}. */
    public static Map<String, BenchmarkRow> collections() {
        return byName(List.of(new CollectionsBenchmark()));
    }

    /** The rows of {@code bench queue}; the first target is Synap. */
    public static Map<String, BenchmarkRow> queue(List<BenchmarkTarget> entrants) {
        List<BenchmarkTarget> synced =
                entrants.stream().filter(BenchmarkTarget::syncs).toList();
        return byName(List.of(
                new BrokerThroughputBenchmark(
                        new BrokerThroughputBenchmark.Spec(
                                "queue",
                                "everysec",
                                PersistenceMode.EVERYSEC,
                                "publish, receive, ack",
                                "msg",
                                QUEUE_CONNECTIONS,
                                QUEUE_CONNECTIONS,
                                QUEUE_BATCH,
                                0),
                        entrants),
                new BrokerThroughputBenchmark(
                        new BrokerThroughputBenchmark.Spec(
                                "queue",
                                "always",
                                PersistenceMode.ALWAYS,
                                "publish, always",
                                "msg",
                                WAITING_PUBLISHERS,
                                0,
                                1,
                                0),
                        synced),
                new MessageMemoryBenchmark("queue", "messages", entrants),
                new QueueDepthBenchmark(entrants.getFirst())));
    }

    /** The rows of {@code bench stream}; the first target is Synap. */
    public static Map<String, BenchmarkRow> stream(List<BenchmarkTarget> entrants) {
        return byName(List.of(
                new BrokerThroughputBenchmark(
                        new BrokerThroughputBenchmark.Spec(
                                "stream",
                                "append",
                                PersistenceMode.EVERYSEC,
                                "append, pipeline 16, everysec",
                                "event",
                                STREAM_CONNECTIONS,
                                0,
                                APPEND_BATCH,
                                0),
                        entrants),
                new BrokerThroughputBenchmark(
                        new BrokerThroughputBenchmark.Spec(
                                "stream",
                                "read",
                                PersistenceMode.EVERYSEC,
                                "read, batches of 100",
                                "event",
                                0,
                                STREAM_CONNECTIONS,
                                READ_BATCH,
                                READ_EVENTS),
                        entrants),
                new MessageMemoryBenchmark("stream", "events", entrants),
                LatencyBenchmark.STREAMS));
    }

    /** The rows of {@code bench pubsub}; the first side is Synap. */
    public static Map<String, BenchmarkRow> pubsub(List<FanoutBenchmark.Side> sides) {
        return byName(List.of(
                new FanoutBenchmark(
                        new FanoutBenchmark.Spec("resp-1", "1 subscriber", PubSubTopology.oneChannel(), 1), sides),
                new FanoutBenchmark(
                        new FanoutBenchmark.Spec(
                                "resp-10", FANOUT + " subscribers", PubSubTopology.oneChannel(), FANOUT),
                        sides),
                new FanoutBenchmark(
                        new FanoutBenchmark.Spec(
                                "patterns",
                                FANOUT + " subscribers, 1 of 1,000 patterns matches",
                                PubSubTopology.patterns(PATTERNS),
                                FANOUT),
                        sides),
                new FanoutBenchmark(
                        new FanoutBenchmark.Spec(
                                "many-channels",
                                "10,000 channels on a connection",
                                PubSubTopology.channels(CHANNELS),
                                1),
                        sides)));
    }

    /** The rows of {@code bench http}. */
    public static Map<String, BenchmarkRow> http() {
        return byName(List.of(new HttpBenchmark(), LatencyBenchmark.HTTP, new MonitoringOverheadBenchmark()));
    }

    /** The rows of {@code bench logs}. */
    public static Map<String, BenchmarkRow> logs() {
        return byName(List.of(
                new ApiBenchmark("lines", LogVolumeBenchmark::measure),
                new ApiBenchmark("tail", LiveTailBenchmark::measure),
                new ApiBenchmark("files", ApiBenchmarkScripts::files),
                new PatternMiningBenchmark(),
                new ApiBenchmark("requests", ApiBenchmarkScripts::requests),
                new ApiBenchmark("jobs", ApiBenchmarkScripts::jobs)));
    }

    /** The rows of {@code bench features}. */
    public static Map<String, BenchmarkRow> features() {
        List<BenchmarkRow> rows = new ArrayList<>(FeatureOverheadBenchmark.ALL);
        rows.add(new ApiBenchmark("lists", ApiBenchmarkScripts::lists));
        rows.add(new IdleServerBenchmark("features", true));
        return byName(rows);
    }

    /** The rows of {@code bench ws}. */
    public static Map<String, BenchmarkRow> webSocket() {
        return byName(List.of(new RoomFanoutBenchmark(), new IdleWebSocketBenchmark(), new WebSocketQueueBenchmark()));
    }

    /** The rows of {@code bench client}; the first side is Synap's client. */
    public static Map<String, BenchmarkRow> client(List<ClientLibraryBenchmark.Side> sides) {
        return byName(List.of(new ClientLibraryBenchmark(sides), new QueueWorkerBenchmark()));
    }

    /** The rows of {@code bench scaling}. */
    public static Map<String, BenchmarkRow> scaling() {
        return byName(List.of(new MemorySizingBenchmark(), new IdleClusterBenchmark()));
    }

    /** The rows of {@code bench replica}. */
    public static Map<String, BenchmarkRow> replica() {
        return withRowsOf(
                byName(List.of(new ReplicationLagBenchmark(), new ReplicationOverheadBenchmark())), List.of(sync()));
    }

    /** The rows of {@code bench sync}. */
    public static Map<String, BenchmarkRow> sync() {
        return byName(List.of(new FullSyncBenchmark(), new SlowReplicaBenchmark()));
    }

    /** The rows of {@code bench cluster}; the first target of each list is Synap. */
    public static Map<String, BenchmarkRow> cluster(List<BenchmarkTarget> keys, List<BenchmarkTarget> queues) {
        return byName(List.of(
                new BrokerThroughputBenchmark(
                        new BrokerThroughputBenchmark.Spec(
                                "cluster",
                                "set",
                                PersistenceMode.EVERYSEC,
                                "SET, one at a time",
                                "op",
                                WAITING_PUBLISHERS,
                                0,
                                1,
                                0),
                        keys),
                new BrokerThroughputBenchmark(
                        new BrokerThroughputBenchmark.Spec(
                                "cluster",
                                "queue",
                                PersistenceMode.EVERYSEC,
                                "publish, receive, ack",
                                "msg",
                                QUEUE_CONNECTIONS,
                                QUEUE_CONNECTIONS,
                                QUEUE_BATCH,
                                0),
                        queues),
                new ClusterKvBenchmark(),
                new IdleServerBenchmark("cluster", false)));
    }

    /** Adds the rows of other suites whose names are free. */
    private static Map<String, BenchmarkRow> withRowsOf(
            Map<String, BenchmarkRow> rows, List<Map<String, BenchmarkRow>> suites) {
        suites.forEach(suite -> suite.forEach((name, row) -> rows.putIfAbsent(name, new OptInBenchmark(row))));
        return rows;
    }

    private static Map<String, BenchmarkRow> byName(List<BenchmarkRow> rows) {
        Map<String, BenchmarkRow> map = new LinkedHashMap<>();
        rows.forEach(row -> map.put(row.name(), row));
        return map;
    }

    private static BenchmarkRow plain(String name, int pipeline) {
        return new ThroughputBenchmark(
                name,
                PersistenceMode.NONE,
                List.of(new ThroughputBenchmark.Work("SET", pipeline), new ThroughputBenchmark.Work("GET", pipeline)));
    }
}
