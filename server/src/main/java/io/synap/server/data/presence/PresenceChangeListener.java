package io.synap.server.data.presence;

/** Receives a room's changes in their order. */
public interface PresenceChangeListener {
    /** Called on any thread under the room's lock, so it must return at once. */
    void onChange(PresenceChange change);
}
