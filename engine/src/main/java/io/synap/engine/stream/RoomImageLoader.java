package io.synap.engine.stream;

import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds rooms (streams) from serialized items: those of a shard image (a snapshot), or those that {@link RoomCopier}
 * emits. Confined to its shard's lock.
 *
 * <p>A room's epoch is the sequence number of the operation that created it. The items of an image arrive in any order,
 * so the epoch is 0 until the room's metadata item is read. The oldest chunks of a room may be sealed, that is, stored
 * in history files on disk.
 */
final class RoomImageLoader {
    /** Restores a consumer group under the number that its item contains. */
    private static final int KEEP_GROUP_NUMBER = 0;

    private final ShardStreamStore store;
    private final StreamChunkAllocator chunks;
    private final ConsumerGroupStore groups;
    final RoomRetentionEnforcer retention;
    private final EventCorrelationIndex correlationIndex;
    private final OperationBodyReader itemReader = new OperationBodyReader();

    RoomImageLoader(
            ShardStreamStore store,
            StreamChunkAllocator chunks,
            ConsumerGroupStore groups,
            RoomRetentionEnforcer retention,
            EventCorrelationIndex correlationIndex) {
        this.store = store;
        this.chunks = chunks;
        this.groups = groups;
        this.retention = retention;
        this.correlationIndex = correlationIndex;
    }

    /** Adds an item of an image. */
    void restoreItem(long item) {
        byte type = EncodedOperation.type(item);
        if (type == OperationType.SHARED_PENDING_IMAGE || type == OperationType.SHARED_DEAD_IMAGE) {
            groups.restoreEntries(item, KEEP_GROUP_NUMBER);
            return;
        }
        long name = EncodedOperation.keyAddress(item);
        int nameLength = EncodedOperation.keyLength(item);
        int database = EncodedOperation.database(item);
        StreamRoom existingRoom = store.roomIndex().of(database).rooms.find(name, nameLength);
        StreamRoom room =
                existingRoom == null ? store.addRoom(database, RawMemory.toArray(name, nameLength)) : existingRoom;
        switch (type) {
            case OperationType.ROOM_ITEM -> {
                if (room.epoch != 0) {
                    throw new IllegalStateException("image: a room occurs twice");
                }
                restoreMetadata(room, item, 0);
            }
            case OperationType.CHUNK_ITEM -> {
                var _ = readChunk(room, item);
            }
            case OperationType.HISTORY_FILE_ITEM -> store.historyFiles.add(room, readFile(room, item));
            case OperationType.SHARED_IMAGE -> groups.restoreGroup(room, item, KEEP_GROUP_NUMBER);
            default -> throw new IllegalStateException("image: an item has the unknown type " + type);
        }
    }

    /**
     * Restores a room's metadata from an item.
     *
     * @param epoch the room's epoch, or 0 to use the item's
     */
    void restoreMetadata(StreamRoom room, long item, long epoch) {
        long deadline = RoomImageCodec.read(room, itemReader.wrap(item));
        room.epoch = epoch == 0 ? room.epoch : epoch;
        room.compactionIndex = room.config.compacted() ? store.newKeyIndex() : null;
        retention.compactor.setPending(room, room.isCompactionPending);
        store.roomIndex().expireAt(room, deadline);
    }

    private SealedHistoryFile readFile(StreamRoom room, long item) {
        return SealedHistoryFile.restore(
                room,
                chunks.largeValues,
                itemReader.wrap(item),
                EncodedOperation.valueAddress(item) + EncodedOperation.valueLength(item));
    }

    /** Adds the next history file to a copied room, like {@link #addCopiedChunk}. */
    void addCopiedFile(StreamRoom room, long item, long sequence) {
        SealedHistoryFile file = readFile(room, item);
        file.markCopied(RoomOperationExecutor.nextAppendPosition(store, sequence));
        store.historyFiles.add(room, file);
        retention.rescheduleAgeTrim(room);
    }

    /** Restores a chunk. Returns null if it holds retained dead letters instead of events of the room. */
    private @Nullable StreamEventChunk readChunk(StreamRoom room, long item) {
        long baseOffset = itemReader.wrap(item).getLong();
        long baseMillis = itemReader.getLong();
        long end = EncodedOperation.valueAddress(item) + EncodedOperation.valueLength(item);
        // A chunk of retained dead letters is stored with the complement of its base offset.
        if (baseOffset < 0) {
            groups.getOrCreateRoomGroups(room)
                    .retainedEvents()
                    .restore(~baseOffset, baseMillis, itemReader.position(), end);
            return null;
        }
        StreamEventChunk chunk = store.openChunk(room, baseOffset, baseMillis, 0);
        chunk.restore(chunks.slab(), chunks.largeValues, itemReader.position(), end);
        return chunk;
    }

    /**
     * Adds the next chunk to a copied room. The correlation index orders its events as if the operation with this
     * sequence had appended them.
     */
    void addCopiedChunk(StreamRoom room, long item, long sequence) {
        StreamEventChunk chunk = readChunk(room, item);
        if (chunk != null) {
            long firstPosition = RoomOperationExecutor.nextAppendPosition(store, sequence);
            for (int index = 0; index < chunk.count(); index++) {
                if (StoredStreamEvent.hasAnyFlag(chunk.event(index), StoredStreamEvent.CAUSAL)) {
                    StoredStreamEvent.setAppendPosition(chunk.event(index), firstPosition | index);
                }
            }
            var _ = indexChunk(room, chunk, 0);
            store.historyFiles.candidates.onRoomChanged(room);
            retention.rescheduleAgeTrim(room);
        }
    }

    /** Sorts, validates and indexes the rooms after the last item of a shard image. */
    void finishRestore() {
        groups.restoreEnd();
        for (StreamRoom room : store.roomIndex().all()) {
            if (room.epoch == 0) {
                throw new IllegalStateException("image: events of a room that does not exist");
            }
            room.sortChunks();
            // sort() returns the lowest offset that an in-memory chunk may have.
            long nextOffsetMin = room.historyFiles == null ? 0 : room.historyFiles.sort();
            // The snapshot does not record how far the room was trimmed.
            if (room.trimmedTo == RoomImageCodec.UNKNOWN) {
                room.trimmedTo = room.firstOffset();
            }
            for (int index = room.sealedChunks; index < room.chunkCount(); index++) {
                nextOffsetMin = indexChunk(room, room.chunk(index), nextOffsetMin);
            }
            if (nextOffsetMin > room.nextOffset) {
                throw new IllegalStateException("image: a room has events after its end");
            }
            store.historyFiles.candidates.onRoomChanged(room);
            retention.rescheduleAgeTrim(room);
        }
    }

    /** Counts a chunk's events and adds them to the indexes; returns the lowest allowed offset of the next chunk. */
    private long indexChunk(StreamRoom room, StreamEventChunk chunk, long nextOffsetMin) {
        if (chunk.count() == 0 || chunk.baseOffset < nextOffsetMin) {
            throw new IllegalStateException("image: chunks of a room contradict each other");
        }
        for (int index = 0; index < chunk.count(); index++) {
            long event = chunk.event(index);
            room.length++;
            if (StoredStreamEvent.hasAnyFlag(event, StoredStreamEvent.CAUSAL)) {
                // CAUSAL marks an event with a correlation_id or causation_id.
                chunk.correlationItems += correlationIndex.add(chunk, event);
            }
            CompactionKeyIndex keys = room.compactionIndex;
            if (keys != null
                    && StoredStreamEvent.hasAnyFlag(event, StoredStreamEvent.KEYED)
                    && StoredStreamEvent.offset(event) >= room.compactedFrom) {
                keys.add(event);
                chunk.keyItems++;
            }
        }
        room.bytes += chunk.bytes;
        // The chunk's fixed overhead was already counted by openChunk.
        store.addUsedBytes(chunk.usedBytes() - StreamEventChunk.OVERHEAD_BYTES);
        return StoredStreamEvent.offset(chunk.lastEvent()) + 1;
    }
}
