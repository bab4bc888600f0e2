package io.synap.analysis.alert;

import io.synap.analysis.alert.ServerFigures.Figure;
import io.synap.analysis.command.Request;
import io.synap.analysis.notification.Finding;
import io.synap.analysis.notification.Report;
import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** A threshold on metrics of the server's performance monitor. Confined to one thread at a time, which may wait. */
final class PerformanceCondition implements Condition {
    /** Stands for all of {@link ServerFigures#METRICS}. */
    static final String ALL = "all";

    private static final Pattern CUSTOM = Pattern.compile("custom\\.[a-z][a-z0-9_]{0,63}");

    private final ServerFigures server;
    private final Trigger trigger;
    /** Whether the thresholds are those of the server's settings. */
    private final boolean usesSettings;

    /** @throws SynapException INVALID_ARGUMENT */
    PerformanceCondition(ServerFigures server, Trigger trigger) {
        this.server = server;
        this.trigger = trigger;
        boolean isAll = trigger.metric().equals(ALL);
        boolean isOwn = isAll || ServerFigures.METRICS.contains(trigger.metric());
        if (!isOwn && !CUSTOM.matcher(trigger.metric()).matches()) {
            throw Request.invalid(
                    "metric must be all, " + String.join(", ", ServerFigures.METRICS) + " or custom.NAME");
        }
        usesSettings = isOwn && trigger.threshold() == 0;
        if (isAll && !usesSettings) {
            throw Request.invalid("a threshold needs a metric");
        }
        if (usesSettings && !trigger.operator().equals("gt")) {
            throw Request.invalid("an operator needs a threshold");
        }
    }

    @Override
    public Optional<Outcome> evaluate(Moment moment) {
        List<Finding> findings = server.figures().stream()
                .filter(this::holds)
                .map(figure -> new Finding(Finding.bounded(figure.labels()), figure.value(), summary(figure), ""))
                .toList();
        return Optional.of(Outcome.limited(findings, moment));
    }

    private boolean holds(Figure figure) {
        return (trigger.metric().equals(ALL) || trigger.metric().equals(figure.metric()))
                && figure.labels().entrySet().containsAll(trigger.filters().entrySet())
                && (usesSettings ? figure.value() > figure.threshold() : trigger.holds(figure.value()));
    }

    private String summary(Figure figure) {
        return figure.summary() + " (" + trigger.operator() + " "
                + Condition.number(usesSettings ? figure.threshold() : trigger.threshold())
                + (Double.isNaN(figure.threshold()) ? ")" : " %)");
    }

    @Override
    public void reported(Report report) {
        server.reported(report);
    }
}
