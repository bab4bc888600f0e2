package io.synap.alerting.notification;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * The owner of a condition, such as a rule, and how it notifies. Immutable.
 *
 * @param labels for receivers and silences, beside those of a group
 * @param forMs how long a condition must hold before its alert fires
 * @param cooldownMs the least time between two notifications that a group fires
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

    /** The labels that silences match. A log line cannot replace the labels of the origin. */
    Map<String, String> labelsWith(Map<String, String> group) {
        Map<String, String> all = new HashMap<>(group);
        all.putAll(labels);
        all.put("rule", id);
        all.put("severity", severity);
        return all;
    }
}
