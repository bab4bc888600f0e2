package io.synap.bench.row;

import io.synap.bench.broker.BrokerLoadGenerator;
import io.synap.bench.broker.BrokerPublisher;
import io.synap.bench.broker.KvConnection;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.PersistenceMode;
import io.synap.bench.system.LiveHeapHistogram;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;

/**
 * All servers of keys under one generator, whatever their protocol: SET, GET, and memory per key. Confined to the
 * measuring thread.
 */
public final class KvStoresBenchmark implements BenchmarkRow {
    private static final long KEYS_MAX = 1_000_000;
    private static final int CONNECTIONS = 8;
    private static final int BATCH = 16;
    private static final Duration LEAD = Duration.ofMillis(200);
    private static final String MEMORY = "stores.memory.each";

    /**
     * A server with its protocol.
     *
     * @param onHeap whether it keeps its data on the heap of a JVM
     */
    public record Side(String name, BenchServerProvider source, KvConnection.Protocol protocol, boolean onHeap) {}

    private record Running(Side side, BenchServer server) {
        String sourceName() {
            return side.source().name();
        }

        KvConnection connect() throws IOException {
            return side.protocol().connect(server.port());
        }
    }

    private enum Operation {
        SET,
        GET;

        String id(String figure) {
            return "stores." + name().toLowerCase(Locale.ROOT) + '.' + figure;
        }
    }

    private final List<Side> sides;
    private final SampleCollector samples = new SampleCollector();
    private final SplittableRandom seeds = new SplittableRandom(1);

    /** @param sides the first is Synap */
    KvStoresBenchmark(List<Side> sides) {
        this.sides = sides;
    }

    @Override
    public String name() {
        return "stores";
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        long keys = Math.min(stage.settings().keys(), KEYS_MAX);
        Duration slice = stage.settings().steady().dividedBy(3);
        List<BenchServerProvider> sources = sides.stream().map(Side::source).toList();
        try (ServersUnderTest serversUnderTest = stage.start(sources, PersistenceMode.NONE, UnaryOperator.identity())) {
            List<Running> all = sides.stream()
                    .map(side -> new Running(side, serversUnderTest.all().get(sides.indexOf(side))))
                    .toList();
            for (Running one : stage.turns(0, all, Running::sourceName)) {
                load(stage, one, keys);
                for (Operation operation : Operation.values()) {
                    var _ = flow(
                            one,
                            operation,
                            keys,
                            stage.warmUp(one.side().source()).dividedBy(2));
                }
            }
            for (int round = 0; round < stage.settings().rounds(); round++) {
                for (Operation operation : Operation.values()) {
                    for (Running one : stage.turns(round, all, Running::sourceName)) {
                        keep(stage, one.side(), operation, flow(one, operation, keys, slice));
                    }
                }
            }
            for (Running one : stage.turns(0, all, Running::sourceName)) {
                requireSize(one, keys);
            }
        }
        return new BenchmarkRowResult.Measured(name(), figures(keys), notes());
    }

    private void load(BenchmarkEnvironment stage, Running one, long keys) throws IOException, InterruptedException {
        requireSize(one, 0);
        long before = memoryBytes(stage, one);
        long[] batch = new long[KvConnection.BATCH_MAX];
        try (KvConnection link = one.connect()) {
            for (long key = 0; key < keys; ) {
                int count = 0;
                while (count < batch.length && key < keys) {
                    batch[count++] = key++;
                }
                link.set(batch, count);
            }
        }
        requireSize(one, keys);
        double each = (double) (memoryBytes(stage, one) - before) / keys;
        samples.add(one.side().name(), MEMORY, each);
        stage.say(String.format(
                Locale.ROOT,
                "%-10s %.1f B for each of %,d keys; warming",
                one.side().name(),
                each,
                keys));
    }

    /** The resident memory of a JVM with a large heap is mostly garbage and free room, so only its objects count. */
    private static long memoryBytes(BenchmarkEnvironment stage, Running one) throws IOException, InterruptedException {
        return one.side().onHeap()
                ? LiveHeapHistogram.of(stage.children(), one.server().pid()).bytes()
                : one.server().residentKib() << 10;
    }

    private static void requireSize(Running one, long keys) throws IOException {
        try (KvConnection link = one.connect()) {
            long size = link.size();
            if (size != keys) {
                throw new MeasurementException(
                        "%s has %d keys, expected %d".formatted(one.side().name(), size, keys));
            }
        }
    }

    private BrokerLoadGenerator.Outcome flow(Running one, Operation operation, long keys, Duration measured)
            throws IOException, InterruptedException {
        return new BrokerLoadGenerator(
                        new BrokerLoadGenerator.Plan(CONNECTIONS, 0, BATCH, 0, LEAD, measured),
                        () -> new RandomKeys(one.connect(), operation, keys, seeds.split()),
                        () -> {
                            throw new UnsupportedOperationException("nobody takes keys");
                        },
                        one.server()::cpuMicros)
                .run();
    }

    private void keep(BenchmarkEnvironment stage, Side side, Operation operation, BrokerLoadGenerator.Outcome outcome) {
        samples.add(side.name(), operation.id("throughput"), outcome.perSecond());
        samples.add(side.name(), operation.id("cpu"), outcome.serverMicros());
        samples.add(side.name(), "generator", outcome.generatorMicros());
        stage.say(String.format(
                Locale.ROOT,
                "%-10s %s: %,.0f/s, %.2f µs CPU",
                side.name(),
                operation,
                outcome.perSecond(),
                outcome.serverMicros()));
    }

    private List<BenchmarkMetric> figures(long keys) {
        List<String> peers = sides.stream().skip(1).map(Side::name).toList();
        List<BenchmarkMetric> figures = new ArrayList<>();
        for (Operation operation : Operation.values()) {
            String title = operation + ", batches of " + BATCH;
            figures.addAll(samples.beside(peers, operation.id("throughput"), title, "op/s", MetricDirection.HIGHER));
            figures.addAll(samples.beside(peers, operation.id("cpu"), title, "µs CPU/op", MetricDirection.LOWER));
        }
        String memory = String.format(Locale.ROOT, "memory of %,d keys", keys);
        figures.addAll(samples.beside(peers, MEMORY, memory, "B each", MetricDirection.LOWER));
        return figures;
    }

    private List<String> notes() {
        List<String> parts = sides.stream()
                .map(side ->
                        String.format(Locale.ROOT, "%s %.2f", side.name(), samples.median(side.name(), "generator")))
                .toList();
        return List.of(CONNECTIONS + " connections; µs of the generator's CPU/op: " + String.join(", ", parts));
    }

    /** Confined to one thread. */
    private static final class RandomKeys implements BrokerPublisher {
        private final KvConnection link;
        private final Operation operation;
        private final long keys;
        private final SplittableRandom random;
        private final long[] batch = new long[BATCH];

        RandomKeys(KvConnection link, Operation operation, long keys, SplittableRandom random) {
            this.link = link;
            this.operation = operation;
            this.keys = keys;
            this.random = random;
        }

        @Override
        public void publish(int count) throws IOException {
            for (int i = 0; i < count; i++) {
                batch[i] = random.nextLong(keys);
            }
            switch (operation) {
                case SET -> link.set(batch, count);
                case GET -> link.get(batch, count);
            }
        }

        @Override
        public void close() throws IOException {
            link.close();
        }
    }
}
