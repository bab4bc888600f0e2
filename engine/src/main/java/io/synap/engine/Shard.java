package io.synap.engine;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.family.ShardIncarnation;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.kv.BTreePageAllocator;
import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyOperationExecutor;
import io.synap.engine.kv.KeySpace;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LruLfuClock;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.kv.ShardKeyScanner;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.memory.PagePool;
import io.synap.engine.queue.ShardQueueStore;
import io.synap.engine.record.ShardSystemRecordStore;
import io.synap.engine.session.IdempotencySessionStore;
import io.synap.engine.stream.ShardStreamStore;
import io.synap.engine.topic.ShardTopicStore;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.state.ShardDigestRange;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.ShardPlacement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One of the 64 partitions of the data: the unit of ordering, locking and snapshots. It holds 16 databases of keys, and
 * a {@link DataTypeStore} each for queues, rooms, topics, idempotency sessions and system records.
 *
 * <p>A shard is a deterministic state machine. The caller takes the lock, and passes an encoded operation and a time to
 * {@link #apply}. An operation that changes the state gets the next sequence, and the caller logs it; any other
 * operation leaves the state unchanged. The shard's time does not move backwards while it holds data, and expiry is an
 * operation too, so {@link #replay} of the same log gives the same state on every replica. A logged operation that does
 * not apply means that the data is corrupt.
 *
 * <p>No thread owns a shard. It is confined to its lock, except for the locking methods, {@link #index} and the
 * counters. Threads hold the lock for about a microsecond per request, and must not block meanwhile. Only the server's
 * shard transactions hold the locks of several shards, or hold them for longer.
 *
 * <p>The methods for keys and rooms use the {@linkplain #selectDatabase selected} database; an operation selects its
 * own. An entry is identified by its native address; {@link KeyValueEntry} says how long that is valid.
 */
public final class Shard implements CollectionCursor.Owner {
    /** A listener that is called, under the shard's lock, when new data can be read or received. */
    public interface ReadinessListener {
        void notifyReady(int shard, DataTypeStore.Kind kind, byte[] name);
    }

    private final ShardLock lock = new ShardLock();
    private final int index;
    private final int valueBytesMax;
    private final CopyOnWriteUnitRegistry copyOnWriteUnits = new CopyOnWriteUnitRegistry();
    private final UndoJournal journal = new UndoJournal();
    private final ShardIncarnation incarnation = new ShardIncarnation(copyOnWriteUnits, journal);
    private final ShardQueueStore queues;
    private final ShardStreamStore streams;
    private final ShardTopicStore topics;
    private final IdempotencySessionStore sessions;
    private final ShardSystemRecordStore records;
    private final List<DataTypeStore> stores;

    /** A reusable outcome for replayed operations. */
    final OperationOutcome replayOutcome = new OperationOutcome();

    private final ShardImageLoader imageLoader;
    final ShardMigrationState migration;
    /**
     * Counts the changes that copy-on-write cannot track. An open image (a snapshot that is being read) fails when the
     * count changes.
     */
    long imageInvalidations;

    /**
     * Whether clients may use the shard: this node's shard group (replica set) owns it, and it is not fenced (blocked
     * from serving). {@link ShardMigrationState} updates this cached flag, which every command reads.
     */
    volatile boolean served = true;

    private @Nullable ReadinessListener readinessListener;
    private long sequence;
    private long lastSwapSequence;
    final ShardDatabases databases;
    long time;

    // The state when the undo journal was opened.
    private long timeBeforeJournal;
    private long lastSwapSequenceBeforeJournal;

    // The selected database.
    int selectedDatabase;

    /** The keys of the selected database. */
    KeySpace keys;

    KeyOperationExecutor keyExecutor;

    private boolean tracksAccess;

    Shard(int index, EngineOptions options, PagePool pool) {
        this.tracksAccess = options.lfuMode() != LruLfuMode.NONE;
        // The second argument is a random seed, which is nonzero and differs per shard.
        LruLfuClock accessClock = new LruLfuClock(options.lfuMode(), index * 2L + 1);
        this.databases = new ShardDatabases(pool, options.hashSeed(), accessClock, this::notifyReady, journal);
        this.keys = databases.get(0).keys;
        this.keyExecutor = databases.get(0).keyExecutor;
        this.index = index;
        this.valueBytesMax = options.valueBytesMax();
        DataTypeStore.ShardResources resources = new DataTypeStore.ShardResources(
                pool, options.hashSeed(), copyOnWriteUnits, this::notifyReady, incarnation, journal);
        this.queues = new ShardQueueStore(resources);
        this.streams = new ShardStreamStore(resources, this::time);
        this.topics = new ShardTopicStore(resources);
        this.sessions = new IdempotencySessionStore(resources);
        this.records = new ShardSystemRecordStore(resources);
        this.stores = List.of(queues, streams, topics, sessions, records);
        this.migration = new ShardMigrationState(this, pool, copyOnWriteUnits);
        this.imageLoader = new ShardImageLoader(index, databases, this::storeFor, migration, incarnation);
    }

    /** The shard's number, from 0 to 63. */
    public int index() {
        return index;
    }

    /** The event-stream rooms. */
    public ShardStreamStore streams() {
        return streams;
    }

    /** The topics and exclusive groups. Confined to the lock, except its counts. */
    public ShardTopicStore topics() {
        return topics;
    }

    /** The cached results of clients' requests. Confined to the lock, except its counts. */
    public IdempotencySessionStore sessions() {
        return sessions;
    }

    /** The system records, such as users. Confined to the lock, except its size. */
    public ShardSystemRecordStore records() {
        return records;
    }

    /** The placement, which says which shard group serves this shard. Thread-safe. */
    public ShardPlacement placement() {
        return migration.placement();
    }

    /** Whether clients may use the shard on this node. Thread-safe. */
    public boolean isServed() {
        return served;
    }

    /** The sequence of the last migration operation; 0 if there was none. */
    public long lastMigrationSequence() {
        return migration.lastMigrationSequence();
    }

    /** Takes the {@link ShardLock}, and selects database 0. */
    public void lock() {
        lock.lock();
        selectDatabase(0);
    }

    /**
     * Takes the lock for reading only, and selects database 0. Unlike {@link #lock}, it does not wait for a paused
     * long-running transaction, so it may see changes that are not logged yet.
     */
    public void lockForInspection() {
        lock.lockForInspection();
        selectDatabase(0);
    }

    public ShardLock shardLock() {
        return lock;
    }

    public void unlock() {
        lock.unlock();
    }

    /** Selects the database for the holder of the lock. */
    public void selectDatabase(int database) {
        if (database != selectedDatabase) {
            switchDatabase(database);
        }
    }

    private void switchDatabase(int database) {
        selectedDatabase = database;
        keys = databases.get(database).keys;
        keyExecutor = databases.get(database).keyExecutor;
        streams.selectDatabase(database);
    }

    public int selectedDatabase() {
        return selectedDatabase;
    }

    public ShardDatabases databases() {
        return databases;
    }

    void setAccessTracking(LruLfuMode mode) {
        tracksAccess = mode != LruLfuMode.NONE;
        keys.accessClock.setMode(mode);
    }

    /** The time of the last applied operation, milliseconds since 1970. */
    @Override
    public long time() {
        return time;
    }

    /** The number of keys in all databases, including expired ones that are not removed yet. From any thread. */
    public long keyCount() {
        return databases.sum(keySpace -> keySpace.keyCount.get());
    }

    /** The entry of a key, or 0 if it is absent or expired. Counts as an access. */
    public long find(long key, int keyLength, long atTime) {
        long entry = peek(key, keyLength, atTime);
        if (tracksAccess && entry != 0) {
            keys.touch(entry, atTime);
        }
        return entry;
    }

    /** The entry of a key, or 0 if it is absent or expired. Does not count as an access. */
    public long peek(long key, int keyLength, long atTime) {
        return keys.peek(key, keyLength, Math.max(atTime, time));
    }

    /** Whether the key exists but is expired and not removed yet. */
    public boolean isExpired(long key, int keyLength, long atTime) {
        return keys.isExpired(key, keyLength, Math.max(atTime, time));
    }

    /** Returns the allocator for the B-tree pages of the selected database's large collections. */
    @Override
    public BTreePageAllocator pages() {
        return keys.pages;
    }

    /** Keeps the value of a large entry readable after the lock is released. */
    public LargeValueHandle retainLarge(long entry) {
        return keys.retainLarge(entry);
    }

    /** Scans and samples the keys. */
    public ShardKeyScanner scanner() {
        return databases.get(selectedDatabase).scanner;
    }

    void setReadinessListener(ReadinessListener listener) {
        readinessListener = listener;
    }

    /** The number from which the counters have started at the last recovery; 0 if there was none. Thread-safe. */
    public long incarnation() {
        return incarnation.start();
    }

    /** The sequence number of the last swap of two databases that this process has applied; 0 for none. */
    public long lastSwapSequence() {
        return lastSwapSequence;
    }

    /** The sequence number of the last applied operation. */
    public long sequence() {
        return sequence;
    }

    /** Like {@link #sequence}, but without the operations that can still be rolled back. */
    long irreversibleSequence() {
        return journal.isOpen() ? journal.sequenceAtOpen() : sequence;
    }

    /**
     * The logical bytes of all data: the size that is charged to the memory budget and is equal on all replicas.
     * Thread-safe.
     */
    public long usedBytes() {
        return databases.sum(keySpace -> keySpace.usedBytes.get()) + nonKeyBytes() + migration.usedBytes();
    }

    /** The logical bytes of everything except keys. From any thread. */
    public long nonKeyBytes() {
        return queues.usedBytes()
                + streams.usedBytes()
                + topics.usedBytes()
                + sessions.usedBytes()
                + records.usedBytes();
    }

    /**
     * An upper bound of the logical bytes that an operation would add; 0 if it would be refused or changes nothing,
     * negative if it frees more than it adds.
     */
    public long growth(long operation, long operationTime) {
        long now = Math.max(operationTime, time);
        byte type = EncodedOperation.type(operation);
        selectDatabase(EncodedOperation.database(operation));
        return OperationType.isKeyOperation(type)
                ? keyExecutor.growth(operation, now, valueBytesMax)
                : storeFor(type).growth(operation, now);
    }

    /**
     * Makes the following operations reversible. The caller keeps the lock until {@link #commitJournal} or
     * {@link #rollBack}. Meanwhile no image can be opened, and {@link #apply} throws an IllegalStateException for the
     * operations of migrations and system records, and for SKIP.
     */
    public void openJournal() {
        journal.open(sequence);
        timeBeforeJournal = time;
        lastSwapSequenceBeforeJournal = lastSwapSequence;
    }

    public boolean hasOpenJournal() {
        return journal.isOpen();
    }

    /** The memory that the undo journal has allocated. */
    public long journalBytes() {
        return journal.bytes();
    }

    /** Keeps the operations since {@link #openJournal}. */
    public void commitJournal() {
        journal.commit();
    }

    /**
     * Restores the state that the shard had at {@link #openJournal}, including its sequence and its time. The caller
     * wakes the waiters that may have inspected the shard meanwhile.
     */
    public void rollBack() {
        journal.rollBack();
        setSequenceAndTime(journal.sequenceAtOpen(), timeBeforeJournal);
        lastSwapSequence = lastSwapSequenceBeforeJournal;
        switchDatabase(selectedDatabase);
    }

    /**
     * Executes an operation at a time, or at the shard's time if that is later. If the operation changes the state, it
     * gets the next sequence. Otherwise the state stays exactly the same. The operation's database is selected
     * afterwards.
     *
     * @param sink receives the old entry of an operation with RETURN_OLD, before it is removed and even if a condition
     *     then fails; the new entry of INCREMENT_FLOAT; and each key that ADVANCE removes, before it is removed. If the
     *     sink is full, ADVANCE stops. The sink has then received every key that was removed, so an ADVANCE with this
     *     count has the same effect on every replica
     * @throws io.synap.engine.memory.OutOfOffHeapMemoryError if the operating system provides no memory; the state is
     *     undefined then, and the node must stop
     */
    public void apply(long operation, long operationTime, OperationOutcome outcome, OperationResultSink sink) {
        apply(operation, operationTime, valueBytesMax, outcome, sink);
    }

    private void apply(
            long operation, long operationTime, int valueLimit, OperationOutcome outcome, OperationResultSink sink) {
        if (journal.isOpen()) {
            requireReversible(EncodedOperation.type(operation));
        }
        selectDatabase(EncodedOperation.database(operation));
        if (OperationType.isMigrationType(EncodedOperation.type(operation))) {
            migration.execute(operation, operationTime, outcome);
            return;
        }
        long now = Math.max(operationTime, time);
        if (EncodedOperation.hasFlag(operation, OperationFlags.IN_SESSION)) {
            executeIdempotently(operation, now, valueLimit, outcome, sink);
        } else {
            execute(operation, now, valueLimit, outcome, sink);
        }
        if (outcome.applied()) {
            sequence++;
            time = now;
        }
    }

    private static void requireReversible(byte type) {
        if (type == OperationType.SKIP
                || OperationType.isMigrationType(type)
                || OperationType.isSystemRecordType(type)) {
            throw new IllegalStateException("an operation of type " + type + " cannot be rolled back");
        }
    }

    /**
     * Executes an operation unless its session has a cached result. Retries are deduplicated here, so that the check
     * follows the order of the log, whichever thread appends.
     */
    private void executeIdempotently(
            long operation, long now, int valueLimit, OperationOutcome outcome, OperationResultSink sink) {
        outcome.clear();
        if (sessions.replayOrReject(operation, outcome, sink)) {
            return;
        }
        execute(operation, now, valueLimit, outcome, sessions.startRecording(operation, sink));
        if (outcome.applied()) {
            sessions.cacheResult(operation, sequence + 1, now, outcome);
        }
    }

    private void execute(long operation, long now, int valueLimit, OperationOutcome outcome, OperationResultSink sink) {
        byte type = EncodedOperation.type(operation);
        if (OperationType.isKeyOperation(type)) {
            keyExecutor.execute(operation, sequence + 1, now, valueLimit, outcome, sink);
        } else {
            outcome.clear();
            if (type == OperationType.ADVANCE) {
                expireKeysAndFireTimers(EncodedOperation.argument(operation), now, outcome, sink);
            } else if (type == OperationType.SKIP) {
                skipLostNumbers(operation, outcome);
            } else if (type == OperationType.SWAP_DATABASES) {
                databases.swap(selectedDatabase, (int) EncodedOperation.argument(operation));
                streams.swapDatabases(operation);
                lastSwapSequence = sequence + 1;
                switchDatabase(selectedDatabase);
                notifyReady(DataTypeStore.Kind.DATABASES, new byte[0]);
                outcome.markApplied(0);
            } else {
                storeFor(type).execute(operation, sequence + 1, now, outcome, sink);
            }
        }
    }

    /** Executes ADVANCE, the logged operation that expires keys and fires due timers, up to a maximum count. */
    private void expireKeysAndFireTimers(long countMax, long now, OperationOutcome outcome, OperationResultSink sink) {
        long processed = keyExecutor.removeExpired(countMax, sequence + 1, now, sink);
        // If the sink is full, expired keys may remain. Timers must then wait, because a replica that replays this
        // operation with the same count would spend it on those keys first.
        boolean mayFireTimers = !sink.isFull();
        for (DataTypeStore store : stores) {
            if (mayFireTimers && processed < countMax && store.nextDeadline() <= now) {
                processed += store.fireDueTimers(countMax - processed, sequence + 1, now);
            }
        }
        // A compaction can use all steps of many operations, so it gets only those that no timer needs.
        if (mayFireTimers) {
            processed += streams.advanceCompactions(countMax - processed, now);
        }
        if (processed > 0) {
            outcome.markApplied(0);
            outcome.setNumber(processed);
        }
    }

    /**
     * Executes SKIP, which moves the sequence far ahead after a crash or a recovery. Key versions and all other counters
     * move with it.
     */
    private void skipLostNumbers(long operation, OperationOutcome outcome) {
        if (EncodedOperation.startsIncarnation(operation)) {
            incarnation.begin(EncodedOperation.argument(operation));
        }
        stores.forEach(DataTypeStore::skipPossiblyLostIds);
        // apply() adds the remaining 1.
        sequence = EncodedOperation.sequenceAfter(sequence, operation) - 1;
        outcome.markApplied(0);
    }

    private DataTypeStore storeFor(byte type) {
        if (OperationType.isQueueType(type)) {
            return queues;
        }
        if (OperationType.isStreamType(type)) {
            return streams;
        }
        if (OperationType.isTopicType(type)) {
            return topics;
        }
        // SESSION_ITEM restores an idempotency session from a snapshot, and REMEMBER caches a result in one.
        if (type == OperationType.SESSION_ITEM || type == OperationType.REMEMBER) {
            return sessions;
        }
        if (OperationType.isSystemRecordType(type)) {
            return records;
        }
        throw new IllegalArgumentException("unknown operation type " + type);
    }

    /** The shard's queues. */
    public ShardQueueStore queues() {
        return queues;
    }

    void notifyReady(DataTypeStore.Kind kind, byte[] name) {
        ReadinessListener listener = readinessListener;
        if (listener != null) {
            listener.notifyReady(index, kind, name);
        }
    }

    /** The earliest deadline of any key or timer; Long.MAX_VALUE if there is none. */
    public long nextDeadline() {
        long next = databases.nextDeadline(databases.earliestDueDatabase());
        for (DataTypeStore store : stores) {
            next = Math.min(next, store.nextDeadline());
        }
        return next;
    }

    /**
     * A 64-bit digest of the whole state: entries with key, value, deadline and version, and all other data types. Two
     * shards with the same state have the same digest, even with different hash seeds. Used by tests and consistency
     * checks.
     */
    public long digest() {
        return digest(ShardDigestRange.ALL);
    }

    /** Like {@link #digest()}, but covers only a range of the state. */
    public long digest(ShardDigestRange range) {
        long digest = databases.digest(range);
        for (DataTypeStore store : stores) {
            digest = KeyHash.mix(digest, store.digest(range));
        }
        return migration.digest(incarnation.digest(digest), range);
    }

    /**
     * Chooses a part of the state that is small enough to digest without a noticeable pause.
     *
     * @param round the number of the consistency check, which selects the part
     */
    public ShardDigestRange chooseDigestRange(long round) {
        return ShardDigestRange.forRound(keys.table.seed(), keyCount(), usedBytes(), round);
    }

    /**
     * Does a small part of the housekeeping: frees large values whose last reader is closed, and empties sparse pages,
     * which moves entries. Returns true if there is more to do. It does nothing while the undo journal is open, because
     * the journal holds addresses.
     */
    public boolean reclaimMemory() {
        if (journal.isOpen()) {
            return false;
        }
        boolean more = databases.reclaimMemory();
        more |= migration.reclaimMemory();
        for (DataTypeStore store : stores) {
            more |= store.reclaimMemory();
        }
        return more;
    }

    /** Removes everything, including sequence and time, so that another state can be restored. */
    public void reset() {
        migration.resetToInitial();
        records.reset();
        clearExceptSystemRecords();
        setSequenceAndTime(0, 0);
    }

    /** Removes all data except the system records. Open images fail. */
    void clearExceptSystemRecords() {
        imageInvalidations++;
        databases.clear();
        stores.stream().filter(store -> store != records).forEach(DataTypeStore::reset);
        incarnation.reset();
        copyOnWriteUnits.clear();
        records.registerUnits();
    }

    void setSequenceAndTime(long nextSequence, long nextTime) {
        sequence = nextSequence;
        time = nextTime;
    }

    /**
     * Like {@link #apply}, for a logged operation. Throws an IllegalStateException if it is out of sequence or changes
     * nothing.
     */
    public void replay(
            long expectedSequence,
            long operationTime,
            long operation,
            OperationOutcome outcome,
            OperationResultSink sink) {
        if (EncodedOperation.sequenceAfter(sequence, operation) != expectedSequence) {
            throw new IllegalStateException("shard " + index + " is at sequence " + sequence
                    + ", so the log's operation " + expectedSequence
                    + " does not follow");
        }
        apply(operation, operationTime, Integer.MAX_VALUE, outcome, sink);
        if (!outcome.applied()) {
            throw new IllegalStateException("shard " + index + ": the log's operation " + expectedSequence + " of type "
                    + EncodedOperation.type(operation)
                    + " changes nothing, so the log does not match the state");
        }
    }

    /**
     * Opens a copy-on-write snapshot.
     *
     * @param savedBytesMax the base limit for data that is copied because it changes before it is read
     */
    ShardImage openImage(long savedBytesMax) {
        if (journal.isOpen()) {
            throw new IllegalStateException("an image would contain changes that can still be rolled back");
        }
        return new CopyOnWriteShardImage(this, databases, copyOnWriteUnits, savedBytesMax);
    }

    /**
     * Restores items of an image.
     *
     * @param isMigration whether the image comes from another shard group, whose system records and placement are
     *     skipped
     */
    void restoreItems(long address, long length, boolean isMigration) {
        imageLoader.loadItems(address, length, time, isMigration);
    }

    /** Completes the restore of a snapshot, and adopts its sequence number and time. */
    void restoreEnd(long restoredSequence, long restoredTime) {
        stores.forEach(DataTypeStore::restoreEnd);
        if (restoredSequence != 0) {
            streams().forgetDeletedGroups(restoredTime);
        }
        setSequenceAndTime(restoredSequence, restoredTime);
    }
}
