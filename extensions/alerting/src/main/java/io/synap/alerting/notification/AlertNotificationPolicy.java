package io.synap.alerting.notification;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * The identity and notification settings of an alert source, such as a rule. Immutable.
 *
 * @param labels labels for receivers and silences, in addition to each group's labels
 * @param forMs how long a condition must hold before its alert fires
 * @param cooldownMs the minimum time between two firing notifications for a group
 */
public record AlertNotificationPolicy(
        String project,
        String id,
        String name,
        String severity,
        SortedMap<String, String> labels,
        List<String> channels,
        long forMs,
        long cooldownMs) {

    /** See {@link AlertRedaction#groupKey}. */
    public String groupKey(Map<String, String> groupLabels) {
        return AlertRedaction.groupKey(project, id, groupLabels);
    }

    /**
     * Returns the labels that silences match. The policy's labels take precedence, so a log line cannot override them.
     */
    Map<String, String> labelsWith(Map<String, String> groupLabels) {
        Map<String, String> merged = new HashMap<>(groupLabels);
        merged.putAll(labels);
        merged.put("rule", id);
        merged.put("severity", severity);
        return merged;
    }
}
