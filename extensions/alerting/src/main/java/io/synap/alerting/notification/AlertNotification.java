package io.synap.alerting.notification;

import io.synap.extension.text.TextTruncation;
import io.synap.protocol.text.Plural;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * A channel's payload, in the form that Standard Webhooks recommends. Immutable.
 *
 * @param id the same at each attempt and for each channel
 */
public record AlertNotification(String id, String type, String timestamp, Data data) {
    static final int ALERTS_MAX = 20;
    static final String TEST = "alert.test";

    private static final String WITHHELD =
            "the details are withheld, because this channel was not saved by an account that may read the project; save"
                    + " the channel again";

    /**
     * The rule and its alerts.
     *
     * @param firing the number of alerts that fired, including omitted ones
     * @param alertsOmitted the number of alerts that are not listed; they are in the alert history
     */
    public record Data(
            String project,
            String rule,
            String name,
            String severity,
            Map<String, String> labels,
            int firing,
            int resolved,
            List<AlertTransition> alerts,
            int alertsOmitted,
            long groupsOmitted) {}

    /** Replaces the summaries and removes the examples. The labels stay, because receivers route and resolve by them. */
    AlertNotification withoutLogText() {
        return withAlerts(alert -> alert.withText(WITHHELD, ""));
    }

    AlertNotification withAlerts(UnaryOperator<AlertTransition> change) {
        return new AlertNotification(
                id,
                type,
                timestamp,
                new Data(
                        data.project(),
                        data.rule(),
                        data.name(),
                        data.severity(),
                        data.labels(),
                        data.firing(),
                        data.resolved(),
                        data.alerts().stream().map(change).toList(),
                        data.alertsOmitted(),
                        data.groupsOmitted()));
    }

    String subject() {
        String status = type.substring(type.indexOf('.') + 1).toUpperCase(Locale.ROOT);
        return TextTruncation.line("[" + status + "] " + data.project() + ": " + data.name());
    }

    /** Renders the notification as plain text. Each value that comes from a log stays within one indented line. */
    String text() {
        StringBuilder text = new StringBuilder(subject()).append("\n\n");
        text.append("Rule: " + data.rule() + "\nSeverity: " + data.severity() + "\nTime: " + timestamp + "\n");
        data.labels().forEach((name, value) -> text.append(name + ": " + value + "\n"));
        for (AlertTransition alert : data.alerts()) {
            text.append("\n" + alert.status() + ", started at " + Instant.ofEpochMilli(alert.startedMs()) + "\n");
            text.append("    " + alert.summary() + "\n");
            alert.labels().forEach((name, value) -> text.append("    " + name + "=" + value + "\n"));
            text.append(alert.example().isEmpty() ? "" : "    Example: " + alert.example() + "\n");
        }
        if (data.alertsOmitted() > 0) {
            text.append("\n" + Plural.of(data.alertsOmitted(), "further alert is", "further alerts are")
                    + " in the history.\n");
        }
        if (data.groupsOmitted() > 0) {
            text.append("\n" + Plural.of(data.groupsOmitted(), "further group is", "further groups are")
                    + " above the limit of the rule.\n");
        }
        return text.append("\nNotification: " + id + "\n").toString();
    }
}
