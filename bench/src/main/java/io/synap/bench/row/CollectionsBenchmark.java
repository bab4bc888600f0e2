package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BufferedConnection;
import io.synap.bench.load.RedisBenchmarkRunner;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/** Throughput and CPU time of counters, collections and scripts, and the memory of many small collections. Confined to the measuring thread. */
public final class CollectionsBenchmark implements BenchmarkScenario {
    private static final int PIPELINE = 16;
    private static final long COUNT = 1_000_000;
    /** The commands per run. It is equal for all servers, so that their collections have the same size. */
    private static final long SLICE_COUNT = 500_000;

    private static final int BATCH = 1_000;

    private record Command(String id, String title, List<String> words) {
        static Command of(String... words) {
            return new Command(words[0].toLowerCase(Locale.ROOT), words[0], List.of(words));
        }
    }

    /** As in redis-benchmark's own tests, a type has one large key. RPOP takes what LPUSH has added. */
    private static final List<Command> COMMANDS = List.of(
            Command.of("INCR", "counter:__rand_int__"),
            Command.of("HSET", "hash", "field:__rand_int__", "value"),
            new Command("hset-small", "HSET of small hashes", List.of("HSET", "user:__rand_int__", "name", "value")),
            Command.of("LPUSH", "list", "value"),
            Command.of("RPOP", "list"),
            Command.of("SADD", "set", "member:__rand_int__"),
            Command.of("ZADD", "zset", "__rand_int__", "member:__rand_int__"),
            Command.of("ZRANGE", "zset", "0", "9"),
            Command.of("EVAL", "return redis.call('INCR', KEYS[1])", "1", "counter:__rand_int__"));

    /** Command templates that each create a five-item collection; # stands for the key number. */
    private static final List<String> SMALL_COLLECTION_COMMANDS = List.of(
            "HSET hash:# name user# email user#@example.com city Lisbon visits # plan free",
            "SADD set:# red# green# blue# black# white#",
            "ZADD zset:# 1 red# 2 green# 3 blue# 4 black# # white#",
            "RPUSH list:# red# green# blue# black# white#");

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeInstalled(RedisBenchmarkRunner.PROGRAM);
        List<BenchServer> servers = env.start(BenchPersistenceMode.NONE);
        // Warms up all commands first, because they share code that the JIT recompiles when another command reaches it.
        for (Command command : COMMANDS) {
            for (BenchServer server : env.inRoundOrder(0, servers)) {
                var _ = run(env, server, command);
            }
        }
        for (Command command : COMMANDS) {
            String id = "collections." + command.id();
            // Round 0 is another warm-up.
            for (int round = 0; round <= env.rounds(); round++) {
                for (BenchServer server : env.inRoundOrder(round, servers)) {
                    RedisBenchmarkRun run = run(env, server, command);
                    if (round > 0) {
                        run.recordSamples(env, server, id, command.title() + ", pipeline " + PIPELINE);
                    }
                }
            }
        }
        env.stopAll();
        measureMemory(env, env.start(BenchPersistenceMode.NONE));
    }

    private static void measureMemory(BenchmarkEnvironment env, List<BenchServer> servers) throws IOException {
        long count = env.settings().count(COUNT);
        for (String command : SMALL_COLLECTION_COMMANDS) {
            String type = command.substring(command.indexOf(' ') + 1, command.indexOf(':'));
            String title = String.format(Locale.ROOT, "growth by %,d keys of the type %s", count, type);
            for (BenchServer server : env.inRoundOrder(0, servers)) {
                long before = server.residentKib();
                fill(server, command, count);
                env.versusRedis("collections.memory." + type, title, "MiB")
                        .add(server.name(), (server.residentKib() - before) / 1024.0);
            }
        }
        for (BenchServer server : env.inRoundOrder(0, servers)) {
            env.versusRedis("collections.memory", "resident with all of these", "MiB")
                    .add(server.name(), server.residentKib() / 1024.0);
        }
    }

    private static RedisBenchmarkRun run(BenchmarkEnvironment env, BenchServer server, Command command)
            throws IOException, InterruptedException {
        RedisBenchmarkRunner driver = env.redisBenchmark();
        return RedisBenchmarkRun.measure(
                server,
                env.settings().count(SLICE_COUNT),
                count -> driver.runCommand(server.port(), command.words(), PIPELINE, count));
    }

    private static void fill(BenchServer server, String command, long count) throws IOException {
        try (BufferedConnection connection = new BufferedConnection(server.port())) {
            for (long first = 0; first < count; first += BATCH) {
                StringBuilder requests = new StringBuilder();
                for (long key = first; key < first + BATCH; key++) {
                    requests.append(command.replace("#", Long.toString(key))).append("\r\n");
                }
                connection.send(BenchRespClient.ascii(requests.toString()));
                for (int i = 0; i < BATCH; i++) {
                    String reply = connection.readLine();
                    if (!":5".equals(reply)) {
                        throw new MeasurementException(server.name() + " answers " + reply + " to " + command);
                    }
                }
            }
        }
    }
}
