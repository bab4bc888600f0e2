package io.synap.engine.stream;

import io.synap.engine.tiering.SealedRun;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.OperationType;
import org.jspecify.annotations.Nullable;

/** Builds rooms from the items of an image or of a copy. Confined to its shard's lock. */
final class RoomImageLoader {
    private final ShardStreamStore space;
    private final StreamChunkAllocator chunks;
    private final ConsumerGroupStore groups;
    final RoomRetentionEnforcer retention;
    private final EventCorrelationIndex causes;
    private final OperationBodyReader items = new OperationBodyReader();

    RoomImageLoader(
            ShardStreamStore space,
            StreamChunkAllocator chunks,
            ConsumerGroupStore groups,
            RoomRetentionEnforcer retention,
            EventCorrelationIndex causes) {
        this.space = space;
        this.chunks = chunks;
        this.groups = groups;
        this.retention = retention;
        this.causes = causes;
    }

    /** Adds an item of an image. */
    void item(long item) {
        byte type = EncodedOperation.type(item);
        if (type == OperationType.SHARED_PENDING_IMAGE || type == OperationType.SHARED_DEAD_IMAGE) {
            groups.restoreEntries(item, 0);
            return;
        }
        long name = EncodedOperation.key(item);
        int nameLength = EncodedOperation.keyLength(item);
        int database = EncodedOperation.database(item);
        StreamRoom found = space.tables().of(database).rooms.find(name, nameLength);
        StreamRoom room = found == null ? space.addRoom(database, RawMemory.toArray(name, nameLength)) : found;
        switch (type) {
            case OperationType.ROOM_ITEM -> {
                if (room.epoch != 0) {
                    throw new IllegalStateException("image: a room occurs twice");
                }
                describe(room, item, 0);
            }
            case OperationType.CHUNK_ITEM -> {
                var _ = chunk(room, item);
            }
            case OperationType.RUN_ITEM -> space.runs.add(room, run(room, item));
            case OperationType.SHARED_IMAGE -> groups.restoreGroup(room, item, 0);
            default -> throw new IllegalStateException("image: an item has the unknown type " + type);
        }
    }

    /** @param epoch 0 for that of the item */
    void describe(StreamRoom room, long item, long epoch) {
        long deadline = RoomImageCodec.read(room, items.of(item));
        room.epoch = epoch == 0 ? room.epoch : epoch;
        room.keys = room.config.compacted() ? space.newKeyIndex() : null;
        space.tables().expireAt(room, deadline);
    }

    private SealedRun run(StreamRoom room, long item) {
        return SealedRun.restore(
                room, chunks.larges, items.of(item), EncodedOperation.value(item) + EncodedOperation.valueLength(item));
    }

    /** Adds the next run to a copy, like {@link #copiedChunk}. */
    void copiedRun(StreamRoom room, long item, long sequence) {
        SealedRun run = run(room, item);
        run.copiedAt(sequence << RoomOperationExecutor.PLACE_BITS);
        space.runs.add(room, run);
        retention.schedule(room);
    }

    /** Returns null for events that are kept for groups. */
    private @Nullable StreamEventChunk chunk(StreamRoom room, long item) {
        long baseOffset = items.of(item).getLong();
        long baseMillis = items.getLong();
        long end = EncodedOperation.value(item) + EncodedOperation.valueLength(item);
        if (baseOffset < 0) {
            groups.groupsOf(room).kept().restore(~baseOffset, baseMillis, items.position(), end);
            return null;
        }
        StreamEventChunk chunk = space.openChunk(room, baseOffset, baseMillis, 0);
        chunk.restore(chunks.slab(), chunks.larges, items.position(), end);
        return chunk;
    }

    /** Adds the next chunk to a copy. In the index of causes its events count as appended by the operation with this sequence. */
    void copiedChunk(StreamRoom room, long item, long sequence) {
        StreamEventChunk chunk = chunk(room, item);
        if (chunk != null) {
            for (int at = 0; at < chunk.count(); at++) {
                if (StoredStreamEvent.has(chunk.event(at), StoredStreamEvent.CAUSAL)) {
                    StoredStreamEvent.setPlace(chunk.event(at), sequence << RoomOperationExecutor.PLACE_BITS | at);
                }
            }
            var _ = restored(room, chunk, 0);
            space.runs.candidates.changed(room);
            retention.schedule(room);
        }
    }

    /** Completes an image. */
    void end() {
        groups.restoreEnd();
        for (StreamRoom room : space.tables().all()) {
            if (room.epoch == 0) {
                throw new IllegalStateException("image: events of a room that does not exist");
            }
            room.sortChunks();
            long next = room.runs == null ? 0 : room.runs.sort();
            if (room.trimmedTo == RoomImageCodec.UNKNOWN) {
                room.trimmedTo = room.firstOffset();
            }
            for (int at = room.sealedChunks; at < room.chunkCount(); at++) {
                next = restored(room, room.chunk(at), next);
            }
            if (next > room.nextOffset) {
                throw new IllegalStateException("image: a room has events after its end");
            }
            space.runs.candidates.changed(room);
            retention.schedule(room);
        }
    }

    /** Counts a chunk's events and adds them to the indexes; returns the lowest allowed offset of the next chunk. */
    private long restored(StreamRoom room, StreamEventChunk chunk, long next) {
        if (chunk.count() == 0 || chunk.baseOffset < next) {
            throw new IllegalStateException("image: chunks of a room contradict each other");
        }
        for (int at = 0; at < chunk.count(); at++) {
            long event = chunk.event(at);
            room.length++;
            if (StoredStreamEvent.has(event, StoredStreamEvent.CAUSAL)) {
                chunk.causes += causes.add(chunk, event);
            }
            CompactionKeyIndex keys = room.keys;
            if (keys != null
                    && StoredStreamEvent.has(event, StoredStreamEvent.KEYED)
                    && StoredStreamEvent.offset(event) >= room.compactedFrom) {
                keys.add(event);
                chunk.keyed++;
            }
        }
        room.bytes += chunk.bytes;
        // The size of an open chunk itself is already counted.
        space.use(chunk.usedBytes() - StreamEventChunk.OVERHEAD_BYTES);
        return StoredStreamEvent.offset(chunk.lastEvent()) + 1;
    }
}
