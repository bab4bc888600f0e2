package io.synap.client.room;

import java.time.Instant;
import java.util.Optional;

/**
 * A start position for reading a room. Immutable.
 *
 * @param place the position in the server's format: first, last, next, an offset, a stream id or a time
 * @param cursor the cursor of the last item received; if it is set, reading continues after it and {@code place} is
 *     ignored
 */
public record From(String place, Optional<String> cursor) {
    private static final From FIRST = new From("first", Optional.empty());
    private static final From LAST = new From("last", Optional.empty());
    private static final From NEXT = new From("next", Optional.empty());

    /** The oldest event. */
    public static From first() {
        return FIRST;
    }

    /** The newest event. A shared group starts after it. */
    public static From last() {
        return LAST;
    }

    /** The next new event; existing events are skipped. */
    public static From next() {
        return NEXT;
    }

    public static From offset(long offset) {
        return new From(Long.toString(RoomArgumentChecks.notNegative("offset", offset)), Optional.empty());
    }

    /** The first event at this time or later. */
    public static From time(Instant time) {
        return new From(Instant.ofEpochMilli(time.toEpochMilli()).toString(), Optional.empty());
    }

    /** The event with this stream id, or the first one after it. */
    public static From streamId(String id) {
        if (!RoomArgumentChecks.requireNonEmpty("id", id).matches("\\d+-\\d+")) {
            throw new IllegalArgumentException("'" + id + "' is not a stream id such as 1700000000000-0");
        }
        return new From(id, Optional.empty());
    }

    /** After the item with this cursor. Cursors stay valid when the client or the server restarts. */
    public static From cursor(String cursor) {
        return new From("next", Optional.of(RoomArgumentChecks.requireNonEmpty("cursor", cursor)));
    }
}
