package io.synap.bench.row;

import io.synap.bench.broker.BrokerLoadGenerator;
import io.synap.bench.broker.BrokerPublisher;
import io.synap.bench.broker.KvConnection;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.PersistenceMode;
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
 * All servers of keys under one generator, whatever their protocol: SET, GET, and memory per key. Confined to the
 * measuring thread.
 */
public final class KvStoresBenchmark implements BenchmarkRow {
    private static final long KEYS_MAX = 1_000_000;
    private static final int CONNECTIONS = 8;
    private static final int BATCH = 16;
    private static final Duration LEAD = Duration.ofMillis(200);

    /**
     * A kind of server.
     *
     * @param onHeap whether it keeps its data on the heap of a JVM
     */
    public record Store(KvConnection.Protocol protocol, boolean onHeap) {}

    private enum Operation {
        SET,
        GET
    }

    private final SplittableRandom seeds = new SplittableRandom(1);
    private final List<BenchmarkTarget<Store>> targets;
    private final GeneratorCosts generator = new GeneratorCosts();

    /** @param targets the first is Synap */
    public KvStoresBenchmark(List<BenchmarkTarget<Store>> targets) {
        this.targets = targets;
    }

    @Override
    public void measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        long keys = Math.min(stage.settings().keys(), KEYS_MAX);
        Duration slice = stage.settings().steady().dividedBy(3);
        Map<String, Double> bytesEach = new LinkedHashMap<>();
        stage.startTargets(targets, PersistenceMode.NONE);
        for (BenchmarkTarget<Store> target : stage.targetTurns(0, targets)) {
            bytesEach.put(target.name(), load(stage, target, keys));
            Duration warmUp = stage.warmUp(target.source()).dividedBy(2);
            for (Operation operation : Operation.values()) {
                var _ = flow(stage, target, operation, keys, warmUp);
            }
        }
        for (int round = 0; round < stage.rounds(); round++) {
            for (Operation operation : Operation.values()) {
                for (BenchmarkTarget<Store> target : stage.targetTurns(round, targets)) {
                    keep(stage, target.name(), operation, flow(stage, target, operation, keys, slice));
                }
            }
        }
        for (BenchmarkTarget<Store> target : stage.targetTurns(0, targets)) {
            requireSize(stage, target, keys);
        }
        String title = String.format(Locale.ROOT, "memory of %,d keys", keys);
        bytesEach.forEach(stage.versusPeers("stores.memory.each", title, "B each")::add);
        stage.note(
                "%d connections; µs of the generator's CPU/op: %s",
                CONNECTIONS, generator.describe("%s %.2f", generator::median));
    }

    private static KvConnection connect(BenchmarkEnvironment stage, BenchmarkTarget<Store> target) throws IOException {
        return target.client().protocol().connect(stage.server(target).port());
    }

    /** Returns the memory of a key in bytes. */
    private static double load(BenchmarkEnvironment stage, BenchmarkTarget<Store> target, long keys)
            throws IOException, InterruptedException {
        requireSize(stage, target, 0);
        long before = memoryBytes(stage, target);
        try (KvConnection link = connect(stage, target)) {
            for (long key = 0; key < keys; key += KvConnection.BATCH_MAX) {
                long[] batch = LongStream.range(key, Math.min(keys, key + KvConnection.BATCH_MAX))
                        .toArray();
                link.set(batch, batch.length);
            }
        }
        requireSize(stage, target, keys);
        double each = (double) (memoryBytes(stage, target) - before) / keys;
        stage.say("%-10s %.1f B for each of %,d keys; warming", target.name(), each, keys);
        return each;
    }

    /** The resident memory of a JVM with a large heap is mostly garbage and free room, so only its objects count. */
    private static long memoryBytes(BenchmarkEnvironment stage, BenchmarkTarget<Store> target)
            throws IOException, InterruptedException {
        BenchServer server = stage.server(target);
        return target.client().onHeap()
                ? LiveHeapHistogram.of(stage.children(), server.pid()).bytes()
                : server.residentKib() << 10;
    }

    private static void requireSize(BenchmarkEnvironment stage, BenchmarkTarget<Store> target, long keys)
            throws IOException {
        try (KvConnection link = connect(stage, target)) {
            long size = link.size();
            if (size != keys) {
                throw new MeasurementException("%s has %d keys, expected %d".formatted(target.name(), size, keys));
            }
        }
    }

    private OperationCost flow(
            BenchmarkEnvironment stage,
            BenchmarkTarget<Store> target,
            Operation operation,
            long keys,
            Duration measured)
            throws IOException, InterruptedException {
        return new BrokerLoadGenerator(
                        new BrokerLoadGenerator.Plan(CONNECTIONS, 0, BATCH, 0, LEAD, measured),
                        () -> randomKeys(connect(stage, target), operation, keys),
                        () -> {
                            throw new UnsupportedOperationException("nobody takes keys");
                        },
                        stage.server(target)::cpuMicros)
                .run()
                .cost();
    }

    private BrokerPublisher randomKeys(KvConnection link, Operation operation, long keys) {
        SplittableRandom random = seeds.split();
        long[] batch = new long[BATCH];
        return BrokerPublisher.over(link, count -> {
            for (int i = 0; i < count; i++) {
                batch[i] = random.nextLong(keys);
            }
            switch (operation) {
                case SET -> link.set(batch, count);
                case GET -> link.get(batch, count);
            }
        });
    }

    private void keep(BenchmarkEnvironment stage, String name, Operation operation, OperationCost cost) {
        String id = "stores." + operation.name().toLowerCase(Locale.ROOT);
        String title = operation + ", batches of " + BATCH;
        stage.versusPeers(id + ".throughput", title, "op/s").add(name, cost.perSecond());
        stage.versusPeers(id + ".cpu", title, "µs CPU/op").add(name, cost.serverMicros());
        generator.add(name, cost.generatorMicros());
        stage.say("%-10s %s: %,.0f/s, %.2f µs CPU", name, operation, cost.perSecond(), cost.serverMicros());
    }
}
