package io.synap.engine.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.tiering.RoomRuns;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.OperationWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Turns a room into operations that create a copy of it, and executes them. They contain everything, because a shard is replayed
 * without the others; only the content of runs is shared. Confined to its shard's lock.
 */
public final class RoomCopier {
    private static final int BUFFER_BYTES = 64 * 1024;

    private final ShardStreamStore space;
    private final RoomImageLoader restore;
    private final ConsumerGroupStore groups;

    RoomCopier(ShardStreamStore space, RoomImageLoader restore, ConsumerGroupStore groups) {
        this.space = space;
        this.restore = restore;
        this.groups = groups;
    }

    /** The logical size of a room with its events and groups, without the indexes of its events and without sealed fields. */
    public static long bytes(StreamRoom room) {
        long bytes = StreamRoom.OVERHEAD_BYTES
                + room.name().length
                + room.unsealedBytes()
                + room.outlineBytes()
                + (long) StreamEventChunk.OVERHEAD_BYTES * (room.chunkCount() - room.sealedChunks);
        RoomConsumerGroups shared = room.groups;
        if (shared != null) {
            for (SharedConsumerGroup group : shared.all()) {
                bytes += group.usedBytes();
            }
            for (StreamEventChunk chunk : shared.keptChunks()) {
                bytes += chunk.usedBytes();
            }
        }
        return bytes;
    }

    /** The approximate heap of a room's groups and their consumers. */
    public static long heapBytes(StreamRoom room) {
        long bytes = 0;
        RoomConsumerGroups shared = room.groups;
        if (shared != null) {
            for (SharedConsumerGroup group : shared.all()) {
                bytes += group.heapBytes();
            }
        }
        return bytes;
    }

    /** Emits the operations that create a copy with this name, in their order. Each is valid during its call. */
    public static void write(StreamRoom room, Bytes name, OperationWriter out, LongConsumer sink) {
        try (ShardImageBuffer items = new ShardImageBuffer(BUFFER_BYTES)) {
            Runnable endPart = () -> sink.accept(operation(out.begin(OperationType.ROOM_LOAD_PART, name), items));
            Consumer<StreamEventChunk> addChunk = chunk -> {
                items.ensure(chunk.imageBytes());
                chunk.writeTo(items);
                endPart.run();
            };
            items.ensure(room.imageBytes());
            room.writeTo(items);
            sink.accept(operation(out.begin(OperationType.ROOM_LOAD, name), items));
            RoomRuns runs = room.runs;
            for (int at = 0; runs != null && at < runs.size(); at++) {
                items.ensure(runs.get(at).imageBytes());
                runs.get(at).writeTo(items);
                endPart.run();
            }
            for (int at = room.sealedChunks; at < room.chunkCount(); at++) {
                addChunk.accept(room.chunk(at));
            }
            RoomConsumerGroups shared = room.groups;
            if (shared != null) {
                shared.keptChunks().forEach(addChunk);
                for (SharedConsumerGroup group : shared.all()) {
                    items.ensure(group.imageBytes());
                    group.writeTo(items);
                    new ConsumerGroupImageCodec.Entries(group, false).writeAll(items);
                    new ConsumerGroupImageCodec.Entries(group, true).writeAll(items);
                    endPart.run();
                }
            }
        }
    }

    private static long operation(OperationWriter out, ShardImageBuffer items) {
        try {
            items.drain((address, length) -> out.putRaw(address, (int) length));
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return out.end();
    }

    /** Executes {@link OperationType#ROOM_LOAD} or {@link OperationType#ROOM_LOAD_PART}. The state is consistent after each of them. */
    void load(long operation, long sequence, OperationOutcome outcome) {
        StreamRoom room = space.find(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
        boolean creates = EncodedOperation.type(operation) == OperationType.ROOM_LOAD;
        if (creates != (room == null)) {
            outcome.rejected(creates ? ErrorCode.ROOM_EXISTS : ErrorCode.ROOM_NOT_FOUND, 0);
            return;
        }
        long item = EncodedOperation.value(operation) + ShardImageBuffer.VERSION_BYTES;
        if (room == null) {
            room = space.createRoom(operation, sequence, 0);
            restore.describe(room, item, sequence);
            space.ready(room);
        } else if (EncodedOperation.type(item) == OperationType.CHUNK_ITEM) {
            restore.copiedChunk(room, item, sequence);
        } else if (EncodedOperation.type(item) == OperationType.RUN_ITEM) {
            restore.copiedRun(room, item, sequence);
        } else {
            int number = groups.nextNumber();
            groups.restoreGroup(room, item, number);
            groups.restoreEntries(next(item), number);
            groups.restoreEntries(next(next(item)), number);
            groups.restoreEnd();
            restore.retention.schedule(room);
        }
        outcome.applied(room.epoch);
    }

    private static long next(long item) {
        return item + EncodedOperation.length(item) + ShardImageBuffer.VERSION_BYTES;
    }
}
