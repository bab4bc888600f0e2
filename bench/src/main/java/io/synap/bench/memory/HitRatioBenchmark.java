package io.synap.bench.memory;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * The hit ratio of a full cache for Zipf keys. All servers get the same requests at the same time, because their LRU
 * clocks count seconds. Confined to the measuring thread.
 */
public final class HitRatioBenchmark implements BenchmarkScenario {
    private static final int KEYS = 1_000_000;
    private static final double ZIPF_EXPONENT = 0.9;
    private static final long MEMORY_BYTES = 48 << 20;
    private static final long QUICK_MEMORY_BYTES = 16 << 20;
    private static final byte[] VALUE = new byte[1000];
    private static final int BATCH = 200;
    private static final Duration BATCH_INTERVAL = Duration.ofMillis(5);
    private static final int WARM_UP_BATCHES = 1500;
    private static final int MEASURED_BATCHES = 2500;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        double[] cumulativeWeights = new double[KEYS];
        Arrays.setAll(cumulativeWeights, rank -> Math.pow(rank + 1, -ZIPF_EXPONENT));
        Arrays.parallelPrefix(cumulativeWeights, Double::sum);
        List<BenchServer> servers = env.start(BenchPersistenceMode.NONE);
        for (String policy : List.of("lru", "lfu")) {
            for (boolean hasHashTag : List.of(false, true)) {
                measurePolicy(env, servers, policy, new ZipfKeys(cumulativeWeights, hasHashTag));
            }
        }
    }

    private static void measurePolicy(BenchmarkEnvironment env, List<BenchServer> servers, String policy, ZipfKeys keys)
            throws IOException {
        long measuredBatches = env.settings().count(MEASURED_BATCHES);
        long memoryBytes = env.settings().quick() ? QUICK_MEMORY_BYTES : MEMORY_BYTES;
        long[] hits = new long[servers.size()];
        try (ServerConnections connections = ServerConnections.open(servers)) {
            for (BenchRespClient connection : connections.all()) {
                connection.text("FLUSHALL", "SYNC");
                connection.text("CONFIG", "SET", "maxmemory", Long.toString(memoryBytes));
                connection.text("CONFIG", "SET", "maxmemory-policy", "allkeys-" + policy);
            }
            for (long batch = -env.settings().count(WARM_UP_BATCHES); batch < measuredBatches; batch++) {
                long dueNanos = System.nanoTime() + BATCH_INTERVAL.toNanos();
                List<String> names = Stream.generate(keys::next).limit(BATCH).toList();
                for (int server = 0; server < hits.length; server++) {
                    int found = readThrough(connections.all().get(server), names);
                    hits[server] += batch >= 0 ? found : 0;
                }
                LockSupport.parkNanos(dueNanos - System.nanoTime());
            }
        }
        String id = "memory.hit-ratio." + policy + (keys.hasHashTag ? "-tagged" : "");
        String title = policy.toUpperCase(Locale.ROOT) + (keys.hasHashTag ? ", dominant hash tag" : "");
        if (hits.length > 1) {
            long missedHits = Arrays.stream(hits).skip(1).max().orElseThrow() - hits[0];
            env.synapMetric(id + ".gap", title + ", below the best peer", "points")
                    .unguarded()
                    .add(100.0 * missedHits / (measuredBatches * BATCH));
        }
        for (int i = 0; i < hits.length; i++) {
            BenchServer server = servers.get(i);
            double percent = 100.0 * hits[i] / (measuredBatches * BATCH);
            env.versusRedis(id + ".hits", title, "% hits").higherIsBetter().add(server.name(), percent);
            env.note(
                    "%s: %s has a hit ratio of %.2f %% with %,d keys",
                    title, server.name(), percent, server.keyCount());
        }
    }

    /** Reads the keys, sets the missing ones, and returns the number of hits. */
    private static int readThrough(BenchRespClient connection, List<String> keys) throws IOException {
        keys.forEach(key -> connection.request().command("GET", key));
        connection.send();
        int misses = 0;
        for (String key : keys) {
            if (connection.readBulkInPlace() < 0) {
                connection.request().begin(3).argument("SET").argument(key).argument(VALUE);
                misses++;
            }
        }
        connection.send();
        for (int i = 0; i < misses; i++) {
            connection.skipReply();
        }
        return keys.size() - misses;
    }

    /** A seeded sequence of keys. With a hash tag, four of five keys share it, and thus a shard. */
    private static final class ZipfKeys {
        private final SplittableRandom random = new SplittableRandom(1);
        private final double[] cumulativeWeights;
        private final boolean hasHashTag;

        ZipfKeys(double[] cumulativeWeights, boolean hasHashTag) {
            this.cumulativeWeights = cumulativeWeights;
            this.hasHashTag = hasHashTag;
        }

        String next() {
            int found = Arrays.binarySearch(cumulativeWeights, random.nextDouble(cumulativeWeights[KEYS - 1]));
            int rank = found < 0 ? -found - 1 : found;
            return (hasHashTag && rank % 5 != 0 ? "{page}:" : "page:") + rank;
        }
    }
}
