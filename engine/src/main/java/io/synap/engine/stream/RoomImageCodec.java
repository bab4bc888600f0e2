package io.synap.engine.stream;

import io.synap.engine.image.ShardImageBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.OperationType;

/**
 * Writes a room without its events to images and reads it. The value, all i64 except where noted: epoch, created,
 * eventsMax, bytesMax, ageMillisMax, compactedFrom, nextOffset, last id (two), greatest removed id (two), entriesAdded;
 * u8 compacted; i64 trimmedTo; u8 skips; i64 deadline, only if it has one or memoryBytes follows; i64 memoryBytes, only
 * if it is set. Stateless.
 *
 * <p>Images of earlier versions end before {@code trimmedTo}, or before {@code skips}. Without {@code trimmedTo},
 * everything before the oldest event counts as trimmed. A client that requests these events is told of a gap, even if
 * some were removed individually.
 */
final class RoomImageCodec {
    private static final int BYTES = 13 * 8 + 2;
    /** The value while it is unknown. */
    static final long UNKNOWN = -1;

    private RoomImageCodec() {}

    static long bytes(StreamRoom room) {
        return room.itemBytes(BYTES + 2 * Long.BYTES);
    }

    static void write(StreamRoom room, ShardImageBuffer target) {
        long at = room.beginItem(target, OperationType.ROOM_ITEM).position();
        RawMemory.putLong(at, room.epoch);
        RawMemory.putLong(at + 8, room.created);
        RawMemory.putLong(at + 16, room.config.eventsMax());
        RawMemory.putLong(at + 24, room.config.bytesMax());
        RawMemory.putLong(at + 32, room.config.ageMillisMax());
        RawMemory.putLong(at + 40, room.compactedFrom);
        RawMemory.putLong(at + 48, room.nextOffset);
        RawMemory.putLong(at + 56, room.lastMillis);
        RawMemory.putLong(at + 64, room.lastNumber);
        RawMemory.putLong(at + 72, room.removedMillis);
        RawMemory.putLong(at + 80, room.removedNumber);
        RawMemory.putLong(at + 88, room.entriesAdded);
        RawMemory.putByte(at + 96, (byte) (room.config.compacted() ? 1 : 0));
        RawMemory.putLong(at + 97, room.trimmedTo);
        RawMemory.putByte(at + 105, (byte) (room.skips ? 1 : 0));
        RawMemory.putLong(at + BYTES, room.expiresAt);
        RawMemory.putLong(at + BYTES + 8, room.config.memoryBytes());
        int optional = room.config.memoryBytes() != 0 ? 2 : room.expiresAt != 0 ? 1 : 0;
        target.end(at + BYTES + (long) optional * Long.BYTES);
    }

    /** Reads a room's state from an item; returns its deadline, or 0. */
    static long read(StreamRoom room, OperationBodyReader item) {
        room.epoch = item.getLong();
        room.created = item.getLong();
        long eventsMax = item.getLong();
        long bytesMax = item.getLong();
        long ageMillisMax = item.getLong();
        room.compactedFrom = item.getLong();
        room.nextOffset = item.getLong();
        room.lastMillis = item.getLong();
        room.lastNumber = item.getLong();
        room.removedMillis = item.getLong();
        room.removedNumber = item.getLong();
        room.entriesAdded = item.getLong();
        boolean compacted = item.getByte() != 0;
        room.trimmedTo = item.hasMore() ? item.getLong() : UNKNOWN;
        room.skips = item.hasMore() && item.getByte() != 0;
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
