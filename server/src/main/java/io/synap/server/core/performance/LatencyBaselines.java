package io.synap.server.core.performance;

import io.synap.engine.record.SystemRecordState;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.config.PerformanceConfig;
import io.synap.server.core.node.SystemRecordService;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The baseline latency of each operation: from the settings, unless a client has set or captured one. Client baselines
 * are stored in one system record, so they survive a restart and are replicated. Thread-safe.
 */
final class LatencyBaselines {
    private static final String RECORD = "performance-baselines";
    /** The maximum number of stored baselines, which must fit into one record. */
    private static final int STORED_MAX = 200;

    private static final String SEARCH_ROUTE = "GET /api/v1/projects/{project}/search";
    /** Commands on keys whose duration does not grow with the number of keys in the store. */
    private static final List<String> CACHE_OPERATIONS = Stream.of(
                    "get set delete exists mget mset mdel incr expire ttl".split(" ", -1))
            .map(name -> "kv." + name)
            .toList();

    /**
     * Matches HTTP routes and operations that can block or that mix many commands. Their duration may not reflect the
     * server's speed.
     */
    private static final Pattern MAY_WAIT =
            Pattern.compile("[A-Z]+ /.*|(?!custom)\\w+\\.(receive|consume|subscribe|other)");

    /** @param source {@code configured}, {@code set} or {@code captured} */
    record Baseline(String operation, double meanMs, String source) {}

    record Stored(List<Baseline> baselines) {}

    private final PerformanceConfig config;
    private final SystemRecordService records;

    /** The last queued change. Changes run sequentially, so that no update is lost. Guarded by this. */
    private CompletionStage<?> lastChange = CompletableFuture.completedFuture(true);

    LatencyBaselines(PerformanceConfig config, SystemRecordService records) {
        this.config = config;
        this.records = records;
    }

    static boolean mayWait(String operation) {
        return MAY_WAIT.matcher(operation).matches();
    }

    /** Returns the effective baselines, by operation name. */
    SortedMap<String, Baseline> all(Collection<CustomMetrics.Metric> custom) {
        Map<String, Integer> millis =
                new TreeMap<>(Map.of(SEARCH_ROUTE, config.searchMillis(), "log.fsync", config.fileMillis()));
        CACHE_OPERATIONS.forEach(operation -> millis.put(operation, config.cacheMillis()));
        custom.stream()
                .filter(metric -> metric.millisPerUnit() > 0)
                .forEach(metric -> millis.put(CustomMetrics.PREFIX + metric.name(), configured(metric.name())));
        millis.values().removeIf(mean -> mean == 0);
        SortedMap<String, Baseline> baselines = new TreeMap<>();
        millis.forEach((operation, mean) -> baselines.put(operation, new Baseline(operation, mean, "configured")));
        baselines.putAll(stored());
        return baselines;
    }

    private int configured(String histogram) {
        return switch (histogram.substring(0, histogram.indexOf('_'))) {
            case "search" -> config.searchMillis();
            case "cache" -> config.cacheMillis();
            case "validation" -> config.validationMillis();
            case "file" -> config.fileMillis();
            default -> 0;
        };
    }

    private SortedMap<String, Baseline> stored() {
        SortedMap<String, Baseline> baselines = new TreeMap<>();
        SystemRecordState record = records.get(RECORD);
        if (record != null) {
            SnakeCaseJson.read(record.value().toArray(), Stored.class)
                    .baselines()
                    .forEach(baseline -> baselines.put(baseline.operation(), baseline));
        }
        return baselines;
    }

    /** Completes when the change is durable, with the number of baselines that it has removed. Fails with LIMIT_REACHED. */
    synchronized CompletionStage<Integer> change(Consumer<Map<String, Baseline>> change) {
        CompletionStage<Integer> result = lastChange.handle((_, _) -> true).thenCompose(_ -> {
            SortedMap<String, Baseline> baselines = stored();
            int before = baselines.size();
            change.accept(baselines);
            if (baselines.size() > STORED_MAX) {
                throw new SynapException(ErrorCode.LIMIT_REACHED, "at most " + STORED_MAX + " baselines can be stored");
            }
            Bytes value = Bytes.of(SnakeCaseJson.write(new Stored(List.copyOf(baselines.values()))));
            return records.put(RECORD, value, SystemRecordService.ANY_VERSION)
                    .thenApply(_ -> Math.max(0, before - baselines.size()));
        });
        lastChange = result;
        return result;
    }
}
