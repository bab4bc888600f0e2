package io.synap.client.room;

import io.synap.client.wire.Arguments;
import java.time.Duration;
import java.util.Optional;

/**
 * The retention settings of a room. Immutable. Settings that are not set keep their values, or mean no limit in a new
 * room.
 *
 * @param events the maximum number of events, 0 for no limit
 * @param bytes the maximum size in bytes, 0 for no limit
 * @param age how long events are kept, zero for no limit
 * @param compacted whether an event replaces earlier ones with the same key
 */
public record RoomSettings(
        Optional<Long> events, Optional<Long> bytes, Optional<Duration> age, Optional<Boolean> compacted) {
    private static final RoomSettings UNCHANGED =
            new RoomSettings(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());

    /** No changes. */
    public static RoomSettings unchanged() {
        return UNCHANGED;
    }

    public RoomSettings keepEvents(long max) {
        return new RoomSettings(Optional.of(RoomArgumentChecks.notNegative("max", max)), bytes, age, compacted);
    }

    public RoomSettings keepBytes(long max) {
        return new RoomSettings(events, Optional.of(RoomArgumentChecks.notNegative("max", max)), age, compacted);
    }

    public RoomSettings keepFor(Duration maxAge) {
        RoomArgumentChecks.millis("maxAge", maxAge);
        return new RoomSettings(events, bytes, Optional.of(maxAge), compacted);
    }

    public RoomSettings compactByKey(boolean compact) {
        return new RoomSettings(events, bytes, age, Optional.of(compact));
    }

    Arguments addTo(Arguments arguments) {
        return addWith(arguments, Arguments.none());
    }

    Arguments addTo(Arguments arguments, long memoryBytes) {
        return addWith(
                arguments,
                Arguments.none().integer("memory_bytes", RoomArgumentChecks.notNegative("memoryBytes", memoryBytes)));
    }

    private Arguments addWith(Arguments arguments, Arguments retention) {
        events.ifPresent(max -> retention.integer("count", max));
        bytes.ifPresent(max -> retention.integer("bytes", max));
        age.ifPresent(maxAge -> retention.integer("age_ms", maxAge.toMillis()));
        if (retention.size() > 0) {
            arguments.object("retention", retention);
        }
        compacted.ifPresent(compact -> arguments.text("compaction", compact ? "key" : "none"));
        return arguments;
    }
}
