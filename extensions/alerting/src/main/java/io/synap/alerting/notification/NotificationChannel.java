package io.synap.alerting.notification;

import io.synap.extension.storage.ReservedNames;
import io.synap.logs.store.ProjectMetadataStore;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Where notifications go. The fields of the other types are empty. Immutable.
 *
 * @param url its path and its query can be a secret
 * @param secret signs a webhook, or is the routing key of PagerDuty
 * @param headers with names in lower case; the values are secrets
 * @param backoffMs the pause after the first failed attempt
 */
record NotificationChannel(
        String project,
        String id,
        String type,
        String room,
        String url,
        String secret,
        List<String> to,
        int attemptsMax,
        long backoffMs,
        long createdMs,
        Map<String, String> headers) {
    static final ProjectMetadataStore.Kind<NotificationChannel> KIND =
            new ProjectMetadataStore.Kind<>("channel", NotificationChannel.class);
    static final String ROOM = "room";
    static final String WEBHOOK = "webhook";
    static final String EMAIL = "email";
    static final String SLACK = "slack";
    static final String DISCORD = "discord";
    static final String TEAMS = "teams";
    static final String PAGERDUTY = "pagerduty";
    static final String ALERTMANAGER = "alertmanager";
    static final List<String> HTTP_TYPES = List.of(WEBHOOK, SLACK, DISCORD, TEAMS, PAGERDUTY, ALERTMANAGER);

    NotificationChannel {
        // Earlier versions have stored none.
        headers = Objects.requireNonNullElse(headers, Map.of());
    }

    /** Whether the receiver keeps a state for each alert, so that none may be omitted. */
    boolean tracksAlerts() {
        return type.equals(PAGERDUTY) || type.equals(ALERTMANAGER);
    }

    /** A credential can select the receiver too. */
    boolean hasReceiverOf(NotificationChannel other) {
        return List.of(room, url, to, secret, headers)
                .equals(List.of(other.room, other.url, other.to, other.secret, other.headers));
    }

    String queue() {
        return queue(project, id);
    }

    static String queue(String project, String id) {
        return ReservedNames.PREFIX + "notifications:" + project + ":" + id;
    }

    /** Without the secrets. */
    @Override
    public String toString() {
        return project + "/" + id;
    }
}
