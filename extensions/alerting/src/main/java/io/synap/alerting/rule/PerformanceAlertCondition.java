package io.synap.alerting.rule;

import io.synap.alerting.notification.AlertMatch;
import io.synap.alerting.notification.AlertTransitionBatch;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.metrics.ServerMetricSource;
import io.synap.extension.metrics.ServerMetricSource.Metric;
import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Compares metrics of the server's performance monitor with a threshold. Confined to one thread at a time, which may
 * block.
 */
final class PerformanceAlertCondition implements AlertCondition {
    /** Selects all of {@link ServerMetricSource#METRICS}. */
    static final String ALL = "all";

    private static final Pattern CUSTOM = Pattern.compile("custom\\.[a-z][a-z0-9_]{0,63}");

    /** A restart or failover resets the samples and the custom metrics. Clients get this time to record them again. */
    private static final long WARM_UP_MILLIS = 300_000;

    private final ServerMetricSource metricSource;
    private final AlertConditionSpec spec;
    /** Whether the thresholds come from the server configuration instead of the rule. */
    private final boolean usesConfiguredThresholds;

    /** @throws SynapException INVALID_ARGUMENT if the metric is unknown or does not fit the threshold and operator */
    PerformanceAlertCondition(ServerMetricSource metricSource, AlertConditionSpec spec) {
        this.metricSource = metricSource;
        this.spec = spec;
        boolean isAll = spec.metric().equals(ALL);
        boolean isBuiltIn = isAll || ServerMetricSource.METRICS.contains(spec.metric());
        if (!isBuiltIn && !CUSTOM.matcher(spec.metric()).matches()) {
            throw ExtensionRequest.invalid(
                    "metric must be all, " + String.join(", ", ServerMetricSource.METRICS) + " or custom.NAME");
        }
        usesConfiguredThresholds = isBuiltIn && spec.threshold() == 0;
        if (isAll && !usesConfiguredThresholds) {
            throw ExtensionRequest.invalid("a threshold needs a metric");
        }
        if (usesConfiguredThresholds && !spec.operator().equals("gt")) {
            throw ExtensionRequest.invalid("an operator needs a threshold");
        }
    }

    @Override
    public Optional<Outcome> evaluate(EvaluationContext context) {
        List<AlertMatch> matches = metricSource.metrics().stream()
                .filter(this::isMatch)
                .map(metric ->
                        new AlertMatch(AlertMatch.truncateLabels(metric.labels()), metric.value(), summary(metric), ""))
                .toList();
        return Optional.of(Outcome.limited(matches, context));
    }

    @Override
    public long outageEffectMillis() {
        return WARM_UP_MILLIS;
    }

    private boolean isMatch(Metric metric) {
        return (spec.metric().equals(ALL) || spec.metric().equals(metric.metric()))
                && metric.labels().entrySet().containsAll(spec.filters().entrySet())
                && (usesConfiguredThresholds
                        ? metric.value() > metric.threshold()
                        : spec.meetsThreshold(metric.value()));
    }

    private String summary(Metric metric) {
        return metric.summary() + " (" + spec.operator() + " "
                + AlertCondition.formatNumber(usesConfiguredThresholds ? metric.threshold() : spec.threshold())
                + (Double.isNaN(metric.threshold()) ? ")" : " %)");
    }

    @Override
    public void onPublished(AlertTransitionBatch batch) {
        metricSource.onAlertsFiring(batch.firing());
    }
}
