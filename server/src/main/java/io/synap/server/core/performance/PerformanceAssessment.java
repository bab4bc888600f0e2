package io.synap.server.core.performance;

import io.synap.extension.metrics.ServerMetricSource.Metric;
import io.synap.server.config.PerformanceConfig;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The result of comparing a sample window with the thresholds and baselines. Not changed after construction. */
final class PerformanceAssessment {
    private static final String OK = "ok";
    private static final List<String> LEVELS = List.of(OK, "warning", "error", "critical");
    private static final String REGRESSION = "regression";
    private static final MathContext DIGITS = new MathContext(4);

    /** @param thresholdPercent null if the resource has no threshold */
    record Resource(
            String name,
            double percent,
            @Nullable Integer thresholdPercent,
            String level,
            @Nullable Long usedBytes,
            @Nullable Long maxBytes) {}

    record Operation(
            String operation,
            long count,
            double perSecond,
            double meanMs,
            double p50Ms,
            double p95Ms,
            double p99Ms,
            @Nullable Double baselineMs,
            @Nullable Double changePercent,
            String level) {}

    /** A resource or operation that exceeds its threshold. Both numbers are percentages. */
    record Finding(
            String metric, @Nullable String operation, String level, double value, int threshold, String summary) {}

    final PerformanceSampleWindow window;
    final List<Resource> resources = new ArrayList<>();
    final List<Operation> operations = new ArrayList<>();
    /** The findings, most severe first. */
    final List<Finding> findings = new ArrayList<>();

    private final PerformanceConfig config;
    /** The metrics with enough samples for a threshold check. */
    private final List<Metric> evaluated = new ArrayList<>();

    PerformanceAssessment(
            PerformanceConfig config,
            PerformanceSampleWindow window,
            Map<String, LatencyBaselines.Baseline> baselines) {
        this.config = config;
        this.window = window;
        PerformanceProbe.Reading latest = window.to().server();
        // CPU thresholds are not checked during startup, when the JIT compiler keeps the processors busy.
        boolean isWarm = !window.includesStart();
        assessPercent("cpu", window.cpuPercent(), config.cpuPercent(), isWarm, "the process uses %s of the processors");
        assessPercent(
                "event_loop",
                window.loopPercent(),
                config.cpuPercent(),
                isWarm,
                "an event loop is busy %s of the time");
        assessUsage("memory", latest.memory(), config.memoryPercent(), "the process uses %s of the memory");
        // With eviction, full memory is the normal state, so it has no threshold.
        assessUsage(
                "data",
                latest.data(),
                latest.evicts() ? null : config.memoryPercent(),
                "the data uses %s of its limit");
        assessUsage("disk", latest.disk(), config.diskPercent(), "the disk is %s full");
        assessPercent(
                "error_rate",
                window.errorPercent(),
                config.errorRatePercent(),
                window.requests() >= config.samplesMin(),
                "%s of " + window.requests() + " requests have failed because of the server");
        window.operations().forEach((name, durations) -> assessOperation(name, durations, baselines.get(name)));
        findings.sort(Comparator.comparingInt(finding -> -LEVELS.indexOf(finding.level())));
    }

    /** The level of the worst finding. */
    String status() {
        return findings.isEmpty() ? OK : findings.getFirst().level();
    }

    private void assessPercent(
            String name, double percent, int threshold, boolean hasEnoughSamples, String summaryTemplate) {
        String level = hasEnoughSamples ? checkThreshold(name, percent, threshold, summaryTemplate) : OK;
        resources.add(new Resource(name, roundToHundredths(percent), threshold, level, null, null));
    }

    /** Assesses a resource that has a size limit. */
    private void assessUsage(
            String name, PerformanceProbe.Usage space, @Nullable Integer threshold, String summaryTemplate) {
        if (space.maxBytes() > 0) {
            String level = threshold == null ? OK : checkThreshold(name, space.percent(), threshold, summaryTemplate);
            resources.add(new Resource(
                    name, roundToHundredths(space.percent()), threshold, level, space.usedBytes(), space.maxBytes()));
        }
    }

    /**
     * Returns the level of a resource, and adds a finding if it exceeds its threshold. It is critical from halfway
     * between the threshold and 100 %.
     */
    private String checkThreshold(String name, double exact, int threshold, String summaryTemplate) {
        double percent = roundToHundredths(exact);
        String summary = summaryTemplate.replace("%s", text(percent) + " %");
        evaluated.add(new Metric(name, new TreeMap<>(Map.of("metric", name)), percent, threshold, summary));
        if (percent <= threshold) {
            return OK;
        }
        String level = percent > (threshold + 100) / 2.0 ? "critical" : "warning";
        findings.add(new Finding(name, null, level, percent, threshold, summary));
        return level;
    }

    private void assessOperation(
            String name, PerformanceSampleWindow.Durations durations, LatencyBaselines.@Nullable Baseline baseline) {
        long count = durations.values().count();
        double mean = durations.meanMillis();
        Double changePercent = null;
        String level = OK;
        if (baseline != null) {
            changePercent = roundToHundredths(100 * (mean / baseline.meanMs() - 1));
            // A regression needs enough samples, and a minimum absolute slowdown in microseconds.
            if (count >= config.samplesMin() && (mean - baseline.meanMs()) * 1000 >= config.floorMicros()) {
                level = checkRegression(
                        name,
                        changePercent,
                        name + " takes " + text(mean) + " ms, " + text(changePercent) + " % more than its baseline of "
                                + text(baseline.meanMs()) + " ms");
            }
        }
        operations.add(new Operation(
                name,
                count,
                roundToFourDigits(window.perSecond(count)),
                roundToFourDigits(mean),
                roundToFourDigits(durations.quantileMillis(0.5)),
                roundToFourDigits(durations.quantileMillis(0.95)),
                roundToFourDigits(durations.quantileMillis(0.99)),
                baseline == null ? null : baseline.meanMs(),
                changePercent,
                level));
    }

    /**
     * Returns the level of an operation's slowdown against its baseline, and adds a finding for the highest threshold
     * that it exceeds.
     */
    private String checkRegression(String name, double changePercent, String summary) {
        List<Integer> thresholds = List.of(config.warningPercent(), config.errorPercent(), config.criticalPercent());
        SortedMap<String, String> labels = new TreeMap<>(Map.of("metric", REGRESSION, "operation", name));
        evaluated.add(new Metric(REGRESSION, labels, changePercent, config.warningPercent(), summary));
        for (int levelIndex = thresholds.size(); levelIndex > 0; levelIndex--) {
            if (changePercent > thresholds.get(levelIndex - 1)) {
                findings.add(new Finding(
                        REGRESSION,
                        name,
                        LEVELS.get(levelIndex),
                        changePercent,
                        thresholds.get(levelIndex - 1),
                        summary));
                return LEVELS.get(levelIndex);
            }
        }
        return OK;
    }

    /** Returns the inputs of alert rules: the server's metrics, and each series of the custom metrics. */
    List<Metric> metricValues() {
        List<Metric> metrics = new ArrayList<>(evaluated);
        for (CustomMetrics.Metric metric : window.to().custom()) {
            boolean isGauge = metric.type().equals(CustomMetrics.GAUGE);
            boolean isHistogram = metric.type().equals(CustomMetrics.HISTOGRAM);
            String verb = isGauge ? " is " : isHistogram ? " has a mean of " : " has grown by ";
            (isGauge ? metric.series() : window.deltas(metric)).forEach((labels, values) -> {
                if (!isHistogram || values.count() > 0) {
                    double value = isHistogram ? values.mean() : values.sum();
                    String formatted = plain(new BigDecimal(value, new MathContext(9)));
                    metrics.add(new Metric(
                            CustomMetrics.PREFIX + metric.name(),
                            labels,
                            value,
                            Double.NaN,
                            metric.name() + verb + formatted));
                }
            });
        }
        return metrics;
    }

    /** Rounds a percentage to two decimal places. */
    static double roundToHundredths(double value) {
        return Math.round(value * 100) / 100.0;
    }

    /** Rounds to four significant digits, or to an integer from 1000 upwards. */
    static double roundToFourDigits(double value) {
        return Math.abs(value) >= 1000 ? Math.rint(value) : new BigDecimal(value, DIGITS).doubleValue();
    }

    private static String text(double value) {
        return plain(BigDecimal.valueOf(roundToFourDigits(value)));
    }

    private static String plain(BigDecimal value) {
        return value.stripTrailingZeros().toPlainString();
    }
}
