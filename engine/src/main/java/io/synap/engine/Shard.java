package io.synap.engine;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.kv.BTreePageAllocator;
import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.EvictionPolicy;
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
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.EpochSequenceNumbers;
import io.synap.protocol.operation.OperationFlags;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.state.ShardDigestRange;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.ShardPlacement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One of 64 parts of the state, with a separate order of changes. Confined to its lock, except for the lock's methods,
 * {@link #index} and the counts.
 *
 * <p>Threads hold the lock for about a microsecond per request, and nothing may block meanwhile. Only the server's units hold the
 * locks of several shards, or hold them for longer.
 *
 * <p>The methods for keys and rooms use the database that it has {@linkplain #selectDatabase selected}; an operation has its own.
 * An entry is identified by its address; {@link KeyValueEntry} says how long that is valid.
 */
public final class Shard implements CollectionCursor.Owner {
    /** Is notified, under the shard's lock, when something can be read or received that could not be before. */
    public interface Readiness {
        void ready(int shard, DataTypeStore.Kind kind, byte[] name);
    }

    private final ShardLock lock = new ShardLock();
    private final int index;
    private final int valueBytesMax;
    private final CopyOnWriteUnitRegistry units = new CopyOnWriteUnitRegistry();
    private final ShardQueueStore queues;
    private final ShardStreamStore streams;
    private final ShardTopicStore topics;
    private final IdempotencySessionStore sessions;
    private final ShardSystemRecordStore records;
    private final List<DataTypeStore> families;
    final OperationOutcome replayed = new OperationOutcome();
    private final ShardImageLoader restore;
    final ShardMigrationState moves;
    /** Counts the changes that open images cannot follow. */
    long replacements;

    /** Follows from the placement and the fence. Every command asks for it. */
    volatile boolean served = true;

    private @Nullable Readiness readiness;
    private long sequence;
    final ShardDatabases databases;
    long time;

    // The database that is shown.
    int shown;
    KeySpace keys;
    KeyOperationExecutor writer;

    private boolean tracksAccess;

    Shard(int index, EngineOptions options, PagePool pool) {
        this.tracksAccess = options.accessTracking() != LruLfuMode.NONE;
        LruLfuClock accessClock = new LruLfuClock(options.accessTracking(), index * 2L + 1);
        this.databases = new ShardDatabases(pool, options.hashSeed(), accessClock, this::ready);
        this.keys = databases.get(0).keys;
        this.writer = databases.get(0).writer;
        this.index = index;
        this.valueBytesMax = options.valueBytesMax();
        DataTypeStore.Parts parts = new DataTypeStore.Parts(pool, options.hashSeed(), units, this::ready);
        this.queues = new ShardQueueStore(parts);
        this.streams = new ShardStreamStore(parts, this::time);
        this.topics = new ShardTopicStore(parts);
        this.sessions = new IdempotencySessionStore(parts);
        this.records = new ShardSystemRecordStore(parts);
        this.families = List.of(queues, streams, topics, sessions, records);
        this.moves = new ShardMigrationState(this, pool, units);
        this.restore = new ShardImageLoader(index, databases, this::family, moves);
    }

    /** From 0 to 63. */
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

    /** The data of the server itself. Confined to the lock, except its size. */
    public ShardSystemRecordStore records() {
        return records;
    }

    /** Where the shard is served. From any thread. */
    public ShardPlacement placement() {
        return moves.placement();
    }

    /** Whether clients use the shard on this node. From any thread. */
    public boolean isServed() {
        return served;
    }

    /** The sequence of the last operation of a move; 0 if there was none. */
    public long moveStep() {
        return moves.step();
    }

    /** Takes the lock, see {@link ShardLock}, and shows database 0. */
    public void lock() {
        lock.lock();
        selectDatabase(0);
    }

    /** As {@link #lock}, see {@link ShardLock#visit}. */
    public void visit() {
        lock.visit();
        selectDatabase(0);
    }

    public ShardLock locking() {
        return lock;
    }

    public void unlock() {
        lock.unlock();
    }

    /** Selects the database for the holder of the lock. */
    public void selectDatabase(int database) {
        if (database != shown) {
            use(database);
        }
    }

    private void use(int database) {
        shown = database;
        keys = databases.get(database).keys;
        writer = databases.get(database).writer;
        streams.selectDatabase(database);
    }

    public int selectedDatabase() {
        return shown;
    }

    public ShardDatabases databases() {
        return databases;
    }

    void trackAccess(LruLfuMode tracking) {
        tracksAccess = tracking != LruLfuMode.NONE;
        keys.accessClock.track(tracking);
    }

    /** The time of the last applied operation, milliseconds since 1970. */
    @Override
    public long time() {
        return time;
    }

    /** The number of keys in all databases, including expired ones that are not removed yet. From any thread. */
    public long keyCount() {
        return databases.sum(each -> each.keyCount.get());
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
    public boolean isDue(long key, int keyLength, long atTime) {
        return keys.isDue(key, keyLength, Math.max(atTime, time));
    }

    /**
     * The entry that the policy would evict: the best of about eight random ones; 0 if there is none. For VOLATILE_TTL
     * it is exactly the one with the earliest deadline, which may be expired. Afterwards the shard shows its database.
     *
     * @param spared an entry that must not be evicted; 0 for none
     */
    public long evictionCandidate(EvictionPolicy policy, long random, long spared, long atTime) {
        selectDatabase(databases.toEvictFrom(policy, random, spared, atTime));
        return scanner().evictionCandidate(policy, random, spared, atTime);
    }

    /** The memory of the large collections. */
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
        return databases.get(shown).walk;
    }

    void onReady(Readiness listener) {
        readiness = listener;
    }

    /** The number of applied operations. */
    public long sequence() {
        return sequence;
    }

    /** The logical bytes of all data. From any thread. */
    public long usedBytes() {
        return databases.sum(each -> each.usedBytes.get()) + familyBytes() + moves.usedBytes();
    }

    /** The logical bytes of everything except keys. From any thread. */
    public long familyBytes() {
        return queues.usedBytes()
                + streams.usedBytes()
                + topics.usedBytes()
                + sessions.usedBytes()
                + records.usedBytes();
    }

    /** The most logical bytes that an operation would add; 0 if it would be refused or changes nothing, negative if it frees more. */
    public long growth(long operation, long operationTime) {
        long now = Math.max(operationTime, time);
        byte type = EncodedOperation.type(operation);
        selectDatabase(EncodedOperation.database(operation));
        return OperationType.isOfKeys(type)
                ? writer.growth(operation, now, EngineOptions.valueLimit(operation, valueBytesMax))
                : family(type).growth(operation, now);
    }

    /**
     * Executes an operation at a time, or at the shard's time if that is later. If the operation changes the state, it
     * gets the next sequence. Otherwise the state stays exactly the same. Afterwards the shard shows the database of the operation.
     *
     * @param sink receives the old entry of an operation with RETURN_OLD, before it is removed and even if a condition
     * then fails; the new entry of INCREMENT_FLOAT; and each key that ADVANCE removes, before it is removed. If the
     * sink is full, ADVANCE stops. The sink has then received every key that was removed, so an ADVANCE with this count
     * has the same effect on every copy
     * @throws io.synap.engine.memory.OutOfOffHeapMemoryError if the operating system provides no memory; the state is
     * undefined then, and the node must stop
     */
    public void apply(long operation, long operationTime, OperationOutcome outcome, OperationResultSink sink) {
        apply(operation, operationTime, EngineOptions.valueLimit(operation, valueBytesMax), outcome, sink);
    }

    private void apply(
            long operation, long operationTime, int limit, OperationOutcome outcome, OperationResultSink sink) {
        selectDatabase(EncodedOperation.database(operation));
        if (OperationType.isOfMoves(EncodedOperation.type(operation))) {
            moves.execute(operation, operationTime, outcome);
            return;
        }
        long now = Math.max(operationTime, time);
        if (EncodedOperation.has(operation, OperationFlags.IN_SESSION)) {
            executeOnce(operation, now, limit, outcome, sink);
        } else {
            execute(operation, now, limit, outcome, sink);
        }
        if (outcome.applied()) {
            sequence++;
            time = now;
        }
    }

    /** The check for repeats is done here, in the order of the log, whichever thread appends to the log. */
    private void executeOnce(long operation, long now, int limit, OperationOutcome outcome, OperationResultSink sink) {
        outcome.clear();
        if (sessions.answers(operation, outcome, sink)) {
            return;
        }
        execute(operation, now, limit, outcome, sessions.recording(operation, sink));
        if (outcome.applied()) {
            sessions.remember(operation, sequence + 1, now, outcome);
        }
    }

    private void execute(long operation, long now, int limit, OperationOutcome outcome, OperationResultSink sink) {
        byte type = EncodedOperation.type(operation);
        if (OperationType.isOfKeys(type)) {
            writer.execute(operation, sequence + 1, now, limit, outcome, sink);
        } else {
            outcome.clear();
            if (type == OperationType.ADVANCE) {
                advance(EncodedOperation.argument(operation), now, outcome, sink);
            } else if (type == OperationType.SKIP) {
                skip(outcome);
            } else if (type == OperationType.SWAP_DATABASES) {
                databases.swap(shown, (int) EncodedOperation.argument(operation));
                streams.swap(operation);
                use(shown);
                ready(DataTypeStore.Kind.DATABASES, new byte[0]);
                outcome.applied(0);
            } else {
                family(type).execute(operation, sequence + 1, now, outcome, sink);
            }
        }
    }

    private void advance(long most, long now, OperationOutcome outcome, OperationResultSink sink) {
        long done = writer.advance(most, sequence + 1, now, sink);
        // If the sink is full, keys may be left that are due. Nothing else may be removed before them.
        boolean complete = !sink.isFull();
        for (DataTypeStore family : families) {
            if (complete && done < most && family.nextDeadline() <= now) {
                done += family.advance(most - done, sequence + 1, now);
            }
        }
        if (done > 0) {
            outcome.applied(0);
            outcome.number(done);
        }
    }

    /** Versions of keys, epochs of rooms and other numbers taken from the sequence skip together with it. */
    private void skip(OperationOutcome outcome) {
        families.forEach(DataTypeStore::skip);
        sequence += EpochSequenceNumbers.SKIPPED - 1;
        outcome.applied(0);
    }

    private DataTypeStore family(byte type) {
        if (OperationType.isOfQueues(type)) {
            return queues;
        }
        if (OperationType.isOfStreams(type)) {
            return streams;
        }
        if (OperationType.isOfTopics(type)) {
            return topics;
        }
        if (type == OperationType.SESSION_ITEM || type == OperationType.REMEMBER) {
            return sessions;
        }
        if (OperationType.isOfRecords(type)) {
            return records;
        }
        throw new IllegalArgumentException("unknown operation type " + type);
    }

    /** The shard's queues. */
    public ShardQueueStore queues() {
        return queues;
    }

    void ready(DataTypeStore.Kind kind, byte[] name) {
        Readiness listener = readiness;
        if (listener != null) {
            listener.ready(index, kind, name);
        }
    }

    /** When something is due next; Long.MAX_VALUE if nothing is. */
    public long nextDeadline() {
        long next = databases.nextDeadline(databases.dueFirst());
        for (DataTypeStore family : families) {
            next = Math.min(next, family.nextDeadline());
        }
        return next;
    }

    /**
     * A 64-bit digest of the whole state: entries with key, value, deadline and version, and the other families. Two
     * shards with the same state have the same digest, even with different hash seeds. For tests and checks.
     */
    public long digest() {
        return digest(ShardDigestRange.ALL);
    }

    /** As {@link #digest()}, for a part of the state. */
    public long digest(ShardDigestRange sample) {
        long digest = databases.digest(sample);
        for (DataTypeStore family : families) {
            digest = KeyHash.mix(digest, family.digest(sample));
        }
        return moves.digest(digest, sample);
    }

    /** A part that is so small that nobody notices how long its digest takes. */
    public ShardDigestRange sample(long round) {
        return ShardDigestRange.of(keys.table.seed(), keyCount(), usedBytes(), round);
    }

    /**
     * Does a small part of the housekeeping: frees large values whose last reader is closed, and empties sparse pages,
     * which moves entries. Returns true if there is more to do.
     */
    public boolean reclaimMemory() {
        boolean more = databases.reclaimMemory();
        more |= moves.reclaimMemory();
        for (DataTypeStore family : families) {
            more |= family.reclaimMemory();
        }
        return more;
    }

    /** Removes everything, including sequence and time, so that another state can be restored. */
    public void reset() {
        moves.forget();
        records.reset();
        clear();
        continueAt(0, 0);
    }

    /** Removes the data of clients. Open images fail. */
    void clear() {
        replacements++;
        databases.clear();
        families.stream().filter(each -> each != records).forEach(DataTypeStore::reset);
        units.clear();
        records.registerUnits();
    }

    void continueAt(long nextSequence, long nextTime) {
        sequence = nextSequence;
        time = nextTime;
    }

    /** As {@link #apply}, for an operation that was applied by another copy of this shard. */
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

    ShardImage openImage(long savedBytesMax) {
        return new CopyOnWriteShardImage(this, databases, units, savedBytesMax);
    }

    /** @param moved whether the image is from another group, whose own data is left out */
    void restoreItems(long address, long length, boolean moved) {
        restore.items(address, length, time, moved);
    }

    void restoreEnd(long restoredSequence, long restoredTime) {
        families.forEach(DataTypeStore::restoreEnd);
        continueAt(restoredSequence, restoredTime);
    }
}
