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
    /** Projects whose captured requests may be replayed to other hosts. */
    REPLAY,
    /** Token issuers whose users may be disconnected. */
    SESSIONS;

    private final String text = name().toLowerCase(Locale.ROOT);

    /** Returns the name that grants use. */
    public String text() {
        return text;
    }
}
