package io.synap.bench.suite;

import io.synap.bench.broker.AmqpQueueClient;
import io.synap.bench.broker.BrokerClient;
import io.synap.bench.broker.JetStreamQueueClient;
import io.synap.bench.broker.JetStreamStreamClient;
import io.synap.bench.broker.KafkaStreamClient;
import io.synap.bench.broker.KeyWriteClient;
import io.synap.bench.broker.KvConnection.Protocol;
import io.synap.bench.broker.RedisListClient;
import io.synap.bench.broker.RespStreamClient;
import io.synap.bench.broker.SynapQueueClient;
import io.synap.bench.client.LettuceDriver;
import io.synap.bench.client.SynapDriver;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.harness.WorkloadSettings;
import io.synap.bench.pubsub.NatsDialect;
import io.synap.bench.pubsub.RespDialect;
import io.synap.bench.report.BenchmarkSuite;
import io.synap.bench.row.BenchmarkCatalogue;
import io.synap.bench.row.ClientLibraryBenchmark;
import io.synap.bench.row.FanoutBenchmark;
import io.synap.bench.row.KvStoresBenchmark;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.ComparedServerSelection;
import io.synap.bench.server.SynapLauncher;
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
import java.util.function.Function;

/**
 * The registry of suites, for {@code --suite} and for the subcommands. A further suite is an entry here and the text of
 * its method in {@link BenchmarkSuite}. A further row is an entry in {@link BenchmarkCatalogue}. Thread-safe, no state.
 */
public final class SuiteRegistry {
    /**
     * A suite.
     *
     * @param summary one sentence for the help
     * @param usual the default sizes
     * @param quick those with {@code --quick}
     */
    public record Entry(
            BenchmarkSuite suite, String summary, Sizes usual, Sizes quick, Function<SuiteServers, Plan> planner) {
        public String name() {
            return suite.id();
        }

        /** The names of its rows, in the order of measurement. */
        List<String> rows(ChildProcessRegistry children, SuiteServers.Ours ours) {
            return List.copyOf(planner.apply(new SuiteServers(children, ours, ComparedServerSelection.NONE))
                    .rows()
                    .keySet());
        }

        /** Those that {@code --suite} measures without {@code --rows}. */
        List<String> usualRows(ChildProcessRegistry children, SuiteServers.Ours ours) {
            return planner
                    .apply(new SuiteServers(children, ours, ComparedServerSelection.NONE))
                    .rows()
                    .values()
                    .stream()
                    .filter(BenchmarkRow::usual)
                    .map(BenchmarkRow::name)
                    .toList();
        }

        WorkloadSettings settings(SuiteRunOptions request) {
            Sizes sizes = request.quick() ? quick : usual;
            Duration steady = Duration.ofSeconds(Objects.requireNonNullElse(request.seconds(), sizes.seconds()));
            return new WorkloadSettings(
                    request.rounds(),
                    request.quick(),
                    Objects.requireNonNullElse(request.keys(), sizes.keys()),
                    request.requestsPerSecond(),
                    steady,
                    steady.multipliedBy(2),
                    request.clients());
        }
    }

    /** See {@link SuiteRunOptions}. */
    public record Sizes(long keys, int seconds) {}

    /** The rows of a suite, and the servers of their stage. */
    public record Plan(BenchServerProvider ours, List<BenchServerProvider> theirs, Map<String, BenchmarkRow> rows) {}

    private static final int MEMBERS = 3;

    // The subcommands kv and replica also measure rows of other suites, which therefore have their sizes.
    private static final Sizes KEYS = new Sizes(5_000_000, 3);
    private static final Sizes QUICK_KEYS = new Sizes(200_000, 2);
    private static final Sizes REPLICAS = new Sizes(10_000_000, 4);
    private static final Sizes QUICK_REPLICAS = new Sizes(1_000_000, 2);

    public static final List<Entry> ALL = List.of(
            new Entry(
                    BenchmarkSuite.KV,
                    "Keys, compared with Redis, Valkey, memcached, Hazelcast and Infinispan.",
                    KEYS,
                    QUICK_KEYS,
                    SuiteRegistry::keys),
            new Entry(
                    BenchmarkSuite.SIZE,
                    "Millions of keys, compared with Redis and Valkey: growth, restarts, snapshots.",
                    KEYS,
                    QUICK_KEYS,
                    suiteServers -> new Plan(suiteServers.ours(), suiteServers.likeRedis(), BenchmarkCatalogue.size())),
            new Entry(
                    BenchmarkSuite.COLLECTIONS,
                    "Hashes, lists, sets, sorted sets and scripts, compared with Redis and Valkey.",
                    KEYS,
                    QUICK_KEYS,
                    suiteServers ->
                            new Plan(suiteServers.ours(), suiteServers.likeRedis(), BenchmarkCatalogue.collections())),
            new Entry(
                    BenchmarkSuite.QUEUE,
                    "Queues, compared with RabbitMQ, Redis lists and NATS JetStream.",
                    new Sizes(5_000_000, 2),
                    new Sizes(1_000_000, 2),
                    SuiteRegistry::queues),
            new Entry(
                    BenchmarkSuite.STREAM,
                    "Event streams, compared with Redis Streams, NATS JetStream and Kafka.",
                    new Sizes(5_000_000, 2),
                    new Sizes(1_000_000, 2),
                    SuiteRegistry::streams),
            new Entry(
                    BenchmarkSuite.PUBSUB,
                    "Pub/sub, compared with Redis and NATS.",
                    new Sizes(0, 2),
                    new Sizes(0, 2),
                    SuiteRegistry::pubSub),
            new Entry(
                    BenchmarkSuite.HTTP,
                    "GET and PUT over HTTP, beside the GET of Redis and Valkey.",
                    new Sizes(0, 0),
                    new Sizes(0, 0),
                    suiteServers -> new Plan(suiteServers.ours(), suiteServers.likeRedis(), BenchmarkCatalogue.http())),
            new Entry(
                    BenchmarkSuite.WEBSOCKET,
                    "WebSockets: a room with many subscribers, idle connections, a queue.",
                    new Sizes(0, 5),
                    new Sizes(0, 2),
                    suiteServers -> new Plan(suiteServers.ours(), List.of(), BenchmarkCatalogue.webSocket())),
            new Entry(
                    BenchmarkSuite.CLIENT,
                    "The Java client compared with Lettuce, both on a Synap server, and a worker on a queue.",
                    new Sizes(0, 0),
                    new Sizes(0, 0),
                    SuiteRegistry::client),
            new Entry(
                    BenchmarkSuite.SCALING,
                    "The cost of a key, a connection, a group and a node, and predictions from them beside"
                            + " measurements.",
                    new Sizes(0, 10),
                    new Sizes(0, 2),
                    suiteServers -> new Plan(suiteServers.ours(), List.of(), BenchmarkCatalogue.scaling())),
            new Entry(
                    BenchmarkSuite.REPLICA,
                    "Replicas, compared with Redis: lag and cost.",
                    REPLICAS,
                    QUICK_REPLICAS,
                    suiteServers ->
                            new Plan(suiteServers.ours(), suiteServers.likeRedis(), BenchmarkCatalogue.replica())),
            new Entry(
                    BenchmarkSuite.SYNC,
                    "Replicas that are behind, compared with Redis: a copy of all data, a slow replica.",
                    REPLICAS,
                    QUICK_REPLICAS,
                    suiteServers -> new Plan(suiteServers.ours(), suiteServers.likeRedis(), BenchmarkCatalogue.sync())),
            new Entry(
                    BenchmarkSuite.CLUSTER,
                    "Three members, compared with a single server, and with three nodes of etcd, RabbitMQ and"
                            + " Hazelcast.",
                    new Sizes(0, 3),
                    new Sizes(0, 2),
                    SuiteRegistry::cluster),
            new Entry(
                    BenchmarkSuite.LOGS,
                    "Log analysis, API monitoring and jobs, over HTTP.",
                    new Sizes(1_000_000, 0),
                    new Sizes(40_000, 0),
                    suiteServers -> new Plan(suiteServers.ours(), List.of(), BenchmarkCatalogue.logs())),
            new Entry(
                    BenchmarkSuite.FEATURES,
                    "The cost of TLS, logins, rate limits and traces; long lists; an idle server.",
                    new Sizes(0, 0),
                    new Sizes(0, 0),
                    suiteServers ->
                            new Plan(suiteServers.ours(), suiteServers.likeRedis(), BenchmarkCatalogue.features())));

    private SuiteRegistry() {}

    public static Optional<Entry> named(String name) {
        return ALL.stream().filter(entry -> entry.name().equals(name)).findFirst();
    }

    /**
     * The rows to measure in each suite that has any. A row without the name of a suite is measured where it is usual,
     * and only otherwise where it is on request.
     *
     * @param asked as {@code ROW} or {@code SUITE.ROW}; if empty, the usual rows, or with {@code everything} all rows
     * @throws IllegalArgumentException if no suite has an asked row
     */
    public static Map<Entry, List<String>> choose(
            List<Entry> suites,
            List<String> asked,
            boolean everything,
            ChildProcessRegistry children,
            SuiteServers.Ours ours) {
        Set<String> usualAnywhere = new HashSet<>();
        suites.forEach(suite -> usualAnywhere.addAll(suite.usualRows(children, ours)));
        Map<Entry, List<String>> chosen = new LinkedHashMap<>();
        Set<String> known = new LinkedHashSet<>();
        Set<String> unknown = new LinkedHashSet<>(asked);
        for (Entry suite : suites) {
            List<String> all = suite.rows(children, ours);
            List<String> usual = suite.usualRows(children, ours);
            String prefix = suite.name() + ".";
            all.forEach(row -> known.add(suites.size() == 1 ? row : prefix + row));
            for (String name : asked.isEmpty() ? (everything ? all : usual) : asked) {
                String row = name.startsWith(prefix) ? name.substring(prefix.length()) : name;
                if (usualAnywhere.contains(name) ? usual.contains(row) : all.contains(row)) {
                    chosen.computeIfAbsent(suite, _ -> new ArrayList<>()).add(row);
                    unknown.remove(name);
                }
            }
        }
        if (!unknown.isEmpty()) {
            throw new IllegalArgumentException("unknown row " + String.join(", ", unknown) + "; the rows are " + known);
        }
        return chosen;
    }

    private static Plan keys(SuiteServers suiteServers) {
        BenchServerProvider ours = suiteServers.ours();
        List<KvStoresBenchmark.Side> stores =
                new ArrayList<>(List.of(new KvStoresBenchmark.Side(ours.name(), ours, Protocol.RESP, false)));
        suiteServers
                .likeRedis()
                .forEach(peer -> stores.add(new KvStoresBenchmark.Side(title(peer), peer, Protocol.RESP, false)));
        suiteServers
                .peer("memcached")
                .ifPresent(
                        peer -> stores.add(new KvStoresBenchmark.Side(peer.name(), peer, Protocol.MEMCACHED, false)));
        suiteServers
                .peer("hazelcast")
                .ifPresent(peer -> stores.add(new KvStoresBenchmark.Side(title(peer), peer, Protocol.HAZELCAST, true)));
        suiteServers
                .peer("infinispan")
                .ifPresent(peer -> stores.add(new KvStoresBenchmark.Side(title(peer), peer, Protocol.RESP, true)));
        return new Plan(ours, suiteServers.likeRedis(), BenchmarkCatalogue.keys(stores));
    }

    private static Plan queues(SuiteServers suiteServers) {
        BenchServerProvider ours = suiteServers.ours();
        List<BenchmarkTarget> entrants = entrants(ours, new SynapQueueClient());
        suiteServers.peer("rabbitmq").ifPresent(rabbit -> {
            entrants.add(quorum(rabbit));
            entrants.add(new BenchmarkTarget(
                    "RabbitMQ classic", rabbit, new AmqpQueueClient(AmqpQueueClient.Type.CLASSIC), true));
        });
        suiteServers
                .likeRedis()
                .forEach(peer ->
                        entrants.add(new BenchmarkTarget(title(peer) + " list", peer, new RedisListClient(), true)));
        suiteServers
                .peer("nats")
                .ifPresent(nats ->
                        entrants.add(new BenchmarkTarget("NATS JetStream", nats, new JetStreamQueueClient(), false)));
        return new Plan(ours, List.of(), BenchmarkCatalogue.queue(entrants));
    }

    private static Plan streams(SuiteServers suiteServers) {
        BenchServerProvider ours = suiteServers.ours();
        List<BenchmarkTarget> entrants = entrants(ours, new RespStreamClient());
        suiteServers
                .likeRedis()
                .forEach(peer -> entrants.add(new BenchmarkTarget(title(peer), peer, new RespStreamClient(), true)));
        suiteServers
                .peer("nats")
                .ifPresent(nats ->
                        entrants.add(new BenchmarkTarget("NATS JetStream", nats, new JetStreamStreamClient(), false)));
        suiteServers
                .peer("kafka")
                .ifPresent(kafka -> entrants.add(new BenchmarkTarget("Kafka", kafka, new KafkaStreamClient(), true)));
        return new Plan(ours, suiteServers.likeRedis(), BenchmarkCatalogue.stream(entrants));
    }

    private static Plan pubSub(SuiteServers suiteServers) {
        BenchServerProvider ours = suiteServers.ours();
        List<FanoutBenchmark.Side> sides =
                new ArrayList<>(List.of(new FanoutBenchmark.Side(ours.name(), ours, new RespDialect())));
        suiteServers
                .likeRedis()
                .forEach(peer -> sides.add(new FanoutBenchmark.Side(title(peer), peer, new RespDialect())));
        suiteServers
                .peer("nats")
                .ifPresent(nats -> sides.add(new FanoutBenchmark.Side("NATS", nats, new NatsDialect())));
        return new Plan(ours, List.of(), BenchmarkCatalogue.pubsub(sides));
    }

    private static Plan client(SuiteServers suiteServers) {
        return new Plan(
                suiteServers.ours(),
                List.of(),
                BenchmarkCatalogue.client(List.of(
                        new ClientLibraryBenchmark.Side(SynapLauncher.NAME, SynapDriver::new),
                        new ClientLibraryBenchmark.Side("Lettuce", LettuceDriver::plain),
                        new ClientLibraryBenchmark.Side("Lettuce flushed", LettuceDriver::flushed))));
    }

    private static Plan cluster(SuiteServers suiteServers) {
        BenchServerProvider cluster = suiteServers.ours(MEMBERS);
        List<BenchmarkTarget> keys = entrants(cluster, KeyWriteClient.resp());
        List<BenchmarkTarget> queues = entrants(cluster, new SynapQueueClient());
        suiteServers
                .peer("etcd", MEMBERS)
                .ifPresent(etcd -> keys.add(new BenchmarkTarget("etcd", etcd, KeyWriteClient.etcd(), true)));
        suiteServers
                .peer("hazelcast", MEMBERS)
                .ifPresent(peer ->
                        keys.add(new BenchmarkTarget("Hazelcast in memory", peer, KeyWriteClient.hazelcast(), false)));
        suiteServers.peer("rabbitmq", MEMBERS).ifPresent(rabbit -> queues.add(quorum(rabbit)));
        return new Plan(cluster, List.of(suiteServers.ours()), BenchmarkCatalogue.cluster(keys, queues));
    }

    /** A list that begins with Synap. */
    private static List<BenchmarkTarget> entrants(BenchServerProvider ours, BrokerClient client) {
        return new ArrayList<>(List.of(new BenchmarkTarget(ours.name(), ours, client, true)));
    }

    private static BenchmarkTarget quorum(BenchServerProvider rabbit) {
        return new BenchmarkTarget("RabbitMQ quorum", rabbit, new AmqpQueueClient(AmqpQueueClient.Type.QUORUM), true);
    }

    private static String title(BenchServerProvider peer) {
        return BenchServerProvider.title(peer.name());
    }
}
