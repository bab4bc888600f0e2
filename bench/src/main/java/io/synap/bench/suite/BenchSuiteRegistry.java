package io.synap.bench.suite;

import io.synap.bench.broker.AmqpBenchClient;
import io.synap.bench.broker.BrokerBenchClient;
import io.synap.bench.broker.EventSequenceClients;
import io.synap.bench.broker.JetStreamClient;
import io.synap.bench.broker.KafkaBenchClient;
import io.synap.bench.broker.KafkaProducerClient;
import io.synap.bench.broker.KeyWriteBenchClient;
import io.synap.bench.broker.KvBenchConnection.Protocol;
import io.synap.bench.broker.RedisListBenchClient;
import io.synap.bench.broker.RespStreamBenchClient;
import io.synap.bench.broker.SynapQueueBenchClient;
import io.synap.bench.broker.TransactionBenchClient;
import io.synap.bench.distance.DistanceGroupBenchmark;
import io.synap.bench.distance.DistanceJoinBenchmark;
import io.synap.bench.distance.DistanceKeyBenchmark;
import io.synap.bench.distance.DistanceMigrationBenchmark;
import io.synap.bench.distance.DistanceQueueBenchmark;
import io.synap.bench.distance.DistanceReplicaBenchmark;
import io.synap.bench.distance.JitterElectionBenchmark;
import io.synap.bench.distance.ReplicatedBroker;
import io.synap.bench.failover.FailoverClient;
import io.synap.bench.failover.JetStreamFailoverClient;
import io.synap.bench.failover.KvFailoverClient;
import io.synap.bench.harness.BenchWorkloadSettings;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.history.HistoryAppendBenchmark;
import io.synap.bench.history.HistoryCapacityBenchmark;
import io.synap.bench.history.HistoryFullDiskBenchmark;
import io.synap.bench.history.HistoryIsolationBenchmark;
import io.synap.bench.history.HistoryReadBenchmark;
import io.synap.bench.history.HistoryRooms;
import io.synap.bench.history.SmallRoomsBenchmark;
import io.synap.bench.load.LoadProtocol;
import io.synap.bench.loops.EventLoopScalingBenchmark;
import io.synap.bench.memory.HitRatioBenchmark;
import io.synap.bench.memory.MixedValuesBenchmark;
import io.synap.bench.memory.QueueMemoryBenchmark;
import io.synap.bench.memory.WithoutHugePages;
import io.synap.bench.pubsub.NatsPubSubProtocol;
import io.synap.bench.pubsub.PubSubBenchProtocol;
import io.synap.bench.pubsub.PubSubBenchTopology;
import io.synap.bench.pubsub.RespPubSubProtocol;
import io.synap.bench.report.BenchmarkSuite;
import io.synap.bench.request.BareVertxBenchmark;
import io.synap.bench.request.FirstSecondsBenchmark;
import io.synap.bench.request.KeyRequest;
import io.synap.bench.row.ApiBenchmarkContext;
import io.synap.bench.row.ApiBenchmarkScripts;
import io.synap.bench.row.BroadcastBenchmarks;
import io.synap.bench.row.BrokerThroughputBenchmark;
import io.synap.bench.row.BrokerThroughputBenchmark.Spec;
import io.synap.bench.row.ClientBuildBenchmark;
import io.synap.bench.row.ClientLibraryBenchmark;
import io.synap.bench.row.ClusterFanoutBenchmark;
import io.synap.bench.row.ClusterGrowthBenchmark;
import io.synap.bench.row.ClusterKvBenchmark;
import io.synap.bench.row.ClusterQuotaBenchmark;
import io.synap.bench.row.ClusterWriteBenchmark;
import io.synap.bench.row.CollectionsBenchmark;
import io.synap.bench.row.FailoverBenchmark;
import io.synap.bench.row.FanoutBenchmark;
import io.synap.bench.row.FeatureOverheadBenchmark;
import io.synap.bench.row.FullSyncBenchmark;
import io.synap.bench.row.GridCostBenchmark;
import io.synap.bench.row.HttpBenchmark;
import io.synap.bench.row.IdleClusterBenchmark;
import io.synap.bench.row.IdleServerBenchmark;
import io.synap.bench.row.IdleWebSocketBenchmark;
import io.synap.bench.row.JobBenchmarks;
import io.synap.bench.row.KeyMemoryBenchmark;
import io.synap.bench.row.KeyspaceGrowthBenchmark;
import io.synap.bench.row.KvStoresBenchmark;
import io.synap.bench.row.KvStoresBenchmark.Store;
import io.synap.bench.row.LargeUploadBenchmark;
import io.synap.bench.row.LatencyBenchmark;
import io.synap.bench.row.LeaderKillBenchmark;
import io.synap.bench.row.LiveTailBenchmark;
import io.synap.bench.row.LogVolumeBenchmark;
import io.synap.bench.row.MemorySizingBenchmark;
import io.synap.bench.row.MessageMemoryBenchmark;
import io.synap.bench.row.MonitoringOverheadBenchmark;
import io.synap.bench.row.PatternMiningBenchmark;
import io.synap.bench.row.QueueDepthBenchmark;
import io.synap.bench.row.QueueDrainBenchmarks;
import io.synap.bench.row.ReplicationLagBenchmark;
import io.synap.bench.row.ReplicationOverheadBenchmark;
import io.synap.bench.row.RestartBenchmark;
import io.synap.bench.row.RoomFanoutBenchmark;
import io.synap.bench.row.SingleClientBenchmark;
import io.synap.bench.row.SlowReplicaBenchmark;
import io.synap.bench.row.SnapshotLatencyBenchmark;
import io.synap.bench.row.TailLatencyBenchmark;
import io.synap.bench.row.ThroughputBenchmark;
import io.synap.bench.row.ThroughputBenchmark.Work;
import io.synap.bench.server.BaselineClusterLauncher;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.CompetitorSelection;
import io.synap.bench.stall.StallBenchmark;
import io.synap.bench.system.ChildProcessRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The registry of all benchmark suites, for {@code --suite} and the subcommands. A suite consists of rows, each one
 * benchmark scenario. A peer is a server that Synap is compared with, and a target is a server with the client that
 * drives it; {@code plan.targets(client)} starts a list with Synap's target. Optional rows are borrowed from another
 * suite.
 *
 * <p>To add a suite, add an entry here and its methodology in {@link BenchmarkSuite}. Thread-safe, no state.
 */
public final class BenchSuiteRegistry {
    /**
     * A suite.
     *
     * @param summary one sentence for the help
     * @param usual the default sizes
     * @param quick the sizes with {@code --quick}
     * @param planner adds the suite's rows to a plan
     */
    public record Entry(BenchmarkSuite suite, String summary, Sizes usual, Sizes quick, Consumer<SuitePlan> planner) {
        public String name() {
            return suite.id();
        }

        SuitePlan plan(ChildProcessRegistry children, SuitePlan.Ours synap, CompetitorSelection competitorSelection) {
            SuitePlan plan = new SuitePlan(children, synap, competitorSelection);
            planner.accept(plan);
            return plan;
        }

        BenchWorkloadSettings settings(BenchRunSettings runSettings) {
            Sizes sizes = runSettings.quick() ? quick : usual;
            Duration steady = Duration.ofSeconds(Objects.requireNonNullElse(runSettings.seconds(), sizes.seconds()));
            return new BenchWorkloadSettings(
                    runSettings.rounds(),
                    runSettings.quick(),
                    Objects.requireNonNullElse(runSettings.keys(), sizes.keys()),
                    runSettings.requestsPerSecond(),
                    steady,
                    steady.multipliedBy(2),
                    runSettings.clients(),
                    runSettings.distance());
        }
    }

    /**
     * A suite's default key count and measurement duration (see {@link BenchRunSettings}); 0 if the suite does not use
     * the value.
     */
    public record Sizes(long keys, int seconds) {}

    private static final int MEMBERS = 3;

    // Shared sizes, because the kv and replica subcommands also run rows of other suites.
    private static final Sizes KEY_SUITE_SIZES = new Sizes(5_000_000, 3);
    private static final Sizes QUICK_KEY_SUITE_SIZES = new Sizes(200_000, 2);
    private static final Sizes REPLICA_SUITE_SIZES = new Sizes(10_000_000, 4);
    private static final Sizes QUICK_REPLICA_SUITE_SIZES = new Sizes(1_000_000, 2);

    public static final List<Entry> ALL = List.of(
            new Entry(
                    BenchmarkSuite.KV,
                    "Keys, compared with Redis, Valkey, memcached, Hazelcast and Infinispan.",
                    KEY_SUITE_SIZES,
                    QUICK_KEY_SUITE_SIZES,
                    BenchSuiteRegistry::keys),
            new Entry(
                    BenchmarkSuite.SIZE,
                    "Millions of keys, compared with Redis and Valkey: growth, restarts, snapshots.",
                    KEY_SUITE_SIZES,
                    QUICK_KEY_SUITE_SIZES,
                    BenchSuiteRegistry::size),
            new Entry(
                    BenchmarkSuite.MEMORY,
                    "Memory for values of many sizes and for queues, and hit ratios, compared with Redis and Valkey.",
                    new Sizes(5_000_000, 0),
                    new Sizes(500_000, 0),
                    BenchSuiteRegistry::memory),
            new Entry(
                    BenchmarkSuite.COLLECTIONS,
                    "Hashes, lists, sets, sorted sets and scripts, compared with Redis and Valkey.",
                    KEY_SUITE_SIZES,
                    QUICK_KEY_SUITE_SIZES,
                    BenchSuiteRegistry::collections),
            new Entry(
                    BenchmarkSuite.QUEUE,
                    "Queues, compared with RabbitMQ, Redis lists and NATS JetStream; jobs, compared with BullMQ.",
                    new Sizes(5_000_000, 2),
                    new Sizes(1_000_000, 2),
                    BenchSuiteRegistry::queues),
            new Entry(
                    BenchmarkSuite.STREAM,
                    "Event streams, compared with Redis Streams, NATS JetStream and Kafka.",
                    new Sizes(5_000_000, 2),
                    new Sizes(1_000_000, 2),
                    BenchSuiteRegistry::streams),
            new Entry(
                    BenchmarkSuite.HISTORY,
                    "Rooms with history on disk, compared with Kafka and NATS JetStream.",
                    new Sizes(10_000_000, 3),
                    new Sizes(1_000_000, 2),
                    BenchSuiteRegistry::history),
            new Entry(
                    BenchmarkSuite.PUBSUB,
                    "Pub/sub, compared with Redis and NATS.",
                    new Sizes(0, 2),
                    new Sizes(0, 2),
                    BenchSuiteRegistry::pubSub),
            new Entry(
                    BenchmarkSuite.HTTP,
                    "GET and PUT over HTTP, compared with a bare Vert.x handler and the GET of Redis and Valkey.",
                    new Sizes(0, 0),
                    new Sizes(0, 0),
                    BenchSuiteRegistry::http),
            new Entry(
                    BenchmarkSuite.WEBSOCKET,
                    "WebSockets: broadcasts compared with NATS, reconnects, idle connections, a queue, requests.",
                    new Sizes(0, 5),
                    new Sizes(0, 2),
                    BenchSuiteRegistry::webSocket),
            new Entry(
                    BenchmarkSuite.CLIENT,
                    "The Java client compared with Lettuce, both on a Synap server, and a worker on a queue.",
                    new Sizes(0, 0),
                    new Sizes(0, 0),
                    BenchSuiteRegistry::client),
            new Entry(
                    BenchmarkSuite.SCALING,
                    "The cost of a key, a connection, a group and a node, with predictions checked against"
                            + " measurements.",
                    new Sizes(0, 10),
                    new Sizes(0, 2),
                    BenchSuiteRegistry::scaling),
            new Entry(
                    BenchmarkSuite.REPLICA,
                    "Replicas, compared with Redis: lag and cost.",
                    REPLICA_SUITE_SIZES,
                    QUICK_REPLICA_SUITE_SIZES,
                    BenchSuiteRegistry::replica),
            new Entry(
                    BenchmarkSuite.SYNC,
                    "Full sync and slow replicas, compared with Redis.",
                    REPLICA_SUITE_SIZES,
                    QUICK_REPLICA_SUITE_SIZES,
                    BenchSuiteRegistry::sync),
            new Entry(
                    BenchmarkSuite.CLUSTER,
                    "Quorum writes, failover, fan-out, growth and distance, compared with etcd, RabbitMQ and NATS"
                            + " JetStream.",
                    new Sizes(0, 3),
                    new Sizes(0, 2),
                    BenchSuiteRegistry::cluster),
            new Entry(
                    BenchmarkSuite.LOGS,
                    "Log analysis, API monitoring and jobs, over HTTP.",
                    new Sizes(1_000_000, 0),
                    new Sizes(40_000, 0),
                    BenchSuiteRegistry::logs),
            new Entry(
                    BenchmarkSuite.FEATURES,
                    "The overhead of TLS, authentication, rate limiting and tracing; long lists; an idle server.",
                    new Sizes(0, 0),
                    new Sizes(0, 0),
                    BenchSuiteRegistry::features));

    private BenchSuiteRegistry() {}

    public static Optional<Entry> findByName(String name) {
        return ALL.stream().filter(entry -> entry.name().equals(name)).findFirst();
    }

    /**
     * Selects the rows to measure, by suite. An unqualified row runs in the suites where it is a default row; if there
     * is none, it runs where it is optional.
     *
     * @param requested names as {@code ROW} or {@code SUITE.ROW}; if empty, the default rows, or all rows with
     *     {@code includeOptional}
     * @throws IllegalArgumentException if no suite has a requested row
     */
    public static Map<Entry, List<String>> selectRows(
            List<Entry> suites,
            List<String> requested,
            boolean includeOptional,
            ChildProcessRegistry children,
            SuitePlan.Ours synap) {
        Set<String> allDefaultRows = new HashSet<>();
        suites.forEach(suite -> allDefaultRows.addAll(
                suite.plan(children, synap, CompetitorSelection.NONE).defaultRows()));
        Map<Entry, List<String>> chosen = new LinkedHashMap<>();
        Set<String> validNames = new LinkedHashSet<>();
        Set<String> unknown = new LinkedHashSet<>(requested);
        for (Entry suite : suites) {
            SuitePlan plan = suite.plan(children, synap, CompetitorSelection.NONE);
            List<String> all = List.copyOf(plan.rows().keySet());
            List<String> defaultRows = plan.defaultRows();
            String prefix = suite.name() + ".";
            all.forEach(row -> validNames.add(suites.size() == 1 ? row : prefix + row));
            for (String name : requested.isEmpty() ? (includeOptional ? all : defaultRows) : requested) {
                String row = name.startsWith(prefix) ? name.substring(prefix.length()) : name;
                if (allDefaultRows.contains(name) ? defaultRows.contains(row) : all.contains(row)) {
                    chosen.computeIfAbsent(suite, _ -> new ArrayList<>()).add(row);
                    unknown.remove(name);
                }
            }
        }
        if (!unknown.isEmpty()) {
            throw new IllegalArgumentException(
                    "unknown row " + String.join(", ", unknown) + "; the rows are " + validNames);
        }
        return chosen;
    }

    private static void keys(SuitePlan plan) {
        for (int pipeline : List.of(64, 16, 1)) {
            throughput(
                    plan,
                    "p" + pipeline,
                    BenchPersistenceMode.NONE,
                    new Work("SET", pipeline),
                    new Work("GET", pipeline));
        }
        throughput(plan, "aof", BenchPersistenceMode.EVERYSEC, new Work("SET", 16), new Work("SET", 64));
        throughput(plan, "always", BenchPersistenceMode.ALWAYS, new Work("SET", 1));
        Work[] writeLoads = {
            new Work("SET", 1).withClients(1),
            new Work("SET", 1).withClients(50),
            new Work("SET", 1).withClients(500),
            new Work("SET", 16).withClients(50),
            new Work("GET", 1).withClients(50).withWriters(5)
        };
        throughput(plan, "clients-always", BenchPersistenceMode.ALWAYS, writeLoads);
        throughput(plan, "clients-everysec", BenchPersistenceMode.EVERYSEC, writeLoads);
        List<BenchmarkTarget<Store>> stores = synapAndRedisTargets(plan, new Store(Protocol.RESP, /* onHeap= */ false));
        plan.peer("memcached")
                .ifPresent(targetAdder(stores, "memcached", new Store(Protocol.MEMCACHED, /* onHeap= */ false)));
        plan.peer("hazelcast")
                .ifPresent(targetAdder(stores, "Hazelcast", new Store(Protocol.HAZELCAST, /* onHeap= */ true)));
        plan.peer("infinispan")
                .ifPresent(targetAdder(stores, "Infinispan", new Store(Protocol.RESP, /* onHeap= */ true)));
        plan.compareWithRedis()
                .add("memory", new KeyMemoryBenchmark())
                .add("stores", new KvStoresBenchmark(stores))
                .add("latency", new LatencyBenchmark("latency", "GET and SET", LoadProtocol.KEYS, 25_000))
                .add("one-client", new SingleClientBenchmark())
                .add("growing", new TailLatencyBenchmark("growing", "SET", LoadProtocol.KEYS));
        plan.addOptionalRows(BenchSuiteRegistry::http);
        plan.addOptionalRows(BenchSuiteRegistry::size);
        plan.addOptionalRows(BenchSuiteRegistry::collections);
    }

    private static void throughput(SuitePlan plan, String name, BenchPersistenceMode persistence, Work... works) {
        plan.add(name, new ThroughputBenchmark(name, persistence, List.of(works)));
    }

    private static void size(SuitePlan plan) {
        plan.compareWithRedis()
                .add("growth", new KeyspaceGrowthBenchmark())
                .add("restart", new RestartBenchmark())
                .add("snapshot", new SnapshotLatencyBenchmark())
                .add("stalls", new StallBenchmark());
    }

    private static void memory(SuitePlan plan) {
        plan.compareWithRedis()
                .add("values", new MixedValuesBenchmark("memory.values"))
                .add("values-no-thp", new WithoutHugePages(new MixedValuesBenchmark("memory.values-no-thp")))
                .add("queues", new QueueMemoryBenchmark("memory.queues"))
                .add("queues-no-thp", new WithoutHugePages(new QueueMemoryBenchmark("memory.queues-no-thp")))
                .add("hit-ratio", new HitRatioBenchmark());
    }

    private static void collections(SuitePlan plan) {
        plan.compareWithRedis().add("collections", new CollectionsBenchmark());
    }

    private static void queues(SuitePlan plan) {
        List<BenchmarkTarget<BrokerBenchClient>> targets = plan.targets(new SynapQueueBenchClient());

        for (BenchServerProvider peer : plan.redisCompatiblePeers()) {
            targets.add(new BenchmarkTarget<>(title(peer) + " list", peer, new RedisListBenchClient()));
        }

        plan.peer("nats").ifPresent(targetAdder(targets, "NATS JetStream", JetStreamClient.QUEUE));
        // RabbitMQ has no fsync setting. A quorum queue always syncs, and a classic queue matches neither policy.
        Optional<BenchServerProvider> rabbit = plan.peer("rabbitmq");
        List<BenchmarkTarget<BrokerBenchClient>> synced = new ArrayList<>(targets);
        rabbit.ifPresent(targetAdder(synced, "RabbitMQ quorum", new AmqpBenchClient(AmqpBenchClient.Type.QUORUM)));
        List<BenchmarkTarget<BrokerBenchClient>> all = new ArrayList<>(synced);
        rabbit.ifPresent(targetAdder(all, "RabbitMQ classic", new AmqpBenchClient(AmqpBenchClient.Type.CLASSIC)));
        plan.add("durable", new BrokerThroughputBenchmark("queue.durable", Spec.SYNCED_QUEUE, synced))
                .add("everysec", new BrokerThroughputBenchmark("queue.everysec", Spec.QUEUE, targets))
                .add("always", new BrokerThroughputBenchmark("queue.always", Spec.SYNCED_PUBLISH, synced))
                .add("memory", new MessageMemoryBenchmark("queue", "messages", all))
                .add("depth", new QueueDepthBenchmark());
        List<BenchmarkTarget<String>> jobTargets = plan.targets("TypeScript");
        plan.peer("valkey").ifPresent(targetAdder(jobTargets, "BullMQ", "BullMQ"));
        plan.add("jobs-awaited", env -> JobBenchmarks.awaited(env, jobTargets))
                .add("jobs-backlog", env -> JobBenchmarks.backlog(env, jobTargets))
                .add("jobs-memory", JobBenchmarks::memory);
    }

    private static void streams(SuitePlan plan) {
        List<BenchmarkTarget<BrokerBenchClient>> targets = synapAndRedisTargets(plan, new RespStreamBenchClient());
        plan.peer("nats").ifPresent(targetAdder(targets, "NATS JetStream", JetStreamClient.STREAM));
        plan.peer("kafka").ifPresent(targetAdder(targets, "Kafka", new KafkaBenchClient()));
        List<BenchmarkTarget<BrokerBenchClient>> producers = plan.targets(new RespStreamBenchClient());
        plan.peer("kafka")
                .ifPresent(kafka ->
                        producers.add(new BenchmarkTarget<>("KafkaProducer", kafka, new KafkaProducerClient(kafka))));
        // Both lists start with Synap, so the duplicate is skipped.
        List<BenchmarkTarget<BrokerBenchClient>> appenders =
                Stream.concat(targets.stream(), producers.stream().skip(1)).toList();
        plan.compareWithRedis()
                .add("append", new BrokerThroughputBenchmark("stream.append", Spec.APPEND, appenders))
                .add("bulk", new BrokerThroughputBenchmark("stream.bulk", Spec.BULK_APPEND, producers))
                .add("read", new BrokerThroughputBenchmark("stream.read", Spec.READ, targets))
                .add("memory", new MessageMemoryBenchmark("stream", "events", targets))
                .add("latency", new LatencyBenchmark("stream.latency", "XADD, everysec", LoadProtocol.STREAMS, 25_000))
                .add("growing", new TailLatencyBenchmark("stream.growing", "XADD", LoadProtocol.STREAMS));
    }

    private static void history(SuitePlan plan) {
        // A sealed room (stream) moves old events to disk, whereas a trimmed room deletes them.
        BrokerBenchClient sealed = EventSequenceClients.sealedRoom(HistoryRooms.MEMORY_BYTES);
        List<BenchmarkTarget<BrokerBenchClient>> appenders = plan.targets(sealed);
        BrokerBenchClient trimmed = EventSequenceClients.trimmedRoom(HistoryRooms.MEMORY_BYTES);
        appenders.add(
                new BenchmarkTarget<>("without history", appenders.getFirst().source(), trimmed));
        plan.peer("kafka").ifPresent(targetAdder(appenders, "Kafka", EventSequenceClients.KAFKA));
        List<BenchmarkTarget<BrokerBenchClient>> readers = plan.targets(sealed);
        plan.peer("nats").ifPresent(targetAdder(readers, "NATS JetStream", EventSequenceClients.JETSTREAM));
        plan.add("capacity", new HistoryCapacityBenchmark())
                .add("small-rooms", new SmallRoomsBenchmark("history.small-rooms", 20_000, 200, 256 << 20))
                .add("small-memory", new SmallRoomsBenchmark("history.small-memory", 2_000, 1_000, 16 << 20))
                .add("append", new HistoryAppendBenchmark(appenders))
                .add("read", new HistoryReadBenchmark(readers))
                .add("get", new HistoryIsolationBenchmark())
                .add("full-disk", new HistoryFullDiskBenchmark());
    }

    private static void pubSub(SuitePlan plan) {
        fanout(plan, "resp-1", "1 subscriber", PubSubBenchTopology.oneChannel(), 1);
        fanout(plan, "resp-10", "10 subscribers", PubSubBenchTopology.oneChannel(), 10);
        fanout(
                plan,
                "patterns",
                "10 subscribers, 1 of 1,000 patterns matches",
                PubSubBenchTopology.patterns(1_000),
                10);
        fanout(plan, "many-channels", "10,000 channels on a connection", PubSubBenchTopology.channels(10_000), 1);
    }

    private static void fanout(
            SuitePlan plan, String name, String title, PubSubBenchTopology benchTopology, int subscribers) {
        List<BenchmarkTarget<PubSubBenchProtocol>> targets = synapAndRedisTargets(plan, new RespPubSubProtocol());
        plan.peer("nats").ifPresent(targetAdder(targets, "NATS", new NatsPubSubProtocol()));
        plan.add(name, new FanoutBenchmark("pubsub." + name, title, benchTopology, subscribers, targets));
    }

    private static void http(SuitePlan plan) {
        plan.compareWithRedis()
                .add("http", new HttpBenchmark())
                .add("bare", new BareVertxBenchmark(List.of(KeyRequest.HTTP_GET, KeyRequest.HTTP_PUT)))
                .add("first-seconds", new FirstSecondsBenchmark(KeyRequest.HTTP_GET))
                .add("latency", new LatencyBenchmark("http.latency", "HTTP GET and PUT", LoadProtocol.HTTP, 10_000))
                .add("monitor", new MonitoringOverheadBenchmark());
    }

    private static void webSocket(SuitePlan plan) {
        Optional<BenchServerProvider> nats = plan.peer("nats");
        plan.add("room-1000", new RoomFanoutBenchmark())
                .add("idle-20000", new IdleWebSocketBenchmark())
                .add("subscribers-18000", BroadcastBenchmarks::memory)
                .add("broadcast-10000", env -> BroadcastBenchmarks.broadcast(env, nats))
                .add("reconnect-10000", BroadcastBenchmarks::reconnect)
                .add("queue", QueueDrainBenchmarks::webSocket)
                .add("bare", new BareVertxBenchmark(List.of(KeyRequest.WEBSOCKET_GET)))
                .add("first-seconds", new FirstSecondsBenchmark(KeyRequest.WEBSOCKET_GET));
    }

    private static void client(SuitePlan plan) {
        if (plan.peer(BaselineClusterLauncher.NAME).orElse(null) instanceof BaselineClusterLauncher baseline) {
            ClientBuildBenchmark builds =
                    new ClientBuildBenchmark(baseline.cluster().home());
            plan.add("kv", builds::kv).add("worker", builds::worker);
        } else {
            plan.add("kv", new ClientLibraryBenchmark()).add("worker", QueueDrainBenchmarks::worker);
        }
    }

    private static void scaling(SuitePlan plan) {
        plan.add("server", new MemorySizingBenchmark())
                .add("nodes", new IdleClusterBenchmark())
                .add("loops", new EventLoopScalingBenchmark());
    }

    private static void replica(SuitePlan plan) {
        plan.compareWithRedis()
                .add("lag", new ReplicationLagBenchmark())
                .add("cost", new ReplicationOverheadBenchmark());
        plan.addOptionalRows(BenchSuiteRegistry::sync);
    }

    private static void sync(SuitePlan plan) {
        plan.compareWithRedis().add("sync", new FullSyncBenchmark()).add("slow", new SlowReplicaBenchmark());
    }

    private static void cluster(SuitePlan plan) {
        plan.asCluster(MEMBERS);
        List<BenchmarkTarget<BrokerBenchClient>> keys = plan.targets(new KeyWriteBenchClient(Protocol.RESP));
        List<BenchmarkTarget<BrokerBenchClient>> queues = plan.targets(new SynapQueueBenchClient());
        plan.peer("etcd", MEMBERS).ifPresent(targetAdder(keys, "etcd", new KeyWriteBenchClient(Protocol.ETCD)));
        plan.peer("hazelcast", MEMBERS)
                .ifPresent(targetAdder(keys, "Hazelcast in memory", new KeyWriteBenchClient(Protocol.HAZELCAST)));
        plan.peer("rabbitmq", MEMBERS)
                .ifPresent(targetAdder(queues, "RabbitMQ quorum", new AmqpBenchClient(AmqpBenchClient.Type.QUORUM)));
        plan.peer(BaselineClusterLauncher.NAME, MEMBERS)
                .ifPresent(targetAdder(keys, BaselineClusterLauncher.NAME, new KeyWriteBenchClient(Protocol.RESP)));
        List<BenchmarkTarget<FailoverClient>> failoverTargets = plan.targets(KvFailoverClient.SYNAP);
        plan.peer("etcd", MEMBERS).ifPresent(targetAdder(failoverTargets, "etcd", KvFailoverClient.ETCD));
        plan.peer("nats", MEMBERS)
                .ifPresent(targetAdder(failoverTargets, "NATS JetStream", new JetStreamFailoverClient("bench")));
        List<BenchmarkTarget<BrokerBenchClient>> transactions =
                plan.targets(new TransactionBenchClient(TransactionBenchClient.Protocol.SYNAP));
        plan.peer("etcd", MEMBERS)
                .ifPresent(targetAdder(
                        transactions, "etcd", new TransactionBenchClient(TransactionBenchClient.Protocol.ETCD)));
        plan.add("set", new ClusterWriteBenchmark(keys))
                .add(
                        "transactions",
                        new BrokerThroughputBenchmark("cluster.transactions", Spec.TRANSACTION, transactions))
                .add("queue", new BrokerThroughputBenchmark("cluster.queue", Spec.QUEUE, queues))
                .add("failover", new FailoverBenchmark(failoverTargets))
                .add("kills", new LeaderKillBenchmark())
                .add("subscribers", new ClusterFanoutBenchmark())
                .add("keys", new ClusterKvBenchmark())
                .add("quota", new ClusterQuotaBenchmark())
                .add("idle", new IdleServerBenchmark("cluster", /* withPeers= */ false))
                .add("growth", new ClusterGrowthBenchmark())
                .add("grid", new GridCostBenchmark());
        distance(plan);
    }

    /** Adds the rows with a network delay between the nodes. */
    private static void distance(SuitePlan plan) {
        List<BenchmarkTarget<KvFailoverClient>> stores = plan.targets(KvFailoverClient.SYNAP);
        List<BenchmarkTarget<ReplicatedBroker>> brokers = plan.targets(ReplicatedBroker.SYNAP);
        plan.peer("etcd", MEMBERS).ifPresent(targetAdder(stores, "etcd", KvFailoverClient.ETCD));
        plan.peer("nats", MEMBERS).ifPresent(targetAdder(brokers, "NATS JetStream", ReplicatedBroker.JETSTREAM));
        plan.peer("rabbitmq", MEMBERS).ifPresent(targetAdder(brokers, "RabbitMQ quorum", ReplicatedBroker.RABBITMQ));
        Optional<BenchServerProvider> baseline = plan.peer(BaselineClusterLauncher.NAME, MEMBERS);
        baseline.ifPresent(targetAdder(stores, BaselineClusterLauncher.NAME, KvFailoverClient.SYNAP));
        baseline.ifPresent(targetAdder(brokers, BaselineClusterLauncher.NAME, ReplicatedBroker.SYNAP));
        plan.add("distance-keys", new DistanceKeyBenchmark(stores))
                .add("distance-queues", new DistanceQueueBenchmark(brokers))
                .add("distance-groups", new DistanceGroupBenchmark())
                .add("distance-migration", new DistanceMigrationBenchmark())
                .add("distance-replica", new DistanceReplicaBenchmark())
                .add("distance-join", new DistanceJoinBenchmark())
                .add("distance-elections", new JitterElectionBenchmark());
    }

    private static void logs(SuitePlan plan) {
        plan.add("lines", ApiBenchmarkContext.row(LogVolumeBenchmark::measure))
                .add("tail", ApiBenchmarkContext.row(LiveTailBenchmark::measure))
                .add("files", ApiBenchmarkContext.row(ApiBenchmarkScripts::files))
                .add("upload", ApiBenchmarkContext.row(LargeUploadBenchmark::settings, LargeUploadBenchmark::measure))
                .add("mine", new PatternMiningBenchmark())
                .add("requests", ApiBenchmarkContext.row(ApiBenchmarkScripts::requests))
                .add("jobs", ApiBenchmarkContext.row(ApiBenchmarkScripts::jobs));
    }

    private static void features(SuitePlan plan) {
        FeatureOverheadBenchmark.ALL.forEach(row -> plan.add(row.name(), row));
        plan.compareWithRedis()
                .add("lists", ApiBenchmarkContext.row(ApiBenchmarkScripts::lists))
                .add("idle", new IdleServerBenchmark("features", /* withPeers= */ true));
    }

    /** Returns targets for Synap and the Redis-compatible peers, all with the same client. */
    private static <C> List<BenchmarkTarget<C>> synapAndRedisTargets(SuitePlan plan, C client) {
        List<BenchmarkTarget<C>> targets = plan.targets(client);
        plan.redisCompatiblePeers().forEach(peer -> targets.add(new BenchmarkTarget<>(title(peer), peer, client)));
        return targets;
    }

    private static <C> Consumer<BenchServerProvider> targetAdder(
            List<BenchmarkTarget<C>> targets, String name, C client) {
        return peer -> targets.add(new BenchmarkTarget<>(name, peer, client));
    }

    private static String title(BenchServerProvider peer) {
        return BenchServerProvider.title(peer.name());
    }
}
