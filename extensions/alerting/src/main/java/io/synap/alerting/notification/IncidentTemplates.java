package io.synap.alerting.notification;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Renders notifications for PagerDuty and Alertmanager, which track the state of each alert. Stateless. */
final class IncidentTemplates {
    private static final int SUMMARY_BYTES_MAX = 1000;

    /**
     * Alertmanager resolves an alert that is not resent within this time, which is long enough for a restart or a
     * failover.
     */
    private static final Duration VALIDITY = Duration.ofMinutes(5);

    private IncidentTemplates() {}

    /**
     * Renders events for the PagerDuty Events API v2, which takes one event per request. A test notification triggers
     * an alert and then resolves it.
     */
    static List<JsonNode> pagerDuty(AlertNotification notification, String routingKey) {
        AlertNotification.Data data = notification.data();
        boolean isTest = notification.type().equals(AlertNotification.TEST);
        List<JsonNode> events = new ArrayList<>();
        for (AlertTransition alert : data.alerts()) {
            ObjectNode event = SnakeCaseJson.object()
                    .put("routing_key", routingKey)
                    .put(
                            "dedup_key",
                            isTest
                                    ? notification.id()
                                    : AlertRedaction.groupKey(data.project(), data.rule(), alert.labels()));
            boolean isFiring = alert.status().equals(AlertStateTracker.FIRING);
            if (isFiring) {
                events.add(event.deepCopy()
                        .put("event_action", "trigger")
                        .put("client", "Synap")
                        .set("payload", pagerDutyPayload(data, alert)));
            }
            if (!isFiring || isTest) {
                events.add(event.put("event_action", "resolve"));
            }
        }
        return events;
    }

    private static ObjectNode pagerDutyPayload(AlertNotification.Data data, AlertTransition alert) {
        String summary = data.project() + ": " + data.name() + ": " + alert.summary()
                + (alert.labels().isEmpty() ? "" : " " + alert.labels());
        ObjectNode payload = SnakeCaseJson.object()
                .put("summary", TextTruncation.line(summary, SUMMARY_BYTES_MAX))
                .put("source", data.project())
                .put("severity", data.severity())
                .put("class", data.rule())
                .put("timestamp", Instant.ofEpochMilli(alert.startedMs()).toString());
        payload.putObject("custom_details")
                .put("value", alert.value())
                .put("example", alert.example())
                .set("labels", SnakeCaseJson.tree(labels(data, alert)));
        return payload;
    }

    /** Renders the body of Alertmanager's {@code POST /api/v2/alerts}. */
    static JsonNode alertmanager(AlertNotification notification, Instant now) {
        AlertNotification.Data data = notification.data();
        ArrayNode alerts = SnakeCaseJson.MAPPER.createArrayNode();
        for (AlertTransition alert : data.alerts()) {
            Instant end = alert.status().equals(AlertStateTracker.FIRING)
                    ? now.plus(VALIDITY)
                    : Instant.parse(notification.timestamp());
            ObjectNode json = alerts.addObject()
                    .put(
                            "startsAt",
                            Instant.ofEpochMilli(Math.min(alert.startedMs(), end.toEpochMilli()))
                                    .toString())
                    .put("endsAt", end.toString());
            json.set("labels", SnakeCaseJson.tree(labels(data, alert)));
            json.putObject("annotations")
                    .put("summary", data.name())
                    .put("description", alert.summary())
                    .put("example", alert.example())
                    .put("value", Double.toString(alert.value()));
        }
        return alerts;
    }

    /**
     * Merges the labels and converts their names to valid Prometheus names. A conflicting name gets the prefix
     * {@code exported_}, so that a log line cannot change the routing and groups stay distinct.
     */
    private static Map<String, String> labels(AlertNotification.Data data, AlertTransition alert) {
        Map<String, String> labels =
                new TreeMap<>(Map.of("alertname", data.rule(), "project", data.project(), "severity", data.severity()));
        for (Map<String, String> extraLabels : List.of(data.labels(), alert.labels())) {
            extraLabels.forEach((name, value) -> {
                String validName = name.replaceAll("\\W", "_").replaceFirst("^(?=\\d|$)", "_");
                while (labels.putIfAbsent(validName, value) != null) {
                    validName = "exported_" + validName;
                }
            });
        }
        labels.values().removeIf(String::isEmpty);
        return labels;
    }
}
