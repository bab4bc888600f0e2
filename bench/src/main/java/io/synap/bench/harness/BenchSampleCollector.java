package io.synap.bench.harness;

import io.synap.bench.report.BenchSamples;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.report.PerformanceTarget;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.RedisLauncher;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.MeasurementException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects the samples of one metric for each server, round by round. Confined to the measuring thread. */
public final class BenchSampleCollector {
    /** Selects the servers that Synap is compared with. */
    enum Comparison {
        NONE,
        /**
         * Compares with Redis under the metric's own id, and with each Redis-compatible server under an id that
         * includes its name.
         */
        REDIS,
        /**
         * Compares with each peer under an id that includes its name:
         * {@code queue.everysec.rabbitmq-quorum.throughput}.
         */
        PEERS
    }

    private final String id;
    private final String title;
    private final String unit;
    private final Comparison comparison;
    private final Map<String, List<Double>> byServer = new LinkedHashMap<>();
    private MetricDirection metricDirection;
    private boolean guarded = true;

    /** By default more is better for a unit that ends in {@code /s}, and less for any other. */
    BenchSampleCollector(String id, String title, String unit, Comparison comparison) {
        this.id = id;
        this.title = title;
        this.unit = unit;
        this.comparison = comparison;
        metricDirection = unit.endsWith("/s") ? MetricDirection.HIGHER : MetricDirection.LOWER;
    }

    public BenchSampleCollector higherIsBetter() {
        metricDirection = MetricDirection.HIGHER;
        return this;
    }
    /** Excludes the metric from regression checks, because it varies too much. */
    public BenchSampleCollector unguarded() {
        guarded = false;
        return this;
    }
    /** Adds a sample of Synap. */
    public void add(double value) {
        add(SynapLauncher.NAME, value);
    }

    public void add(String server, double value) {
        byServer.computeIfAbsent(server, _ -> new ArrayList<>()).add(value);
    }
    /** Returns the median of a server's samples, and fails if it has none. */
    public double median(String server) {
        return series(server)
                .median()
                .orElseThrow(() -> new MeasurementException("no sample of " + id + " for " + server));
    }
    /** One metric for each compared server that has samples; if there is none, one of Synap alone. */
    List<BenchmarkMetric> metrics() {
        boolean versusRedis = comparison == Comparison.REDIS;
        List<BenchmarkMetric> metrics = new ArrayList<>();
        for (String peer : byServer.keySet()) {
            if (comparison != Comparison.NONE
                    && !peer.equals(SynapLauncher.NAME)
                    && !(versusRedis && peer.equals(RedisLauncher.NAME))) {
                metrics.add(peerMetric(peer, versusRedis));
            }
        }
        if (versusRedis && (metrics.isEmpty() || byServer.containsKey(RedisLauncher.NAME))) {
            metrics.add(metric(id, id, "Redis", series(RedisLauncher.NAME)));
        }
        return metrics.isEmpty() ? List.of(metric(id, id, "", BenchSamples.NONE)) : metrics;
    }

    /**
     * Builds the comparison with one peer. Its id has the peer's name before the last segment: {@code a.b.cpu} becomes
     * {@code a.b.nats.cpu}.
     */
    private BenchmarkMetric peerMetric(String peer, boolean versusRedis) {
        int lastDot = id.lastIndexOf('.');
        String fullId = id.substring(0, lastDot) + '.' + BenchmarkTarget.id(peer) + id.substring(lastDot);
        // Performance targets defined against Redis also apply to Valkey.
        String redisMetricId = versusRedis ? id : fullId.replace(".valkey", ".redis");
        String targetId = BenchmarkTarget.id(peer).startsWith("valkey") ? redisMetricId : fullId;
        return metric(fullId, targetId, versusRedis ? BenchServerProvider.title(peer) : peer, series(peer));
    }

    private BenchmarkMetric metric(String fullId, String targetId, String peer, BenchSamples peerSamples) {
        PerformanceTarget target = PerformanceTargets.of(targetId);
        BenchSamples synapSamples = series(SynapLauncher.NAME);
        return new BenchmarkMetric(
                fullId, title, unit, metricDirection, target, guarded, synapSamples, peer, peerSamples);
    }

    private BenchSamples series(String server) {
        return new BenchSamples(byServer.getOrDefault(server, List.of()));
    }
}
