package io.synap.server.data.dump;

import io.synap.engine.StorageEngine;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.ValueType;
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
 * Implements RESTORE: converts a DUMP payload to the operations that create its key or room (stream), and applies them
 * as one log record. Confined to the thread of its accessor, which reuses it: call {@link #decodeAndAdmit}, {@link #apply}
 * and, in any case, {@link #clear}.
 */
public final class KeyDumpRestorer {

    /** The target size of one operation with collection items or events. */
    static final int CHUNK_BYTES = 64 * 1024;

    /**
     * The content limit, as measured by {@link RdbValueElement#bytes}. It bounds how long the shard is locked, even for
     * a highly compressed payload.
     */
    private static final long CONTENT_BYTES_MAX = (64 << 20) + RdbValueElement.OVERHEAD_BYTES;

    /**
     * The limit of the decompressed payload, which includes data that is not restored, such as the deleted events of a
     * stream.
     */
    private static final long EXPANDED_BYTES_MAX = 128 << 20;

    /**
     * A payload is decoded without a heap reservation if neither it nor any single decoded value ("part") exceeds this
     * size.
     */
    private static final int UNRESERVED_BYTES_MAX = 1 << 20;

    private final ShardAccessor accessor;
    private final StorageEngine engine;
    private final StreamLimits limits;
    private final int valueBytesMax;
    private final OperationBatch batch = new OperationBatch();
    private final CollectionOperationWriter collectionWriter = new CollectionOperationWriter();
    private final StreamService streamService;
    private final NativeByteString key = new NativeByteString();
    private final NativeByteString scratch = new NativeByteString();

    /** The key's expiry time on the node's clock; 0 for none. */
    private long deadline;

    private long contentBytes;

    /** Why the payload cannot be restored; empty if it can. */
    private String unsupportedReason = "";

    /** Whether {@link #collectionWriter} holds items that {@link #endChunk} has not yet added to the batch. */
    private boolean hasOpenChunk;

    /** Null unless the payload is a stream. */
    private @Nullable StreamDumpRestorer streamRestorer;

    private final HeapReservation heapReservation = new HeapReservation();

    public KeyDumpRestorer(ShardAccessor accessor, StorageEngine engine, StreamLimits limits, int valueBytesMax) {
        this.accessor = accessor;
        this.engine = engine;
        this.limits = limits;
        this.valueBytesMax = valueBytesMax;
        this.streamService = new StreamService(accessor, limits.eventBytesMax());
    }

    /**
     * Decodes the payload, and passes its operations through admission control.
     *
     * @param expiresAt in the node's time; 0 for never
     * @throws SynapException if the payload is invalid or too large, if there is no memory for the key, or no
     *     permission for a room
     */
    public void decodeAndAdmit(NativeRange name, NativeRange payload, long expiresAt) {
        key.set(name.toArray());
        deadline = expiresAt;
        int partBytesMax = Math.min(UNRESERVED_BYTES_MAX, valueBytesMax);
        // Try with the small limit first. If that fails, reserve heap and decode again with the full limit.
        if (payload.length() > partBytesMax || !tryDecodeIntoBatch(payload, partBytesMax)) {
            clear();
            heapReservation.resize(Math.min(2L * valueBytesMax, RequestHeapBudget.GLOBAL.bytesMax()));
            if (!tryDecodeIntoBatch(payload, valueBytesMax)) {
                throw new SynapException(ErrorCode.NOT_SUPPORTED, "the key cannot be restored: " + unsupportedReason);
            }
        }
        // The key, or every field of the hash, has already expired, so the restore only deletes the existing key.
        if (batch.count() == 0 || (deadline != 0 && deadline <= accessor.now())) {
            batch.clear();
            streamRestorer = null;
            batch.add(
                    OperationType.DELETE,
                    /* flags= */ 0,
                    key.address(),
                    key.length(),
                    0,
                    /* valueLength= */ 0,
                    /* deadline= */ 0,
                    /* argument= */ 0);
            return;
        }
        // Only the operation that creates the key emits the keyspace notification.
        int creationIndex = streamRestorer == null ? 0 : StreamDumpRestorer.CREATE_OPERATION_INDEX;
        for (int i = 0; i < batch.count(); i++) {
            (i == creationIndex ? KeyspaceEventType.RESTORE : KeyspaceEventType.NONE).writeTo(batch.operation(i));
        }
        if (streamRestorer == null) {
            accessor.batches().admit(batch);
        } else {
            // Permissions are checked first, because admission can evict keys.
            requireRoomPermissions();
            // Count at least 1 byte of growth, so that the restore is refused above the memory limit even if the
            // estimate says that the room shrinks.
            long growth = streamRestorer.estimatedBytes() - accessor.rooms().usedBytes(key.address(), key.length());
            accessor.batches().admit(batch, Math.max(1, growth));
        }
    }

    private void requireRoomPermissions() {
        byte[] name = key.toArray();
        accessor.rooms().requireRoomPermission(Permission.CONFIGURE, accessor.database(), name);
        accessor.rooms().requireRoomPermission(Permission.WRITE, accessor.database(), name);
    }

    /**
     * Decodes the payload into the batch of operations. Returns false if it contains something unsupported, such as a
     * value above the limit.
     */
    private boolean tryDecodeIntoBatch(NativeRange payload, int partBytesMax) {
        forEachElement(payload, partBytesMax, this::acceptElement);
        if (!unsupportedReason.isEmpty()) {
            return false;
        }
        if (contentBytes == 0) {
            throw badFormat();
        }
        endChunk();
        StreamDumpRestorer stream = streamRestorer;
        if (stream != null) {
            // A stream takes two passes: the first has validated it, and this one encodes it.
            forEachElement(payload, partBytesMax, stream::encodeItem);
            stream.addFinalOperations(deadline);
        }
        return true;
    }

    private static void forEachElement(NativeRange payload, int partBytesMax, Consumer<RdbValueElement> items) {
        try {
            RdbDumpPayload.readValue(payload, partBytesMax, EXPANDED_BYTES_MAX, items);
        } catch (RdbException e) {
            throw badFormat();
        }
    }

    static SynapException badFormat() {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, "Bad data format");
    }

    private void acceptElement(RdbValueElement item) {
        contentBytes += item.bytes();
        if (contentBytes > CONTENT_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED, "RESTORE takes at most " + (CONTENT_BYTES_MAX >> 20) + " MiB of content");
        }
        switch (item) {
            case RdbValueElement.Text(byte[] value) -> addString(value);
            case RdbValueElement.Element(byte[] value) -> addMember(ValueType.LIST, value);
            case RdbValueElement.Member(byte[] name) -> addMember(ValueType.SET, name);
            case RdbValueElement.Scored(byte[] name, double score) ->
                addMember(ValueType.SORTED_SET, name).score(score);
            case RdbValueElement.Field(byte[] name, byte[] value, long wallMillis) -> {
                long fieldDeadline = wallMillis == 0 ? 0 : accessor.ofWall(wallMillis);
                if (fieldDeadline == 0 || fieldDeadline > accessor.now()) {
                    addMember(ValueType.HASH, name)
                            .value(scratch.set(value).address(), value.length)
                            .deadline(fieldDeadline);
                }
            }
            case RdbValueElement.Unsupported(String reason) -> unsupportedReason = reason;
            case RdbValueElement.Event _,
                    RdbValueElement.Counters _,
                    RdbValueElement.Group _,
                    RdbValueElement.Reader _,
                    RdbValueElement.Pending _ -> {
                if (streamRestorer == null) {
                    streamRestorer = new StreamDumpRestorer(streamService, limits, key, batch);
                }
                streamRestorer.validateAndCollect(item);
            }
        }
    }

    private void addString(byte[] value) {
        int flags = deadline == 0 ? 0 : OperationFlags.HAS_DEADLINE;
        long operation = batch.reserve(EncodedOperation.prefixLength(flags) + key.length() + (long) value.length);
        long keyAddress = EncodedOperation.putPrefix(
                operation, OperationType.SET, flags, key.length(), value.length, deadline, 0);
        RawMemory.copy(key.address(), keyAddress, key.length());
        RawMemory.copy(value, 0, keyAddress + key.length(), value.length);
    }

    private CollectionOperationWriter addMember(ValueType type, byte[] member) {
        if (hasOpenChunk && collectionWriter.itemBytes() > CHUNK_BYTES) {
            endChunk();
        }
        if (!hasOpenChunk) {
            int options = type == ValueType.HASH ? CollectionOperationWriter.WITH_DEADLINES : 0;
            // The first chunk replaces any existing value, and later chunks add to it.
            var _ = batch.count() == 0
                    ? collectionWriter.beginReplace(type, key.address(), key.length(), options, deadline)
                    : collectionWriter.beginPut(type, key.address(), key.length(), options);
            hasOpenChunk = true;
        }
        return collectionWriter.member(scratch.set(member).address(), member.length);
    }

    private void endChunk() {
        if (hasOpenChunk) {
            batch.add(collectionWriter.end());
            hasOpenChunk = false;
        }
    }

    /**
     * Replaces the key or room of that name. A shard transaction must hold the key's shard.
     *
     * @throws SynapException NO_PERMISSION, LIMIT_REACHED; nothing has changed in that case
     */
    public void apply() {
        StreamRoom replaced = null;
        if (streamRestorer != null) {
            replaced = accessor.shard(HashSlots.shardOf(key.address(), key.length()))
                    .streams()
                    .find(key.address(), key.length());
            // Checks again under the lock, because a topic can have taken the name meanwhile.
            requireRoomPermissions();
            streamRestorer.ensureWithinLimits(engine, replaced);
            if (replaced != null) {
                accessor.requireCanLogWrite();
            }
        }
        accessor.batches().applyLocked(batch, replaced);
    }

    /** Releases the memory. */
    public void clear() {
        batch.clear();
        var _ = scratch.reserve(0);
        contentBytes = 0;
        unsupportedReason = "";
        hasOpenChunk = false;
        streamRestorer = null;
        heapReservation.release();
    }
}
