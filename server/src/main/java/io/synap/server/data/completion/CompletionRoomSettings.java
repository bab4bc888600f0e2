package io.synap.server.data.completion;

import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.core.security.OperationRequester;

/**
 * The limits of completion rooms: the streams in which the server reports the results of long operations to their
 * requesters.
 *
 * @param eventsMax the maximum number of events in a room
 * @param ageMillis how long an event is retained
 * @param idleMillis how long an empty room is retained
 */
public record CompletionRoomSettings(int eventsMax, long ageMillis, long idleMillis) {
    /** Maximum number of queued tasks. */
    static final int QUEUED_TASKS_MAX = 1_024;
    /** Maximum number of redrives that are watched at the same time. */
    static final int REDRIVES_MAX = 1_000;

    /**
     * A sentinel retention limit that identifies a room as a completion room. It is too large ever to remove an event.
     * A retention setting is used because every server version stores and replicates it, and this value because
     * JavaScript represents it exactly.
     */
    private static final long MARKER_COUNT = OperationRequester.RESULT_ROOM_MARKER_COUNT;

    /** The settings of a completion room. */
    public static final Settings ROOM_SETTINGS =
            new Settings(MARKER_COUNT, /* bytesMax= */ null, /* ageMillisMax= */ null, /* compacted= */ null);

    /**
     * Whether a room is a completion room: it has the sentinel limit or, if an older server version created it, these
     * limits as its retention.
     */
    boolean matches(StreamRoom room) {
        return room.config()
                        .equals(new StreamRoom.Config(
                                MARKER_COUNT, /* bytesMax= */ 0, /* ageMillisMax= */ 0, /* compacted= */ false))
                || room.config().equals(new StreamRoom.Config(eventsMax, 0, ageMillis, /* compacted= */ false));
    }
}
