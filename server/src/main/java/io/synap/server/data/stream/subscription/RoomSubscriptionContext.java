package io.synap.server.data.stream.subscription;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.data.presence.PresenceService;
import io.synap.server.data.stream.RoomSubscriberCounts;
import java.util.function.Function;

/**
 * The dependencies of room subscriptions on all event loops. Thread-safe.
 *
 * @param subscriberCounts counts subscribers
 * @param newRooms gives the settings of a room that a subscriber creates, by the room's name
 */
public record RoomSubscriptionContext(
        RoomSubscriberCounts subscriberCounts, PresenceService presence, Function<Bytes, Settings> newRooms) {
    public static final Settings UNBOUNDED =
            new Settings(/* eventsMax= */ null, /* bytesMax= */ null, /* ageMillisMax= */ null, /* compacted= */ null);
}
