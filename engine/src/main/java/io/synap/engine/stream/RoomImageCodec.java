package io.synap.engine.stream;

import io.synap.engine.image.ShardImageBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;

/**
 * Writes and reads a room's metadata as a shard image item. Stateless. The fields are i64 unless noted:
 *
 * <pre>
 * epoch, created, eventsMax, bytesMax, ageMillisMax, compactedFrom, nextOffset
 * last id (two fields), greatest removed id (two fields), entriesAdded
 * u8 compactionState, trimmedTo, u8 skipPending
 * expiry deadline, only if it is set or memoryBytes follows
 * memoryBytes, only if it is set
 * </pre>
 *
 * <p>Images of earlier versions end before {@code trimmedTo} or before {@code skipPending}. Without {@code trimmedTo},
 * everything before the oldest event counts as trimmed. A client that requests those events is notified of a gap, even
 * if some were removed individually.
 */
final class RoomImageCodec {
    /** The size without the optional fields: 13 i64s and two u8s. */
    private static final int BYTES = 13 * 8 + 2;
    /** The value of {@code trimmedTo} if the image does not contain it. */
    static final long UNKNOWN = -1;

    private static final byte COMPACTION_PENDING = 2;

    private RoomImageCodec() {}

    /** Returns 0 without compaction, 1 with it, and 2 while the existing events are being compacted. */
    static byte compactionState(StreamRoom room) {
        return room.isCompactionPending ? COMPACTION_PENDING : (byte) (room.config.compacted() ? 1 : 0);
    }

    static long bytes(StreamRoom room) {
        return room.itemBytes(BYTES + 2 * Long.BYTES);
    }

    static void write(StreamRoom room, ShardImageBuffer target) {
        long at = room.beginItem(target, OperationType.ROOM_ITEM).position();
        RawMemory.putLong(at, room.epoch);
        RawMemory.putLong(at + 8, room.createdMillis);
        RawMemory.putLong(at + 16, room.config.eventsMax());
        RawMemory.putLong(at + 24, room.config.bytesMax());
        RawMemory.putLong(at + 32, room.config.ageMillisMax());
        RawMemory.putLong(at + 40, room.compactedFrom);
        RawMemory.putLong(at + 48, room.nextOffset);
        RawMemory.putLong(at + 56, room.lastIdMillis);
        RawMemory.putLong(at + 64, room.lastIdNumber);
        RawMemory.putLong(at + 72, room.maxDeletedIdMillis);
        RawMemory.putLong(at + 80, room.maxDeletedIdNumber);
        RawMemory.putLong(at + 88, room.entriesAdded);
        RawMemory.putByte(at + 96, compactionState(room));
        RawMemory.putLong(at + 97, room.trimmedTo);
        RawMemory.putByte(at + 105, (byte) (room.skipPending ? 1 : 0));
        RawMemory.putLong(at + BYTES, room.expiresAt);
        RawMemory.putLong(at + BYTES + 8, room.config.memoryBytes());
        int optional = room.config.memoryBytes() != 0 ? 2 : room.expiresAt != 0 ? 1 : 0;
        target.end(at + BYTES + (long) optional * Long.BYTES);
    }

    /** Reads a room's state from an item; returns its deadline, or 0. */
    static long read(StreamRoom room, OperationBodyReader item) {
        room.epoch = item.getLong();
        room.createdMillis = item.getLong();
        long eventsMax = item.getLong();
        long bytesMax = item.getLong();
        long ageMillisMax = item.getLong();
        room.compactedFrom = item.getLong();
        room.nextOffset = item.getLong();
        room.lastIdMillis = item.getLong();
        room.lastIdNumber = item.getLong();
        room.maxDeletedIdMillis = item.getLong();
        room.maxDeletedIdNumber = item.getLong();
        room.entriesAdded = item.getLong();
        int compactionState = item.getByte();
        boolean compacted = compactionState != 0;
        room.isCompactionPending = compactionState == COMPACTION_PENDING;
        room.trimmedTo = item.hasMore() ? item.getLong() : UNKNOWN;
        room.skipPending = item.hasMore() && item.getByte() != 0;
        long deadline = item.hasMore() ? item.getLong() : 0;
        room.config = config(eventsMax, bytesMax, ageMillisMax, compacted, item.hasMore() ? item.getLong() : 0);
        return deadline;
    }

    /** The settings; rooms without any share one object. */
    static StreamRoom.Config config(
            long eventsMax, long bytesMax, long ageMillisMax, boolean compacted, long memoryBytes) {
        StreamRoom.Config config = new StreamRoom.Config(eventsMax, bytesMax, ageMillisMax, compacted, memoryBytes);
        return config.equals(StreamRoom.Config.UNBOUNDED) ? StreamRoom.Config.UNBOUNDED : config;
    }
}
