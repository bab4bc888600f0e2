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

/** A threshold on metrics of the server's performance monitor. Confined to one thread at a time, which may wait. */
final class PerformanceAlertCondition implements AlertCondition {
    /** Stands for all of {@link ServerMetricSource#METRICS}. */
    static final String ALL = "all";

    private static final Pattern CUSTOM = Pattern.compile("custom\\.[a-z][a-z0-9_]{0,63}");

    private final ServerMetricSource server;
    private final AlertConditionSpec trigger;
    /** Whether the thresholds are those of the server's settings. */
    private final boolean usesSettings;

    /** @throws SynapException INVALID_ARGUMENT */
    PerformanceAlertCondition(ServerMetricSource server, AlertConditionSpec trigger) {
        this.server = server;
        this.trigger = trigger;
        boolean isAll = trigger.metric().equals(ALL);
        boolean isOwn = isAll || ServerMetricSource.METRICS.contains(trigger.metric());
        if (!isOwn && !CUSTOM.matcher(trigger.metric()).matches()) {
            throw ExtensionRequest.invalid(
                    "metric must be all, " + String.join(", ", ServerMetricSource.METRICS) + " or custom.NAME");
        }
        usesSettings = isOwn && trigger.threshold() == 0;
        if (isAll && !usesSettings) {
            throw ExtensionRequest.invalid("a threshold needs a metric");
        }
        if (usesSettings && !trigger.operator().equals("gt")) {
            throw ExtensionRequest.invalid("an operator needs a threshold");
        }
    }

    @Override
    public Optional<Outcome> evaluate(EvaluationContext moment) {
        List<AlertMatch> findings = server.metrics().stream()
                .filter(this::holds)
                .map(figure -> new AlertMatch(AlertMatch.bounded(figure.labels()), figure.value(), summary(figure), ""))
                .toList();
        return Optional.of(Outcome.limited(findings, moment));
    }

    private boolean holds(Metric figure) {
        return (trigger.metric().equals(ALL) || trigger.metric().equals(figure.metric()))
                && figure.labels().entrySet().containsAll(trigger.filters().entrySet())
                && (usesSettings ? figure.value() > figure.threshold() : trigger.holds(figure.value()));
    }

    private String summary(Metric figure) {
        return figure.summary() + " (" + trigger.operator() + " "
                + AlertCondition.number(usesSettings ? figure.threshold() : trigger.threshold())
                + (Double.isNaN(figure.threshold()) ? ")" : " %)");
    }

    @Override
    public void reported(AlertTransitionBatch report) {
        server.reported(report.firing());
    }
}
