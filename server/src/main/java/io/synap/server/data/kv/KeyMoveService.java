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
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.CollectionOperationWriter;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationFlags;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.OperationWriter;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.RoomKeyspaceAdapter;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.collection.CollectionReplacement;
import io.synap.server.data.kv.KvService.Move;
import io.synap.server.data.stream.StreamLimits;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Renames, copies and moves a key of any type, or a room that counts as one, as one record of the log. Confined to the
 * thread of its accessor. The source is in the current database. A {@link SynapException} means that nothing was
 * changed.
 */
public final class KeyMoveService {

    private static final int OPERATIONS_BYTES = 256;

    /** The operation, with its source and target events. */
    public enum Kind {
        RENAME(KeyspaceEventType.RENAME_FROM, KeyspaceEventType.RENAME_TO),
        MOVE(KeyspaceEventType.MOVE_FROM, KeyspaceEventType.MOVE_TO),
        COPY(KeyspaceEventType.NONE, KeyspaceEventType.COPY_TO);

        private final KeyspaceEventType from;
        private final KeyspaceEventType to;

        Kind(KeyspaceEventType from, KeyspaceEventType to) {
            this.from = from;
            this.to = to;
        }
    }

    /** @param database of the target */
    public record Order(Kind kind, NativeRange source, NativeRange target, int database, boolean replaces) {
        private boolean isInOneShard() {
            return shardOf(source) == shardOf(target);
        }
    }

    private final ShardAccessor access;
    private final OperationBatch batch = new OperationBatch();
    private final OperationWriter writer = new OperationWriter();
    private final CollectionOperationWriter collections = new CollectionOperationWriter();
    private final CollectionCursor items = new CollectionCursor();

    KeyMoveService(ShardAccessor access) {
        this.access = access;
    }

    private static int shardOf(NativeRange name) {
        return HashSlots.shardOf(name.address(), name.length());
    }

    /** About how much space the log needs. */
    public long logBytes(Order order) {
        long content = isInPlace(order, typeOf(order.source())) ? 0 : bytes(order.source(), access.database());
        return OPERATIONS_BYTES
                + order.source().length()
                + order.target().length()
                + (content > access.transactionLimit().bytesMax() ? 0 : content);
    }

    /** Null for a room, or if there is nothing. */
    private @Nullable ValueType typeOf(NativeRange key) {
        long entry = access.peekEntry(key.address(), key.length());
        try {
            return entry == 0 ? null : KeyValueEntry.type(entry);
        } finally {
            access.close();
        }
    }

    /** Whether the log need not contain the content. The type is null for a room. */
    private boolean isInPlace(Order order, @Nullable ValueType type) {
        return order.isInOneShard()
                && (type == null
                        ? order.kind() != Kind.COPY
                        : type != ValueType.STRING && order.database() == access.database());
    }

    /** The memory that a key or room occupies; 0 if it is absent. */
    private long bytes(NativeRange key, int database) {
        int before = access.database();
        access.select(database);
        try {
            return access.rooms().usedBytes(key.address(), key.length());
        } finally {
            access.select(before);
        }
    }

    /** @throws SynapException OUT_OF_MEMORY if a copy does not fit; LIMIT_REACHED if it is too large; NO_PERMISSION */
    public Move execute(Order order) {
        return execute(order, null);
    }

    /** Starts to copy a large collection in steps; null if {@link #execute} takes little time, or has to do all the work. */
    public @Nullable StagedMove stage(Order order) {
        NativeRange source = order.source();
        if (access.isInTransaction() || (order.isInOneShard() && order.database() == access.database())) {
            return null;
        }
        long entry = access.peekEntry(source.address(), source.length());
        try {
            boolean isLarge = entry != 0
                    && KeyValueEntry.has(entry, KeyValueEntry.TREES)
                    && CollectionCursor.size(entry, access.now()) >= CollectionReplacement.STAGED_ITEMS_MIN
                    && 2 * KeyValueEntry.bytes(entry)
                            <= access.transactionLimit().bytesMax();
            return isLarge ? new StagedMove(order, entry) : null;
        } finally {
            access.close();
        }
    }

    /**
     * A move whose target is prepared from a retained version of the source. If the source has changed by the last step, that step copies
     * it again. It must be closed.
     */
    public final class StagedMove implements AutoCloseable {
        private final Order order;
        private final long version;
        private final CollectionCursor source;
        private final CollectionReplacement target;
        private boolean isUsable = true;

        private StagedMove(Order order, long entry) {
            this.order = order;
            version = KeyValueEntry.version(entry);
            source = items.open(access.openShard(), entry, access.now()).retain();
            int options = source.pieceOptions();
            var _ = source.seek(0);
            target = new CollectionReplacement(
                    access,
                    collections,
                    new CollectionReplacement.Target(
                            order.database(), order.target(), source.type(), options, KeyValueEntry.deadline(entry)),
                    source.size(),
                    out -> {
                        source.addItem(out, options);
                        var _ = source.next();
                    });
        }

        /** Prepares some items; returns true when {@link #execute} follows. */
        public boolean step() {
            try {
                access.ensureWriteRole();
                return !isUsable || target.step();
            } catch (SynapException refused) {
                // The move itself does not need the memory for results, and reports other errors again.
                close();
                return true;
            }
        }

        /** As {@link KeyMoveService#execute(Order)}. */
        public Move execute() {
            return KeyMoveService.this.execute(order, isUsable ? this : null);
        }

        @Override
        public void close() {
            isUsable = false;
            target.close();
            source.close();
        }
    }

    private Move execute(Order order, @Nullable StagedMove staged) {
        if (order.kind() == Kind.COPY) {
            admit(order);
        }
        int database = access.database();
        access.ensureServing();
        access.begin(1L << shardOf(order.source()) | 1L << shardOf(order.target()));
        try {
            return executeLocked(order, database, staged);
        } finally {
            access.select(database);
            access.commit();
            batch.clear();
        }
    }

    private void admit(Order order) {
        NativeRange source = order.source();
        long copied = bytes(source, access.database());
        long present = bytes(order.target(), order.database());
        if (copied != 0 && (present == 0 || order.replaces())) {
            long growth = Math.max(0, copied + order.target().length() - present);
            if (typeOf(source) == null) {
                access.admit(growth);
            } else {
                access.admitEntry(growth, source.address(), source.length());
            }
        }
    }

    private Move executeLocked(Order order, int database, @Nullable StagedMove staged) {
        NativeRange source = order.source();
        NativeRange target = order.target();
        long entry = access.findLocked(source.address(), source.length());
        StreamRoom room = entry != 0
                ? null
                : access.rooms().find(access.shard(shardOf(source)), source.address(), source.length());
        if (entry == 0 && room == null) {
            if (order.kind() == Kind.COPY) {
                access.missed(source.address(), source.length());
            }
            return Move.SOURCE_ABSENT;
        }
        if (order.database() == database
                && source.length() == target.length()
                && RawMemory.same(source.address(), target.address(), source.length())) {
            return order.kind() == Kind.RENAME && order.replaces() ? Move.DONE : Move.TARGET_EXISTS;
        }
        access.select(order.database());
        if (!order.replaces() && access.existsLocked(target.address(), target.length())) {
            return Move.TARGET_EXISTS;
        }
        access.select(database);
        if (room != null) {
            addRoom(order, room);
        } else if (staged != null && staged.version == KeyValueEntry.version(entry)) {
            staged.target.write(operation -> {
                batch.addBorrowed(operation);
                describe(order.database(), order.kind().to);
                addRemoval(order, OperationType.DELETE);
                apply();
            });
            return Move.DONE;
        } else {
            addKey(order, entry);
        }
        access.transaction().borrow(batch.operation(0), batch.bytes());
        apply();
        return Move.DONE;
    }

    private void apply() {
        // The operations have their databases already.
        access.select(0);
        access.batches().applyLocked(batch);
    }

    private void addKey(Order order, long entry) {
        long target = order.target().address();
        int length = order.target().length();
        NativeRange source = order.source();
        long deadline = KeyValueEntry.deadline(entry);
        if (KeyValueEntry.isString(entry)) {
            int valueLength = KeyValueEntry.valueLength(entry);
            int flags = deadline == 0 ? 0 : OperationFlags.HAS_DEADLINE;
            long operation = batch.reserve(EncodedOperation.prefixLength(flags) + length + (long) valueLength);
            long at = EncodedOperation.putPrefix(operation, OperationType.SET, flags, length, valueLength, deadline, 0);
            RawMemory.copy(target, at, length);
            KeyValueEntry.copyValue(entry, 0, valueLength, at + length);
            describe(order.database(), order.kind().to);
        } else if (isInPlace(order, KeyValueEntry.type(entry))) {
            addToTarget(
                    order,
                    collections.copy(KeyValueEntry.type(entry), target, length, source.address(), source.length()),
                    true);
        } else {
            ensureSmall(KeyValueEntry.bytes(entry));
            try (CollectionCursor all = items.open(access.shard(shardOf(source)), entry, access.now())) {
                for (long piece; (piece = all.nextPiece(collections, target, length, deadline)) != 0; ) {
                    addToTarget(order, piece, batch.count() == 0);
                }
            }
        }
        addRemoval(order, OperationType.DELETE);
    }

    private void addRoom(Order order, StreamRoom room) {
        NativeRange target = order.target();
        Bytes name = Bytes.of(target);
        boolean isInPlace = isInPlace(order, null);
        ensureAllowed(order, room);
        if (!isInPlace) {
            ensureSmall(RoomCopier.bytes(room));
            StreamLimits.ensureHeap(RoomCopier.heapBytes(room));
        }
        StreamRoom replaced = access.shard(shardOf(target))
                .streams()
                .tables()
                .of(order.database())
                .find(name);
        if (replaced != null && !replaced.isExpired(access.now()) && !order.replaces()) {
            throw new SynapException(ErrorCode.ROOM_EXISTS);
        }
        if (replaced != null) {
            access.rooms().addRemoval(batch, List.of(replaced), OperationType.ROOM_DELETE, KeyspaceEventType.NONE);
        }
        access.select(order.database());
        if (access.findLocked(target.address(), target.length()) != 0) {
            batch.add(writer.begin(OperationType.DELETE, name).end());
            describe(order.database(), KeyspaceEventType.NONE);
        }
        access.select(room.database());
        int first = batch.count();
        if (isInPlace) {
            addToTarget(
                    order,
                    writer.begin(OperationType.ROOM_MOVE, name)
                            .putByte(room.database())
                            .putBytes(Bytes.of(room.name()))
                            .end(),
                    true);
        } else {
            RoomCopier.write(room, name, writer, part -> addToTarget(order, part, batch.count() == first));
        }
        addRemoval(order, isInPlace ? OperationType.ROOM_LEFT : OperationType.ROOM_DELETE);
    }

    private void ensureAllowed(Order order, StreamRoom room) {
        RoomKeyspaceAdapter rooms = access.rooms();
        rooms.require(Permission.READ, room.database(), room.name());
        rooms.require(Permission.CONFIGURE, order.database(), order.target().toArray());
        rooms.require(Permission.WRITE, order.database(), order.target().toArray());
        StreamLimits.checkName(order.target().length());
        if (order.kind() != Kind.COPY) {
            rooms.require(Permission.CONFIGURE, room.database(), room.name());
            if (room.database() == 0
                    && !rooms.exclusiveGroups(Set.of(Bytes.of(room.name()))).isEmpty()) {
                throw new SynapException(
                        ErrorCode.INVALID_ARGUMENT, "exclusive groups read this room; delete them first");
            }
        }
    }

    private void ensureSmall(long bytes) {
        access.transactionLimit().check(2 * bytes, "without a common hash tag the value is copied, and twice its size");
    }

    private void addToTarget(Order order, long operation, boolean isFirst) {
        batch.add(operation);
        describe(order.database(), isFirst ? order.kind().to : KeyspaceEventType.NONE);
    }

    private void addRemoval(Order order, byte type) {
        if (order.kind() != Kind.COPY) {
            batch.add(type, 0, order.source().address(), order.source().length(), 0, 0, 0, 0);
            describe(access.database(), order.kind().from);
        }
    }

    /** Completes the operation that was added last. */
    private void describe(int database, KeyspaceEventType event) {
        EncodedOperation.setDatabase(batch.operation(batch.count() - 1), database);
        batch.event(event);
    }
}
