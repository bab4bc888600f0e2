package io.synap.engine.stream;

import io.synap.engine.memory.KeyHash;
import io.synap.engine.tiering.RoomHistoryFiles;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.state.ShardDigestRange;
import java.lang.foreign.Arena;

/** Calculates the digest of a room and its events, which is equal on every replica. Stateless. */
final class RoomDigest {
    private RoomDigest() {}

    static long of(StreamRoom room, StreamEventFieldCursor cursor, ShardDigestRange range) {
        // The database is below DATABASES, so it and the expiry time combine into one unambiguous number.
        long digest = hash(room.name()) + room.database() + EncodedOperation.DATABASES * room.expiresAt;
        long[] state = {
            room.epoch,
            room.createdMillis,
            room.config.eventsMax(),
            room.config.bytesMax(),
            room.config.ageMillisMax(),
            RoomImageCodec.compactionState(room),
            room.compactedFrom,
            room.nextOffset,
            room.skipPending ? 1 : 0,
            room.lastIdMillis,
            room.lastIdNumber,
            room.maxDeletedIdMillis,
            room.maxDeletedIdNumber,
            room.entriesAdded,
            room.trimmedTo,
            room.length,
            room.bytes,
            room.retentionDeadline
        };
        for (long number : state) {
            digest = KeyHash.mix(digest, number);
        }
        if (room.config.memoryBytes() != 0) {
            digest = KeyHash.mix(digest, room.config.memoryBytes());
        }
        RoomHistoryFiles files = room.historyFiles;
        for (int index = range.firstListIndex(); files != null && index < files.size(); index += range.partCount()) {
            digest = files.get(index).digest(digest, range);
        }
        for (int index = room.sealedChunks + range.firstListIndex();
                index < room.chunkCount();
                index += range.partCount()) {
            digest = chunk(room.chunk(index), digest, cursor);
        }
        RoomConsumerGroups groups = room.groups;
        if (groups != null) {
            for (StreamEventChunk chunk : groups.retainedChunks()) {
                digest = range.containsItem(chunk.baseOffset) ? chunk(chunk, digest, cursor) : digest;
            }
        }
        return digest;
    }

    private static long chunk(StreamEventChunk chunk, long state, StreamEventFieldCursor cursor) {
        long digest = KeyHash.mix(KeyHash.mix(state, chunk.baseOffset), chunk.appendedBytes());
        for (int index = 0; index < chunk.count(); index++) {
            digest = event(chunk.event(index), digest, cursor);
        }
        return digest;
    }

    private static long event(long event, long state, StreamEventFieldCursor cursor) {
        long digest = KeyHash.mix(state, StoredStreamEvent.offset(event));
        digest = KeyHash.mix(digest, StoredStreamEvent.idMillis(event));
        digest = KeyHash.mix(digest, StoredStreamEvent.idNumber(event));
        digest = KeyHash.mix(digest, StoredStreamEvent.appendTimeMillis(event));
        digest = KeyHash.mix(
                digest,
                StoredStreamEvent.hasAnyFlag(event, StoredStreamEvent.CAUSAL)
                        ? StoredStreamEvent.appendPosition(event)
                        : 0);
        if (StoredStreamEvent.isSealed(event)) {
            return KeyHash.mix(digest, KeyHash.hash(StoredStreamEvent.body(event), SealedEventReference.BYTES, 0));
        }
        cursor.of(event);
        while (cursor.next()) {
            digest = KeyHash.mix(digest, cursor.nameHash(0));
            digest = KeyHash.mix(digest, cursor.valueHash(0));
        }
        return digest;
    }

    private static long hash(byte[] name) {
        try (Arena arena = Arena.ofConfined()) {
            long address = arena.allocate(Math.max(1, name.length)).address();
            RawMemory.copy(name, 0, address, name.length);
            return KeyHash.hash(address, name.length, 0);
        }
    }
}
