package io.synap.server.data.completion;

import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.operation.StreamOperation.Settings;

/**
 * Settings of the rooms that report completed operations.
 *
 * @param eventsMax events of one room
 * @param ageMillis how long an event stays
 * @param idleMillis how long an empty room stays
 */
public record CompletionRoomSettings(int eventsMax, long ageMillis, long idleMillis) {
    /** Maximum number of events that wait to be written. */
    static final int WAITING_MAX = 1_024;
    /** Maximum number of redrives that are watched at the same time. */
    static final int REDRIVES_MAX = 1_000;

    /** The settings of a new room. */
    public Settings ofRooms() {
        return new Settings((long) eventsMax, null, ageMillis, null);
    }

    /** Whether a room was created with these settings. */
    boolean areOf(StreamRoom room) {
        return room.config().equals(new StreamRoom.Config(eventsMax, 0, ageMillis, false));
    }
}
