package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.load.RedisBenchmark;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.PersistenceMode;
import io.synap.bench.system.MeasurementException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Throughput and CPU time of collections and scripts, and the memory of many small collections. Confined to the measuring thread. */
final class CollectionsBenchmark implements BenchmarkRow {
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
    public String name() {
        return "collections";
    }

    @Override
    public Optional<String> obstacle(BenchmarkEnvironment stage) {
        return RedisBenchmark.obstacle();
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        SampleCollector samples = new SampleCollector();
        List<BenchmarkMetric> figures = new ArrayList<>();
        long count = stage.settings().count(COUNT);
        try (ServersUnderTest serversUnderTest = stage.start(PersistenceMode.NONE)) {
            // The commands share code, which is compiled again when another one first uses it.
            for (List<String> command : COMMANDS) {
                for (BenchServer server : stage.turns(0, serversUnderTest.all())) {
                    var _ = run(stage, server, command);
                }
            }
            for (List<String> command : COMMANDS) {
                String id = "collections." + command.getFirst().toLowerCase(Locale.ROOT);
                // The first round is not counted either.
                for (int round = 0; round <= stage.settings().rounds(); round++) {
                    for (BenchServer server : stage.turns(round, serversUnderTest.all())) {
                        run(stage, server, command)
                                .keep(stage, round == 0 ? new SampleCollector() : samples, server, id);
                    }
                }
                String title = command.getFirst() + ", pipeline " + PIPELINE;
                figures.add(samples.figure(id + ".throughput", title, "op/s", MetricDirection.HIGHER));
                figures.add(samples.figure(id + ".cpu", title, "µs CPU/op", MetricDirection.LOWER));
            }
        }
        try (ServersUnderTest serversUnderTest = stage.start(PersistenceMode.NONE)) {
            for (String command : SMALL) {
                String type = command.substring(command.indexOf(' ') + 1, command.indexOf(':'));
                for (BenchServer server : stage.turns(0, serversUnderTest.all())) {
                    long before = server.residentKib();
                    fill(server, command, count);
                    samples.add(server.name(), "collections.memory." + type, (server.residentKib() - before) / 1024.0);
                }
                String title = String.format(Locale.ROOT, "growth by %,d keys of the type %s", count, type);
                figures.add(samples.figure("collections.memory." + type, title, "MiB", MetricDirection.LOWER));
            }
            for (BenchServer server : stage.turns(0, serversUnderTest.all())) {
                samples.add(server.name(), "collections.memory", server.residentKib() / 1024.0);
            }
            figures.add(
                    samples.figure("collections.memory", "resident with all of these", "MiB", MetricDirection.LOWER));
        }
        return new BenchmarkRowResult.Measured(name(), samples.forEachPeer(figures), List.of());
    }

    private static RedisBenchmarkRun run(BenchmarkEnvironment stage, BenchServer server, List<String> command)
            throws IOException, InterruptedException {
        RedisBenchmark driver =
                new RedisBenchmark(stage.children(), stage.settings().clients());
        return RedisBenchmarkRun.measure(
                server,
                stage.settings().count(SLICE_COUNT),
                count -> driver.runCommand(server.port(), command, PIPELINE, count));
    }

    private static void fill(BenchServer server, String command, long count) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
                BufferedReader in =
                        new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII))) {
            for (long first = 0; first < count; first += BATCH) {
                StringBuilder requests = new StringBuilder();
                for (long key = first; key < first + BATCH; key++) {
                    requests.append(command.replace("#", Long.toString(key))).append("\r\n");
                }
                socket.getOutputStream().write(requests.toString().getBytes(StandardCharsets.US_ASCII));
                for (int i = 0; i < BATCH; i++) {
                    String reply = in.readLine();
                    if (!":5".equals(reply)) {
                        throw new MeasurementException(server.name() + " answers " + reply + " to " + command);
                    }
                }
            }
        }
    }
}
