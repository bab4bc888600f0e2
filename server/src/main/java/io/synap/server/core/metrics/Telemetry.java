package io.synap.server.core.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.config.MetricsConfig;
import io.synap.server.core.performance.HistogramSnapshot;
import io.synap.server.core.security.OperationRequester;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All metrics of the server, and their output for Prometheus. Thread-safe. Counting works from the start; the registry
 * and the metrics of JVM and host are loaded by the first scrape.
 */
public final class Telemetry implements AutoCloseable {
    private static final String FSYNC = "log.fsync";

    private final MetricsConfig config;
    private final Path dataFolder;
    private final KvMetrics kv = new KvMetrics();
    private final RespMetrics resp = new RespMetrics();
    private final HttpMetrics http = new HttpMetrics();
    private final SseStreamMetrics sse = new SseStreamMetrics();
    private final McpToolMetrics mcp = new McpToolMetrics();
    private final WebSocketMetrics webSockets = new WebSocketMetrics();
    private final PersistenceMetrics persistence = new PersistenceMetrics();
    private final LoggedErrorMetrics problems = LoggedErrorMetrics.watch();
    private final QueueMetrics queues;
    private final Map<ResourceMetricFamily, PerResourceMetrics> named = new EnumMap<>(ResourceMetricFamily.class);
    private final ConsumerProcessingMetrics processing;
    private final StreamEventMetrics events;
    private final PubSubMetrics pubSub;
    private final List<MetricSource> sources =
            new CopyOnWriteArrayList<>(List.of(kv, resp, http, webSockets, sse, mcp, persistence));
    private @Nullable PrometheusExposition exposition;

    /** @param dataFolder folder in the file system whose free space is reported */
    public Telemetry(MetricsConfig config, Path dataFolder) {
        this.config = config;
        this.dataFolder = dataFolder;
        Map<ResourceMetricFamily, BoundedLabelValues> names = new EnumMap<>(ResourceMetricFamily.class);
        for (ResourceMetricFamily family : ResourceMetricFamily.values()) {
            BoundedLabelValues ofFamily = new BoundedLabelValues(
                    config.namesMax(),
                    name -> family == ResourceMetricFamily.STREAM
                            && name.startsWith(OperationRequester.requestRoom("")));
            names.put(family, ofFamily);
            named.put(family, new PerResourceMetrics(family, ofFamily));
        }
        this.queues = new QueueMetrics(Objects.requireNonNull(names.get(ResourceMetricFamily.QUEUE)));
        this.events = new StreamEventMetrics(Objects.requireNonNull(names.get(ResourceMetricFamily.STREAM)));
        this.pubSub = new PubSubMetrics(new BoundedLabelValues(config.namesMax()));
        sources.addAll(named.values());
        this.processing = new ConsumerProcessingMetrics(named.values());
        sources.add(processing);
        sources.add(new LimitMetrics());
        sources.add(problems);
        sources.add(queues);
        sources.add(events);
        sources.add(pubSub);
    }

    /** Counters for one more event loop. */
    public KvCounters newKvCounters() {
        return kv.counters.add();
    }

    /** A timer for one more event loop. */
    public KvTimer newKvTimer() {
        return kv.timers.add();
    }

    /** Counters for one more event loop. */
    public EventLoopCounters<RespCounter> newRespCounters() {
        return resp.counters.add();
    }

    /** Counters for one more event loop. */
    public PerResourceCounters newNamedCounters(ResourceMetricFamily family) {
        return Objects.requireNonNull(named.get(family)).counters.add();
    }

    /** Counters for one more event loop. */
    public WebSocketCounters newWebSocketCounters() {
        return webSockets.counters.add();
    }

    /** The value of the family's label for a name; several names may share one. */
    public String label(ResourceMetricFamily family, String name) {
        return Objects.requireNonNull(named.get(family)).label(name);
    }

    /** Counters for one more event loop. */
    public StreamEventCounters newEventCounters() {
        return events.counters.add();
    }

    /** Receives the milliseconds that consumers have needed for each event, from one more event loop. */
    public LongConsumer newProcessingTimer() {
        Histogram own = processing.durations.add();
        return millis -> own.recordOwned(1, millis);
    }

    /** Counters for one more event loop. */
    public ChannelCounters newChannelCounters() {
        return pubSub.counters.add();
    }

    public HttpMetrics http() {
        return http;
    }

    public SseStreamMetrics sse() {
        return sse;
    }

    public McpToolMetrics mcp() {
        return mcp;
    }

    /** The durations of fsyncs of the log, in nanoseconds. */
    public Histogram fsyncs() {
        return persistence.fsyncs();
    }

    /** Sets the source of the store's metrics. */
    public void watch(KvGauges store) {
        kv.watch(store);
    }

    /** Sets the source of the metrics of log and snapshots. */
    public void watch(PersistenceGauges log) {
        persistence.watch(log);
    }

    /** Sets the source of the queues' metrics. */
    public void watch(QueueGauges store) {
        queues.watch(store);
    }

    /** Sets the source of the metrics of pub/sub. */
    public void watch(PubSubGauges hub) {
        pubSub.watch(hub);
    }

    /** Adds a source of metrics. */
    public void add(MetricSource source) {
        sources.add(source);
    }

    /** The number of key-value operations with this outcome since the start. */
    public long kvOperations(KvOperationLabel command, KvStatusLabel outcome) {
        return kv.total(command, outcome);
    }

    /** The number of key-value operations with this outcome since the start. */
    public long kvOperations(KvStatusLabel outcome) {
        return Stream.of(KvOperationLabel.values())
                .mapToLong(command -> kv.total(command, outcome))
                .sum();
    }

    /** HTTP requests, messages of WebSockets and commands of the Redis protocol since the start. */
    long requests() {
        return http.requests()
                + webSockets.counters.sum(WebSocketCounters::messagesReceived)
                + resp.sum(RespCounter.COMMANDS);
    }

    /** Failures since the start that are no client's mistake. Every transport logs an internal error. */
    long faults() {
        return problems.errors()
                + http.unavailable()
                + resp.sum(RespCounter.UNAVAILABLE)
                + webSockets.counters.sum(WebSocketCounters::unavailable);
    }

    /** Whether the server could not take or confirm a command. A redirection is the normal work of a cluster. */
    public static boolean isUnavailable(ErrorCode code) {
        return (code.httpStatus() == 503 || code.httpStatus() == 504) && code != ErrorCode.MOVED;
    }

    /** Of the operations that have run, by name. */
    Map<String, HistogramSnapshot> durations() {
        Map<String, HistogramSnapshot> all = new HashMap<>();
        BiConsumer<String, Histogram> add = (name, histogram) -> {
            if (histogram.count() > 0) {
                all.merge(name, histogram.distribution(), HistogramSnapshot::plus);
            }
        };
        Stream.of(KvOperationLabel.values())
                .forEach(command -> add.accept("kv." + command.label(), kv.durations(command)));
        named.values().forEach(family -> family.forEachDuration(add));
        http.forEachDuration(add);
        add.accept(FSYNC, fsyncs());
        return all;
    }

    /** Whether {@link #durations} can have this name. */
    boolean times(String operation) {
        String[] parts = operation.split("[ .]", 2);
        if (parts.length < 2) {
            return false;
        }
        return operation.equals(FSYNC)
                || operation.equals("kv." + KvOperationLabel.ofLabel(parts[1]).label())
                || named.keySet().stream()
                        .anyMatch(family ->
                                operation.equals(family.prefix() + "." + family.operation(family.operation(parts[1]))))
                || (operation.equals(parts[0] + " " + parts[1]) && http.has(parts[0], parts[1]));
    }

    /** The registry for further meters. Their names get the prefix. */
    public MeterRegistry registry() {
        return exposition().registry();
    }

    /**
     * All metrics as text. It reads files and takes milliseconds, much more the first time, so it must not be called on
     * an event loop.
     */
    public String scrape(ExpositionFormat format) {
        return exposition().scrape(format);
    }

    @Override
    public synchronized void close() {
        problems.end();
        if (exposition != null) {
            exposition.close();
            exposition = null;
        }
    }

    private synchronized PrometheusExposition exposition() {
        if (exposition == null) {
            exposition = new PrometheusExposition(config, dataFolder, sources);
        }
        return exposition;
    }
}
