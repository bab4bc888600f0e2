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

/** A window compared with the thresholds and the baselines. Not changed after its construction. */
final class PerformanceAssessment {
    private static final String OK = "ok";
    private static final List<String> LEVELS = List.of(OK, "warning", "error", "critical");
    private static final String REGRESSION = "regression";
    private static final MathContext DIGITS = new MathContext(4);

    /** @param thresholdPercent null if no value is a problem */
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

    /** Something that is over its threshold. Both numbers are percentages. */
    record Finding(
            String metric, @Nullable String operation, String level, double value, int threshold, String summary) {}

    final PerformanceSampleWindow window;
    final List<Resource> resources = new ArrayList<>();
    final List<Operation> operations = new ArrayList<>();
    /** The worst first. */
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
        PerformanceProbe.Reading now = window.to().server();
        boolean isWarm = !window.includesStart();
        share("cpu", window.cpuPercent(), config.cpuPercent(), isWarm, "the process uses %s of the processors");
        share("event_loop", window.loopPercent(), config.cpuPercent(), isWarm, "an event loop is busy %s of the time");
        space("memory", now.memory(), config.memoryPercent(), "the process uses %s of the memory");
        space("data", now.data(), now.evicts() ? null : config.memoryPercent(), "the data uses %s of its limit");
        space("disk", now.disk(), config.diskPercent(), "the disk is %s full");
        share(
                "error_rate",
                window.errorPercent(),
                config.errorRatePercent(),
                window.requests() >= config.samplesMin(),
                "%s of " + window.requests() + " requests have failed because of the server");
        window.operations().forEach((name, durations) -> operation(name, durations, baselines.get(name)));
        findings.sort(Comparator.comparingInt(each -> -LEVELS.indexOf(each.level())));
    }

    /** The level of the worst finding. */
    String status() {
        return findings.isEmpty() ? OK : findings.getFirst().level();
    }

    private void share(String name, double percent, int threshold, boolean hasEvidence, String sentence) {
        String level = hasEvidence ? judge(name, percent, threshold, sentence) : OK;
        resources.add(new Resource(name, hundredths(percent), threshold, level, null, null));
    }

    private void space(String name, PerformanceProbe.Space space, @Nullable Integer threshold, String sentence) {
        if (space.maxBytes() > 0) {
            String level = threshold == null ? OK : judge(name, space.percent(), threshold, sentence);
            resources.add(new Resource(
                    name, hundredths(space.percent()), threshold, level, space.usedBytes(), space.maxBytes()));
        }
    }

    /** A resource is critical from halfway between its threshold and 100 %. */
    private String judge(String name, double exact, int threshold, String sentence) {
        double percent = hundredths(exact);
        String summary = sentence.replace("%s", text(percent) + " %");
        evaluated.add(new Metric(name, new TreeMap<>(Map.of("metric", name)), percent, threshold, summary));
        if (percent <= threshold) {
            return OK;
        }
        String level = percent > (threshold + 100) / 2.0 ? "critical" : "warning";
        findings.add(new Finding(name, null, level, percent, threshold, summary));
        return level;
    }

    private void operation(
            String name, PerformanceSampleWindow.Durations durations, LatencyBaselines.@Nullable Baseline baseline) {
        long count = durations.values().count();
        double mean = durations.meanMillis();
        Double change = null;
        String level = OK;
        if (baseline != null) {
            change = hundredths(100 * (mean / baseline.meanMs() - 1));
            if (count >= config.samplesMin() && (mean - baseline.meanMs()) * 1000 >= config.floorMicros()) {
                level = regression(
                        name,
                        change,
                        name + " takes " + text(mean) + " ms, " + text(change) + " % more than its baseline of "
                                + text(baseline.meanMs()) + " ms");
            }
        }
        operations.add(new Operation(
                name,
                count,
                rounded(window.perSecond(count)),
                rounded(mean),
                rounded(durations.quantileMillis(0.5)),
                rounded(durations.quantileMillis(0.95)),
                rounded(durations.quantileMillis(0.99)),
                baseline == null ? null : baseline.meanMs(),
                change,
                level));
    }

    private String regression(String name, double change, String summary) {
        List<Integer> steps = List.of(config.warningPercent(), config.errorPercent(), config.criticalPercent());
        SortedMap<String, String> labels = new TreeMap<>(Map.of("metric", REGRESSION, "operation", name));
        evaluated.add(new Metric(REGRESSION, labels, change, config.warningPercent(), summary));
        for (int step = steps.size(); step > 0; step--) {
            if (change > steps.get(step - 1)) {
                findings.add(new Finding(REGRESSION, name, LEVELS.get(step), change, steps.get(step - 1), summary));
                return LEVELS.get(step);
            }
        }
        return OK;
    }

    /** For rules: the server's metrics, and each series of the custom metrics. */
    List<Metric> metricValues() {
        List<Metric> all = new ArrayList<>(evaluated);
        for (CustomMetrics.Metric metric : window.to().custom()) {
            boolean isGauge = metric.type().equals(CustomMetrics.GAUGE);
            boolean isHistogram = metric.type().equals(CustomMetrics.HISTOGRAM);
            String verb = isGauge ? " is " : isHistogram ? " has a mean of " : " has grown by ";
            (isGauge ? metric.series() : window.added(metric)).forEach((labels, values) -> {
                if (!isHistogram || values.count() > 0) {
                    double value = isHistogram ? values.mean() : values.sum();
                    String shown = plain(new BigDecimal(value, new MathContext(9)));
                    all.add(new Metric(
                            CustomMetrics.PREFIX + metric.name(),
                            labels,
                            value,
                            Double.NaN,
                            metric.name() + verb + shown));
                }
            });
        }
        return all;
    }

    /** For percentages. */
    static double hundredths(double value) {
        return Math.round(value * 100) / 100.0;
    }

    /** To four digits, but not beyond the point. */
    static double rounded(double value) {
        return Math.abs(value) >= 1000 ? Math.rint(value) : new BigDecimal(value, DIGITS).doubleValue();
    }

    private static String text(double value) {
        return plain(BigDecimal.valueOf(rounded(value)));
    }

    private static String plain(BigDecimal value) {
        return value.stripTrailingZeros().toPlainString();
    }
}
