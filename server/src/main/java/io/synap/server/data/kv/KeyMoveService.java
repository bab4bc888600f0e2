package io.synap.server.data.kv;

import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.RoomCopier;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.RoomKeyspaceAdapter;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.collection.CollectionReplacement;
import io.synap.server.data.kv.KvService.MoveResult;
import io.synap.server.data.stream.StreamLimits;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Implements RENAME, COPY and MOVE for keys of any type and for rooms (streams), each as one atomic record of the
 * write-ahead log. Within one shard, a collection or room can often be handled <em>in place</em>, by logging only the
 * names. Otherwise the content is logged; a large collection is first <em>staged</em>, that is, copied in time slices
 * from a snapshot.
 *
 * <p>The source is in the current database. A {@link SynapException} means that nothing was changed. Confined to the
 * thread of its accessor.
 */
public final class KeyMoveService {

    /** The estimated log overhead of a move, without names and content. */
    private static final int LOG_OVERHEAD_BYTES = 256;

    /** The kind of operation, with the keyspace events for its source and its target. */
    public enum Kind {
        RENAME(KeyspaceEventType.RENAME_FROM, KeyspaceEventType.RENAME_TO),
        MOVE(KeyspaceEventType.MOVE_FROM, KeyspaceEventType.MOVE_TO),
        COPY(KeyspaceEventType.NONE, KeyspaceEventType.COPY_TO);

        private final KeyspaceEventType sourceEvent;
        private final KeyspaceEventType targetEvent;

        Kind(KeyspaceEventType sourceEvent, KeyspaceEventType targetEvent) {
            this.sourceEvent = sourceEvent;
            this.targetEvent = targetEvent;
        }
    }

    /**
     * A request to rename, copy or move a key.
     *
     * @param database the database of the target
     */
    public record MoveRequest(Kind kind, NativeRange source, NativeRange target, int database, boolean replaces) {
        private boolean isInOneShard() {
            return shardOf(source) == shardOf(target);
        }
    }

    private final ShardAccessor accessor;
    private final OperationBatch batch = new OperationBatch();
    private final OperationWriter writer = new OperationWriter();
    private final CollectionOperationWriter collectionWriter = new CollectionOperationWriter();
    private final CollectionCursor cursor = new CollectionCursor();

    KeyMoveService(ShardAccessor accessor) {
        this.accessor = accessor;
    }

    private static int shardOf(NativeRange name) {
        return HashSlots.shardOf(name.address(), name.length());
    }

    /** Estimates the log space that the request needs. */
    public long estimateLogBytes(MoveRequest request) {
        long contentBytes =
                isInPlace(request, typeOf(request.source())) ? 0 : usedBytes(request.source(), accessor.database());
        // Do not wait for log space for content above the transaction size limit.
        return LOG_OVERHEAD_BYTES
                + request.source().length()
                + request.target().length()
                + (contentBytes > accessor.transactionLimit().bytesMax() ? 0 : contentBytes);
    }

    /** Returns the type of a key; null for a room or an absent key. */
    private @Nullable ValueType typeOf(NativeRange key) {
        long entry = accessor.openEntryWithoutTouch(key.address(), key.length());
        try {
            return entry == 0 ? null : KeyValueEntry.type(entry);
        } finally {
            accessor.close();
        }
    }

    /**
     * Whether the request can be logged without the content. That requires one shard, and either a room that is renamed
     * or moved, or a collection that stays in its database.
     *
     * @param type null for a room
     */
    private boolean isInPlace(MoveRequest request, @Nullable ValueType type) {
        return request.isInOneShard()
                && (type == null
                        ? request.kind() != Kind.COPY
                        : type != ValueType.STRING && request.database() == accessor.database());
    }

    /** The memory that a key or room occupies; 0 if it is absent. */
    private long usedBytes(NativeRange key, int database) {
        int previousDatabase = accessor.database();
        accessor.selectDatabase(database);
        try {
            return accessor.rooms().usedBytes(key.address(), key.length());
        } finally {
            accessor.selectDatabase(previousDatabase);
        }
    }

    /**
     * Executes the request atomically, without staging.
     *
     * @throws SynapException OUT_OF_MEMORY if a copy does not fit; LIMIT_REACHED if it is too large; NO_PERMISSION
     */
    public MoveResult execute(MoveRequest request) {
        return execute(request, null);
    }

    /**
     * Starts to copy a large collection in steps. Returns null if staging is unnecessary or impossible;
     * {@link #execute} then does all the work.
     */
    public @Nullable StagedMove beginStagingIfLarge(MoveRequest request) {
        NativeRange source = request.source();
        if (accessor.isInTransaction() || (request.isInOneShard() && request.database() == accessor.database())) {
            return null;
        }
        long entry = accessor.openEntryWithoutTouch(source.address(), source.length());
        try {
            // Stage only tree-encoded collections that have many items and would pass checkCopySize.
            boolean isLarge = entry != 0
                    && KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.TREES)
                    && CollectionCursor.size(entry, accessor.now()) >= CollectionReplacement.STAGED_ITEMS_MIN
                    && 2 * KeyValueEntry.bytes(entry)
                            <= accessor.transactionLimit().bytesMax();
            return isLarge ? new StagedMove(request, entry) : null;
        } finally {
            accessor.close();
        }
    }

    /**
     * A move whose target is prepared from a retained version of the source. If the source has changed by the last step, that step copies
     * it again. It must be closed.
     */
    public final class StagedMove implements AutoCloseable {
        private final MoveRequest request;
        private final long sourceVersion;
        private final CollectionCursor source;
        private final CollectionReplacement target;
        private boolean isUsable = true;

        private StagedMove(MoveRequest request, long entry) {
            this.request = request;
            sourceVersion = KeyValueEntry.version(entry);
            source = cursor.open(accessor.lockedShard(), entry, accessor.now()).retain();
            int options = source.chunkOptions();
            var _ = source.seek(0);
            target = new CollectionReplacement(
                    accessor,
                    collectionWriter,
                    new CollectionReplacement.Target(
                            request.database(),
                            request.target(),
                            source.type(),
                            options,
                            KeyValueEntry.deadline(entry)),
                    source.size(),
                    out -> {
                        source.writeCurrentItem(out, options);
                        var _ = source.next();
                    });
        }

        /** Stages a chunk of items. Returns true when the caller should call {@link #execute}. */
        public boolean stageNextChunk() {
            try {
                accessor.requireWritableRole();
                return !isUsable || target.step();
            } catch (SynapException e) {
                // Fall back to an unstaged move. It does not need the staging memory, and raises any other error again.
                close();
                return true;
            }
        }

        /** Like {@link KeyMoveService#execute}, but uses the staged target if it is still valid. */
        public MoveResult execute() {
            return KeyMoveService.this.execute(request, isUsable ? this : null);
        }

        @Override
        public void close() {
            isUsable = false;
            target.close();
            source.close();
        }
    }

    private MoveResult execute(MoveRequest request, @Nullable StagedMove staged) {
        if (request.kind() == Kind.COPY) {
            admitCopy(request);
        }
        int database = accessor.database();
        accessor.requireCanLogWrite();
        accessor.begin(1L << shardOf(request.source()) | 1L << shardOf(request.target()));
        try {
            return executeLocked(request, database, staged);
        } finally {
            accessor.selectDatabase(database);
            accessor.commit();
            batch.clear();
        }
    }

    /** Applies the memory limit to the net growth that a copy causes. */
    private void admitCopy(MoveRequest request) {
        NativeRange source = request.source();
        long sourceBytes = usedBytes(source, accessor.database());
        long targetBytes = usedBytes(request.target(), request.database());
        if (sourceBytes != 0 && (targetBytes == 0 || request.replaces())) {
            long growth = Math.max(0, sourceBytes + request.target().length() - targetBytes);
            if (typeOf(source) == null) {
                accessor.admitMessagingGrowth(growth);
            } else {
                accessor.admitEntry(growth, source.address(), source.length());
            }
        }
    }

    /**
     * Builds and applies the operations while both shards are locked.
     *
     * @param sourceDatabase the source's database
     * @param staged the prepared target, or null
     */
    private MoveResult executeLocked(MoveRequest request, int sourceDatabase, @Nullable StagedMove staged) {
        NativeRange source = request.source();
        NativeRange target = request.target();
        long entry = accessor.findLocked(source.address(), source.length());
        StreamRoom room = entry != 0
                ? null
                : accessor.rooms().findVisibleRoom(accessor.shard(shardOf(source)), source.address(), source.length());
        if (entry == 0 && room == null) {
            if (request.kind() == Kind.COPY) {
                accessor.notifyKeyMiss(source.address(), source.length());
            }
            return MoveResult.SOURCE_ABSENT;
        }
        if (request.database() == sourceDatabase
                && source.length() == target.length()
                && RawMemory.contentEquals(source.address(), target.address(), source.length())) {
            return request.kind() == Kind.RENAME && request.replaces() ? MoveResult.DONE : MoveResult.TARGET_EXISTS;
        }
        accessor.selectDatabase(request.database());
        if (!request.replaces() && accessor.existsLocked(target.address(), target.length())) {
            return MoveResult.TARGET_EXISTS;
        }
        accessor.selectDatabase(sourceDatabase);
        if (room != null) {
            addRoomOperations(request, room);
        } else if (staged != null && staged.sourceVersion == KeyValueEntry.version(entry)) {
            staged.target.write(operation -> {
                batch.addBorrowed(operation);
                tagLastOperation(request.database(), request.kind().targetEvent);
                addSourceRemovalUnlessCopy(request, OperationType.DELETE);
                applyBatch();
            });
            return MoveResult.DONE;
        } else {
            addKeyOperations(request, entry);
        }
        // Let the transaction log the operations from the batch's memory without copying them.
        accessor.transaction().setZeroCopyRange(batch.operation(0), batch.bytes());
        applyBatch();
        return MoveResult.DONE;
    }

    private void applyBatch() {
        // Select the default database, because each operation already carries its own.
        accessor.selectDatabase(0);
        accessor.batches().applyLocked(batch);
    }

    private void addKeyOperations(MoveRequest request, long entry) {
        long target = request.target().address();
        int length = request.target().length();
        NativeRange source = request.source();
        long deadline = KeyValueEntry.deadline(entry);
        if (KeyValueEntry.isString(entry)) {
            int valueLength = KeyValueEntry.valueLength(entry);
            int flags = deadline == 0 ? 0 : OperationFlags.HAS_DEADLINE;
            long operation = batch.reserve(EncodedOperation.prefixLength(flags) + length + (long) valueLength);
            long keyAddress =
                    EncodedOperation.putPrefix(operation, OperationType.SET, flags, length, valueLength, deadline, 0);
            RawMemory.copy(target, keyAddress, length);
            KeyValueEntry.copyValue(entry, 0, valueLength, keyAddress + length);
            tagLastOperation(request.database(), request.kind().targetEvent);
        } else if (isInPlace(request, KeyValueEntry.type(entry))) {
            addToTarget(
                    request,
                    collectionWriter.encodeCopy(
                            KeyValueEntry.type(entry), target, length, source.address(), source.length()),
                    /* isFirst= */ true);
        } else {
            checkCopySize(KeyValueEntry.bytes(entry));
            try (CollectionCursor sourceItems = cursor.open(accessor.shard(shardOf(source)), entry, accessor.now())) {
                for (long chunk;
                        (chunk = sourceItems.encodeNextChunk(collectionWriter, target, length, deadline)) != 0; ) {
                    addToTarget(request, chunk, batch.count() == 0);
                }
            }
        }
        addSourceRemovalUnlessCopy(request, OperationType.DELETE);
    }

    private void addRoomOperations(MoveRequest request, StreamRoom room) {
        NativeRange target = request.target();
        Bytes name = Bytes.of(target);
        boolean isInPlace = isInPlace(request, null);
        validateRoomMove(request, room);
        if (!isInPlace) {
            checkCopySize(RoomCopier.bytes(room));
            StreamLimits.checkHeapCapacity(RoomCopier.heapBytes(room));
        }
        StreamRoom replaced = accessor.shard(shardOf(target))
                .streams()
                .roomIndex()
                .of(request.database())
                .find(name);
        if (replaced != null && !replaced.isExpired(accessor.now()) && !request.replaces()) {
            throw new SynapException(ErrorCode.ROOM_EXISTS);
        }
        if (replaced != null) {
            accessor.rooms().addRemoval(batch, List.of(replaced), OperationType.ROOM_DELETE, KeyspaceEventType.NONE);
        }
        accessor.selectDatabase(request.database());
        if (accessor.findLocked(target.address(), target.length()) != 0) {
            batch.add(writer.begin(OperationType.DELETE, name).end());
            tagLastOperation(request.database(), KeyspaceEventType.NONE);
        }
        accessor.selectDatabase(room.database());
        int first = batch.count();
        if (isInPlace) {
            addToTarget(
                    request,
                    writer.begin(OperationType.ROOM_MOVE, name)
                            .putByte(room.database())
                            .putBytes(Bytes.of(room.name()))
                            .end(),
                    /* isFirst= */ true);
        } else {
            RoomCopier.write(room, name, writer, part -> addToTarget(request, part, batch.count() == first));
        }
        // ROOM_LEFT records that ROOM_MOVE has taken the room away from the source name.
        addSourceRemovalUnlessCopy(request, isInPlace ? OperationType.ROOM_LEFT : OperationType.ROOM_DELETE);
    }

    private void validateRoomMove(MoveRequest request, StreamRoom room) {
        RoomKeyspaceAdapter rooms = accessor.rooms();
        rooms.requireRoomPermission(Permission.READ, room.database(), room.name());
        rooms.requireRoomPermission(
                Permission.CONFIGURE, request.database(), request.target().toArray());
        rooms.requireRoomPermission(
                Permission.WRITE, request.database(), request.target().toArray());
        StreamLimits.checkName(request.target().length());
        if (request.kind() != Kind.COPY) {
            rooms.requireRoomPermission(Permission.CONFIGURE, room.database(), room.name());
            // Exclusive groups are Kafka-style consumer groups, which refer to the room by name.
            if (room.database() == 0
                    && !rooms.lockAndListExclusiveGroups(Set.of(Bytes.of(room.name())))
                            .isEmpty()) {
                throw new SynapException(
                        ErrorCode.INVALID_ARGUMENT, "exclusive groups read this room; delete them first");
            }
        }
    }

    /** Refuses content whose size exceeds half the transaction size limit. */
    private void checkCopySize(long bytes) {
        accessor.transactionLimit()
                .check(2 * bytes, "without a common hash tag the value is copied, and twice its size");
    }

    /** Adds an operation on the target. Only the first one emits the keyspace notification. */
    private void addToTarget(MoveRequest request, long operation, boolean isFirst) {
        batch.add(operation);
        tagLastOperation(request.database(), isFirst ? request.kind().targetEvent : KeyspaceEventType.NONE);
    }

    /** Adds the operation that removes the source, unless the request is a copy. */
    private void addSourceRemovalUnlessCopy(MoveRequest request, byte type) {
        if (request.kind() != Kind.COPY) {
            batch.add(
                    type,
                    /* flags= */ 0,
                    request.source().address(),
                    request.source().length(),
                    0,
                    /* valueLength= */ 0,
                    /* deadline= */ 0,
                    /* argument= */ 0);
            tagLastOperation(accessor.database(), request.kind().sourceEvent);
        }
    }

    /** Sets the database and the keyspace event of the operation that was added last. */
    private void tagLastOperation(int database, KeyspaceEventType event) {
        EncodedOperation.setDatabase(batch.operation(batch.count() - 1), database);
        batch.event(event);
    }
}
