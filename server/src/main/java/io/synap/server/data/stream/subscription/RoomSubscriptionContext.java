package io.synap.server.data.stream.subscription;

import io.synap.protocol.operation.StreamOperation.Settings;
import io.synap.server.data.presence.PresenceService;
import io.synap.server.data.stream.RoomSubscriberCounts;

/**
 * The dependencies of room subscriptions on all event loops. Thread-safe.
 *
 * @param subscriberCounts counts subscribers
 */
public record RoomSubscriptionContext(RoomSubscriberCounts subscriberCounts, PresenceService presence) {
    /** The settings of a room that a subscriber creates. */
    public static final Settings UNBOUNDED = new Settings(null, null, null, null);
}
