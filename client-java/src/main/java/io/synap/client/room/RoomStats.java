package io.synap.client.room;

import io.synap.client.wire.Value;
import java.time.Instant;

/**
 * Statistics of a room. Immutable.
 *
 * @param events the current number of events
 * @param subscribers the number of live subscribers
 * @param published the number of all events ever published
 * @param dropped how many of these were removed
 */
public record RoomStats(
        String room,
        long events,
        long firstOffset,
        long lastOffset,
        int subscribers,
        long published,
        long dropped,
        Instant created) {
    static RoomStats read(Value value) {
        return new RoomStats(
                value.get("name").text(),
                value.get("message_count").integer(),
                value.get("min_offset").integer(),
                value.get("max_offset").integer(),
                Math.toIntExact(value.get("subscriber_count").integer()),
                value.get("total_published").integer(),
                value.get("dropped").integer(),
                RoomResponseDecoder.time(value.get("created_at")));
    }
}
