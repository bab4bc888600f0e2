package io.synap.server.core.notify;

import io.synap.protocol.command.PermissionDomain;

/** An event of a key that is to be published. Immutable after it was added to the queue; the key is a copy. */
final class KeyspaceNotification {
    /** Approximate size without the key. */
    private static final int OVERHEAD_BYTES = 96;

    private final KeyspaceEventType event;
    private final PermissionDomain domain;
    private final int database;
    private final byte[] key;
    private final int enabledFlags;
    private long position;

    /** @param domain whether the key is that of a value or a room */
    KeyspaceNotification(KeyspaceEventType event, PermissionDomain domain, int database, byte[] key, int enabledFlags) {
        this.event = event;
        this.domain = domain;
        this.database = database;
        this.key = key;
        this.enabledFlags = enabledFlags;
    }

    KeyspaceEventType event() {
        return event;
    }

    PermissionDomain domain() {
        return domain;
    }

    int database() {
        return database;
    }

    /** The key. Callers must not change the array. */
    byte[] key() {
        return key;
    }

    /** Whether a channel was enabled at the time of the event, by its bit of {@link KeyspaceEventFlags}. */
    boolean isEnabledFor(int channel) {
        return (enabledFlags & channel) != 0;
    }

    /** The log position that must be synced before publication; 0 for none. */
    long position() {
        return position;
    }

    void position(long logPosition) {
        position = logPosition;
    }

    int size() {
        return OVERHEAD_BYTES + key.length;
    }
}
