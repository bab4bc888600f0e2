package io.synap.server.core.metrics;

import static java.util.Map.entry;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The metrics that the charts need, summed by line at one moment. Confined to the sampling thread. It computes no other
 * family, and loads no class of Prometheus.
 */
final class ChartSample implements MetricFamilies {
    private record Line(ChartSubject subject, String name) {}

    /** Selects the line to which a series is added; null for none. */
    private interface LineSelector {
        @Nullable
        Line select(String[] labels);
    }

    /** These operations can wait for messages, so their duration says nothing about the server. */
    private static final Pattern WAITING = Pattern.compile("receive|consume|read|fetch|poll");

    /** The counters of the server, with their lines. They start at 0, although their families start without a series. */
    private static final Map<String, String> SERVER_COUNTERS = Map.of(
            "kv_operations_total", "key_operations",
            "queue_operations_total", "queue_operations",
            "stream_operations_total", "room_operations",
            "topic_operations_total", "room_operations",
            "pubsub_operations_total", "pubsub_operations",
            "logs_received_lines_total", "log_lines");

    private static final Map<String, LineSelector> SELECTORS = Map.ofEntries(
            entry("kv_operation_duration_seconds", latency("key")),
            entry("queue_operation_duration_seconds", latency("queue")),
            entry("stream_operation_duration_seconds", latency("room")),
            entry("topic_operation_duration_seconds", latency("topic")),
            entry("log_fsync_duration_seconds", latency("fsync")),
            entry("kv_memory_bytes", memory("used", "messages")),
            entry("process_memory_bytes", memory("resident", "heap_used")),
            entry("queue_memory_bytes", server("queues_bytes")),
            entry("http_connections", server("http_connections")),
            entry("resp_connections", server("resp_connections")),
            entry("websocket_connections_active", server("websocket_connections")),
            entry("sse_connections_active", server("sse_connections")),
            entry("cluster_entries_behind", labels -> new Line(ChartSubject.SERVER, "lag:" + label(labels, "member"))),
            entry("queue_depth", queue("depth")),
            entry("queue_in_flight_messages", queue("in_flight")),
            entry("queue_dlq_messages", queue("dead_letters")),
            entry("queue_published", queue("published")),
            entry("queue_acked", queue("acked")),
            entry("queue_dead_lettered", queue("dead_lettered")),
            entry("consumer_group_lag", group("lag")),
            entry("consumer_group_pending", group("pending")),
            entry("consumer_group_dead_letters", group("dead_letters")));

    private final long nanos;
    private final Map<Line, Double> gauges = new HashMap<>();
    private final Map<Line, Double> counters = new HashMap<>();
    private final Map<Line, HistogramSnapshot> histograms = new HashMap<>();

    /** @param nanos the monotonic time of the sample */
    ChartSample(long nanos) {
        this.nanos = nanos;
        SERVER_COUNTERS.values().forEach(name -> counters.put(new Line(ChartSubject.SERVER, name), 0.0));
    }

    private static LineSelector server(String name) {
        Line line = new Line(ChartSubject.SERVER, name);
        return _ -> line;
    }

    private static LineSelector latency(String name) {
        Line line = new Line(ChartSubject.SERVER, name);
        return labels -> WAITING.matcher(label(labels, "operation")).find() ? null : line;
    }

    private static LineSelector memory(String... types) {
        return labels -> {
            String type = label(labels, "type");
            return List.of(types).contains(type) ? new Line(ChartSubject.SERVER, type + "_bytes") : null;
        };
    }

    private static LineSelector queue(String name) {
        return labels -> named(ChartSubject.queue(label(labels, "queue")), name);
    }

    private static LineSelector group(String name) {
        return labels -> named(
                label(labels, "kind").equals("exclusive")
                        ? ChartSubject.exclusiveGroup(label(labels, "group"))
                        : ChartSubject.sharedGroup(label(labels, "room"), label(labels, "group")),
                name);
    }

    /** The sum of all further names must not be shown to a user who may read only the one named {@code other}. */
    private static @Nullable Line named(ChartSubject subject, String name) {
        return subject.name().equals(BoundedLabelValues.OTHER_LABEL) ? null : new Line(subject, name);
    }

    private static String label(String[] labels, String name) {
        for (int i = 0; i < labels.length; i += 2) {
            if (labels[i].equals(name)) {
                return labels[i + 1];
            }
        }
        return "";
    }

    @Override
    public void counter(String name, String help, Consumer<Points<Number>> values) {
        String line = SERVER_COUNTERS.get(name);
        if (line != null) {
            sum(server(line), values, counters);
        }
    }

    /** A slow sample delays the following ones, so a shard group that hangs must not hold it up. */
    @Override
    public Duration remoteTimeout() {
        return Duration.ofMillis(100);
    }

    @Override
    public void chartCounter(String name, Consumer<Points<Number>> values) {
        sum(SELECTORS.get(name), values, counters);
    }

    @Override
    public void gauge(String name, String help, Consumer<Points<Number>> values) {
        sum(SELECTORS.get(name), values, gauges);
    }

    @Override
    public void histogram(String name, String help, Consumer<Points<Histogram>> values) {
        collect(
                SELECTORS.get(name),
                values,
                (line, value) -> histograms.merge(line, value.snapshot(), HistogramSnapshot::plus));
    }

    @Override
    public void distribution(String name, String help, Consumer<Points<HistogramSnapshot>> values) {
        collect(SELECTORS.get(name), values, (line, value) -> histograms.merge(line, value, HistogramSnapshot::plus));
    }

    private static void sum(@Nullable LineSelector selector, Consumer<Points<Number>> values, Map<Line, Double> sums) {
        collect(selector, values, (line, value) -> sums.merge(line, value.doubleValue(), Double::sum));
    }

    private static <T> void collect(
            @Nullable LineSelector selector, Consumer<Points<T>> values, BiConsumer<Line, T> action) {
        if (selector != null) {
            values.accept((value, labels) -> {
                Line line = selector.select(labels);
                if (line != null) {
                    action.accept(line, value);
                }
            });
        }
    }

    /**
     * Returns the gauges, and the rates and quantiles of the time since the previous sample. A counter that is new or
     * has decreased has no rate, and a histogram that has counted nothing has no quantiles.
     */
    Map<ChartSubject, Map<String, Double>> valuesSince(@Nullable ChartSample previous) {
        Map<ChartSubject, Map<String, Double>> values = new HashMap<>();
        gauges.forEach((line, value) -> put(values, line, "", value));
        if (previous == null) {
            return values;
        }
        double seconds = (nanos - previous.nanos) / 1e9;
        counters.forEach((line, count) -> {
            double increase = count - previous.counters.getOrDefault(line, Double.NaN);
            if (increase >= 0) {
                put(values, line, "_per_second", increase / seconds);
            }
        });
        histograms.forEach((line, all) -> {
            HistogramSnapshot earlier = previous.histograms.get(line);
            HistogramSnapshot recent = earlier == null ? all : all.since(earlier);
            if (recent.count() > 0) {
                put(values, line, "_p50_ms", 1000 * recent.quantile(0.5));
                put(values, line, "_p99_ms", 1000 * recent.quantile(0.99));
            }
        });
        return values;
    }

    private static void put(Map<ChartSubject, Map<String, Double>> values, Line line, String suffix, double value) {
        values.computeIfAbsent(line.subject(), _ -> new HashMap<>()).put(line.name() + suffix, value);
    }
}
