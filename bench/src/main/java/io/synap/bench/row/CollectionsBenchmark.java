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

/** Throughput and CPU time of collections and scripts, and the memory of many small collections. Confined to the measuring thread. */
public final class CollectionsBenchmark implements BenchmarkScenario {
    private static final int PIPELINE = 16;
    private static final long COUNT = 1_000_000;
    /** All servers get the same number, so that their collections have the same size. */
    private static final long SLICE_COUNT = 500_000;

    private static final int BATCH = 1_000;

    /** As redis-benchmark's own tests, each command has one large key. */
    private static final List<List<String>> COMMANDS = List.of(
            List.of("HSET", "hash", "field:__rand_int__", "value"),
            List.of("LPUSH", "list", "value"),
            List.of("SADD", "set", "member:__rand_int__"),
            List.of("ZADD", "zset", "__rand_int__", "member:__rand_int__"),
            List.of("ZRANGE", "zset", "0", "9"),
            List.of("EVAL", "return redis.call('INCR', KEYS[1])", "1", "counter:__rand_int__"));

    /** Each creates a collection with five items; # is its number. */
    private static final List<String> SMALL = List.of(
            "HSET hash:# name user# email user#@example.com city Lisbon visits # plan free",
            "SADD set:# red# green# blue# black# white#",
            "ZADD zset:# 1 red# 2 green# 3 blue# 4 black# # white#",
            "RPUSH list:# red# green# blue# black# white#");

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeInstalled(RedisBenchmarkRunner.PROGRAM);
        List<BenchServer> servers = env.start(BenchPersistenceMode.NONE);
        // The commands share code, which is compiled again when another one first uses it.
        for (List<String> command : COMMANDS) {
            for (BenchServer server : env.turns(0, servers)) {
                var _ = run(env, server, command);
            }
        }
        for (List<String> command : COMMANDS) {
            String id = "collections." + command.getFirst().toLowerCase(Locale.ROOT);
            // The first round is not counted either.
            for (int round = 0; round <= env.rounds(); round++) {
                for (BenchServer server : env.turns(round, servers)) {
                    RedisBenchmarkRun run = run(env, server, command);
                    if (round > 0) {
                        run.keep(env, server, id, command.getFirst() + ", pipeline " + PIPELINE);
                    }
                }
            }
        }
        env.stopAll();
        memory(env, env.start(BenchPersistenceMode.NONE));
    }

    private static void memory(BenchmarkEnvironment env, List<BenchServer> servers) throws IOException {
        long count = env.settings().count(COUNT);
        for (String command : SMALL) {
            String type = command.substring(command.indexOf(' ') + 1, command.indexOf(':'));
            String title = String.format(Locale.ROOT, "growth by %,d keys of the type %s", count, type);
            for (BenchServer server : env.turns(0, servers)) {
                long before = server.residentKib();
                fill(server, command, count);
                env.versusRedis("collections.memory." + type, title, "MiB")
                        .add(server.name(), (server.residentKib() - before) / 1024.0);
            }
        }
        for (BenchServer server : env.turns(0, servers)) {
            env.versusRedis("collections.memory", "resident with all of these", "MiB")
                    .add(server.name(), server.residentKib() / 1024.0);
        }
    }

    private static RedisBenchmarkRun run(BenchmarkEnvironment env, BenchServer server, List<String> command)
            throws IOException, InterruptedException {
        RedisBenchmarkRunner driver = env.redisBenchmark();
        return RedisBenchmarkRun.measure(
                server,
                env.settings().count(SLICE_COUNT),
                count -> driver.runCommand(server.port(), command, PIPELINE, count));
    }

    private static void fill(BenchServer server, String command, long count) throws IOException {
        try (BufferedConnection link = new BufferedConnection(server.port())) {
            for (long first = 0; first < count; first += BATCH) {
                StringBuilder requests = new StringBuilder();
                for (long key = first; key < first + BATCH; key++) {
                    requests.append(command.replace("#", Long.toString(key))).append("\r\n");
                }
                link.send(BenchRespClient.ascii(requests.toString()));
                for (int i = 0; i < BATCH; i++) {
                    String reply = link.line();
                    if (!":5".equals(reply)) {
                        throw new MeasurementException(server.name() + " answers " + reply + " to " + command);
                    }
                }
            }
        }
    }
}
