package io.synap.server.core.performance;

import io.synap.extension.metrics.FiringAlert;
import io.synap.extension.metrics.ServerMetricSource;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.config.PerformanceConfig;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.core.performance.LatencyBaselines.Baseline;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Samples the server's counters six times per window, and reports on the sliding window since the oldest retained
 * sample. Thread-safe.
 *
 * <p>Methods that return a stage can be called on an event loop, because the monitor's thread does their work. Their
 * results consist of maps, lists, strings and numbers. They throw NOT_SUPPORTED if metrics are off, and
 * TOO_MANY_REQUESTS if too many calls are pending.
 */
public final class PerformanceMonitor implements ServerMetricSource, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PerformanceMonitor.class);
    private static final int SAMPLES_PER_WINDOW = 6;
    private static final int HISTORY_MAX = 60 * SAMPLES_PER_WINDOW;
    private static final int REQUESTS_MAX = 256;
    private static final long HEALTH_CACHE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final double BASELINE_MILLIS_MIN = 1e-6;
    private static final double BASELINE_MILLIS_MAX = 86_400_000;

    /** One point of the history: the statistics of the interval between two samples. */
    record Point(
            long timeMs,
            double requestsPerSecond,
            double cpuPercent,
            double eventLoopPercent,
            double memoryPercent,
            double dataPercent,
            double diskPercent,
            double errorRatePercent) {}

    private record CachedHealth(long nanos, CompletionStage<Map<String, Object>> response) {}

    private final PerformanceConfig config;
    private final boolean enabled;
    private final PerformanceProbe probe;
    private final Clock clock;
    private final Consumer<List<FiringAlert>> alertListener;
    private final LatencyBaselines baselines;
    private final CustomMetrics custom;
    private final Semaphore permits = new Semaphore(REQUESTS_MAX);
    private final ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().name("synap-performance").daemon().factory());

    private volatile @Nullable CachedHealth health;

    // Guarded by this.
    private final Deque<PerformanceSampleWindow.Sample> samples =
            new ArrayDeque<>(List.of(PerformanceSampleWindow.Sample.START));
    private final Deque<Point> history = new ArrayDeque<>();

    /** Whether the last sample failed, so that only the first of consecutive failures is logged. */
    private boolean isFailing;

    /**
     * Creates the monitor; sampling begins with {@link #start}.
     *
     * @param alertListener receives the alerts that rules on this monitor have fired; it must not block
     */
    public PerformanceMonitor(
            PerformanceConfig config,
            boolean enabled,
            PerformanceProbe probe,
            SystemRecordService records,
            Clock clock,
            Consumer<List<FiringAlert>> alertListener) {
        this.config = config;
        this.enabled = enabled;
        this.probe = probe;
        this.clock = clock;
        this.alertListener = alertListener;
        this.baselines = new LatencyBaselines(config, records);
        this.custom = new CustomMetrics(config.customSeriesMax());
    }

    /**
     * Starts sampling. The first sample is delayed by one interval, so that it does not slow down the server's start.
     */
    public void start() {
        if (enabled) {
            long intervalMillis = TimeUnit.SECONDS.toMillis(config.windowSeconds()) / SAMPLES_PER_WINDOW;
            var _ = executor.scheduleWithFixedDelay(
                    this::recordSample, intervalMillis, intervalMillis, TimeUnit.MILLISECONDS);
        }
    }

    synchronized void recordSample() {
        try {
            PerformanceSampleWindow interval = new PerformanceSampleWindow(samples.getLast(), takeSample());
            PerformanceProbe.Reading reading = interval.to().server();
            samples.add(interval.to());
            history.add(new Point(
                    interval.to().millis(),
                    PerformanceAssessment.roundToFourDigits(interval.perSecond(interval.requests())),
                    PerformanceAssessment.roundToHundredths(interval.cpuPercent()),
                    PerformanceAssessment.roundToHundredths(interval.loopPercent()),
                    PerformanceAssessment.roundToHundredths(reading.memory().percent()),
                    PerformanceAssessment.roundToHundredths(reading.data().percent()),
                    PerformanceAssessment.roundToHundredths(reading.disk().percent()),
                    PerformanceAssessment.roundToHundredths(interval.errorPercent())));
            isFailing = false;
        } catch (RuntimeException e) {
            if (!isFailing && !executor.isShutdown()) {
                LOG.warn("the performance monitor cannot take a sample", e);
            }
            isFailing = true;
        }
        if (samples.size() > SAMPLES_PER_WINDOW + 1) {
            samples.removeFirst();
        }
        if (history.size() > HISTORY_MAX) {
            history.removeFirst();
        }
    }

    private PerformanceSampleWindow.Sample takeSample() {
        return new PerformanceSampleWindow.Sample(clock.millis(), probe.read(), custom.all());
    }

    private synchronized PerformanceSampleWindow measureCurrentWindow() {
        ensureEnabled();
        return new PerformanceSampleWindow(samples.getFirst(), takeSample());
    }

    private PerformanceAssessment assess() {
        PerformanceSampleWindow window = measureCurrentWindow();
        return new PerformanceAssessment(
                config, window, baselines.all(window.to().custom()));
    }

    private synchronized List<Point> history() {
        return List.copyOf(history);
    }

    /**
     * Returns the metrics that clients record.
     *
     * @throws SynapException NOT_SUPPORTED if metrics are disabled
     */
    public CustomMetrics customMetrics() {
        ensureEnabled();
        return custom;
    }

    @Override
    public List<Metric> metrics() {
        return assess().metricValues();
    }

    @Override
    public void onAlertsFiring(List<FiringAlert> report) {
        alertListener.accept(report);
    }

    /** Returns the number of findings (threshold violations) by metric. Must not be called on an event loop. */
    public Map<String, Long> countFindingsByMetric() {
        return assess().findings.stream()
                .collect(Collectors.groupingBy(PerformanceAssessment.Finding::metric, Collectors.counting()));
    }

    /** Returns the resources, operations, findings and history. */
    public CompletionStage<Map<String, Object>> overview() {
        return computeAsync(this::buildOverview);
    }

    /** The overview with the baselines and the custom metrics. */
    public CompletionStage<Map<String, Object>> report() {
        return computeAsync(this::buildReport);
    }

    /** Returns the report as an HTML page, to be served with {@link PerformanceHtmlReport#POLICY}. */
    public CompletionStage<String> htmlReport() {
        return submit(() -> CompletableFuture.completedFuture(
                PerformanceHtmlReport.html(SnakeCaseJson.MAPPER.valueToTree(buildReport()))));
    }

    private Map<String, Object> buildOverview() {
        PerformanceAssessment assessment = assess();
        Map<String, Object> result = commonFields(assessment);
        result.put("resources", assessment.resources);
        result.put("findings", assessment.findings);
        result.put("operations", assessment.operations);
        result.put("history", history());
        return result;
    }

    private Map<String, Object> buildReport() {
        Map<String, Object> result = buildOverview();
        result.put("baselines", baselines.all(custom.all()).values());
        result.put("metrics", describeCustomMetrics());
        return result;
    }

    /** Returns the main statistics as a flat map. */
    public CompletionStage<Map<String, Object>> summary() {
        return computeAsync(() -> {
            PerformanceAssessment assessment = assess();
            Map<String, Object> result = commonFields(assessment);
            assessment.resources.forEach(resource -> result.put(resource.name() + "_percent", resource.percent()));
            result.put("finding_count", assessment.findings.size());
            return result;
        });
    }

    /**
     * Returns the status, resources and findings. The result is cached for one second, because unauthenticated clients
     * can request it.
     */
    public CompletionStage<Map<String, Object>> health() {
        CachedHealth last = health;
        if (last == null || System.nanoTime() - last.nanos() > HEALTH_CACHE_NANOS) {
            last = new CachedHealth(System.nanoTime(), computeAsync(() -> {
                PerformanceAssessment assessment = assess();
                Map<String, Object> result = new LinkedHashMap<>(Map.of("status", assessment.status()));
                result.put("resources", assessment.resources);
                result.put("findings", assessment.findings);
                return result;
            }));
            health = last;
        }
        // Return a dependent stage, so that a disconnecting client cannot cancel the shared one.
        return last.response().thenApply(response -> response);
    }

    private static Map<String, Object> commonFields(PerformanceAssessment assessment) {
        PerformanceSampleWindow window = assessment.window;
        Map<String, Object> commonFields = new LinkedHashMap<>();
        commonFields.put("status", assessment.status());
        commonFields.put("time_ms", window.to().millis());
        commonFields.put("window_ms", window.millis());
        commonFields.put("requests", window.requests());
        commonFields.put(
                "requests_per_second", PerformanceAssessment.roundToFourDigits(window.perSecond(window.requests())));
        // The key "faults" counts the requests that failed because of the server.
        commonFields.put("faults", window.faults());
        return commonFields;
    }

    /** The custom metrics with their series. */
    public CompletionStage<Map<String, Object>> listCustomMetrics() {
        return computeAsync(() -> Map.of("metrics", describeCustomMetrics()));
    }

    record Series(
            Map<String, String> labels,
            double value,
            @Nullable Long count) {}

    record ListedMetric(String name, String type, String help, List<Series> series) {}

    private List<ListedMetric> describeCustomMetrics() {
        return custom.all().stream()
                .map(metric -> new ListedMetric(
                        metric.name(),
                        metric.type(),
                        metric.help(),
                        metric.series().entrySet().stream()
                                .sorted(Map.Entry.comparingByKey(
                                        (one, other) -> one.toString().compareTo(other.toString())))
                                .map(entry -> new Series(
                                        entry.getKey(),
                                        entry.getValue().sum(),
                                        metric.type().equals(CustomMetrics.HISTOGRAM)
                                                ? entry.getValue().count()
                                                : null))
                                .toList()))
                .toList();
    }

    public CompletionStage<Map<String, Object>> listBaselines() {
        return computeAsync(
                () -> Map.of("baselines", baselines.all(custom.all()).values()));
    }

    /**
     * Sets the baseline of an operation: the expected mean latency against which regressions are detected.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    public CompletionStage<Map<String, Object>> setBaseline(String operation, double meanMillis) {
        validateOperationName(operation);
        if (!(meanMillis >= BASELINE_MILLIS_MIN && meanMillis <= BASELINE_MILLIS_MAX)) {
            throw invalid("mean_ms must be from 0.000001 to 86400000");
        }
        Baseline baseline = new Baseline(operation, meanMillis, "set");
        return submit(() -> baselines
                .change(stored -> stored.put(operation, baseline))
                .thenApply(_ -> toMapWithoutNulls(baseline)));
    }

    /**
     * Stores the mean latencies of the current window as baselines, for operations with enough samples.
     *
     * @param operation null for all non-blocking operations
     */
    public CompletionStage<Map<String, Object>> captureBaselines(@Nullable String operation) {
        if (operation != null) {
            validateOperationName(operation);
        }
        return submit(() -> {
            List<Baseline> captured = measureCurrentWindow().operations().entrySet().stream()
                    .filter(entry -> operation == null
                            ? !LatencyBaselines.mayWait(entry.getKey())
                            : operation.equals(entry.getKey()))
                    .filter(entry -> entry.getValue().values().count() >= config.samplesMin())
                    .map(entry -> new Baseline(
                            entry.getKey(),
                            Math.max(
                                    BASELINE_MILLIS_MIN,
                                    PerformanceAssessment.roundToFourDigits(
                                            entry.getValue().meanMillis())),
                            "captured"))
                    .toList();
            return baselines
                    .change(stored -> captured.forEach(baseline -> stored.put(baseline.operation(), baseline)))
                    .thenApply(_ -> toMapWithoutNulls(Map.of("baselines", captured)));
        });
    }

    /**
     * Removes stored baselines.
     *
     * @param operation the operation whose baseline is removed; null for all
     */
    public CompletionStage<Map<String, Object>> resetBaselines(@Nullable String operation) {
        return submit(() -> baselines
                .change(stored -> stored.keySet().removeIf(name -> operation == null || operation.equals(name)))
                .thenApply(removed -> Map.of("removed", removed)));
    }

    private void validateOperationName(String operation) {
        if (operation.startsWith(CustomMetrics.PREFIX)) {
            String name = operation.substring(CustomMetrics.PREFIX.length());
            if (!CustomMetrics.NAME.matcher(name).matches() || CustomMetrics.millisPerUnitOf(name) == 0) {
                throw invalid("a custom operation is a histogram whose name ends with _seconds, _milliseconds or _ms");
            }
        } else if (!probe.isKnownOperation(operation)) {
            throw invalid("no such operation; examples are kv.get, queue.publish, log.fsync, 'GET /api/v1/kv/{key}'"
                    + " and custom.checkout_seconds");
        }
    }

    private CompletionStage<Map<String, Object>> computeAsync(Supplier<Object> work) {
        return submit(() -> CompletableFuture.completedFuture(toMapWithoutNulls(work.get())));
    }

    private <T> CompletionStage<T> submit(Supplier<CompletionStage<T>> work) {
        ensureEnabled();
        if (!permits.tryAcquire()) {
            throw new SynapException(
                    ErrorCode.TOO_MANY_REQUESTS, "too many requests to the performance monitor at once");
        }
        try {
            CompletableFuture<T> future =
                    CompletableFuture.supplyAsync(work, executor).thenCompose(stage -> stage);
            // The caller gets a copy, so that the permit is released even if it cancels.
            return future.whenComplete((_, _) -> permits.release()).copy();
        } catch (RejectedExecutionException e) {
            permits.release();
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
    }

    @SuppressWarnings("unchecked") // The names of a JSON object are texts.
    private static Map<String, Object> toMapWithoutNulls(Object value) {
        Map<String, Object> plain = SnakeCaseJson.MAPPER.convertValue(value, Map.class);
        removeNulls(plain);
        return plain;
    }

    private static void removeNulls(Object value) {
        if (value instanceof Map<?, ?> map) {
            map.values().removeIf(Objects::isNull);
            map.values().forEach(PerformanceMonitor::removeNulls);
        } else if (value instanceof List<?> list) {
            list.forEach(PerformanceMonitor::removeNulls);
        }
    }

    private void ensureEnabled() {
        if (!enabled) {
            throw new SynapException(ErrorCode.NOT_SUPPORTED, "metrics.enabled is false");
        }
    }

    private static SynapException invalid(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }

    /** Waits for the work that reads the engine, whose memory is freed afterwards. */
    @Override
    public void close() {
        executor.close();
    }
}
