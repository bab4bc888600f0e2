package io.synap.engine.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.tiering.RoomHistoryFiles;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Encodes a room (a stream) as operations that create a copy of it, and executes such operations. A ROOM_LOAD carries
 * the metadata, and each ROOM_LOAD_PART one history file, chunk of events or consumer group, in the item format of
 * shard snapshots.
 *
 * <p>The operations carry all of the data, because each shard is replayed independently; only history files are shared
 * with the original. Confined to its shard's lock.
 */
public final class RoomCopier {
    private static final int BUFFER_BYTES = 64 * 1024;

    private final ShardStreamStore store;
    private final RoomImageLoader imageLoader;
    private final ConsumerGroupStore groups;

    RoomCopier(ShardStreamStore store, RoomImageLoader imageLoader, ConsumerGroupStore groups) {
        this.store = store;
        this.imageLoader = imageLoader;
        this.groups = groups;
    }

    /**
     * Returns the logical size of a room with its events and groups. It excludes indexes, and the fields of sealed
     * events, which are in history files on disk.
     */
    public static long bytes(StreamRoom room) {
        long bytes = StreamRoom.OVERHEAD_BYTES
                + room.name().length
                + room.unsealedBytes()
                + room.outlineBytes()
                + (long) StreamEventChunk.OVERHEAD_BYTES * (room.chunkCount() - room.sealedChunks);
        RoomConsumerGroups roomGroups = room.groups;
        if (roomGroups != null) {
            for (SharedConsumerGroup group : roomGroups.all()) {
                bytes += group.usedBytes();
            }
            for (StreamEventChunk chunk : roomGroups.retainedChunks()) {
                bytes += chunk.usedBytes();
            }
        }
        return bytes;
    }

    /** The approximate heap of a room's groups and their consumers. */
    public static long heapBytes(StreamRoom room) {
        long bytes = 0;
        RoomConsumerGroups roomGroups = room.groups;
        if (roomGroups != null) {
            for (SharedConsumerGroup group : roomGroups.all()) {
                bytes += group.heapBytes();
            }
        }
        return bytes;
    }

    /** Emits the operations that create a copy with this name, in their order. Each is valid during its call. */
    public static void write(StreamRoom room, Bytes name, OperationWriter out, LongConsumer sink) {
        try (ShardImageBuffer items = new ShardImageBuffer(BUFFER_BYTES)) {
            Runnable emitPart =
                    () -> sink.accept(finishOperation(out.begin(OperationType.ROOM_LOAD_PART, name), items));
            Consumer<StreamEventChunk> addChunk = chunk -> {
                items.ensure(chunk.imageBytes());
                chunk.writeTo(items);
                emitPart.run();
            };
            items.ensure(room.imageBytes());
            room.writeTo(items);
            sink.accept(finishOperation(out.begin(OperationType.ROOM_LOAD, name), items));
            RoomHistoryFiles files = room.historyFiles;
            for (int index = 0; files != null && index < files.size(); index++) {
                items.ensure(files.get(index).imageBytes());
                files.get(index).writeTo(items);
                emitPart.run();
            }
            // The leading, sealed chunks are covered by the history files above.
            for (int index = room.sealedChunks; index < room.chunkCount(); index++) {
                addChunk.accept(room.chunk(index));
            }
            RoomConsumerGroups roomGroups = room.groups;
            if (roomGroups != null) {
                roomGroups.retainedChunks().forEach(addChunk);
                for (SharedConsumerGroup group : roomGroups.all()) {
                    items.ensure(group.imageBytes());
                    group.writeTo(items);
                    new ConsumerGroupImageCodec.Entries(group, /* dead= */ false).writeAll(items);
                    new ConsumerGroupImageCodec.Entries(group, /* dead= */ true).writeAll(items);
                    emitPart.run();
                }
            }
        }
    }

    /** Moves the buffered items into the body of the started operation, and returns the operation's address. */
    static long finishOperation(OperationWriter out, ShardImageBuffer items) {
        try {
            items.drain((address, length) -> out.putRaw(address, (int) length));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return out.end();
    }

    /** Executes {@link OperationType#ROOM_LOAD} or {@link OperationType#ROOM_LOAD_PART}. The state is consistent after each of them. */
    void load(long operation, long sequence, OperationOutcome outcome) {
        StreamRoom room = store.find(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
        boolean createsRoom = EncodedOperation.type(operation) == OperationType.ROOM_LOAD;
        // ROOM_LOAD requires that the room is absent, and ROOM_LOAD_PART that it exists.
        if (createsRoom != (room == null)) {
            outcome.markRejected(createsRoom ? ErrorCode.ROOM_EXISTS : ErrorCode.ROOM_NOT_FOUND, 0);
            return;
        }
        if (room != null) {
            store.saveForRollback(room);
        }
        long item = EncodedOperation.valueAddress(operation) + ShardImageBuffer.VERSION_BYTES;
        if (room == null) {
            room = store.createRoom(operation, sequence, 0);
            imageLoader.restoreMetadata(room, item, sequence);
            store.notifyReady(room);
        } else if (EncodedOperation.type(item) == OperationType.CHUNK_ITEM) {
            imageLoader.addCopiedChunk(room, item, sequence);
        } else if (EncodedOperation.type(item) == OperationType.HISTORY_FILE_ITEM) {
            imageLoader.addCopiedFile(room, item, sequence);
        } else {
            // A group has three consecutive items: its metadata, its pending entries and its dead letters.
            int number = groups.nextNumber();
            groups.restoreGroup(room, item, number);
            groups.restoreEntries(nextItem(item), number);
            groups.restoreEntries(nextItem(nextItem(item)), number);
            groups.restoreEnd();
            imageLoader.retention.rescheduleAgeTrim(room);
        }
        outcome.markApplied(room.epoch);
    }

    private static long nextItem(long item) {
        return item + EncodedOperation.length(item) + ShardImageBuffer.VERSION_BYTES;
    }
}
