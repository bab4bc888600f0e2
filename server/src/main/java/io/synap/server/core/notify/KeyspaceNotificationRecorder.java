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
import io.synap.protocol.operation.CollectionOperationWriter;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.OperationFlags;
import io.synap.protocol.operation.OperationType;
import io.synap.replication.log.WalRecordBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Applies operations and records events for subscribers of keys. Confined to the thread of its accessor; the caller has
 * locked the shards. It only applies operations while no notification is enabled.
 *
 * <p>Events, their names and their order are those of Redis 7.0. An operation on many events of a room is one event.
 */
public final class KeyspaceNotificationRecorder {
    private final KeyspaceNotificationQueue notifications;
    private final List<KeyspaceNotification> buffered = new ArrayList<>();
    private final OperationBodyReader body = new OperationBodyReader();
    private final ExpiredKeys expired = new ExpiredKeys();
    private final OperationOutcome replayed = new OperationOutcome();
    private long bufferedBytes;
    private boolean offered;

    // The current operation.
    private int wanted;
    private PermissionDomain domain = PermissionDomain.KV;
    private int database;
    private long key;
    private int keyLength;
    /** A copy of the key; null until it is needed. */
    private byte @Nullable [] copy;
    /** Whether the key or the room existed before the operation. */
    private boolean present;

    private boolean due;
    private int consumers;
    private boolean readsOld;
    /** The event of the new key of a RENAME or MOVE. It is published after that of the old key, whose operation comes later. */
    private @Nullable KeyspaceNotification arrival;

    public KeyspaceNotificationRecorder(KeyspaceNotificationQueue notifications) {
        this.notifications = notifications;
    }

    /** As {@link Shard#apply}; {@link #commit} follows. */
    public void apply(Shard shard, long operation, long now, OperationOutcome outcome, OperationResultSink sink) {
        wanted = notifications.wanted();
        if (wanted == 0) {
            shard.apply(operation, now, outcome, sink);
        } else {
            applyAndNote(shard, operation, now, outcome, sink);
        }
    }

    /** Applies a record that the primary has logged, as {@link Shard#replay}; {@link #commit} follows. */
    public void replay(WalRecordBuilder record, IntFunction<Shard> shards, OperationResultSink ofAdvance) {
        wanted = notifications.wanted();
        for (int i = 0; i < record.count(); i++) {
            Shard shard = shards.apply(record.shard(i));
            long operation = record.operation(i);
            OperationResultSink plain = isAdvance(operation) ? ofAdvance : OperationResultSink.NONE;
            if (wanted == 0) {
                shard.replay(record.sequence(i), record.time(), operation, replayed, plain);
                continue;
            }
            capturePriorState(shard, operation, record.time());
            OperationResultSink sink = isAdvance(operation) ? expired.before(plain) : plain;
            shard.replay(record.sequence(i), record.time(), operation, replayed, sink);
            note(shard, operation, replayed);
        }
    }

    /**
     * Adds the recorded events to the queue, before the shards are unlocked.
     *
     * @param position the log position that must be synced before publication, 0 for none
     */
    public void commit(long position) {
        if (buffered.isEmpty()) {
            return;
        }
        for (KeyspaceNotification notice : buffered) {
            notice.position(position);
            notifications.offer(notice);
        }
        buffered.clear();
        bufferedBytes = 0;
        offered = true;
    }

    /** Whether notifications of misses are enabled. */
    public boolean wantsMisses() {
        return (notifications.wanted() & KeyspaceEventFlags.KEY_MISS) != 0;
    }

    /** The next operation with RETURN_OLD reads a key for a client, so an absent key is a miss. */
    public void readsOld() {
        readsOld = wantsMisses();
    }

    /** Ends {@link #readsOld} of an earlier command, which may have been refused before its operation. */
    public void beginCommand() {
        readsOld = false;
    }

    /** Records a miss, unless there is a room with this name; {@link #commit} follows. */
    public void missed(Shard shard, int inDatabase, long name, int length, long now) {
        database = inDatabase;
        wanted = notifications.wanted();
        domain = PermissionDomain.KV;
        at(name, length);
        if (shard.peek(name, length, now) == 0) {
            noteMiss(shard);
        }
    }

    /** Starts the publication; called at the end of a batch. */
    public void endBatch() {
        if (offered) {
            offered = false;
            notifications.wake();
        }
    }

    private void at(long name, int length) {
        key = name;
        keyLength = length;
        copy = null;
    }

    private void applyAndNote(
            Shard shard, long operation, long now, OperationOutcome outcome, OperationResultSink sink) {
        capturePriorState(shard, operation, now);
        shard.apply(operation, now, outcome, isAdvance(operation) ? expired.before(sink) : sink);
        note(shard, operation, outcome);
    }

    /** Whether the operation deletes expired keys, which it passes to the sink. */
    private static boolean isAdvance(long operation) {
        return EncodedOperation.type(operation) == OperationType.ADVANCE;
    }

    /** Remembers what the operation is going to change. */
    private void capturePriorState(Shard shard, long operation, long now) {
        database = EncodedOperation.database(operation);
        shard.selectDatabase(database);
        at(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
        byte type = EncodedOperation.type(operation);
        domain = OperationType.isOfStreams(type) ? PermissionDomain.STREAM : PermissionDomain.KV;
        present = true;
        due = false;
        switch (type) {
            case OperationType.SET,
                    OperationType.DELETE,
                    OperationType.INCREMENT,
                    OperationType.INCREMENT_FLOAT,
                    OperationType.APPEND,
                    OperationType.SET_RANGE,
                    OperationType.COLLECTION,
                    OperationType.TAKE -> {
                present = shard.peek(key, keyLength, now) != 0;
                due = !present && shard.isDue(key, keyLength, now);
            }
            case OperationType.ROOM_APPEND, OperationType.ROOM_CONFIGURE, OperationType.SHARED_CREATE ->
                present = room(shard) != null;
            case OperationType.SHARED_READ,
                    OperationType.SHARED_REREAD,
                    OperationType.SHARED_CLAIM,
                    OperationType.SHARED_AUTO_CLAIM -> consumers = consumerCount(shard, operation);
            default -> {}
        }
    }

    private @Nullable StreamRoom room(Shard shard) {
        return shard.streams().find(key, keyLength);
    }

    private int consumerCount(Shard shard, long operation) {
        StreamRoom room = room(shard);
        RoomConsumerGroups groups = room == null ? null : room.groups();
        if (groups == null) {
            return 0;
        }
        long name = body.of(operation).bytes();
        SharedConsumerGroup group = groups.find(name, body.bytesLength());
        return group == null ? 0 : group.consumerCount();
    }

    private void note(Shard shard, long operation, OperationOutcome outcome) {
        byte type = EncodedOperation.type(operation);
        KeyspaceEventType named = KeyspaceEventType.of(operation);
        if (named != null) {
            if (outcome.applied()) {
                noteNamed(named, operation, outcome);
            }
            return;
        }
        if (OperationType.isOfStreams(type)) {
            noteRoom(shard, type, operation, outcome);
            return;
        }
        if (readsOld && EncodedOperation.has(operation, OperationFlags.RETURN_OLD)) {
            readsOld = false;
            if (!present) {
                noteMiss(shard);
            }
        }
        if (!outcome.applied()) {
            return;
        }
        switch (type) {
            case OperationType.SET -> noteSet(operation);
            case OperationType.DELETE ->
                add(
                        EncodedOperation.has(operation, OperationFlags.EVICTED)
                                ? KeyspaceEventType.EVICTED
                                : KeyspaceEventType.DEL);
            case OperationType.EXPIRE -> noteExpire(operation, outcome);
            case OperationType.INCREMENT -> noteChange(KeyspaceEventType.INCRBY);
            case OperationType.INCREMENT_FLOAT -> noteChange(KeyspaceEventType.INCRBYFLOAT);
            case OperationType.APPEND -> noteChange(KeyspaceEventType.APPEND);
            case OperationType.SET_RANGE -> noteChange(KeyspaceEventType.SETRANGE);
            case OperationType.TAKE -> noteChange(KeyspaceEventType.SET);
            default -> {}
        }
    }

    private void noteMiss(Shard shard) {
        if (room(shard) == null) {
            add(KeyspaceEventType.KEYMISS);
        }
    }

    private void noteChange(KeyspaceEventType event) {
        noteKeyCreated();
        add(event);
    }

    /** A key past its deadline counts as expired before the new value. */
    private void noteKeyCreated() {
        if (due) {
            add(KeyspaceEventType.EXPIRED);
        }
        if (!present) {
            add(KeyspaceEventType.NEW);
        }
    }

    private void noteNamed(KeyspaceEventType event, long operation, OperationOutcome outcome) {
        byte type = EncodedOperation.type(operation);
        boolean emptied = type == OperationType.COLLECTION && outcome.version() == 0;
        switch (event) {
            case RENAME_TO, MOVE_TO, COPY_TO, RESTORE -> {
                // A key that is replaced counts as deleted.
                present = false;
                noteKeyCreated();
                if (event == KeyspaceEventType.COPY_TO || event == KeyspaceEventType.RESTORE) {
                    add(event);
                } else {
                    arrival = notification(event);
                }
            }
            case RENAME_FROM, MOVE_FROM -> {
                add(event);
                if (arrival != null) {
                    buffered.add(arrival);
                    arrival = null;
                }
            }
            default -> {
                // An empty result only deletes its destination.
                if (!emptied
                        || event == KeyspaceEventType.SPOP
                        || (CollectionOperationWriter.options(operation) & CollectionOperationWriter.REPLACE) == 0) {
                    noteChange(event);
                }
                if (emptied) {
                    add(KeyspaceEventType.DEL);
                }
            }
        }
    }

    private void noteSet(long operation) {
        noteChange(KeyspaceEventType.SET);
        if (EncodedOperation.has(operation, OperationFlags.HAS_DEADLINE)) {
            add(KeyspaceEventType.EXPIRE);
        }
    }

    private void noteExpire(long operation, OperationOutcome outcome) {
        if (!EncodedOperation.has(operation, OperationFlags.HAS_DEADLINE)) {
            add(KeyspaceEventType.PERSIST);
        } else {
            // A deadline in the past deletes the key.
            add(outcome.version() == 0 ? KeyspaceEventType.DEL : KeyspaceEventType.EXPIRE);
        }
    }

    private void noteRoom(Shard shard, byte type, long operation, OperationOutcome outcome) {
        if (!outcome.applied()) {
            return;
        }
        switch (type) {
            case OperationType.ROOM_CONFIGURE -> noteNewRoom();
            case OperationType.ROOM_DELETE -> add(KeyspaceEventType.DEL);
            case OperationType.ROOM_EXPIRED -> add(KeyspaceEventType.EXPIRED);
            case OperationType.ROOM_APPEND -> {
                noteNewRoom();
                add(KeyspaceEventType.XADD);
                if (outcome.number() > 0) {
                    add(KeyspaceEventType.XTRIM);
                }
            }
            case OperationType.ROOM_TRIM -> add(KeyspaceEventType.XTRIM);
            case OperationType.ROOM_REMOVE -> add(KeyspaceEventType.XDEL);
            case OperationType.ROOM_SET_ID -> add(KeyspaceEventType.XSETID);
            case OperationType.SHARED_CREATE -> {
                noteNewRoom();
                add(KeyspaceEventType.XGROUP_CREATE);
            }
            case OperationType.SHARED_SET_POSITION -> add(KeyspaceEventType.XGROUP_SETID);
            case OperationType.SHARED_DELETE -> add(KeyspaceEventType.XGROUP_DESTROY);
            case OperationType.SHARED_CREATE_CONSUMER -> add(KeyspaceEventType.XGROUP_CREATECONSUMER);
            case OperationType.SHARED_DELETE_CONSUMER -> noteConsumerGone(outcome);
            case OperationType.SHARED_READ,
                    OperationType.SHARED_REREAD,
                    OperationType.SHARED_CLAIM,
                    OperationType.SHARED_AUTO_CLAIM -> {
                if (consumerCount(shard, operation) > consumers) {
                    add(KeyspaceEventType.XGROUP_CREATECONSUMER);
                }
            }
            default -> {}
        }
    }

    private void noteNewRoom() {
        if (!present) {
            add(KeyspaceEventType.NEW);
        }
    }

    /** A consumer with many pending events is deleted in steps; after the last one nothing is pending. */
    private void noteConsumerGone(OperationOutcome outcome) {
        if (outcome.itemNumber(0) == 0) {
            add(KeyspaceEventType.XGROUP_DELCONSUMER);
        }
    }

    private void add(KeyspaceEventType event) {
        KeyspaceNotification notice = notification(event);
        if (notice == null) {
            return;
        }
        // A script can cause more events than the queue would take.
        if (bufferedBytes + notice.size() > KeyspaceNotificationQueue.BYTES_MAX) {
            notifications.drop();
        } else {
            bufferedBytes += notice.size();
            buffered.add(notice);
        }
    }

    /** Null if the event's class is not enabled. */
    private @Nullable KeyspaceNotification notification(KeyspaceEventType event) {
        return (wanted & event.bit()) == 0
                ? null
                : new KeyspaceNotification(event, domain, database, keyCopy(), wanted);
    }

    private byte[] keyCopy() {
        byte[] known = copy;
        if (known == null) {
            known = RawMemory.toArray(key, keyLength);
            copy = known;
        }
        return known;
    }

    /** Records the keys that ADVANCE deletes, and passes them to the operation's sink. */
    private final class ExpiredKeys implements OperationResultSink {
        private OperationResultSink next = OperationResultSink.NONE;

        OperationResultSink before(OperationResultSink sink) {
            next = sink;
            return this;
        }

        @Override
        public void value(long entry) {
            at(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
            add(KeyspaceEventType.EXPIRED);
            next.value(entry);
        }

        @Override
        public void fieldsExpired(long entry, boolean all) {
            at(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
            add(KeyspaceEventType.HEXPIRED);
            if (all) {
                add(KeyspaceEventType.DEL);
            }
            next.fieldsExpired(entry, all);
        }

        @Override
        public boolean isFull() {
            return next.isFull();
        }
    }
}
