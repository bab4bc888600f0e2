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
 * Samples the server six times in each window, and answers what has happened since the oldest of these samples. Thread-safe.
 *
 * <p>Methods that return a stage are for event loops: the monitor's thread does their work. Their results are maps, lists, texts
 * and numbers. They throw NOT_SUPPORTED if metrics are off, and TOO_MANY_REQUESTS.
 */
public final class PerformanceMonitor implements ServerMetricSource, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PerformanceMonitor.class);
    private static final int STEPS = 6;
    private static final int HISTORY_MAX = 60 * STEPS;
    private static final int REQUESTS_MAX = 256;
    private static final long HEALTH_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final double BASELINE_MILLIS_MIN = 1e-6;
    private static final double BASELINE_MILLIS_MAX = 86_400_000;

    /** The time between two samples. */
    record Point(
            long timeMs,
            double requestsPerSecond,
            double cpuPercent,
            double eventLoopPercent,
            double memoryPercent,
            double dataPercent,
            double diskPercent,
            double errorRatePercent) {}

    private record Health(long nanos, CompletionStage<Map<String, Object>> answer) {}

    private final PerformanceConfig config;
    private final boolean enabled;
    private final PerformanceProbe probe;
    private final Clock clock;
    private final Consumer<List<FiringAlert>> alerts;
    private final LatencyBaselines baselines;
    private final CustomMetrics custom;
    private final Semaphore permits = new Semaphore(REQUESTS_MAX);
    private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().name("synap-performance").daemon().factory());

    private volatile @Nullable Health health;

    // Guarded by this.
    private final Deque<PerformanceSampleWindow.Sample> samples =
            new ArrayDeque<>(List.of(PerformanceSampleWindow.Sample.START));
    private final Deque<Point> history = new ArrayDeque<>();
    private boolean isFailing;

    /**
     * Starts nothing.
     *
     * @param alerts gets what the rules on this monitor have reported; it must not wait
     */
    public PerformanceMonitor(
            PerformanceConfig config,
            boolean enabled,
            PerformanceProbe probe,
            SystemRecordService records,
            Clock clock,
            Consumer<List<FiringAlert>> alerts) {
        this.config = config;
        this.enabled = enabled;
        this.probe = probe;
        this.clock = clock;
        this.alerts = alerts;
        this.baselines = new LatencyBaselines(config, records);
        this.custom = new CustomMetrics(config.customSeriesMax());
    }

    /** The first sample is one step later, so that it costs the start nothing. */
    public void start() {
        if (enabled) {
            long step = TimeUnit.SECONDS.toMillis(config.windowSeconds()) / STEPS;
            var _ = thread.scheduleWithFixedDelay(this::sample, step, step, TimeUnit.MILLISECONDS);
        }
    }

    synchronized void sample() {
        try {
            PerformanceSampleWindow step = new PerformanceSampleWindow(samples.getLast(), read());
            PerformanceProbe.Reading now = step.to().server();
            samples.add(step.to());
            history.add(new Point(
                    step.to().millis(),
                    PerformanceAssessment.rounded(step.perSecond(step.requests())),
                    PerformanceAssessment.hundredths(step.cpuPercent()),
                    PerformanceAssessment.hundredths(step.loopPercent()),
                    PerformanceAssessment.hundredths(now.memory().percent()),
                    PerformanceAssessment.hundredths(now.data().percent()),
                    PerformanceAssessment.hundredths(now.disk().percent()),
                    PerformanceAssessment.hundredths(step.errorPercent())));
            isFailing = false;
        } catch (RuntimeException failed) {
            if (!isFailing && !thread.isShutdown()) {
                LOG.warn("the performance monitor cannot take a sample", failed);
            }
            isFailing = true;
        }
        if (samples.size() > STEPS + 1) {
            samples.removeFirst();
        }
        if (history.size() > HISTORY_MAX) {
            history.removeFirst();
        }
    }

    private PerformanceSampleWindow.Sample read() {
        return new PerformanceSampleWindow.Sample(clock.millis(), probe.read(), custom.all());
    }

    private synchronized PerformanceSampleWindow window() {
        ensureEnabled();
        return new PerformanceSampleWindow(samples.getFirst(), read());
    }

    private PerformanceAssessment assess() {
        PerformanceSampleWindow window = window();
        return new PerformanceAssessment(
                config, window, baselines.all(window.to().custom()));
    }

    private synchronized List<Point> history() {
        return List.copyOf(history);
    }

    /** @throws SynapException NOT_SUPPORTED */
    public CustomMetrics custom() {
        ensureEnabled();
        return custom;
    }

    @Override
    public List<Metric> metrics() {
        return assess().metricValues();
    }

    @Override
    public void reported(List<FiringAlert> report) {
        alerts.accept(report);
    }

    /** The finding count by metric. Not for event loops. */
    public Map<String, Long> findings() {
        return assess().findings.stream()
                .collect(Collectors.groupingBy(PerformanceAssessment.Finding::metric, Collectors.counting()));
    }

    /** Everything: resources, operations, findings and history. */
    public CompletionStage<Map<String, Object>> overview() {
        return answer(this::whole);
    }

    /** The overview with the baselines and the custom metrics. */
    public CompletionStage<Map<String, Object>> report() {
        return answer(this::document);
    }

    /** The report as a page of HTML, for {@link PerformanceHtmlReport#POLICY}. */
    public CompletionStage<String> page() {
        return run(() -> CompletableFuture.completedFuture(
                PerformanceHtmlReport.html(SnakeCaseJson.MAPPER.valueToTree(document()))));
    }

    private Map<String, Object> whole() {
        PerformanceAssessment now = assess();
        Map<String, Object> all = head(now);
        all.put("resources", now.resources);
        all.put("findings", now.findings);
        all.put("operations", now.operations);
        all.put("history", history());
        return all;
    }

    private Map<String, Object> document() {
        Map<String, Object> all = whole();
        all.put("baselines", baselines.all(custom.all()).values());
        all.put("metrics", customList());
        return all;
    }

    /** A few numbers without nesting. */
    public CompletionStage<Map<String, Object>> summary() {
        return answer(() -> {
            PerformanceAssessment now = assess();
            Map<String, Object> all = head(now);
            now.resources.forEach(each -> all.put(each.name() + "_percent", each.percent()));
            all.put("finding_count", now.findings.size());
            return all;
        });
    }

    /** The status, the resources and the findings. Clients without a login ask for it, so all of one second share the work. */
    public CompletionStage<Map<String, Object>> health() {
        Health last = health;
        if (last == null || System.nanoTime() - last.nanos() > HEALTH_NANOS) {
            last = new Health(System.nanoTime(), answer(() -> {
                PerformanceAssessment now = assess();
                Map<String, Object> all = new LinkedHashMap<>(Map.of("status", now.status()));
                all.put("resources", now.resources);
                all.put("findings", now.findings);
                return all;
            }));
            health = last;
        }
        // A client that leaves must not cancel the answer of the others.
        return last.answer().thenApply(answer -> answer);
    }

    private static Map<String, Object> head(PerformanceAssessment now) {
        PerformanceSampleWindow window = now.window;
        Map<String, Object> head = new LinkedHashMap<>();
        head.put("status", now.status());
        head.put("time_ms", window.to().millis());
        head.put("window_ms", window.millis());
        head.put("requests", window.requests());
        head.put("requests_per_second", PerformanceAssessment.rounded(window.perSecond(window.requests())));
        head.put("faults", window.faults());
        return head;
    }

    /** The custom metrics with their series. */
    public CompletionStage<Map<String, Object>> listCustom() {
        return answer(() -> Map.of("metrics", customList()));
    }

    record Series(
            Map<String, String> labels,
            double value,
            @Nullable Long count) {}

    record Listed(String name, String type, String help, List<Series> series) {}

    private List<Listed> customList() {
        return custom.all().stream()
                .map(metric -> new Listed(
                        metric.name(),
                        metric.type(),
                        metric.help(),
                        metric.series().entrySet().stream()
                                .sorted(Map.Entry.comparingByKey(
                                        (one, other) -> one.toString().compareTo(other.toString())))
                                .map(each -> new Series(
                                        each.getKey(),
                                        each.getValue().sum(),
                                        metric.type().equals(CustomMetrics.HISTOGRAM)
                                                ? each.getValue().count()
                                                : null))
                                .toList()))
                .toList();
    }

    public CompletionStage<Map<String, Object>> listBaselines() {
        return answer(() -> Map.of("baselines", baselines.all(custom.all()).values()));
    }

    /** @throws SynapException INVALID_ARGUMENT */
    public CompletionStage<Map<String, Object>> setBaseline(String operation, double meanMillis) {
        checkOperation(operation);
        if (!(meanMillis >= BASELINE_MILLIS_MIN && meanMillis <= BASELINE_MILLIS_MAX)) {
            throw invalid("mean_ms must be from 0.000001 to 86400000");
        }
        Baseline baseline = new Baseline(operation, meanMillis, "set");
        return run(() -> baselines.change(all -> all.put(operation, baseline)).thenApply(_ -> plain(baseline)));
    }

    /**
     * Makes the means of the present window the baselines, of the operations that have enough samples.
     *
     * @param operation null for all that cannot wait for a message
     */
    public CompletionStage<Map<String, Object>> captureBaselines(@Nullable String operation) {
        if (operation != null) {
            checkOperation(operation);
        }
        return run(() -> {
            List<Baseline> captured = window().operations().entrySet().stream()
                    .filter(each -> operation == null
                            ? !LatencyBaselines.mayWait(each.getKey())
                            : operation.equals(each.getKey()))
                    .filter(each -> each.getValue().values().count() >= config.samplesMin())
                    .map(each -> new Baseline(
                            each.getKey(),
                            Math.max(
                                    BASELINE_MILLIS_MIN,
                                    PerformanceAssessment.rounded(
                                            each.getValue().meanMillis())),
                            "captured"))
                    .toList();
            return baselines
                    .change(all -> captured.forEach(each -> all.put(each.operation(), each)))
                    .thenApply(_ -> plain(Map.of("baselines", captured)));
        });
    }

    /** @param operation null for all */
    public CompletionStage<Map<String, Object>> resetBaselines(@Nullable String operation) {
        return run(() -> baselines
                .change(all -> all.keySet().removeIf(each -> operation == null || operation.equals(each)))
                .thenApply(removed -> Map.of("removed", removed)));
    }

    private void checkOperation(String operation) {
        if (operation.startsWith(CustomMetrics.PREFIX)) {
            String name = operation.substring(CustomMetrics.PREFIX.length());
            if (!CustomMetrics.NAME.matcher(name).matches() || CustomMetrics.unitMillisOf(name) == 0) {
                throw invalid("a custom operation is a histogram whose name ends with _seconds, _milliseconds or _ms");
            }
        } else if (!probe.knows(operation)) {
            throw invalid("no such operation; examples are kv.get, queue.publish, log.fsync, 'GET /api/v1/kv/{key}'"
                    + " and custom.checkout_seconds");
        }
    }

    private CompletionStage<Map<String, Object>> answer(Supplier<Object> work) {
        return run(() -> CompletableFuture.completedFuture(plain(work.get())));
    }

    private <T> CompletionStage<T> run(Supplier<CompletionStage<T>> work) {
        ensureEnabled();
        if (!permits.tryAcquire()) {
            throw new SynapException(
                    ErrorCode.TOO_MANY_REQUESTS, "too many requests to the performance monitor at once");
        }
        try {
            CompletableFuture<T> done =
                    CompletableFuture.supplyAsync(work, thread).thenCompose(stage -> stage);
            // The caller gets a copy, so that the permit is released also if it cancels.
            return done.whenComplete((_, _) -> permits.release()).copy();
        } catch (RejectedExecutionException closed) {
            permits.release();
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
    }

    @SuppressWarnings("unchecked") // The names of a JSON object are texts.
    private static Map<String, Object> plain(Object value) {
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
        thread.close();
    }
}
