package io.synap.client.room;

import io.synap.client.wire.Arguments;
import java.time.Instant;

/** Which of a room's oldest events to remove. Immutable. */
public sealed interface Trim {
    /** Keeps this many of the newest events. */
    record KeepEvents(long count) implements Trim {
        public KeepEvents {
            RoomArgumentChecks.notNegative("count", count);
        }
    }

    /** Keeps the newest events up to this total size in bytes. */
    record KeepBytes(long bytes) implements Trim {
        public KeepBytes {
            RoomArgumentChecks.notNegative("bytes", bytes);
        }
    }

    record BeforeOffset(long offset) implements Trim {
        public BeforeOffset {
            RoomArgumentChecks.notNegative("offset", offset);
        }
    }

    record BeforeStreamId(String id) implements Trim {
        public BeforeStreamId {
            RoomArgumentChecks.requireNonEmpty("id", id);
        }
    }

    record BeforeTime(Instant time) implements Trim {}

    default Arguments addTo(Arguments arguments) {
        if (this instanceof KeepEvents keep) {
            return arguments.integer("count", keep.count());
        }
        if (this instanceof KeepBytes keep) {
            return arguments.integer("bytes", keep.bytes());
        }
        if (this instanceof BeforeOffset before) {
            return arguments.integer("before_offset", before.offset());
        }
        if (this instanceof BeforeStreamId before) {
            return arguments.text("before_stream_id", before.id());
        }
        return arguments.integer("before_ms", ((BeforeTime) this).time().toEpochMilli());
    }
}
