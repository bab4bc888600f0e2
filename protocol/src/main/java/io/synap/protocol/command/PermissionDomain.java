package io.synap.protocol.command;

import java.util.Locale;

/** A kind of resource, the part of a grant's resource before the colon. */
public enum PermissionDomain {
    /** Keys. */
    KV,
    /** Queues. */
    QUEUE,
    /** Rooms, topics and their groups. */
    STREAM,
    /** Channels. */
    PUBSUB,
    /** The server itself. Its resources have no names. */
    ADMIN,
    /** The nodes of a cluster. */
    CLUSTER,
    /** Projects of the log analysis. */
    LOGS,
    /** Projects whose snapshots of requests may be sent to other hosts. */
    REPLAY;

    private final String text = name().toLowerCase(Locale.ROOT);

    /** As it is written in grants. */
    public String text() {
        return text;
    }
}
