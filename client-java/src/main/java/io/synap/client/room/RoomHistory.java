package io.synap.client.room;

import io.synap.client.wire.Value;

/**
 * A room's size in memory and on disk. The two sizes add up to {@link RoomInfo#bytes}. Immutable.
 *
 * @param memoryBytesMax the setting {@code memory_bytes}; 0 if the room moves no events to disk
 * @param memoryBytes the size of the events in memory
 * @param sealedBytes the size of the events on disk, before compression
 */
public record RoomHistory(long memoryBytesMax, long memoryBytes, long sealedBytes) {
    static RoomHistory read(Value room) {
        long sealed = room.get("sealed_bytes").integerIfAny().orElse(0);
        return new RoomHistory(
                room.get("retention").get("memory_bytes").integerIfAny().orElse(0),
                room.get("bytes").integer() - sealed,
                sealed);
    }
}
