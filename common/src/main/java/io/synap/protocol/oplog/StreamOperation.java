package io.synap.protocol.oplog;

import io.synap.protocol.tiering.HistoryFileId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A change of event-stream rooms. The operation's key is the room's name; the bodies are:
 *
 * <pre>
 * ROOM_CONFIGURE  u8 mode (Mode), u8 which settings are set (bits 0 to 4; bit 5 is compactsExisting),
 *                 i64 eventsMax, i64 bytesMax, i64 ageMillisMax, u8 compacted; 0 for those not set;
 *                 i64 memoryBytes, only with bit 4
 * ROOM_DELETE     nothing
 * ROOM_APPEND     u8 whether a missing room is created, trim, i32 number of events, events:
 *                 u8 id (EventId.Kind); EXPLICIT: i64 millis, i64 number; PARTIAL and CLOCK: i64 millis;
 *                 i32 number of fields, bytes: the fields, see {@link StreamEventFieldFormat}
 * ROOM_TRIM       trim
 * ROOM_REMOVE     i32 number of ids, ids: i64 millis, i64 number
 * ROOM_SET_ID     i64 millis, i64 number, i64 entriesAdded (-1: unchanged), i64 and i64 the greatest removed
 *                 id (0-0: unchanged)
 * ROOM_SEAL       i64 epoch, i64 firstOffset (complemented if it includes the last chunk), i64 lastOffset, file
 * ROOM_RESEAL     i64 epoch, i64 firstOffset, source file, target file
 *                 a merge: i64 epoch, i64 firstOffset (complemented), target file, i32 number of sources, files
 * file            the id of a history file: i64 high, i64 low
 * trim            u8 by (Trim.By; nothing follows NOTHING), u8 approximate, i64 bound, i64 number of the
 *                 bound if it is an id, i64 maximum number of events to remove (0: no limit)
 * </pre>
 */
public sealed interface StreamOperation extends Operation {
    /** The room's name. */
    Bytes room();

    /** The mode of ROOM_CONFIGURE. */
    enum Mode {
        /** Fails with ROOM_EXISTS if the room exists. */
        CREATE(0),
        /** Fails with ROOM_NOT_FOUND if the room does not exist. */
        UPDATE(1),
        EITHER(2);

        private final int code;

        Mode(int code) {
            this.code = code;
        }

        public int code() {
            return code;
        }

        public static Mode of(int code) {
            return switch (code) {
                case 0 -> CREATE;
                case 1 -> UPDATE;
                case 2 -> EITHER;
                default -> throw new IllegalStateException("a room is configured in unknown mode " + code);
            };
        }
    }

    /**
     * A room's retention settings. Null keeps a setting, or means no limit in a room that is being created; 0 means no
     * limit.
     *
     * @param compacted whether only the latest event of each key is kept
     * @param memoryBytes the in-memory size above which older events are sealed into history files on disk
     */
    record Settings(
            @Nullable Long eventsMax,
            @Nullable Long bytesMax,
            @Nullable Long ageMillisMax,
            @Nullable Boolean compacted,
            @Nullable Long memoryBytes) {
        public Settings(
                @Nullable Long eventsMax,
                @Nullable Long bytesMax,
                @Nullable Long ageMillisMax,
                @Nullable Boolean compacted) {
            this(eventsMax, bytesMax, ageMillisMax, compacted, null);
        }
    }

    /** A requested event id: two unsigned numbers. */
    record EventId(Kind kind, long millis, long number) {
        /** Negative, 0 or positive if the first id is less than, equal to or greater than the other. */
        public static int compare(long millis, long number, long otherMillis, long otherNumber) {
            int byMillis = Long.compareUnsigned(millis, otherMillis);
            return byMillis != 0 ? byMillis : Long.compareUnsigned(number, otherNumber);
        }

        public enum Kind {
            AUTOMATIC(0),
            EXPLICIT(1),
            /** The milliseconds are set, the number is the next free one. */
            PARTIAL(2),
            /** Like AUTOMATIC, but the milliseconds come from the wall clock instead of the state's clock. */
            CLOCK(3);

            private final int code;

            Kind(int code) {
                this.code = code;
            }

            public int code() {
                return code;
            }

            public static Kind of(int code) {
                return switch (code) {
                    case 0 -> AUTOMATIC;
                    case 1 -> EXPLICIT;
                    case 2 -> PARTIAL;
                    case 3 -> CLOCK;
                    default -> throw new IllegalStateException("an id is of unknown kind " + code);
                };
            }
        }
    }

    /**
     * Name and value of a field of an event.
     *
     * @param text whether the value was sent as a string, see {@link StreamEventFieldFormat#DATA_TEXT}
     */
    record Field(Bytes name, Bytes value, boolean text) {
        public Field(Bytes name, Bytes value) {
            this(name, value, /* text= */ false);
        }
    }

    record NewEvent(EventId id, List<Field> fields) {}

    /**
     * Which of the oldest events are removed.
     *
     * @param approximate whether only whole chunks are removed
     * @param bound see {@link By}
     * @param number the second part of the bound if it is an id
     * @param limit the maximum number of events to remove; 0 for no limit
     */
    record Trim(By by, boolean approximate, long bound, long number, long limit) {
        public static final Trim NONE =
                new Trim(By.NOTHING, /* approximate= */ false, /* bound= */ 0, /* number= */ 0, /* limit= */ 0);

        public enum By {
            NOTHING(0),
            /** Keeps this many events. */
            LENGTH(1),
            /** Removes events with a lower id. */
            ID(2),
            /** Removes events with a lower offset. */
            OFFSET(3),
            /** Keeps events up to this total size in bytes. */
            BYTES(4),
            /** Removes events appended before this time, milliseconds since 1970. */
            TIME(5);

            private final int code;

            By(int code) {
                this.code = code;
            }

            public int code() {
                return code;
            }

            public static By of(int code) {
                return switch (code) {
                    case 0 -> NOTHING;
                    case 1 -> LENGTH;
                    case 2 -> ID;
                    case 3 -> OFFSET;
                    case 4 -> BYTES;
                    case 5 -> TIME;
                    default -> throw new IllegalStateException("a room is trimmed by unknown measure " + code);
                };
            }
        }
    }

    /**
     * Creates a room or changes its settings.
     *
     * @param compactsExisting whether compaction also covers the events that the room already has
     */
    record Configure(Bytes room, Mode mode, Settings settings, boolean compactsExisting) implements StreamOperation {
        public Configure(Bytes room, Mode mode, Settings settings) {
            this(room, mode, settings, /* compactsExisting= */ false);
        }
    }

    record Delete(Bytes room) implements StreamOperation {}

    record Append(Bytes room, boolean createsRoom, Trim trim, List<NewEvent> events) implements StreamOperation {}

    record TrimRoom(Bytes room, Trim trim) implements StreamOperation {}

    /** Removes single events, by explicit ids. */
    record Remove(Bytes room, List<EventId> ids) implements StreamOperation {}

    /** Sets the last id. An entriesAdded of -1 and a greatest removed id of 0-0 keep the current values. */
    record SetId(
            Bytes room, long millis, long number, long entriesAdded, long maxRemovedIdMillis, long maxRemovedIdNumber)
            implements StreamOperation {}

    /**
     * Seals the oldest in-memory chunks of events into an immutable history file on disk. It changes nothing if the
     * room has another epoch (it was recreated) or is compacted.
     *
     * @param firstOffset the required base offset of the first in-memory chunk, which makes the operation
     *     idempotent
     * @param lastOffset the highest offset that may be sealed
     * @param fileId the id of the history file
     * @param includesLastChunk whether the room's last chunk may be sealed too
     */
    record Seal(
            Bytes room, long epoch, long firstOffset, long lastOffset, HistoryFileId fileId, boolean includesLastChunk)
            implements StreamOperation {
        public Seal(Bytes room, long epoch, long firstOffset, long lastOffset, HistoryFileId fileId) {
            this(room, epoch, firstOffset, lastOffset, fileId, /* includesLastChunk= */ false);
        }
    }

    /**
     * Replaces a history file with a copy without the fields of removed events. It changes nothing if the room does not
     * refer to the source file.
     *
     * @param firstOffset the offset of an event in the source file that the room or a dead letter refers to
     * @param fileId the id of the copy
     */
    record Reseal(Bytes room, long epoch, long firstOffset, HistoryFileId source, HistoryFileId fileId)
            implements StreamOperation {}

    /**
     * Replaces consecutive history files of a room with one that has their existing events. It is a form of the reseal.
     * It changes nothing unless the room has exactly these files in this order.
     *
     * @param firstOffset an offset that the first source covers
     * @param fileId the id of the merged file
     */
    record Merge(Bytes room, long epoch, long firstOffset, List<HistoryFileId> sources, HistoryFileId fileId)
            implements StreamOperation {}
}
