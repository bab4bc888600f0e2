package io.synap.server.data.stream.event;

import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.IntegerArguments;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.data.stream.StreamDescriptors;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Where a page of a room's events begins. Immutable. The caller locks the room's shard. */
public interface StreamPageStart {
    String FORMS = "first, last, an offset, a stream id or a time";

    /** The offset of the first event to read forwards, or of the next event if there is none. */
    long forwards(StreamRoom room);

    /** The offset of the first event to read backwards. */
    long backwards(StreamRoom room);

    /**
     * Returns this start with a wall clock time converted to node time. Other kinds of start are returned unchanged.
     */
    default StreamPageStart inNodeTime(ShardAccessor access) {
        return this;
    }

    /** The oldest event. */
    StreamPageStart FIRST = new StreamPageStart() {
        @Override
        public long forwards(StreamRoom room) {
            return room.firstOffset();
        }

        @Override
        public long backwards(StreamRoom room) {
            return room.firstOffset();
        }
    };

    /** The newest event. */
    StreamPageStart LAST = new StreamPageStart() {
        @Override
        public long forwards(StreamRoom room) {
            long last = room.lastEvent();
            return last == 0 ? room.nextOffset() : StoredStreamEvent.offset(last);
        }

        @Override
        public long backwards(StreamRoom room) {
            return room.nextOffset() - 1;
        }
    };

    /**
     * Starts at an offset. An offset beyond the room's end fails with OFFSET_OUT_OF_RANGE, unless a recovery may have lost
     * the events before it.
     */
    record Offset(long offset) implements StreamPageStart {
        @Override
        public long forwards(StreamRoom room) {
            if (room.isSkippedByRecovery(offset)) {
                return room.nextOffset();
            }
            if (offset < 0 || offset > room.nextOffset()) {
                throw new SynapException(
                        ErrorCode.OFFSET_OUT_OF_RANGE,
                        "offset " + offset + " is out of range: the next one is " + room.nextOffset());
            }
            return offset;
        }

        @Override
        public long backwards(StreamRoom room) {
            return forwards(room);
        }
    }

    /** Starts at an offset, which is clamped to the room's end. */
    record OffsetOrEnd(long offset) implements StreamPageStart {
        @Override
        public long forwards(StreamRoom room) {
            return new Offset(Math.min(offset, room.nextOffset())).forwards(room);
        }

        @Override
        public long backwards(StreamRoom room) {
            return forwards(room);
        }
    }

    /** Starts at a stream id or, if no event has that id, at the next event in reading direction. */
    record Id(long millis, long sequence) implements StreamPageStart {
        @Override
        public long forwards(StreamRoom room) {
            long offset = room.ceilingOfId(millis, sequence);
            return offset < 0 ? room.nextOffset() : offset;
        }

        @Override
        public long backwards(StreamRoom room) {
            return room.floorOfId(millis, sequence);
        }
    }

    /**
     * Starts at a time in milliseconds: forwards at the first event appended at or after it, backwards at the last
     * event appended at or before it.
     */
    record Time(long millis) implements StreamPageStart {
        @Override
        public StreamPageStart inNodeTime(ShardAccessor access) {
            return new Time(access.ofWall(millis));
        }

        @Override
        public long forwards(StreamRoom room) {
            long offset = room.ceilingOfTime(millis);
            return offset < 0 ? room.nextOffset() : offset;
        }

        @Override
        public long backwards(StreamRoom room) {
            long later = room.ceilingOfTime(millis + 1);
            return later < 0 ? room.nextOffset() - 1 : later - 1;
        }
    }

    /** The start that {@code from} or {@code from_ms} names; see {@link #parse}. */
    static StreamPageStart of(RequestParameters arguments, boolean reverse) {
        if (!arguments.has(StreamDescriptors.FROM_MS)) {
            return parse(arguments.textOrNull(StreamDescriptors.FROM), reverse);
        }
        if (arguments.has(StreamDescriptors.FROM)) {
            throw JsonObjectReader.invalid("'from_ms' excludes 'from'");
        }
        // The cap prevents an overflow when the wall clock time is converted to node time.
        return new Time(Math.min(IntegerArguments.millis(arguments, StreamDescriptors.FROM_MS), Long.MAX_VALUE / 2));
    }

    /**
     * Parses a start.
     *
     * @param text null for the first event, or for the last one if {@code reverse} is true
     * @throws SynapException INVALID_ARGUMENT
     */
    static StreamPageStart parse(@Nullable String text, boolean reverse) {
        if (text == null || text.isEmpty()) {
            return reverse ? LAST : FIRST;
        }
        if (text.equals("first")) {
            return FIRST;
        }
        if (text.equals("last")) {
            return LAST;
        }
        try {
            Matcher id = Patterns.ID.matcher(text);
            if (id.matches()) {
                return new Id(Long.parseUnsignedLong(id.group(1)), Long.parseUnsignedLong(id.group(2)));
            }
            if (Patterns.NUMBER.matcher(text).matches()) {
                return new Offset(Long.parseLong(text));
            }
            return new Time(Instant.parse(text).toEpochMilli());
        } catch (NumberFormatException | DateTimeParseException | ArithmeticException e) {
            throw JsonObjectReader.invalid("'" + JsonObjectReader.shorten(text) + "' must be " + FORMS);
        }
    }

    final class Patterns {
        private static final Pattern ID = Pattern.compile("(\\d+)-(\\d+)");
        private static final Pattern NUMBER = Pattern.compile("-?\\d+");

        private Patterns() {}
    }
}
