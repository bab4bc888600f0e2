package io.synap.server.core.notify;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.replication.log.WalRecordBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Applies operations to shards, and records the keyspace notifications that they cause. While notifications are
 * disabled, it just applies the operations. Confined to the thread of its accessor; the caller has locked the shards.
 *
 * <p>Events, their names and their order are those of Redis 7.0. An operation on many entries of a room (stream) causes
 * one notification. Operations are passed as native addresses. The SHARED_ operation types belong to stream consumer
 * groups, and ADVANCE is active expiry.
 */
public final class KeyspaceNotificationRecorder {
    private final KeyspaceNotificationQueue notifications;
    private final List<KeyspaceNotification> buffered = new ArrayList<>();
    private final OperationBodyReader bodyReader = new OperationBodyReader();
    private final ExpiredKeySink expiredKeySink = new ExpiredKeySink();
    private final OperationOutcome replayOutcome = new OperationOutcome();
    private long bufferedBytes;
    private boolean needsWake;

    // The following fields describe the operation that is being applied.
    private int enabledFlags;
    private PermissionDomain domain = PermissionDomain.KV;
    private int database;
    private long keyAddress;
    private int keyLength;
    /** A copy of the key; null until it is needed. */
    private byte @Nullable [] cachedKeyCopy;
    /** Whether the key or the room existed before the operation. */
    private boolean existed;

    private boolean wasExpired;
    private int consumersBefore;
    private boolean readsOldValue;
    /**
     * The event of the destination key of a RENAME or MOVE. It is held back until after the event of the source key,
     * whose operation comes later.
     */
    private @Nullable KeyspaceNotification destinationEvent;

    public KeyspaceNotificationRecorder(KeyspaceNotificationQueue notifications) {
        this.notifications = notifications;
    }

    /** Applies an operation to the shard, and buffers its notifications until {@link #enqueueBuffered}. */
    public void apply(Shard shard, long operation, long now, OperationOutcome outcome, OperationResultSink sink) {
        enabledFlags = notifications.enabledFlags();
        if (enabledFlags == 0) {
            shard.apply(operation, now, outcome, sink);
        } else {
            applyAndRecord(shard, operation, now, outcome, sink);
        }
    }

    /**
     * Applies a record that the primary has logged, and buffers its notifications until {@link #enqueueBuffered}.
     *
     * @param expirySink receives the entries that expiry operations remove
     */
    public void replay(WalRecordBuilder record, IntFunction<Shard> shards, OperationResultSink expirySink) {
        enabledFlags = notifications.enabledFlags();
        for (int i = 0; i < record.count(); i++) {
            Shard shard = shards.apply(record.shard(i));
            long operation = record.operation(i);
            OperationResultSink baseSink = isActiveExpiry(operation) ? expirySink : OperationResultSink.NONE;
            if (enabledFlags == 0) {
                shard.replay(record.sequence(i), record.time(), operation, replayOutcome, baseSink);
                continue;
            }
            capturePriorState(shard, operation, record.time());
            OperationResultSink sink = isActiveExpiry(operation) ? expiredKeySink.delegateTo(baseSink) : baseSink;
            shard.replay(record.sequence(i), record.time(), operation, replayOutcome, sink);
            recordEvents(shard, operation, replayOutcome);
        }
    }

    /**
     * Adds the recorded events to the queue, before the shards are unlocked.
     *
     * @param position the log position that must be synced before publication, 0 for none
     */
    public void enqueueBuffered(long position) {
        if (buffered.isEmpty()) {
            return;
        }
        for (KeyspaceNotification notification : buffered) {
            notification.position(position);
            notifications.offer(notification);
        }
        buffered.clear();
        bufferedBytes = 0;
        needsWake = true;
    }

    /** Drops the recorded events of a transaction that was rolled back. */
    public void discardBuffered() {
        buffered.clear();
        bufferedBytes = 0;
        destinationEvent = null;
    }

    /** Whether notifications of misses are enabled. */
    public boolean areMissEventsEnabled() {
        return (notifications.enabledFlags() & KeyspaceEventFlags.KEY_MISS) != 0;
    }

    /** Marks that the next operation with RETURN_OLD reads a key for a client, so that an absent key is a miss. */
    public void markReadsOldValue() {
        readsOldValue = areMissEventsEnabled();
    }

    /** Clears {@link #markReadsOldValue} of an earlier command, which may have been refused before its operation. */
    public void beginCommand() {
        readsOldValue = false;
    }

    /** Records a miss, unless there is a room with this name; {@link #enqueueBuffered} follows. */
    public void onKeyMiss(Shard shard, int inDatabase, long name, int length, long now) {
        database = inDatabase;
        enabledFlags = notifications.enabledFlags();
        domain = PermissionDomain.KV;
        setKey(name, length);
        if (shard.peek(name, length, now) == 0) {
            recordMiss(shard);
        }
    }

    /** Starts the publication; called at the end of a batch. */
    public void endBatch() {
        if (needsWake) {
            needsWake = false;
            notifications.wake();
        }
    }

    private void setKey(long name, int length) {
        keyAddress = name;
        keyLength = length;
        cachedKeyCopy = null;
    }

    private void applyAndRecord(
            Shard shard, long operation, long now, OperationOutcome outcome, OperationResultSink sink) {
        capturePriorState(shard, operation, now);
        shard.apply(operation, now, outcome, isActiveExpiry(operation) ? expiredKeySink.delegateTo(sink) : sink);
        recordEvents(shard, operation, outcome);
    }

    /** Whether the operation deletes expired keys, which it passes to the sink. */
    private static boolean isActiveExpiry(long operation) {
        return EncodedOperation.type(operation) == OperationType.ADVANCE;
    }

    /** Remembers what the operation is going to change. */
    private void capturePriorState(Shard shard, long operation, long now) {
        database = EncodedOperation.database(operation);
        shard.selectDatabase(database);
        setKey(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
        byte type = EncodedOperation.type(operation);
        domain = OperationType.isStreamType(type) ? PermissionDomain.STREAM : PermissionDomain.KV;
        existed = true;
        wasExpired = false;
        switch (type) {
            case OperationType.SET,
                    OperationType.DELETE,
                    OperationType.INCREMENT,
                    OperationType.INCREMENT_FLOAT,
                    OperationType.APPEND,
                    OperationType.SET_RANGE,
                    OperationType.COLLECTION,
                    OperationType.TAKE -> {
                existed = shard.peek(keyAddress, keyLength, now) != 0;
                wasExpired = !existed && shard.isExpired(keyAddress, keyLength, now);
            }
            case OperationType.ROOM_APPEND, OperationType.ROOM_CONFIGURE, OperationType.SHARED_CREATE ->
                existed = room(shard) != null;
            case OperationType.SHARED_READ,
                    OperationType.SHARED_REREAD,
                    OperationType.SHARED_CLAIM,
                    OperationType.SHARED_AUTO_CLAIM -> consumersBefore = consumerCount(shard, operation);
            default -> {}
        }
    }

    private @Nullable StreamRoom room(Shard shard) {
        return shard.streams().find(keyAddress, keyLength);
    }

    private int consumerCount(Shard shard, long operation) {
        StreamRoom room = room(shard);
        RoomConsumerGroups groups = room == null ? null : room.groups();
        if (groups == null) {
            return 0;
        }
        long name = bodyReader.wrap(operation).nextBytesAddress();
        SharedConsumerGroup group = groups.find(name, bodyReader.lastBytesLength());
        return group == null ? 0 : group.consumerCount();
    }

    private void recordEvents(Shard shard, long operation, OperationOutcome outcome) {
        byte type = EncodedOperation.type(operation);
        KeyspaceEventType explicitEvent = KeyspaceEventType.of(operation);
        if (explicitEvent != null) {
            if (outcome.applied()) {
                recordExplicitEvent(explicitEvent, operation, outcome);
            }
            return;
        }
        if (OperationType.isStreamType(type)) {
            recordRoomEvents(shard, type, operation, outcome);
            return;
        }
        if (readsOldValue && EncodedOperation.hasFlag(operation, OperationFlags.RETURN_OLD)) {
            readsOldValue = false;
            if (!existed) {
                recordMiss(shard);
            }
        }
        if (!outcome.applied()) {
            return;
        }
        switch (type) {
            case OperationType.SET -> recordSet(operation);
            case OperationType.DELETE ->
                bufferEvent(
                        EncodedOperation.hasFlag(operation, OperationFlags.EVICTED)
                                ? KeyspaceEventType.EVICTED
                                : KeyspaceEventType.DEL);
            case OperationType.EXPIRE -> recordExpire(operation, outcome);
            case OperationType.INCREMENT -> recordChange(KeyspaceEventType.INCRBY);
            case OperationType.INCREMENT_FLOAT -> recordChange(KeyspaceEventType.INCRBYFLOAT);
            case OperationType.APPEND -> recordChange(KeyspaceEventType.APPEND);
            case OperationType.SET_RANGE -> recordChange(KeyspaceEventType.SETRANGE);
            case OperationType.TAKE -> recordChange(KeyspaceEventType.SET);
            default -> {}
        }
    }

    private void recordMiss(Shard shard) {
        if (room(shard) == null) {
            bufferEvent(KeyspaceEventType.KEYMISS);
        }
    }

    private void recordChange(KeyspaceEventType event) {
        recordIfKeyCreated();
        bufferEvent(event);
    }

    /** Records NEW for a created key, preceded by EXPIRED if it replaces an expired key. */
    private void recordIfKeyCreated() {
        if (wasExpired) {
            bufferEvent(KeyspaceEventType.EXPIRED);
        }
        if (!existed) {
            bufferEvent(KeyspaceEventType.NEW);
        }
    }

    private void recordExplicitEvent(KeyspaceEventType event, long operation, OperationOutcome outcome) {
        byte type = EncodedOperation.type(operation);
        // Version 0 means that the key no longer exists: the collection became empty.
        boolean emptied = type == OperationType.COLLECTION && outcome.version() == 0;
        switch (event) {
            case RENAME_TO, MOVE_TO, COPY_TO, RESTORE -> {
                // As in Redis, an overwritten destination counts as deleted first, so it gets a "new" event.
                existed = false;
                recordIfKeyCreated();
                if (event == KeyspaceEventType.COPY_TO || event == KeyspaceEventType.RESTORE) {
                    bufferEvent(event);
                } else {
                    destinationEvent = newNotificationIfEnabled(event);
                }
            }
            case RENAME_FROM, MOVE_FROM -> {
                bufferEvent(event);
                if (destinationEvent != null) {
                    buffered.add(destinationEvent);
                    destinationEvent = null;
                }
            }
            default -> {
                // A STORE command with an empty result emits only "del". SPOP always emits its own event, even if it is
                // encoded as a replacement.
                if (!emptied
                        || event == KeyspaceEventType.SPOP
                        || (CollectionOperationWriter.options(operation) & CollectionOperationWriter.REPLACE) == 0) {
                    recordChange(event);
                }
                if (emptied) {
                    bufferEvent(KeyspaceEventType.DEL);
                }
            }
        }
    }

    private void recordSet(long operation) {
        recordChange(KeyspaceEventType.SET);
        if (EncodedOperation.hasFlag(operation, OperationFlags.HAS_DEADLINE)) {
            bufferEvent(KeyspaceEventType.EXPIRE);
        }
    }

    private void recordExpire(long operation, OperationOutcome outcome) {
        if (!EncodedOperation.hasFlag(operation, OperationFlags.HAS_DEADLINE)) {
            bufferEvent(KeyspaceEventType.PERSIST);
        } else {
            // Version 0 means that the deadline was in the past, so the key was deleted.
            bufferEvent(outcome.version() == 0 ? KeyspaceEventType.DEL : KeyspaceEventType.EXPIRE);
        }
    }

    private void recordRoomEvents(Shard shard, byte type, long operation, OperationOutcome outcome) {
        if (!outcome.applied()) {
            return;
        }
        switch (type) {
            case OperationType.ROOM_CONFIGURE -> recordIfRoomCreated();
            case OperationType.ROOM_DELETE -> bufferEvent(KeyspaceEventType.DEL);
            case OperationType.ROOM_EXPIRED -> bufferEvent(KeyspaceEventType.EXPIRED);
            case OperationType.ROOM_APPEND -> {
                recordIfRoomCreated();
                bufferEvent(KeyspaceEventType.XADD);
                // The outcome's number is the count of events that the append has trimmed.
                if (outcome.number() > 0) {
                    bufferEvent(KeyspaceEventType.XTRIM);
                }
            }
            case OperationType.ROOM_TRIM -> bufferEvent(KeyspaceEventType.XTRIM);
            case OperationType.ROOM_REMOVE -> bufferEvent(KeyspaceEventType.XDEL);
            case OperationType.ROOM_SET_ID -> bufferEvent(KeyspaceEventType.XSETID);
            case OperationType.SHARED_CREATE -> {
                recordIfRoomCreated();
                bufferEvent(KeyspaceEventType.XGROUP_CREATE);
            }
            case OperationType.SHARED_SET_POSITION -> bufferEvent(KeyspaceEventType.XGROUP_SETID);
            case OperationType.SHARED_DELETE -> bufferEvent(KeyspaceEventType.XGROUP_DESTROY);
            case OperationType.SHARED_CREATE_CONSUMER -> bufferEvent(KeyspaceEventType.XGROUP_CREATECONSUMER);
            case OperationType.SHARED_DELETE_CONSUMER -> recordConsumerDeleted(outcome);
            case OperationType.SHARED_READ,
                    OperationType.SHARED_REREAD,
                    OperationType.SHARED_CLAIM,
                    OperationType.SHARED_AUTO_CLAIM -> {
                if (consumerCount(shard, operation) > consumersBefore) {
                    bufferEvent(KeyspaceEventType.XGROUP_CREATECONSUMER);
                }
            }
            default -> {}
        }
    }

    private void recordIfRoomCreated() {
        if (!existed) {
            bufferEvent(KeyspaceEventType.NEW);
        }
    }

    /**
     * Emits the event once the consumer is fully deleted. A consumer with many pending entries is deleted in steps, and
     * the outcome's first item is the number still pending.
     */
    private void recordConsumerDeleted(OperationOutcome outcome) {
        if (outcome.itemNumber(0) == 0) {
            bufferEvent(KeyspaceEventType.XGROUP_DELCONSUMER);
        }
    }

    private void bufferEvent(KeyspaceEventType event) {
        KeyspaceNotification notification = newNotificationIfEnabled(event);
        if (notification == null) {
            return;
        }
        // A script can cause more events than the queue would take.
        if (bufferedBytes + notification.size() > KeyspaceNotificationQueue.BYTES_MAX) {
            notifications.drop();
        } else {
            bufferedBytes += notification.size();
            buffered.add(notification);
        }
    }

    /** Creates a notification for the current key; null if the event's class is not enabled. */
    private @Nullable KeyspaceNotification newNotificationIfEnabled(KeyspaceEventType event) {
        return (enabledFlags & event.bit()) == 0
                ? null
                : new KeyspaceNotification(event, domain, database, keyCopy(), enabledFlags);
    }

    private byte[] keyCopy() {
        byte[] bytes = cachedKeyCopy;
        if (bytes == null) {
            bytes = RawMemory.toArray(keyAddress, keyLength);
            cachedKeyCopy = bytes;
        }
        return bytes;
    }

    /** Records the keys that ADVANCE deletes, and passes them to the operation's sink. */
    private final class ExpiredKeySink implements OperationResultSink {
        private OperationResultSink next = OperationResultSink.NONE;

        OperationResultSink delegateTo(OperationResultSink sink) {
            next = sink;
            return this;
        }

        @Override
        public void value(long entry) {
            setKey(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
            bufferEvent(KeyspaceEventType.EXPIRED);
            next.value(entry);
        }

        @Override
        public void fieldsExpired(long entry, boolean removesKey) {
            setKey(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
            bufferEvent(KeyspaceEventType.HEXPIRED);
            if (removesKey) {
                bufferEvent(KeyspaceEventType.DEL);
            }
            next.fieldsExpired(entry, removesKey);
        }

        @Override
        public boolean isFull() {
            return next.isFull();
        }
    }
}
