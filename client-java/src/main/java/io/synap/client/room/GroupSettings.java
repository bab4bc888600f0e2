package io.synap.client.room;

import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/**
 * The settings of a new exclusive group. Immutable.
 *
 * @param source the name of the topic or room
 * @param ofRoom whether the group reads a room, which counts as one partition
 * @param sessionTimeout after this time without a heartbeat a member is removed; default: 30 seconds
 */
public record GroupSettings(String source, boolean ofRoom, Strategy strategy, Optional<Duration> sessionTimeout) {
    /** The partition assignment strategy. */
    public enum Strategy {
        ROUND_ROBIN,
        RANGE,
        /** Members keep their partitions as long as these are evenly distributed. */
        STICKY;

        String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public static GroupSettings ofTopic(String topic) {
        return new GroupSettings(
                RoomArgumentChecks.requireNonEmpty("topic", topic),
                /* ofRoom= */ false,
                Strategy.ROUND_ROBIN,
                Optional.empty());
    }

    public static GroupSettings ofRoom(String room) {
        return new GroupSettings(
                RoomArgumentChecks.requireNonEmpty("room", room),
                /* ofRoom= */ true,
                Strategy.ROUND_ROBIN,
                Optional.empty());
    }

    public GroupSettings strategy(Strategy assignmentStrategy) {
        return new GroupSettings(source, ofRoom, assignmentStrategy, sessionTimeout);
    }

    public GroupSettings sessionTimeout(Duration timeout) {
        RoomArgumentChecks.positiveMillis("timeout", timeout);
        return new GroupSettings(source, ofRoom, strategy, Optional.of(timeout));
    }
}
