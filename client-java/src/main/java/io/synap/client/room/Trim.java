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
        return switch (this) {
            case KeepEvents(var count) -> arguments.integer("count", count);
            case KeepBytes(var bytes) -> arguments.integer("bytes", bytes);
            case BeforeOffset(var offset) -> arguments.integer("before_offset", offset);
            case BeforeStreamId(var id) -> arguments.text("before_stream_id", id);
            case BeforeTime(var time) -> arguments.integer("before_ms", time.toEpochMilli());
        };
    }
}
