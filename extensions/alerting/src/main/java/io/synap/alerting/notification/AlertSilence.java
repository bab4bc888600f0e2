package io.synap.alerting.notification;

import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import java.util.List;
import java.util.Map;

/**
 * Mutes the alerts with certain labels for some time. Immutable.
 *
 * @param matchers an alert must have all these labels; an empty value stands for a missing label
 */
public record AlertSilence(
        String project, String id, Map<String, String> matchers, long startsMs, long endsMs, String comment) {
    static final ProjectMetadataStore.Kind<AlertSilence> KIND =
            new ProjectMetadataStore.Kind<>("silence", AlertSilence.class);

    /** Returns the currently active silences of a project. */
    public static List<AlertSilence> active(LogProjectStore store, String project) {
        long now = store.nowMillis();
        return store.metadata().list(KIND, project).stream()
                .filter(silence -> silence.state(now).equals("active"))
                .toList();
    }

    String state(long now) {
        return now >= endsMs ? "ended" : now < startsMs ? "pending" : "active";
    }

    /** Whether this silence covers the alert of a rule's group. */
    public boolean matches(AlertNotificationPolicy policy, AlertMatch match) {
        Map<String, String> labels = policy.labelsWith(match.labels());
        return matchers.entrySet().stream()
                .allMatch(matcher -> matcher.getValue().equals(labels.getOrDefault(matcher.getKey(), "")));
    }
}
