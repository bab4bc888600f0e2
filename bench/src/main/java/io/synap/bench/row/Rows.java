package io.synap.bench.row;

import io.synap.bench.pubsub.Subject;
import io.synap.bench.server.Persistence;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** All rows, in the order of measurement. Thread-safe, no state. */
public final class Rows {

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

    private Rows() {}

    /** The rows of {@code bench kv}; the first store is Synap. */
    public static Map<String, Row> keys(List<StoresRow.Side> stores) {
        Map<String, Row> rows = byName(List.of(
                plain("p64", 64),
                plain("p16", 16),
                plain("p1", 1),
                new ThroughputRow(
                        "aof",
                        Persistence.EVERYSEC,
                        List.of(new ThroughputRow.Work("SET", 16), new ThroughputRow.Work("SET", 64))),
                new ThroughputRow("always", Persistence.ALWAYS, List.of(new ThroughputRow.Work("SET", 1))),
                new MemoryRow(),
                new StoresRow(stores),
                LatencyRow.KEYS));
        return withRowsOf(rows, List.of(http(), size(), collections()));
    }

    /** The rows of {@code bench size}. */
    public static Map<String, Row> size() {
        return byName(List.of(new GrowthRow(), new RestartRow(), new SnapshotRow()));
    }

    /** The rows of {@code bench collections}. */
    public static Map<String, Row> collections() {
        return byName(List.of(new CollectionsRow()));
    }

    /** The rows of {@code bench queue}; the first target is Synap. */
    public static Map<String, Row> queue(List<Entrant> entrants) {
        List<Entrant> synced = entrants.stream().filter(Entrant::syncs).toList();
        return byName(List.of(
                new FlowRow(
                        new FlowRow.Spec(
                                "queue",
                                "everysec",
                                Persistence.EVERYSEC,
                                "publish, receive, ack",
                                "msg",
                                QUEUE_CONNECTIONS,
                                QUEUE_CONNECTIONS,
                                QUEUE_BATCH,
                                0),
                        entrants),
                new FlowRow(
                        new FlowRow.Spec(
                                "queue",
                                "always",
                                Persistence.ALWAYS,
                                "publish, always",
                                "msg",
                                WAITING_PUBLISHERS,
                                0,
                                1,
                                0),
                        synced),
                new HeldMemoryRow("queue", "messages", entrants),
                new DepthRow(entrants.getFirst())));
    }

    /** The rows of {@code bench stream}; the first target is Synap. */
    public static Map<String, Row> stream(List<Entrant> entrants) {
        return byName(List.of(
                new FlowRow(
                        new FlowRow.Spec(
                                "stream",
                                "append",
                                Persistence.EVERYSEC,
                                "append, pipeline 16, everysec",
                                "event",
                                STREAM_CONNECTIONS,
                                0,
                                APPEND_BATCH,
                                0),
                        entrants),
                new FlowRow(
                        new FlowRow.Spec(
                                "stream",
                                "read",
                                Persistence.EVERYSEC,
                                "read, batches of 100",
                                "event",
                                0,
                                STREAM_CONNECTIONS,
                                READ_BATCH,
                                READ_EVENTS),
                        entrants),
                new HeldMemoryRow("stream", "events", entrants),
                LatencyRow.STREAMS));
    }

    /** The rows of {@code bench pubsub}; the first side is Synap. */
    public static Map<String, Row> pubsub(List<FanoutRow.Side> sides) {
        return byName(List.of(
                new FanoutRow(new FanoutRow.Spec("resp-1", "1 subscriber", Subject.oneChannel(), 1), sides),
                new FanoutRow(
                        new FanoutRow.Spec("resp-10", FANOUT + " subscribers", Subject.oneChannel(), FANOUT), sides),
                new FanoutRow(
                        new FanoutRow.Spec(
                                "patterns",
                                FANOUT + " subscribers, 1 of 1,000 patterns matches",
                                Subject.patterns(PATTERNS),
                                FANOUT),
                        sides),
                new FanoutRow(
                        new FanoutRow.Spec(
                                "many-channels", "10,000 channels on a connection", Subject.channels(CHANNELS), 1),
                        sides)));
    }

    /** The rows of {@code bench http}. */
    public static Map<String, Row> http() {
        return byName(List.of(new HttpRow(), LatencyRow.HTTP, new MonitorRow()));
    }

    /** The rows of {@code bench logs}. */
    public static Map<String, Row> logs() {
        return byName(List.of(
                new ApiRow("lines", DayOfLogs::measure),
                new ApiRow("tail", LiveTail::measure),
                new ApiRow("files", ApiScripts::files),
                new MineRow(),
                new ApiRow("requests", ApiScripts::requests),
                new ApiRow("jobs", ApiScripts::jobs)));
    }

    /** The rows of {@code bench features}. */
    public static Map<String, Row> features() {
        List<Row> rows = new ArrayList<>(SettingRow.ALL);
        rows.add(new ApiRow("lists", ApiScripts::lists));
        rows.add(new RestRow("features", true));
        return byName(rows);
    }

    /** The rows of {@code bench ws}. */
    public static Map<String, Row> webSocket() {
        return byName(List.of(new RoomRow(), new IdleRow(), new SocketQueueRow()));
    }

    /** The rows of {@code bench client}; the first side is Synap's client. */
    public static Map<String, Row> client(List<ClientCallsRow.Side> sides) {
        return byName(List.of(new ClientCallsRow(sides), new WorkerRow()));
    }

    /** The rows of {@code bench scaling}. */
    public static Map<String, Row> scaling() {
        return byName(List.of(new ServerCostsRow(), new NodeCostsRow()));
    }

    /** The rows of {@code bench replica}. */
    public static Map<String, Row> replica() {
        return withRowsOf(byName(List.of(new LagRow(), new ReplicaCostRow())), List.of(sync()));
    }

    /** The rows of {@code bench sync}. */
    public static Map<String, Row> sync() {
        return byName(List.of(new FullSyncRow(), new SlowReplicaRow()));
    }

    /** The rows of {@code bench cluster}; the first target of each list is Synap. */
    public static Map<String, Row> cluster(List<Entrant> keys, List<Entrant> queues) {
        return byName(List.of(
                new FlowRow(
                        new FlowRow.Spec(
                                "cluster",
                                "set",
                                Persistence.EVERYSEC,
                                "SET, one at a time",
                                "op",
                                WAITING_PUBLISHERS,
                                0,
                                1,
                                0),
                        keys),
                new FlowRow(
                        new FlowRow.Spec(
                                "cluster",
                                "queue",
                                Persistence.EVERYSEC,
                                "publish, receive, ack",
                                "msg",
                                QUEUE_CONNECTIONS,
                                QUEUE_CONNECTIONS,
                                QUEUE_BATCH,
                                0),
                        queues),
                new LeaderKeysRow(),
                new RestRow("cluster", false)));
    }

    /** Adds the rows of other suites whose names are free. */
    private static Map<String, Row> withRowsOf(Map<String, Row> rows, List<Map<String, Row>> suites) {
        suites.forEach(suite -> suite.forEach((name, row) -> rows.putIfAbsent(name, new OnRequest(row))));
        return rows;
    }

    private static Map<String, Row> byName(List<Row> rows) {
        Map<String, Row> map = new LinkedHashMap<>();
        rows.forEach(row -> map.put(row.name(), row));
        return map;
    }

    private static Row plain(String name, int pipeline) {
        return new ThroughputRow(
                name,
                Persistence.NONE,
                List.of(new ThroughputRow.Work("SET", pipeline), new ThroughputRow.Work("GET", pipeline)));
    }
}
