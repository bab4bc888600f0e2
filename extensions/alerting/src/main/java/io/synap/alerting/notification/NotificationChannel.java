package io.synap.alerting.notification;

import io.synap.extension.storage.ReservedNames;
import io.synap.logs.store.ProjectMetadataStore;
import java.util.List;

/**
 * Where notifications go. The fields of the other types are empty. Immutable.
 *
 * @param url its path and its query can be a secret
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
        long createdMs) {
    static final ProjectMetadataStore.Kind<NotificationChannel> KIND =
            new ProjectMetadataStore.Kind<>("channel", NotificationChannel.class);
    static final String ROOM = "room";
    static final String WEBHOOK = "webhook";
    static final String EMAIL = "email";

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
