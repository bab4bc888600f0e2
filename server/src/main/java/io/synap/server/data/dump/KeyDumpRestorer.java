package io.synap.server.data.dump;

import io.synap.engine.StorageEngine;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.CollectionOperationWriter;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationFlags;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.ValueType;
import io.synap.protocol.rdb.RdbDumpPayload;
import io.synap.protocol.rdb.RdbException;
import io.synap.protocol.rdb.RdbValueElement;
import io.synap.server.core.limit.HeapReservation;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.StreamService;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Turns a payload into the operations that create its key, and applies them as one record. Confined to the thread of
 * its accessor, which reuses it: call {@link #prepare}, {@link #apply} and, in any case, {@link #clear}.
 */
public final class KeyDumpRestorer {

    /** The size of an operation with items of a collection or events. */
    static final int PIECE_BYTES = 64 * 1024;

    /** By {@link RdbValueElement#bytes}. It limits how long the shard is locked, also for a payload that is highly compressed. */
    private static final long CONTENT_BYTES_MAX = (64 << 20) + RdbValueElement.OVERHEAD_BYTES;

    /** It also counts what is no content, such as the removed events of a stream. */
    private static final long EXPANDED_BYTES_MAX = 128 << 20;

    /** A payload that has no larger part needs little heap. */
    private static final int SMALL_BYTES = 1 << 20;

    private final ShardAccessor access;
    private final StorageEngine engine;
    private final StreamLimits limits;
    private final int valueBytesMax;
    private final OperationBatch batch = new OperationBatch();
    private final CollectionOperationWriter collection = new CollectionOperationWriter();
    private final StreamService rooms;
    private final NativeByteString key = new NativeByteString();
    private final NativeByteString text = new NativeByteString();
    private long deadline;
    private long contentBytes;
    private String obstacle = "";
    private boolean hasOpenPiece;
    private @Nullable StreamDumpRestorer room;
    private final HeapReservation heap = new HeapReservation();

    public KeyDumpRestorer(ShardAccessor access, StorageEngine engine, StreamLimits limits, int valueBytesMax) {
        this.access = access;
        this.engine = engine;
        this.limits = limits;
        this.valueBytesMax = valueBytesMax;
        this.rooms = new StreamService(access, limits.eventBytesMax());
    }

    /**
     * @param expiresAt in the node's time; 0 for never
     * @throws SynapException if the payload is invalid or too large, if there is no memory for the key, or no permission for a room
     */
    public void prepare(NativeRange name, NativeRange payload, long expiresAt) {
        key.set(name.toArray());
        deadline = expiresAt;
        int partBytesMax = Math.min(SMALL_BYTES, valueBytesMax);
        if (payload.length() > partBytesMax || !encode(payload, partBytesMax)) {
            clear();
            heap.resize(Math.min(2L * valueBytesMax, RequestHeapBudget.OF_PROCESS.bytesMax()));
            if (!encode(payload, valueBytesMax)) {
                throw new SynapException(ErrorCode.NOT_SUPPORTED, "the key cannot be restored: " + obstacle);
            }
        }
        if (batch.count() == 0 || (deadline != 0 && deadline <= access.now())) {
            batch.clear();
            room = null;
            batch.add(OperationType.DELETE, 0, key.address(), key.length(), 0, 0, 0, 0);
            return;
        }
        int creation = room == null ? 0 : StreamDumpRestorer.CREATION;
        for (int i = 0; i < batch.count(); i++) {
            (i == creation ? KeyspaceEventType.RESTORE : KeyspaceEventType.NONE).writeTo(batch.operation(i));
        }
        if (room == null) {
            access.batches().admit(batch);
        } else {
            // Before the admission, which can evict keys.
            requireRoomPermissions();
            // At least 1, because the size is an estimate: above the limit, no replacement may add to the excess.
            long growth = room.estimatedBytes() - access.rooms().usedBytes(key.address(), key.length());
            access.batches().admit(batch, Math.max(1, growth));
        }
    }

    private void requireRoomPermissions() {
        byte[] name = key.toArray();
        access.rooms().require(Permission.CONFIGURE, access.database(), name);
        access.rooms().require(Permission.WRITE, access.database(), name);
    }

    /** Returns false if the payload has something that is not supported, such as a part above the limit. */
    private boolean encode(NativeRange payload, int partBytesMax) {
        read(payload, partBytesMax, this::add);
        if (!obstacle.isEmpty()) {
            return false;
        }
        if (contentBytes == 0) {
            throw badFormat();
        }
        endPiece();
        StreamDumpRestorer stream = room;
        if (stream != null) {
            read(payload, partBytesMax, stream::add);
            stream.end(deadline);
        }
        return true;
    }

    private static void read(NativeRange payload, int partBytesMax, Consumer<RdbValueElement> items) {
        try {
            RdbDumpPayload.readValue(payload, partBytesMax, EXPANDED_BYTES_MAX, items);
        } catch (RdbException damaged) {
            throw badFormat();
        }
    }

    static SynapException badFormat() {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, "Bad data format");
    }

    private void add(RdbValueElement item) {
        contentBytes += item.bytes();
        if (contentBytes > CONTENT_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED, "RESTORE takes at most " + (CONTENT_BYTES_MAX >> 20) + " MiB of content");
        }
        switch (item) {
            case RdbValueElement.Text(byte[] value) -> addString(value);
            case RdbValueElement.Element(byte[] value) -> member(ValueType.LIST, value);
            case RdbValueElement.Member(byte[] name) -> member(ValueType.SET, name);
            case RdbValueElement.Scored(byte[] name, double score) ->
                member(ValueType.SORTED_SET, name).score(score);
            case RdbValueElement.Field(byte[] name, byte[] value, long wall) -> {
                long until = wall == 0 ? 0 : access.ofWall(wall);
                if (until == 0 || until > access.now()) {
                    member(ValueType.HASH, name)
                            .value(text.set(value).address(), value.length)
                            .deadline(until);
                }
            }
            case RdbValueElement.Unsupported(String reason) -> obstacle = reason;
            case RdbValueElement.Event _,
                    RdbValueElement.Counters _,
                    RdbValueElement.Group _,
                    RdbValueElement.Reader _,
                    RdbValueElement.Pending _ -> {
                if (room == null) {
                    room = new StreamDumpRestorer(rooms, limits, key, batch);
                }
                room.validate(item);
            }
        }
    }

    private void addString(byte[] value) {
        int flags = deadline == 0 ? 0 : OperationFlags.HAS_DEADLINE;
        long operation = batch.reserve(EncodedOperation.prefixLength(flags) + key.length() + (long) value.length);
        long at = EncodedOperation.putPrefix(
                operation, OperationType.SET, flags, key.length(), value.length, deadline, 0);
        RawMemory.copy(key.address(), at, key.length());
        RawMemory.copy(value, 0, at + key.length(), value.length);
    }

    private CollectionOperationWriter member(ValueType type, byte[] member) {
        if (hasOpenPiece && collection.itemBytes() > PIECE_BYTES) {
            endPiece();
        }
        if (!hasOpenPiece) {
            int options = type == ValueType.HASH ? CollectionOperationWriter.WITH_DEADLINES : 0;
            var _ = batch.count() == 0
                    ? collection.replace(type, key.address(), key.length(), options, deadline)
                    : collection.put(type, key.address(), key.length(), options);
            hasOpenPiece = true;
        }
        return collection.member(text.set(member).address(), member.length);
    }

    private void endPiece() {
        if (hasOpenPiece) {
            batch.add(collection.end());
            hasOpenPiece = false;
        }
    }

    /**
     * Replaces what has the name. The key's shard must be in a shard transaction.
     *
     * @throws SynapException NO_PERMISSION, LIMIT_REACHED; then nothing has changed
     */
    public void apply() {
        StreamRoom replaced = null;
        if (room != null) {
            replaced = access.shard(HashSlots.shardOf(key.address(), key.length()))
                    .streams()
                    .find(key.address(), key.length());
            // Again under the lock, because a topic can have taken the name meanwhile.
            requireRoomPermissions();
            room.ensureWithinLimits(engine, replaced);
            if (replaced != null) {
                access.ensureServing();
            }
        }
        access.batches().applyLocked(batch, replaced);
    }

    /** Releases the memory. */
    public void clear() {
        batch.clear();
        var _ = text.reserve(0);
        contentBytes = 0;
        obstacle = "";
        hasOpenPiece = false;
        room = null;
        heap.release();
    }
}
