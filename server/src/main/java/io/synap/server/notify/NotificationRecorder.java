package io.synap.server.notify;

import io.synap.engine.Shard;
import io.synap.engine.family.Outcome;
import io.synap.engine.family.ValueSink;
import io.synap.engine.kv.Entry;
import io.synap.engine.stream.Group;
import io.synap.engine.stream.Room;
import io.synap.engine.stream.RoomGroups;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.operation.BodyReader;
import io.synap.protocol.operation.CollectionWriter;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationFlags;
import io.synap.protocol.operation.OperationType;
import io.synap.replication.log.RecordBuilder;
import io.synap.server.security.Domain;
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
public final class NotificationRecorder {
    private final NotificationQueue notices;
    private final List<Notification> gathered = new ArrayList<>();
    private final BodyReader body = new BodyReader();
    private final ExpiredKeys expired = new ExpiredKeys();
    private final Outcome replayed = new Outcome();
    private long gatheredBytes;
    private boolean offered;

    // The current operation.
    private int wanted;
    private Domain domain = Domain.KV;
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
    private @Nullable Notification arrival;

    public NotificationRecorder(NotificationQueue notices) {
        this.notices = notices;
    }

    /** As {@link Shard#apply}; {@link #commit} follows. */
    public void apply(Shard shard, long operation, long now, Outcome outcome, ValueSink sink) {
        wanted = notices.wanted();
        if (wanted == 0) {
            shard.apply(operation, now, outcome, sink);
        } else {
            applyAndNote(shard, operation, now, outcome, sink);
        }
    }

    /** Applies a record that the primary has logged, as {@link Shard#replay}; {@link #commit} follows. */
    public void replay(RecordBuilder record, IntFunction<Shard> shards, ValueSink ofAdvance) {
        wanted = notices.wanted();
        for (int i = 0; i < record.count(); i++) {
            Shard shard = shards.apply(record.shard(i));
            long operation = record.operation(i);
            ValueSink plain = isAdvance(operation) ? ofAdvance : ValueSink.NONE;
            if (wanted == 0) {
                shard.replay(record.sequence(i), record.time(), operation, replayed, plain);
                continue;
            }
            look(shard, operation, record.time());
            ValueSink sink = isAdvance(operation) ? expired.before(plain) : plain;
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
        if (gathered.isEmpty()) {
            return;
        }
        for (Notification notice : gathered) {
            notice.position(position);
            notices.offer(notice);
        }
        gathered.clear();
        gatheredBytes = 0;
        offered = true;
    }

    /** Whether notifications of misses are enabled. */
    public boolean wantsMisses() {
        return (notices.wanted() & EventClasses.KEY_MISS) != 0;
    }

    /** The next operation with RETURN_OLD reads a key for a client, so an absent key is a miss. */
    public void readsOld() {
        readsOld = wantsMisses();
    }

    /** Records a miss, unless there is a room with this name; {@link #commit} follows. */
    public void missed(Shard shard, int inDatabase, long name, int length, long now) {
        database = inDatabase;
        wanted = notices.wanted();
        domain = Domain.KV;
        at(name, length);
        if (shard.peek(name, length, now) == 0) {
            noteMiss(shard);
        }
    }

    /** Starts the publication; called at the end of a batch. */
    public void endBatch() {
        if (offered) {
            offered = false;
            notices.wake();
        }
    }

    private void at(long name, int length) {
        key = name;
        keyLength = length;
        copy = null;
    }

    private void applyAndNote(Shard shard, long operation, long now, Outcome outcome, ValueSink sink) {
        look(shard, operation, now);
        shard.apply(operation, now, outcome, isAdvance(operation) ? expired.before(sink) : sink);
        note(shard, operation, outcome);
    }

    /** Whether the operation deletes expired keys, which it passes to the sink. */
    private static boolean isAdvance(long operation) {
        return EncodedOperation.type(operation) == OperationType.ADVANCE;
    }

    /** Remembers what the operation is going to change. */
    private void look(Shard shard, long operation, long now) {
        database = EncodedOperation.database(operation);
        shard.show(database);
        at(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
        byte type = EncodedOperation.type(operation);
        domain = OperationType.isOfStreams(type) ? Domain.STREAM : Domain.KV;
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

    private @Nullable Room room(Shard shard) {
        return shard.streams().find(key, keyLength);
    }

    private int consumerCount(Shard shard, long operation) {
        Room room = room(shard);
        RoomGroups groups = room == null ? null : room.groups();
        if (groups == null) {
            return 0;
        }
        long name = body.of(operation).bytes();
        Group group = groups.find(name, body.bytesLength());
        return group == null ? 0 : group.consumerCount();
    }

    private void note(Shard shard, long operation, Outcome outcome) {
        byte type = EncodedOperation.type(operation);
        KeyEvent named = KeyEvent.of(operation);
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
                add(EncodedOperation.has(operation, OperationFlags.EVICTED) ? KeyEvent.EVICTED : KeyEvent.DEL);
            case OperationType.EXPIRE -> noteExpire(operation, outcome);
            case OperationType.INCREMENT -> noteChange(KeyEvent.INCRBY);
            case OperationType.INCREMENT_FLOAT -> noteChange(KeyEvent.INCRBYFLOAT);
            case OperationType.APPEND -> noteChange(KeyEvent.APPEND);
            case OperationType.SET_RANGE -> noteChange(KeyEvent.SETRANGE);
            case OperationType.TAKE -> noteChange(KeyEvent.SET);
            default -> {}
        }
    }

    private void noteMiss(Shard shard) {
        if (room(shard) == null) {
            add(KeyEvent.KEYMISS);
        }
    }

    private void noteChange(KeyEvent event) {
        noteBirth();
        add(event);
    }

    /** A key past its deadline counts as expired before the new value. */
    private void noteBirth() {
        if (due) {
            add(KeyEvent.EXPIRED);
        }
        if (!present) {
            add(KeyEvent.NEW);
        }
    }

    private void noteNamed(KeyEvent event, long operation, Outcome outcome) {
        byte type = EncodedOperation.type(operation);
        boolean emptied = type == OperationType.COLLECTION && outcome.version() == 0;
        switch (event) {
            case RENAME_TO, MOVE_TO, COPY_TO, RESTORE -> {
                // A key that is replaced counts as deleted.
                present = false;
                noteBirth();
                if (event == KeyEvent.COPY_TO || event == KeyEvent.RESTORE) {
                    add(event);
                } else {
                    arrival = notification(event);
                }
            }
            case RENAME_FROM, MOVE_FROM -> {
                add(event);
                if (arrival != null) {
                    gathered.add(arrival);
                    arrival = null;
                }
            }
            default -> {
                // An empty result only deletes its destination.
                if (!emptied
                        || event == KeyEvent.SPOP
                        || (CollectionWriter.options(operation) & CollectionWriter.REPLACE) == 0) {
                    noteChange(event);
                }
                if (emptied) {
                    add(KeyEvent.DEL);
                }
            }
        }
    }

    private void noteSet(long operation) {
        noteChange(KeyEvent.SET);
        if (EncodedOperation.has(operation, OperationFlags.HAS_DEADLINE)) {
            add(KeyEvent.EXPIRE);
        }
    }

    private void noteExpire(long operation, Outcome outcome) {
        if (!EncodedOperation.has(operation, OperationFlags.HAS_DEADLINE)) {
            add(KeyEvent.PERSIST);
        } else {
            // A deadline in the past deletes the key.
            add(outcome.version() == 0 ? KeyEvent.DEL : KeyEvent.EXPIRE);
        }
    }

    private void noteRoom(Shard shard, byte type, long operation, Outcome outcome) {
        if (!outcome.applied()) {
            return;
        }
        switch (type) {
            case OperationType.ROOM_CONFIGURE -> noteNewRoom();
            case OperationType.ROOM_DELETE -> add(KeyEvent.DEL);
            case OperationType.ROOM_EXPIRED -> add(KeyEvent.EXPIRED);
            case OperationType.ROOM_APPEND -> {
                noteNewRoom();
                add(KeyEvent.XADD);
                if (outcome.number() > 0) {
                    add(KeyEvent.XTRIM);
                }
            }
            case OperationType.ROOM_TRIM -> add(KeyEvent.XTRIM);
            case OperationType.ROOM_REMOVE -> add(KeyEvent.XDEL);
            case OperationType.ROOM_SET_ID -> add(KeyEvent.XSETID);
            case OperationType.SHARED_CREATE -> {
                noteNewRoom();
                add(KeyEvent.XGROUP_CREATE);
            }
            case OperationType.SHARED_SET_POSITION -> add(KeyEvent.XGROUP_SETID);
            case OperationType.SHARED_DELETE -> add(KeyEvent.XGROUP_DESTROY);
            case OperationType.SHARED_CREATE_CONSUMER -> add(KeyEvent.XGROUP_CREATECONSUMER);
            case OperationType.SHARED_DELETE_CONSUMER -> noteConsumerGone(outcome);
            case OperationType.SHARED_READ,
                    OperationType.SHARED_REREAD,
                    OperationType.SHARED_CLAIM,
                    OperationType.SHARED_AUTO_CLAIM -> {
                if (consumerCount(shard, operation) > consumers) {
                    add(KeyEvent.XGROUP_CREATECONSUMER);
                }
            }
            default -> {}
        }
    }

    private void noteNewRoom() {
        if (!present) {
            add(KeyEvent.NEW);
        }
    }

    /** A consumer with many pending events is deleted in steps; after the last one nothing is pending. */
    private void noteConsumerGone(Outcome outcome) {
        if (outcome.itemNumber(0) == 0) {
            add(KeyEvent.XGROUP_DELCONSUMER);
        }
    }

    private void add(KeyEvent event) {
        Notification notice = notification(event);
        if (notice == null) {
            return;
        }
        // A script can cause more events than the queue would take.
        if (gatheredBytes + notice.size() > NotificationQueue.BYTES_MAX) {
            notices.drop();
        } else {
            gatheredBytes += notice.size();
            gathered.add(notice);
        }
    }

    /** Null if the event's class is not enabled. */
    private @Nullable Notification notification(KeyEvent event) {
        return (wanted & event.bit()) == 0 ? null : new Notification(event, domain, database, keyCopy(), wanted);
    }

    private byte[] keyCopy() {
        byte[] known = copy;
        if (known == null) {
            known = Memory.toArray(key, keyLength);
            copy = known;
        }
        return known;
    }

    /** Records the keys that ADVANCE deletes, and passes them to the operation's sink. */
    private final class ExpiredKeys implements ValueSink {
        private ValueSink next = ValueSink.NONE;

        ValueSink before(ValueSink sink) {
            next = sink;
            return this;
        }

        @Override
        public void value(long entry) {
            at(Entry.key(entry), Entry.keyLength(entry));
            add(KeyEvent.EXPIRED);
            next.value(entry);
        }

        @Override
        public void fieldsExpired(long entry, boolean all) {
            at(Entry.key(entry), Entry.keyLength(entry));
            add(KeyEvent.HEXPIRED);
            if (all) {
                add(KeyEvent.DEL);
            }
            next.fieldsExpired(entry, all);
        }

        @Override
        public boolean isFull() {
            return next.isFull();
        }
    }
}
