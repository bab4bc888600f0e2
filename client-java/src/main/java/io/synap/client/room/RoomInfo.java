package io.synap.client.room;

import io.synap.client.wire.Value;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * The state of a room at one moment. Immutable.
 *
 * @param epoch distinguishes this room from earlier ones with the same name
 * @param length the number of events
 * @param firstOffset the offset of the oldest event
 * @param nextOffset the offset of the next new event
 * @param lastStreamId the stream id of the newest event, 0-0 if the room never had one
 * @param bytes the size of the events, as retention counts it
 * @param entriesAdded the number of all events ever added
 */
public record RoomInfo(
        String room,
        long epoch,
        long length,
        long firstOffset,
        long nextOffset,
        String lastStreamId,
        long bytes,
        long entriesAdded,
        Instant created,
        Optional<Instant> oldest,
        RoomSettings settings) {
    /**
     * Whether the room's name is reserved for the server's log analysis data or audit log. An audit log room with a
     * custom name is not recognized.
     */
    public boolean internal() {
        return isInternal(room);
    }

    /** As {@link #internal}, for the name of a room. */
    public static boolean isInternal(String room) {
        return room.startsWith("{logs}:") || room.startsWith("synap-audit");
    }

    static RoomInfo read(Value value) {
        return new RoomInfo(
                value.get("room").text(),
                value.get("epoch").integer(),
                value.get("length").integer(),
                value.get("first_offset").integer(),
                value.get("next_offset").integer(),
                value.get("last_stream_id").text(),
                value.get("bytes").integer(),
                value.get("entries_added").integer(),
                RoomResponseDecoder.time(value.get("created_at")),
                RoomResponseDecoder.timeIfAny(value.get("oldest_event_at")),
                settings(value));
    }

    static RoomSettings settings(Value value) {
        Value retention = value.get("retention");
        return new RoomSettings(
                Optional.of(retention.get("count").integerIfAny().orElse(0)),
                Optional.of(retention.get("bytes").integerIfAny().orElse(0)),
                Optional.of(
                        Duration.ofMillis(retention.get("age_ms").integerIfAny().orElse(0))),
                Optional.of(value.get("compaction").text().equals("key")));
    }
}
