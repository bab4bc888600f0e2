package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.KeyOperationExecutor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.RoomCopier;
import io.synap.engine.stream.RoomTable;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.core.security.EffectivePermissions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes rooms (streams) behave as keys for Redis clients, so that commands such as DEL, SET and EXPIRE affect them.
 * Confined to the thread of its accessor.
 *
 * <p>These rules are applied before an operation is executed, and their effects are logged as additional operations.
 * The engine therefore keeps keys and rooms separate, and replay does not depend on the rules. If a key and a room have
 * the same name, only the key is affected.
 *
 * <p>Removing a room also removes the <em>exclusive groups</em> (Kafka-style consumer groups) that read it. They can be
 * stored in other shards, which must then be locked too. Operations and names are passed as native addresses, and sets
 * of shards as bit masks.
 */
public final class RoomKeyspaceAdapter {
    private final DataNode node;
    private final ShardAccessor access;
    private final OperationBatch batch = new OperationBatch();
    private final OperationWriter writer = new OperationWriter();
    private EffectivePermissions permissions = EffectivePermissions.NONE;
    private final List<byte[]> deletedRooms = new ArrayList<>();
    private boolean collectsDeletedRooms;

    RoomKeyspaceAdapter(DataNode node, ShardAccessor access) {
        this.node = node;
        this.access = access;
    }

    /**
     * Sets the client's permissions. With {@link EffectivePermissions#NONE}, which non-Redis commands use, no room is a
     * key.
     */
    public void setPermissions(EffectivePermissions clientPermissions) {
        permissions = clientPermissions;
    }

    /** Collects the names of deleted rooms for the audit log, until {@link #takeDeletedRooms}. */
    public void collectDeletedRooms() {
        collectsDeletedRooms = true;
    }

    /** Reports that the current command has deleted a room. */
    public void onRoomDeleted(byte[] name) {
        if (collectsDeletedRooms) {
            deletedRooms.add(name);
        }
    }

    /** Ends the collection, and returns its names. */
    public List<byte[]> takeDeletedRooms() {
        collectsDeletedRooms = false;
        List<byte[]> names = List.copyOf(deletedRooms);
        deletedRooms.clear();
        return names;
    }

    /** The room with this name in a locked shard, if it is a key for the client; otherwise null. */
    public @Nullable StreamRoom findVisibleRoom(Shard shard, long name, int length) {
        StreamRoom room = shard.streams().find(name, length);
        return room != null && isVisibleAsKey(room) ? room : null;
    }

    /** The memory that the key or room with this name occupies; 0 if it is absent. Locks its shard. */
    public long usedBytes(long name, int length) {
        try {
            long entry = access.openEntryWithoutTouch(name, length);
            StreamRoom room = findVisibleRoom(access.lockedShard(), name, length);
            return entry != 0 ? KeyValueEntry.bytes(entry) : room != null ? RoomCopier.bytes(room) : 0;
        } finally {
            access.close();
        }
    }

    boolean canSeeAnyRoom() {
        return permissions.allowsAny(PermissionDomain.STREAM, Permission.WATCH)
                || permissions.allowsAny(PermissionDomain.STREAM, Permission.CONFIGURE);
    }

    /** Whether the client sees a room as a key. */
    public boolean isVisibleAsKey(StreamRoom room) {
        return !room.isExpired(access.now())
                && (hasPermission(Permission.WATCH, room) || hasPermission(Permission.CONFIGURE, room))
                && !node.internalRooms().contains(room.database(), room.name());
    }

    /** Whether the client has a permission on a room. */
    public boolean hasPermission(Permission permission, StreamRoom room) {
        return permissions.allowsAny(PermissionDomain.STREAM, permission)
                && permissions.allows(PermissionDomain.STREAM, permission, room.name());
    }

    /**
     * @throws SynapException NO_PERMISSION if the client lacks the permission on the room with this name, or if the
     *     room is internal
     */
    public void requireRoomPermission(Permission permission, int database, byte[] name) {
        try {
            permissions.require(PermissionDomain.STREAM, permission, name);
        } catch (SynapException e) {
            // Redis has no permissions on rooms, so a transaction does not expect this error of a key command.
            access.transaction.abort(e);
            throw e;
        }
        access.requireUnreservedRoom(Bytes.of(name));
        if (node.internalRooms().contains(database, name)) {
            throw new RestrictionException(
                    ErrorCode.NO_PERMISSION, "this room belongs to the server or to a topic, and is not a key");
        }
    }

    /**
     * Whether a locked shard has a key with this name that the client may read. The client then cannot create a room
     * with that name.
     */
    public boolean hasVisibleKey(Shard shard, long name, int length) {
        return shard.peek(name, length, access.now()) != 0
                && permissions.allows(PermissionDomain.KV, Permission.WATCH, name, length);
    }

    /**
     * Returns the room that conflicts with an operation in a locked shard, or null. That is a room with the name of a
     * key operation's key, or an expired room that a stream operation targets.
     */
    @Nullable
    StreamRoom conflictingRoom(Shard shard, long operation) {
        RoomTable table = shard.streams().roomIndex().of(EncodedOperation.database(operation));
        byte type = EncodedOperation.type(operation);
        // Fast path: a key operation can conflict only if the database has rooms, and a stream operation only if some
        // have a TTL.
        if ((OperationType.isKeyOperation(type) ? table.count() : table.expiringCount()) == 0) {
            return null;
        }
        long name = EncodedOperation.keyAddress(operation);
        int length = EncodedOperation.keyLength(operation);
        shard.selectDatabase(EncodedOperation.database(operation));
        if (OperationType.isKeyOperation(type)) {
            StreamRoom room = findVisibleRoom(shard, name, length);
            boolean canAffectRoom =
                    type != OperationType.FLUSH && !EncodedOperation.hasFlag(operation, OperationFlags.EVICTED);
            return room != null && canAffectRoom && shard.peek(name, length, access.now()) == 0 ? room : null;
        }
        StreamRoom room = OperationType.isStreamType(type) ? shard.streams().find(name, length) : null;
        return room != null && room.isExpired(access.now()) ? room : null;
    }

    /**
     * Executes an operation that has a {@linkplain #conflictingRoom conflicting room}. An expired room is removed
     * first. A live room is treated like a key: SET and collection stores replace it, EXPIRE changes its TTL, and
     * DELETE removes it.
     */
    OperationOutcome resolveConflictAndWrite(
            int shardIndex, long operation, OperationResultSink sink, OperationOutcome outcome) {
        long consumerGroupShards =
                EncodedOperation.database(operation) == 0 ? exclusiveGroupShards(1L << shardIndex) : 0;
        access.begin(1L << shardIndex | notYetLocked(consumerGroupShards));
        try {
            // Look the room up again, because the shard was unlocked after the caller's check.
            StreamRoom room = conflictingRoom(access.shard(shardIndex), operation);
            if (room == null) {
                return access.writeWithoutAdmission(shardIndex, operation, sink);
            }
            outcome.clear();
            if (room.isExpired(access.now())) {
                removeRoomsAndGroups(List.of(room), OperationType.ROOM_EXPIRED, null);
                return access.writeWithoutAdmission(shardIndex, operation, sink);
            }
            requireTypeIndependent(operation);
            if (EncodedOperation.type(operation) == OperationType.SET) {
                return replaceRoomWithValue(shardIndex, room, operation, outcome);
            }
            requireRoomPermission(Permission.CONFIGURE, room.database(), room.name());
            if (EncodedOperation.type(operation) == OperationType.EXPIRE) {
                return changeRoomTtl(shardIndex, room, operation, outcome);
            }
            boolean storesValue = storesValue(operation);
            access.batches().ensureValueFits(operation);
            // An overwrite emits no keyspace event for the removal; a plain deletion emits the default event (null).
            removeRoomsAndGroups(List.of(room), OperationType.ROOM_DELETE, storesValue ? KeyspaceEventType.NONE : null);
            if (storesValue) {
                return access.writeWithoutAdmission(shardIndex, operation, sink);
            }
            onRoomDeleted(room.name());
            return removalOutcome(outcome);
        } finally {
            access.commit();
        }
    }

    /** @throws SynapException WRONG_TYPE unless the operation applies to a key of any type */
    private static void requireTypeIndependent(long operation) {
        boolean appliesToAnyType = switch (EncodedOperation.type(operation)) {
            case OperationType.SET, OperationType.DELETE ->
                !EncodedOperation.hasFlag(operation, OperationFlags.RETURN_OLD);
            case OperationType.EXPIRE -> true;
            case OperationType.COLLECTION ->
                (CollectionOperationWriter.options(operation) & CollectionOperationWriter.REPLACE) != 0;
            default -> false;
        };
        if (!appliesToAnyType) {
            throw new SynapException(ErrorCode.WRONG_TYPE);
        }
    }

    /** Whether an operation that replaces a key stores a value, rather than only deleting it. */
    private static boolean storesValue(long operation) {
        byte type = EncodedOperation.type(operation);
        return type == OperationType.SET
                || (type == OperationType.COLLECTION
                        && EncodedOperation.valueLength(operation) > CollectionOperationWriter.HEAD_BYTES);
    }

    /**
     * Fills in the outcome that a key operation has when it removes one key: applied, a count of 1, and two zero result
     * items.
     */
    private static OperationOutcome removalOutcome(OperationOutcome outcome) {
        outcome.clear();
        outcome.markApplied(0);
        outcome.setNumber(1);
        outcome.addItem(null, 0);
        outcome.addItem(null, 0);
        return outcome;
    }

    private OperationOutcome replaceRoomWithValue(
            int index, StreamRoom room, long operation, OperationOutcome outcome) {
        if (EncodedOperation.hasFlag(operation, OperationFlags.IF_VERSION)) {
            throw new SynapException(ErrorCode.WRONG_TYPE);
        }
        if (EncodedOperation.hasFlag(operation, OperationFlags.IF_ABSENT)) {
            return outcome;
        }
        requireRoomPermission(Permission.CONFIGURE, room.database(), room.name());
        access.batches().ensureValueFits(operation);
        long deadline = EncodedOperation.hasFlag(operation, OperationFlags.KEEP_DEADLINE)
                ? room.expiresAt()
                : EncodedOperation.deadline(operation);
        removeRoomsAndGroups(List.of(room), OperationType.ROOM_DELETE, KeyspaceEventType.NONE);
        return writeInSameDatabase(operation, index, encodeUnconditionalSet(operation, deadline));
    }

    /** Encodes an unconditional copy of a SET with this deadline. It is valid until the writer's next use. */
    private long encodeUnconditionalSet(long operation, long deadline) {
        long plain = beginWithSameKey(OperationType.SET, operation, deadline)
                .putRaw(EncodedOperation.valueAddress(operation), EncodedOperation.valueLength(operation))
                .end();
        EncodedOperation.setEvent(plain, EncodedOperation.event(operation));
        EncodedOperation.setDatabase(plain, EncodedOperation.database(operation));
        return plain;
    }

    private OperationOutcome changeRoomTtl(int index, StreamRoom room, long operation, OperationOutcome outcome) {
        boolean expires = EncodedOperation.hasFlag(operation, OperationFlags.HAS_DEADLINE);
        long deadline = EncodedOperation.deadline(operation);
        // Nothing changes if the NX, XX, GT or LT condition of EXPIRE fails, or if PERSIST finds no TTL.
        if (expires
                ? !KeyOperationExecutor.expireConditionHolds(
                        EncodedOperation.flags(operation), room.expiresAt(), deadline)
                : room.expiresAt() == 0) {
            return outcome;
        }
        if (expires && deadline <= access.now()) {
            removeRoomsAndGroups(List.of(room), OperationType.ROOM_DELETE, null);
            return removalOutcome(outcome);
        }
        long change =
                beginWithSameKey(OperationType.ROOM_EXPIRE, operation, deadline).end();
        (expires ? KeyspaceEventType.EXPIRE : KeyspaceEventType.PERSIST).writeTo(change);
        return writeInSameDatabase(operation, index, change);
    }

    /** Starts an operation with the key of another one. */
    private OperationWriter beginWithSameKey(byte type, long original, long deadline) {
        int flags = deadline == 0 ? 0 : OperationFlags.HAS_DEADLINE;
        return writer.begin(
                type, flags, EncodedOperation.keyAddress(original), EncodedOperation.keyLength(original), deadline, 0);
    }

    private OperationOutcome writeInSameDatabase(long original, int index, long operation) {
        EncodedOperation.setDatabase(operation, EncodedOperation.database(original));
        return access.writeWithoutAdmission(index, operation, ShardAccessor.noSink());
    }

    /**
     * Removes the rooms that conflict with a batch whose shards are locked. A SET with KEEPTTL inherits the TTL of its
     * room.
     *
     * @throws SynapException WRONG_TYPE, NO_PERMISSION; then no room is removed
     */
    void removeConflictingRooms(OperationBatch operations) {
        Set<StreamRoom> replaced = null;
        for (int i = 0; i < operations.count(); i++) {
            long operation = operations.operation(i);
            StreamRoom room = OperationType.isKeyOperation(EncodedOperation.type(operation))
                    ? conflictingRoom(node.shardOf(operation), operation)
                    : null;
            // The first chunk of a large collection replaces the room, so later chunks do not conflict.
            boolean isAlreadyReplaced = replaced != null && replaced.contains(room);
            if (room != null && !isAlreadyReplaced && EncodedOperation.type(operation) != OperationType.EXPIRE) {
                requireTypeIndependent(operation);
                requireRoomPermission(Permission.CONFIGURE, room.database(), room.name());
                replaced = replaced == null ? new LinkedHashSet<>() : replaced;
                replaced.add(room);
                if (EncodedOperation.type(operation) == OperationType.SET
                        && EncodedOperation.hasFlag(operation, OperationFlags.KEEP_DEADLINE)) {
                    operations.replace(i, encodeUnconditionalSet(operation, room.expiresAt()));
                }
            }
        }
        if (replaced != null) {
            removeRoomsAndGroups(List.copyOf(replaced), OperationType.ROOM_DELETE, KeyspaceEventType.NONE);
        }
    }

    /**
     * Removes rooms of locked shards within a transaction, and the exclusive groups that read them. It checks no
     * permissions.
     *
     * @param event the keyspace event to emit; null for the default
     */
    void removeRoomsAndGroups(List<StreamRoom> rooms, byte type, @Nullable KeyspaceEventType event) {
        batch.clear();
        addRemoval(batch, rooms, type, event);
        access.batches().applyAll(batch, /* isMemoryStable= */ false);
        batch.clear();
    }

    /** Adds the operations of {@link #removeRoomsAndGroups} to a batch, with their databases already set. */
    public void addRemoval(OperationBatch batch, List<StreamRoom> rooms, byte type, @Nullable KeyspaceEventType event) {
        Set<Bytes> names = new HashSet<>();
        for (StreamRoom room : rooms) {
            long operation = writer.begin(type, Bytes.of(room.name())).end();
            EncodedOperation.setDatabase(operation, room.database());
            if (event != null) {
                event.writeTo(operation);
            }
            batch.add(operation);
            if (room.database() == 0) {
                names.add(Bytes.of(room.name()));
            }
        }
        lockAndListExclusiveGroups(names).forEach(group -> batch.add(new TopicOperation.DeleteGroup(group)));
    }

    /** The exclusive groups that read one of these rooms of database 0. Their shards join the transaction. */
    public List<Bytes> lockAndListExclusiveGroups(Set<Bytes> rooms) {
        List<Bytes> groups = new ArrayList<>();
        long roomShards = 0;
        for (Bytes room : rooms) {
            roomShards |= 1L << HashSlots.shardOf(room.toArray());
        }
        long shards = exclusiveGroupShards(roomShards);
        access.transaction.locks.acquireMore(notYetLocked(shards));
        for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
            groups.addAll(
                    node.shard(Long.numberOfTrailingZeros(remaining)).topics().groupsConsuming(Source.ROOM, rooms));
        }
        return groups;
    }

    /**
     * Lets a transaction remove any room of its shards: it locks the shards of their exclusive groups. Call it before the first write.
     *
     * @throws ShardBusyException if one of them is held
     */
    public void lockExclusiveGroupShards() {
        long roomShards = 0;
        for (long remaining = access.transaction.locks.held(); remaining != 0; remaining &= remaining - 1) {
            Shard shard = node.shard(Long.numberOfTrailingZeros(remaining));
            roomShards |= shard.streams().roomCount() != 0 ? 1L << shard.index() : 0;
        }
        access.transaction.locks.acquireMore(notYetLocked(exclusiveGroupShards(roomShards)));
    }

    /**
     * Removes the shards that the transaction already holds from a bit mask. A script may request only the shards of
     * its declared keys, so requesting a consumer group's shard again would fail although it is already locked.
     */
    private long notYetLocked(long shards) {
        return shards & ~access.transaction.locks.held();
    }

    /**
     * Returns the shards of the exclusive groups that read a room in the given shards. The result cannot grow while the
     * given shards are locked.
     */
    private long exclusiveGroupShards(long roomShards) {
        long shards = 0;
        for (int index = 0; roomShards != 0 && index < HashSlots.SHARDS; index++) {
            shards |= (node.shard(index).topics().consumedRoomShardMask() & roomShards) != 0 ? 1L << index : 0;
        }
        return shards & node.groups().servedShards();
    }

    /** Removes the expired room with the earliest deadline from a shard; returns whether there was one. */
    boolean removeFirstExpiredRoom(int index) {
        access.begin(1L << index);
        try {
            StreamRoom room = node.shard(index).streams().roomIndex().firstToExpire();
            boolean isDue = room != null && room.isExpired(access.now());
            if (room != null && isDue) {
                removeRoomsAndGroups(List.of(room), OperationType.ROOM_EXPIRED, null);
            }
            return isDue;
        } finally {
            access.commit();
        }
    }
}
