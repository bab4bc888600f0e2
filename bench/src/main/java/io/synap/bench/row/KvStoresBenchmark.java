package io.synap.bench.row;

import io.synap.bench.broker.BenchPublisher;
import io.synap.bench.broker.BrokerLoadGenerator;
import io.synap.bench.broker.KvBenchConnection;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.LiveHeapHistogram;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;

/**
 * Compares key-value stores with one load generator, each over its native protocol: SET, GET, and memory per key.
 * Confined to the measuring thread.
 */
public final class KvStoresBenchmark implements BenchmarkScenario {
    private static final long KEYS_MAX = 1_000_000;
    private static final int CONNECTIONS = 8;
    private static final int BATCH = 16;
    private static final Duration CONNECTION_WARM_UP = Duration.ofMillis(200);

    /**
     * A kind of server.
     *
     * @param onHeap whether it keeps its data on the heap of a JVM
     */
    public record Store(KvBenchConnection.Protocol protocol, boolean onHeap) {}

    private enum Operation {
        SET,
        GET
    }

    private final SplittableRandom seeds = new SplittableRandom(1);
    private final List<BenchmarkTarget<Store>> targets;
    private final GeneratorCosts generatorCosts = new GeneratorCosts();

    /**
     * Creates the benchmark.
     *
     * @param targets the first must be Synap
     */
    public KvStoresBenchmark(List<BenchmarkTarget<Store>> targets) {
        this.targets = targets;
    }

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        long keys = Math.min(env.settings().keys(), KEYS_MAX);
        Duration measurementDuration = env.settings().steady().dividedBy(3);
        Map<String, Double> bytesPerKeyByServer = new LinkedHashMap<>();
        env.startTargets(targets, BenchPersistenceMode.NONE);
        for (BenchmarkTarget<Store> target : env.targetsInRoundOrder(0, targets)) {
            bytesPerKeyByServer.put(target.name(), load(env, target, keys));
            Duration warmUp = env.warmUp(target.source()).dividedBy(2);
            for (Operation operation : Operation.values()) {
                var _ = runLoad(env, target, operation, keys, warmUp);
            }
        }
        for (int round = 0; round < env.rounds(); round++) {
            for (Operation operation : Operation.values()) {
                for (BenchmarkTarget<Store> target : env.targetsInRoundOrder(round, targets)) {
                    recordCost(
                            env, target.name(), operation, runLoad(env, target, operation, keys, measurementDuration));
                }
            }
        }
        for (BenchmarkTarget<Store> target : env.targetsInRoundOrder(0, targets)) {
            requireSize(env, target, keys);
        }
        String title = String.format(Locale.ROOT, "memory of %,d keys", keys);
        bytesPerKeyByServer.forEach(env.versusPeers("stores.memory.each", title, "B each")::add);
        env.note(
                "%d connections; µs of the generator's CPU/op: %s",
                CONNECTIONS, generatorCosts.describe("%s %.2f", generatorCosts::median));
    }

    private static KvBenchConnection connect(BenchmarkEnvironment env, BenchmarkTarget<Store> target)
            throws IOException {
        return target.client().protocol().connect(env.server(target).port());
    }

    /** Loads the keys, and returns the memory per key in bytes. */
    private static double load(BenchmarkEnvironment env, BenchmarkTarget<Store> target, long keys)
            throws IOException, InterruptedException {
        requireSize(env, target, 0);
        long before = memoryBytes(env, target);
        try (KvBenchConnection connection = connect(env, target)) {
            for (long key = 0; key < keys; key += KvBenchConnection.BATCH_MAX) {
                long[] batch = LongStream.range(key, Math.min(keys, key + KvBenchConnection.BATCH_MAX))
                        .toArray();
                connection.set(batch, batch.length);
            }
        }
        requireSize(env, target, keys);
        double bytesPerKey = (double) (memoryBytes(env, target) - before) / keys;
        env.printProgress("%-10s %.1f B for each of %,d keys; warming", target.name(), bytesPerKey, keys);
        return bytesPerKey;
    }

    /** Uses the live heap size for on-heap stores, because their RSS is mostly garbage and free space. */
    private static long memoryBytes(BenchmarkEnvironment env, BenchmarkTarget<Store> target)
            throws IOException, InterruptedException {
        BenchServer server = env.server(target);
        return target.client().onHeap()
                ? LiveHeapHistogram.of(env.children(), server.pid()).bytes()
                : server.residentKib() << 10;
    }

    private static void requireSize(BenchmarkEnvironment env, BenchmarkTarget<Store> target, long keys)
            throws IOException {
        try (KvBenchConnection connection = connect(env, target)) {
            long size = connection.size();
            if (size != keys) {
                throw new MeasurementException("%s has %d keys, expected %d".formatted(target.name(), size, keys));
            }
        }
    }

    /**
     * Measures one operation. It reuses the broker load generator: each "publisher" sends batches of SET or GET, and
     * there are no consumers.
     */
    private OperationCost runLoad(
            BenchmarkEnvironment env, BenchmarkTarget<Store> target, Operation operation, long keys, Duration measured)
            throws IOException, InterruptedException {
        return new BrokerLoadGenerator(
                        new BrokerLoadGenerator.Plan(CONNECTIONS, 0, BATCH, 0, CONNECTION_WARM_UP, measured),
                        () -> randomKeys(connect(env, target), operation, keys),
                        () -> {
                            throw new UnsupportedOperationException("the key-value load has no consumers");
                        },
                        env.server(target)::cpuMicros)
                .run()
                .cost();
    }

    private BenchPublisher randomKeys(KvBenchConnection connection, Operation operation, long keys) {
        SplittableRandom random = seeds.split();
        long[] batch = new long[BATCH];
        return BenchPublisher.over(connection, count -> {
            for (int i = 0; i < count; i++) {
                batch[i] = random.nextLong(keys);
            }
            switch (operation) {
                case SET -> connection.set(batch, count);
                case GET -> connection.get(batch, count);
            }
        });
    }

    private void recordCost(BenchmarkEnvironment env, String name, Operation operation, OperationCost cost) {
        String id = "stores." + operation.name().toLowerCase(Locale.ROOT);
        String title = operation + ", batches of " + BATCH;
        env.versusPeers(id + ".throughput", title, "op/s").add(name, cost.perSecond());
        env.versusPeers(id + ".cpu", title, "µs CPU/op").add(name, cost.serverMicros());
        generatorCosts.add(name, cost.generatorMicros());
        env.printProgress("%-10s %s: %,.0f/s, %.2f µs CPU", name, operation, cost.perSecond(), cost.serverMicros());
    }
}
