package io.synap.protocol.command;

import java.util.Locale;

/** The permission that a command requires. */
public enum Permission {
    /** List queues, and show their statistics and messages without consuming. {@link #READ} includes it. */
    INSPECT,
    /** Read and subscribe without consuming, acknowledging or joining a group. {@link #READ} includes it. */
    WATCH,
    /** Read what is stored, receive what is published, and consume. */
    READ,
    /** Change values, add messages and events, or publish. */
    WRITE,
    /** Create, change and remove queues, rooms, topics and groups. */
    CONFIGURE,
    /** Operate the server. Includes the other permissions on the same resource. */
    ADMIN;

    private final String text = name().toLowerCase(Locale.ROOT);

    /** Whether a client with this permission has the other one too. */
    public boolean includes(Permission other) {
        return this == other || this == ADMIN || (this == READ && other.isPartOfRead());
    }

    /** Whether this is a narrower form of {@link #READ}. */
    public boolean isPartOfRead() {
        return this == INSPECT || this == WATCH;
    }

    /** Returns the name that grants use. */
    public String text() {
        return text;
    }
}
