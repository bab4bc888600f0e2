package io.synap.engine.stream;

import io.synap.engine.memory.KeyHash;
import io.synap.engine.stream.StoredStreamEvent.SealedEventReference;
import io.synap.engine.tiering.RoomRuns;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.state.ShardDigestRange;
import java.lang.foreign.Arena;

/** Calculates the digest of a room with its events, which is the same on every copy. Stateless. */
final class RoomDigest {
    private RoomDigest() {}

    static long of(StreamRoom room, StreamEventFieldCursor cursor, ShardDigestRange sample) {
        long digest = hash(room.name()) + room.database() + EncodedOperation.DATABASES * room.expiresAt;
        long[] state = {
            room.epoch,
            room.created,
            room.config.eventsMax(),
            room.config.bytesMax(),
            room.config.ageMillisMax(),
            room.config.compacted() ? 1 : 0,
            room.compactedFrom,
            room.nextOffset,
            room.skips ? 1 : 0,
            room.lastMillis,
            room.lastNumber,
            room.removedMillis,
            room.removedNumber,
            room.entriesAdded,
            room.trimmedTo,
            room.length,
            room.bytes,
            room.deadline
        };
        for (long number : state) {
            digest = KeyHash.mix(digest, number);
        }
        if (room.config.memoryBytes() != 0) {
            digest = KeyHash.mix(digest, room.config.memoryBytes());
        }
        RoomRuns runs = room.runs;
        for (int at = sample.first(); runs != null && at < runs.size(); at += sample.step()) {
            digest = runs.get(at).digest(digest, sample);
        }
        for (int at = room.sealedChunks + sample.first(); at < room.chunkCount(); at += sample.step()) {
            digest = chunk(room.chunk(at), digest, cursor);
        }
        RoomConsumerGroups groups = room.groups;
        if (groups != null) {
            for (StreamEventChunk chunk : groups.keptChunks()) {
                digest = sample.has(chunk.baseOffset) ? chunk(chunk, digest, cursor) : digest;
            }
        }
        return digest;
    }

    private static long chunk(StreamEventChunk chunk, long state, StreamEventFieldCursor cursor) {
        long digest = KeyHash.mix(KeyHash.mix(state, chunk.baseOffset), chunk.filled());
        for (int place = 0; place < chunk.count(); place++) {
            digest = event(chunk.event(place), digest, cursor);
        }
        return digest;
    }

    private static long event(long event, long state, StreamEventFieldCursor cursor) {
        long digest = KeyHash.mix(state, StoredStreamEvent.offset(event));
        digest = KeyHash.mix(digest, StoredStreamEvent.idMillis(event));
        digest = KeyHash.mix(digest, StoredStreamEvent.idNumber(event));
        digest = KeyHash.mix(digest, StoredStreamEvent.time(event));
        digest = KeyHash.mix(
                digest, StoredStreamEvent.has(event, StoredStreamEvent.CAUSAL) ? StoredStreamEvent.place(event) : 0);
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
