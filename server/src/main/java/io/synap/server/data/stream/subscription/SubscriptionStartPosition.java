package io.synap.server.data.stream.subscription;

import io.synap.engine.stream.StreamRoom;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.event.RoomIdentity;
import io.synap.server.data.stream.event.StreamPageStart;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The position at which a subscription starts. Immutable. The caller locks the room's shard.
 *
 * @param lastSeen the last event that the subscriber has received; null if it does not resume
 * @param start used when {@code lastSeen} is null; null to start at the next event
 */
public record SubscriptionStartPosition(
        @Nullable RoomCursor lastSeen, @Nullable StreamPageStart start) {
    /**
     * A start position resolved to an offset in a room.
     *
     * @param recovered whether the room still has all requested events
     */
    public record ResolvedStart(RoomIdentity identity, long offset, boolean recovered) {}

    /**
     * Parses {@code cursor}, {@code epoch} and {@code offset}, {@code from}, or {@code time} in milliseconds or as ISO 8601. The
     * default is the next event.
     *
     * @param from the name of the argument {@code from}
     * @param access converts wall clock times
     */
    static SubscriptionStartPosition read(RequestParameters arguments, String from, ShardAccessor access) {
        String cursor = text(arguments, StreamDescriptors.EVENT_CURSOR.name());
        if (cursor != null) {
            return new SubscriptionStartPosition(RoomCursor.parse(cursor), null);
        }
        if (arguments.has(StreamDescriptors.EPOCH)) {
            return new SubscriptionStartPosition(
                    RoomCursor.parse(arguments.integer(StreamDescriptors.EPOCH) + "-"
                            + arguments.integer(StreamDescriptors.OFFSET)),
                    null);
        }
        String time = text(arguments, StreamDescriptors.START_TIME.name());
        if (time != null) {
            return new SubscriptionStartPosition(null, parseTime(time).inNodeTime(access));
        }
        return from(text(arguments, from), access);
    }

    /** Parses the {@code from} argument: first, last, next, an offset, a stream ID or a time. Null means next. */
    static SubscriptionStartPosition from(@Nullable String text, ShardAccessor access) {
        if (text == null || text.equals("next")) {
            return new SubscriptionStartPosition(null, null);
        }
        return new SubscriptionStartPosition(
                null, StreamPageStart.parse(text, /* reverse= */ false).inNodeTime(access));
    }

    private static StreamPageStart parseTime(String text) {
        try {
            return new StreamPageStart.Time(Long.parseLong(text));
        } catch (NumberFormatException e) {
            return StreamPageStart.parse(text, /* reverse= */ false);
        }
    }

    /** Returns a string or numeric argument as a string, or null if it is absent or empty. */
    private static @Nullable String text(RequestParameters arguments, String name) {
        if (!arguments.has(name)) {
            return null;
        }
        String text = arguments instanceof JsonObjectReader fields
                ? fields.requireNode(name).asText()
                : arguments.textOrNull(name);
        return text == null || text.isEmpty() ? null : text;
    }

    /**
     * Serializes this position for {@link #readFrom} in another shard group, as a kind character and two longs. The
     * kinds are c (cursor), n (next event), o (offset), i (stream id), t (time), l (last) and f (first).
     */
    void writeTo(DataOutput out) throws IOException {
        if (lastSeen != null) {
            write(out, 'c', lastSeen.epoch(), lastSeen.offset());
            return;
        }
        switch (start) {
            case null -> write(out, 'n', 0, 0);
            case StreamPageStart.Offset position -> write(out, 'o', position.offset(), 0);
            case StreamPageStart.Id position -> write(out, 'i', position.millis(), position.sequence());
            case StreamPageStart.Time position -> write(out, 't', position.millis(), 0);
            default -> write(out, start.equals(StreamPageStart.LAST) ? 'l' : 'f', 0, 0);
        }
    }

    private static void write(DataOutput out, char kind, long first, long second) throws IOException {
        out.writeChar(kind);
        out.writeLong(first);
        out.writeLong(second);
    }

    static SubscriptionStartPosition readFrom(DataInput in) throws IOException {
        char kind = in.readChar();
        long first = in.readLong();
        long second = in.readLong();
        StreamPageStart start = switch (kind) {
            case 'c', 'n' -> null;
            case 'o' -> new StreamPageStart.Offset(first);
            case 'i' -> new StreamPageStart.Id(first, second);
            case 't' -> new StreamPageStart.Time(first);
            case 'l' -> StreamPageStart.LAST;
            case 'f' -> StreamPageStart.FIRST;
            default -> throw new IOException("a start position has the unknown kind " + kind);
        };
        return new SubscriptionStartPosition(kind == 'c' ? new RoomCursor(first, second) : null, start);
    }

    /**
     * Resolves this position to an offset. Falls back to the oldest event if the requested events are no longer
     * available.
     */
    ResolvedStart resolve(StreamRoom room) {
        RoomIdentity identity = RoomIdentity.of(room);
        long firstRetained = Math.max(room.trimmedTo(), 0);
        if (lastSeen != null) {
            // Resuming requires that the room was not recreated, that the next event was not trimmed, and that the
            // cursor's event existed.
            boolean canResume = lastSeen.epoch() == room.epoch()
                    && lastSeen.offset() + 1 >= firstRetained
                    && (lastSeen.offset() < 0 || room.everContained(lastSeen.offset()));
            return new ResolvedStart(identity, canResume ? lastSeen.offset() + 1 : room.firstOffset(), canResume);
        }
        if (start == null) {
            return new ResolvedStart(identity, room.nextOffset(), /* recovered= */ true);
        }
        long offset = start.forwards(room);
        return offset >= firstRetained
                ? new ResolvedStart(identity, offset, /* recovered= */ true)
                : new ResolvedStart(identity, room.firstOffset(), /* recovered= */ false);
    }
}
