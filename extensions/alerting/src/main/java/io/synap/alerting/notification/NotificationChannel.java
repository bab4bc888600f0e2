package io.synap.alerting.notification;

import io.synap.extension.command.Grantor;
import io.synap.extension.storage.ReservedNames;
import io.synap.logs.store.ProjectMetadataStore;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A destination for notifications. Fields that do not apply to its type are empty. Immutable.
 *
 * @param url the receiver's URL, whose path and query may be secret
 * @param secret the webhook signing secret, or the PagerDuty routing key
 * @param to the email recipients
 * @param backoffMs the backoff after the first failed attempt
 * @param headers extra HTTP headers, with lower-case names and secret values
 * @param grantor the reader of the project who has last saved the channel, and so lets its receiver see log text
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
        Map<String, String> headers,
        Grantor grantor) {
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
        // Channels stored by earlier versions have no headers and no grantor.
        grantor = Objects.requireNonNullElse(grantor, Grantor.GUEST);
        headers = Objects.requireNonNullElse(headers, Map.of());
    }

    /** Whether the receiver keeps a state for each alert, so that none may be omitted. */
    boolean tracksAlerts() {
        return type.equals(PAGERDUTY) || type.equals(ALERTMANAGER);
    }

    /**
     * Returns whether both channels deliver to the same receiver. Credentials are compared too, because they can select
     * the receiver.
     */
    boolean hasSameReceiverAs(NotificationChannel other) {
        return List.of(room, url, to, secret, headers)
                .equals(List.of(other.room, other.url, other.to, other.secret, other.headers));
    }

    String queueName() {
        return queueName(project, id);
    }

    static String queueName(String project, String id) {
        return ReservedNames.PREFIX + "notifications:" + project + ":" + id;
    }

    /** Returns only the project and the id, so that secrets are never logged. */
    @Override
    public String toString() {
        return project + "/" + id;
    }
}
