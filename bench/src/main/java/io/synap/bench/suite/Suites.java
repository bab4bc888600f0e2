package io.synap.bench.suite;

import io.synap.bench.broker.AmqpQueueClient;
import io.synap.bench.broker.JetStreamQueueClient;
import io.synap.bench.broker.JetStreamStreamClient;
import io.synap.bench.broker.KafkaStreamClient;
import io.synap.bench.broker.KeyClient;
import io.synap.bench.broker.KeyLink.Protocol;
import io.synap.bench.broker.MessageClient;
import io.synap.bench.broker.RedisListClient;
import io.synap.bench.broker.RespStreamClient;
import io.synap.bench.broker.SynapQueueClient;
import io.synap.bench.client.LettuceDriver;
import io.synap.bench.client.SynapDriver;
import io.synap.bench.pubsub.NatsDialect;
import io.synap.bench.pubsub.RespDialect;
import io.synap.bench.report.Suite;
import io.synap.bench.row.ClientCallsRow;
import io.synap.bench.row.Entrant;
import io.synap.bench.row.FanoutRow;
import io.synap.bench.row.Row;
import io.synap.bench.row.Rows;
import io.synap.bench.row.Settings;
import io.synap.bench.row.StoresRow;
import io.synap.bench.server.Peers;
import io.synap.bench.server.ServerSource;
import io.synap.bench.server.SynapSource;
import io.synap.bench.system.Children;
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
 * its method in {@link Suite}. A further row is an entry in {@link Rows}. Thread-safe, no state.
 */
public final class Suites {
    /**
     * A suite.
     *
     * @param summary one sentence for the help
     * @param usual the default sizes
     * @param quick those with {@code --quick}
     */
    public record Entry(Suite suite, String summary, Sizes usual, Sizes quick, Function<Lineup, Plan> planner) {
        public String name() {
            return suite.id();
        }

        /** The names of its rows, in the order of measurement. */
        List<String> rows(Children children, Lineup.Ours ours) {
            return List.copyOf(
                    planner.apply(new Lineup(children, ours, Peers.NONE)).rows().keySet());
        }

        /** Those that {@code --suite} measures without {@code --rows}. */
        List<String> usualRows(Children children, Lineup.Ours ours) {
            return planner.apply(new Lineup(children, ours, Peers.NONE)).rows().values().stream()
                    .filter(Row::usual)
                    .map(Row::name)
                    .toList();
        }

        Settings settings(Request request) {
            Sizes sizes = request.quick() ? quick : usual;
            Duration steady = Duration.ofSeconds(Objects.requireNonNullElse(request.seconds(), sizes.seconds()));
            return new Settings(
                    request.rounds(),
                    request.quick(),
                    Objects.requireNonNullElse(request.keys(), sizes.keys()),
                    request.requestsPerSecond(),
                    steady,
                    steady.multipliedBy(2),
                    request.clients());
        }
    }

    /** See {@link Request}. */
    public record Sizes(long keys, int seconds) {}

    /** The rows of a suite, and the servers of their stage. */
    public record Plan(ServerSource ours, List<ServerSource> theirs, Map<String, Row> rows) {}

    private static final int MEMBERS = 3;

    // The subcommands kv and replica also measure rows of other suites, which therefore have their sizes.
    private static final Sizes KEYS = new Sizes(5_000_000, 3);
    private static final Sizes QUICK_KEYS = new Sizes(200_000, 2);
    private static final Sizes REPLICAS = new Sizes(10_000_000, 4);
    private static final Sizes QUICK_REPLICAS = new Sizes(1_000_000, 2);

    public static final List<Entry> ALL = List.of(
            new Entry(
                    Suite.KV,
                    "Keys, compared with Redis, Valkey, memcached, Hazelcast and Infinispan.",
                    KEYS,
                    QUICK_KEYS,
                    Suites::keys),
            new Entry(
                    Suite.SIZE,
                    "Millions of keys, compared with Redis and Valkey: growth, restarts, snapshots.",
                    KEYS,
                    QUICK_KEYS,
                    lineup -> new Plan(lineup.ours(), lineup.likeRedis(), Rows.size())),
            new Entry(
                    Suite.COLLECTIONS,
                    "Hashes, lists, sets, sorted sets and scripts, compared with Redis and Valkey.",
                    KEYS,
                    QUICK_KEYS,
                    lineup -> new Plan(lineup.ours(), lineup.likeRedis(), Rows.collections())),
            new Entry(
                    Suite.QUEUE,
                    "Queues, compared with RabbitMQ, Redis lists and NATS JetStream.",
                    new Sizes(5_000_000, 2),
                    new Sizes(1_000_000, 2),
                    Suites::queues),
            new Entry(
                    Suite.STREAM,
                    "Event streams, compared with Redis Streams, NATS JetStream and Kafka.",
                    new Sizes(5_000_000, 2),
                    new Sizes(1_000_000, 2),
                    Suites::streams),
            new Entry(
                    Suite.PUBSUB,
                    "Pub/sub, compared with Redis and NATS.",
                    new Sizes(0, 2),
                    new Sizes(0, 2),
                    Suites::pubSub),
            new Entry(
                    Suite.HTTP,
                    "GET and PUT over HTTP, beside the GET of Redis and Valkey.",
                    new Sizes(0, 0),
                    new Sizes(0, 0),
                    lineup -> new Plan(lineup.ours(), lineup.likeRedis(), Rows.http())),
            new Entry(
                    Suite.WEBSOCKET,
                    "WebSockets: a room with many subscribers, idle connections, a queue.",
                    new Sizes(0, 5),
                    new Sizes(0, 2),
                    lineup -> new Plan(lineup.ours(), List.of(), Rows.webSocket())),
            new Entry(
                    Suite.CLIENT,
                    "The Java client compared with Lettuce, both on a Synap server, and a worker on a queue.",
                    new Sizes(0, 0),
                    new Sizes(0, 0),
                    Suites::client),
            new Entry(
                    Suite.SCALING,
                    "The cost of a key, a connection, a group and a node, and predictions from them beside"
                            + " measurements.",
                    new Sizes(0, 10),
                    new Sizes(0, 2),
                    lineup -> new Plan(lineup.ours(), List.of(), Rows.scaling())),
            new Entry(
                    Suite.REPLICA,
                    "Replicas, compared with Redis: lag and cost.",
                    REPLICAS,
                    QUICK_REPLICAS,
                    lineup -> new Plan(lineup.ours(), lineup.likeRedis(), Rows.replica())),
            new Entry(
                    Suite.SYNC,
                    "Replicas that are behind, compared with Redis: a copy of all data, a slow replica.",
                    REPLICAS,
                    QUICK_REPLICAS,
                    lineup -> new Plan(lineup.ours(), lineup.likeRedis(), Rows.sync())),
            new Entry(
                    Suite.CLUSTER,
                    "Three members, compared with a single server, and with three nodes of etcd, RabbitMQ and"
                            + " Hazelcast.",
                    new Sizes(0, 3),
                    new Sizes(0, 2),
                    Suites::cluster),
            new Entry(
                    Suite.LOGS,
                    "Log analysis, API monitoring and jobs, over HTTP.",
                    new Sizes(1_000_000, 0),
                    new Sizes(40_000, 0),
                    lineup -> new Plan(lineup.ours(), List.of(), Rows.logs())),
            new Entry(
                    Suite.FEATURES,
                    "The cost of TLS, logins, rate limits and traces; long lists; an idle server.",
                    new Sizes(0, 0),
                    new Sizes(0, 0),
                    lineup -> new Plan(lineup.ours(), lineup.likeRedis(), Rows.features())));

    private Suites() {}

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
            List<Entry> suites, List<String> asked, boolean everything, Children children, Lineup.Ours ours) {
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

    private static Plan keys(Lineup lineup) {
        ServerSource ours = lineup.ours();
        List<StoresRow.Side> stores =
                new ArrayList<>(List.of(new StoresRow.Side(ours.name(), ours, Protocol.RESP, false)));
        lineup.likeRedis().forEach(peer -> stores.add(new StoresRow.Side(title(peer), peer, Protocol.RESP, false)));
        lineup.peer("memcached")
                .ifPresent(peer -> stores.add(new StoresRow.Side(peer.name(), peer, Protocol.MEMCACHED, false)));
        lineup.peer("hazelcast")
                .ifPresent(peer -> stores.add(new StoresRow.Side(title(peer), peer, Protocol.HAZELCAST, true)));
        lineup.peer("infinispan")
                .ifPresent(peer -> stores.add(new StoresRow.Side(title(peer), peer, Protocol.RESP, true)));
        return new Plan(ours, lineup.likeRedis(), Rows.keys(stores));
    }

    private static Plan queues(Lineup lineup) {
        ServerSource ours = lineup.ours();
        List<Entrant> entrants = entrants(ours, new SynapQueueClient());
        lineup.peer("rabbitmq").ifPresent(rabbit -> {
            entrants.add(quorum(rabbit));
            entrants.add(
                    new Entrant("RabbitMQ classic", rabbit, new AmqpQueueClient(AmqpQueueClient.Type.CLASSIC), true));
        });
        lineup.likeRedis()
                .forEach(peer -> entrants.add(new Entrant(title(peer) + " list", peer, new RedisListClient(), true)));
        lineup.peer("nats")
                .ifPresent(
                        nats -> entrants.add(new Entrant("NATS JetStream", nats, new JetStreamQueueClient(), false)));
        return new Plan(ours, List.of(), Rows.queue(entrants));
    }

    private static Plan streams(Lineup lineup) {
        ServerSource ours = lineup.ours();
        List<Entrant> entrants = entrants(ours, new RespStreamClient());
        lineup.likeRedis().forEach(peer -> entrants.add(new Entrant(title(peer), peer, new RespStreamClient(), true)));
        lineup.peer("nats")
                .ifPresent(
                        nats -> entrants.add(new Entrant("NATS JetStream", nats, new JetStreamStreamClient(), false)));
        lineup.peer("kafka")
                .ifPresent(kafka -> entrants.add(new Entrant("Kafka", kafka, new KafkaStreamClient(), true)));
        return new Plan(ours, lineup.likeRedis(), Rows.stream(entrants));
    }

    private static Plan pubSub(Lineup lineup) {
        ServerSource ours = lineup.ours();
        List<FanoutRow.Side> sides = new ArrayList<>(List.of(new FanoutRow.Side(ours.name(), ours, new RespDialect())));
        lineup.likeRedis().forEach(peer -> sides.add(new FanoutRow.Side(title(peer), peer, new RespDialect())));
        lineup.peer("nats").ifPresent(nats -> sides.add(new FanoutRow.Side("NATS", nats, new NatsDialect())));
        return new Plan(ours, List.of(), Rows.pubsub(sides));
    }

    private static Plan client(Lineup lineup) {
        return new Plan(
                lineup.ours(),
                List.of(),
                Rows.client(List.of(
                        new ClientCallsRow.Side(SynapSource.NAME, SynapDriver::new),
                        new ClientCallsRow.Side("Lettuce", LettuceDriver::plain),
                        new ClientCallsRow.Side("Lettuce flushed", LettuceDriver::flushed))));
    }

    private static Plan cluster(Lineup lineup) {
        ServerSource cluster = lineup.ours(MEMBERS);
        List<Entrant> keys = entrants(cluster, KeyClient.resp());
        List<Entrant> queues = entrants(cluster, new SynapQueueClient());
        lineup.peer("etcd", MEMBERS).ifPresent(etcd -> keys.add(new Entrant("etcd", etcd, KeyClient.etcd(), true)));
        lineup.peer("hazelcast", MEMBERS)
                .ifPresent(peer -> keys.add(new Entrant("Hazelcast in memory", peer, KeyClient.hazelcast(), false)));
        lineup.peer("rabbitmq", MEMBERS).ifPresent(rabbit -> queues.add(quorum(rabbit)));
        return new Plan(cluster, List.of(lineup.ours()), Rows.cluster(keys, queues));
    }

    /** A list that begins with Synap. */
    private static List<Entrant> entrants(ServerSource ours, MessageClient client) {
        return new ArrayList<>(List.of(new Entrant(ours.name(), ours, client, true)));
    }

    private static Entrant quorum(ServerSource rabbit) {
        return new Entrant("RabbitMQ quorum", rabbit, new AmqpQueueClient(AmqpQueueClient.Type.QUORUM), true);
    }

    private static String title(ServerSource peer) {
        return ServerSource.title(peer.name());
    }
}
