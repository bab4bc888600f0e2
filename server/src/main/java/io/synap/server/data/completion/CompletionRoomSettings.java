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
    /** Maximum number of queued tasks. */
    static final int QUEUED_TASKS_MAX = 1_024;
    /** Maximum number of redrives that are watched at the same time. */
    static final int REDRIVES_MAX = 1_000;

    /**
     * The retention count that marks a completion room. No room reaches it, so it removes no event. Every version stores and replicates
     * it, and a JavaScript number represents it exactly.
     */
    private static final long MARKER_COUNT = (1L << 53) - 1;

    /** The settings of a completion room. */
    public static final Settings ROOM_SETTINGS = new Settings(MARKER_COUNT, null, null, null);

    /** Whether a room has the settings of a completion room. Earlier versions stored the limits as its retention. */
    boolean matches(StreamRoom room) {
        return room.config().equals(new StreamRoom.Config(MARKER_COUNT, 0, 0, false))
                || room.config().equals(new StreamRoom.Config(eventsMax, 0, ageMillis, false));
    }
}
