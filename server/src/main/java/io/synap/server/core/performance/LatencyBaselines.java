package io.synap.server.core.performance;

import io.synap.engine.record.SystemRecordState;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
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
 * The baseline latency of each operation: from the settings, unless a client has set or captured one. Those are in one
 * record, so they survive a restart and reach replicas. Thread-safe.
 */
final class LatencyBaselines {
    private static final String RECORD = "performance-baselines";
    /** They must fit into the record. */
    private static final int STORED_MAX = 200;

    private static final String SEARCH = "GET /api/v1/projects/{project}/search";
    /** Commands on keys whose duration does not grow with the number of keys in the store. */
    private static final List<String> CACHE = Stream.of(
                    "get set delete exists mget mset mdel incr expire ttl".split(" ", -1))
            .map(name -> "kv." + name)
            .toList();

    /** These can wait for a message, or mix many commands; so can a route. Their duration need not be the server's speed. */
    private static final Pattern MAY_WAIT =
            Pattern.compile("[A-Z]+ /.*|(?!custom)\\w+\\.(receive|consume|subscribe|other)");

    /** @param source {@code configured}, {@code set} or {@code captured} */
    record Baseline(String operation, double meanMs, String source) {}

    record Stored(List<Baseline> baselines) {}

    private final PerformanceConfig config;
    private final SystemRecordService records;

    /** Guarded by this. Each change starts after the one before, so that none is lost. */
    private CompletionStage<?> lastChange = CompletableFuture.completedFuture(true);

    LatencyBaselines(PerformanceConfig config, SystemRecordService records) {
        this.config = config;
        this.records = records;
    }

    static boolean mayWait(String operation) {
        return MAY_WAIT.matcher(operation).matches();
    }

    /** Those in force, by the name of the operation. */
    SortedMap<String, Baseline> all(Collection<CustomMetrics.Metric> custom) {
        Map<String, Integer> millis =
                new TreeMap<>(Map.of(SEARCH, config.searchMillis(), "log.fsync", config.fileMillis()));
        CACHE.forEach(operation -> millis.put(operation, config.cacheMillis()));
        custom.stream()
                .filter(metric -> metric.unitMillis() > 0)
                .forEach(metric -> millis.put(CustomMetrics.PREFIX + metric.name(), configured(metric.name())));
        millis.values().removeIf(each -> each == 0);
        SortedMap<String, Baseline> all = new TreeMap<>();
        millis.forEach((operation, mean) -> all.put(operation, new Baseline(operation, mean, "configured")));
        all.putAll(stored());
        return all;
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
        SortedMap<String, Baseline> all = new TreeMap<>();
        SystemRecordState record = records.get(RECORD);
        if (record != null) {
            SnakeCaseJson.read(record.value().toArray(), Stored.class)
                    .baselines()
                    .forEach(each -> all.put(each.operation(), each));
        }
        return all;
    }

    /** Completes when the change is durable, with the number of baselines that it has removed. Fails with LIMIT_REACHED. */
    synchronized CompletionStage<Integer> change(Consumer<Map<String, Baseline>> change) {
        CompletionStage<Integer> done = lastChange.handle((_, _) -> true).thenCompose(_ -> {
            SortedMap<String, Baseline> all = stored();
            int before = all.size();
            change.accept(all);
            if (all.size() > STORED_MAX) {
                throw new SynapException(ErrorCode.LIMIT_REACHED, "at most " + STORED_MAX + " baselines can be stored");
            }
            Bytes value = Bytes.of(SnakeCaseJson.write(new Stored(List.copyOf(all.values()))));
            return records.put(RECORD, value, SystemRecordService.ANY_VERSION)
                    .thenApply(_ -> Math.max(0, before - all.size()));
        });
        lastChange = done;
        return done;
    }
}
