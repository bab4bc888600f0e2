package io.synap.engine.stream;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.tiering.HistoryFileOutlineReader;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.StreamOperation.EventId;

/**
 * An event in its chunk's block. Stateless flyweight over the event's address, which is valid under the shard's lock
 * and until the next event is appended or removed.
 *
 * <pre>
 *  0  u16  its start in the chunk's block
 *  2  u16  its total length
 *  4  u16  offset, relative to the chunk's first
 *  6  u8   flags
 *  7  u8   number of fields; 255 if there are more
 *  8  u32  milliseconds of the id, relative to the chunk's first
 * 12  u32  number of the id; 0 with WIDE_NUMBER
 *     i64  number of the id, with WIDE_NUMBER
 *     i64  time of the append, with OWN_TIME; else it is the same as the milliseconds of the id
 *     i64  position in the order of the shard's appends, with CAUSAL
 *     the fields, or with LARGE the i64 address of the large value that contains them,
 *     or with SEALED a {@link SealedEventReference}
 * </pre>
 *
 * The fields are read with a {@link StreamEventFieldCursor}. A sealed event is an outline without fields, see
 * {@link StreamRoom#withFields}.
 */
public final class StoredStreamEvent {
    /** The size of the address that an event stores in place of large fields. */
    private static final int ADDRESS_BYTES = 8;

    private static final int LENGTH_OFFSET = 2;
    private static final int OFFSET_DELTA_FIELD = 4;
    private static final int FLAGS_OFFSET = 6;
    private static final int FIELD_COUNT_OFFSET = 7;
    private static final int MILLIS_DELTA_OFFSET = 8;
    private static final int ID_NUMBER_OFFSET = 12;
    static final int HEADER_BYTES = 16;

    /** The header size with all three optional i64 fields. */
    static final int HEADER_BYTES_MAX = HEADER_BYTES + 24;
    /** If the fields have more bytes, they are stored as a large value. */
    static final int INLINE_BYTES_MAX = 16 << 10;

    // The fields are stored outside the chunk, as a large value. This flag and the next three must stay in the lowest
    // four bits, which history files preserve.
    static final int LARGE = 1;

    /** The id's sequence number needs more than 32 bits. */
    static final int WIDE_NUMBER = 1 << 1;

    /** The time of the append differs from the milliseconds of the id. */
    static final int OWN_TIME = 1 << 2;

    /** The event has a correlation_id or a causation_id. */
    static final int CAUSAL = HistoryFileOutlineReader.CAUSAL;
    /** The event has a key field. */
    static final int KEYED = 1 << 4;
    /** The event's fields are in a history file. LARGE then only affects how its size is counted. */
    static final int SEALED = 1 << 5;
    /** The event is a temporary copy of a sealed event with its fields, and not part of the state. */
    static final int LOADED = 1 << 6;

    static final int STORED_FIELD_COUNT_MAX = 254;

    private StoredStreamEvent() {}

    /** Returns the event's offset in the room, counted from 0. */
    public static long offset(long event) {
        return StreamEventChunk.baseOffset(chunkBlockAddress(event))
                + RawMemory.getUnsignedShort(event + OFFSET_DELTA_FIELD);
    }

    /** The milliseconds of its id, unsigned. */
    public static long idMillis(long event) {
        return StreamEventChunk.baseMillis(chunkBlockAddress(event))
                + (RawMemory.getInt(event + MILLIS_DELTA_OFFSET) & 0xffff_ffffL);
    }

    /** The sequence number of its id, unsigned. */
    public static long idNumber(long event) {
        return hasAnyFlag(event, WIDE_NUMBER)
                ? RawMemory.getLong(event + HEADER_BYTES)
                : RawMemory.getInt(event + ID_NUMBER_OFFSET) & 0xffff_ffffL;
    }

    /** When it was appended, in milliseconds since 1970. */
    public static long appendTimeMillis(long event) {
        return hasAnyFlag(event, OWN_TIME)
                ? RawMemory.getLong(event + HEADER_BYTES + (hasAnyFlag(event, WIDE_NUMBER) ? 8 : 0))
                : idMillis(event);
    }

    /** The size of all its fields in the format of {@link io.synap.protocol.oplog.StreamEventFieldFormat}. */
    public static int fieldsLength(long event) {
        if (!hasAnyFlag(event, LARGE | SEALED)) {
            return length(event) - headerLength(flags(event));
        }
        return isSealed(event) ? SealedEventReference.length(event) : LargeValueAllocator.length(largeValue(event));
    }

    /** The number of fields. */
    public static int fieldCount(long event) {
        int storedCount = RawMemory.getUnsignedByte(event + FIELD_COUNT_OFFSET);
        if (storedCount <= STORED_FIELD_COUNT_MAX) {
            return storedCount;
        }
        int count = 0;
        StreamEventFieldCursor cursor = new StreamEventFieldCursor().of(event);
        while (cursor.next()) {
            count++;
        }
        return count;
    }

    /** Whether the fields are stored as a large value, see {@link ShardStreamStore#retainLarge}. */
    public static boolean isLarge(long event) {
        return (flags(event) & (LARGE | SEALED)) == LARGE;
    }

    /**
     * Whether the event is only an outline. Reading its fields or their count then throws an
     * {@link IllegalStateException}.
     */
    public static boolean isSealed(long event) {
        return hasAnyFlag(event, SEALED);
    }

    /**
     * Whether the event was loaded from a history file for one reader. Retaining its large value then uses memory that
     * is not accounted elsewhere.
     */
    public static boolean isLoaded(long event) {
        return hasAnyFlag(event, LOADED);
    }

    /** Copies the fields of an event that is not large. */
    public static void copyFields(long event, long target) {
        RawMemory.copy(fields(event), target, fieldsLength(event));
    }

    /** The address of its fields; only if it is not large. */
    static long fields(long event) {
        if (isSealed(event)) {
            throw new IllegalStateException("the fields of a sealed event were not loaded");
        }
        return body(event);
    }

    /** Returns the address after the event's header. */
    static long body(long event) {
        return event + headerLength(flags(event));
    }

    /** Its fields as a large value; only if it is large. */
    static long largeValue(long event) {
        return RawMemory.getLong(fields(event));
    }

    /**
     * Returns the event's position among all appends in the shard, which is the last i64 of its header. The event must
     * have the CAUSAL flag.
     */
    static long appendPosition(long event) {
        return RawMemory.getLong(body(event) - 8);
    }

    static void setAppendPosition(long event, long appendPosition) {
        RawMemory.putLong(body(event) - 8, appendPosition);
    }

    /** Writes the part of the header that {@link #putHeader} leaves out, for an event in a chunk's image item. */
    static void putImagePrefix(long event, int length, long offsetDelta, long millisDelta, int fieldCount) {
        RawMemory.putShort(event, (short) 0);
        RawMemory.putShort(event + LENGTH_OFFSET, (short) length);
        RawMemory.putShort(event + OFFSET_DELTA_FIELD, (short) offsetDelta);
        RawMemory.putByte(event + FIELD_COUNT_OFFSET, (byte) Math.min(fieldCount, STORED_FIELD_COUNT_MAX + 1));
        RawMemory.putInt(event + MILLIS_DELTA_OFFSET, (int) millisDelta);
    }

    /** Writes the flags and the id's sequence number, and the optional header fields that the flags select. */
    static void putHeader(long event, int flags, long number, long time, long appendPosition) {
        RawMemory.putByte(event + FLAGS_OFFSET, (byte) flags);
        long fieldAddress = event + HEADER_BYTES;
        if ((flags & WIDE_NUMBER) != 0) {
            RawMemory.putInt(event + ID_NUMBER_OFFSET, 0);
            RawMemory.putLong(fieldAddress, number);
            fieldAddress += 8;
        } else {
            RawMemory.putInt(event + ID_NUMBER_OFFSET, (int) number);
        }
        if ((flags & OWN_TIME) != 0) {
            RawMemory.putLong(fieldAddress, time);
            fieldAddress += 8;
        }
        if ((flags & CAUSAL) != 0) {
            RawMemory.putLong(fieldAddress, appendPosition);
        }
    }

    static int length(long event) {
        return RawMemory.getUnsignedShort(event + LENGTH_OFFSET);
    }

    static int flags(long event) {
        return RawMemory.getUnsignedByte(event + FLAGS_OFFSET);
    }

    static boolean hasAnyFlag(long event, int flag) {
        return (flags(event) & flag) != 0;
    }

    static int headerLength(int flags) {
        return HEADER_BYTES
                + ((flags & WIDE_NUMBER) != 0 ? 8 : 0)
                + ((flags & OWN_TIME) != 0 ? 8 : 0)
                + ((flags & CAUSAL) != 0 ? 8 : 0);
    }

    /** Negative, 0 or positive if its id is less than, equal to or greater than this one. */
    static int compareId(long event, long millis, long number) {
        return EventId.compare(idMillis(event), idNumber(event), millis, number);
    }

    /**
     * Returns an upper bound for the size of an event with this many bytes of fields. A large event also starts its own
     * chunk.
     */
    static long bytesMax(int fieldsLength) {
        long fields = fieldsLength > INLINE_BYTES_MAX
                ? ADDRESS_BYTES + StreamEventChunk.OVERHEAD_BYTES + LargeValueAllocator.bytes(fieldsLength)
                : fieldsLength;
        return HEADER_BYTES_MAX + StreamEventChunk.SLOT_BYTES + fields;
    }

    /** Returns the event's logical size, which is equal on every replica and is not changed by sealing. */
    static long bytes(long event) {
        if (!hasAnyFlag(event, LARGE | SEALED)) {
            return length(event) + (long) StreamEventChunk.SLOT_BYTES;
        }
        int length = fieldsLength(event);
        long fields = hasAnyFlag(event, LARGE) ? ADDRESS_BYTES + LargeValueAllocator.bytes(length) : length;
        return headerLength(flags(event)) + fields + StreamEventChunk.SLOT_BYTES;
    }

    /** Stores the event's distance from the start of its block, after the event was moved. */
    static void updateBlockOffset(long event, long block) {
        RawMemory.putShort(event, (short) (event - block));
    }

    /** Returns the address of the chunk block that contains the event. */
    static long chunkBlockAddress(long event) {
        return event - RawMemory.getUnsignedShort(event);
    }
}
