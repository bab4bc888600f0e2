package io.synap.engine.stream;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.family.ShardIncarnation;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.HandleTable;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.state.ShardDigestRange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The state machine for the rooms (event streams) of a shard. Confined to its shard's lock, except {@link #usedBytes},
 * {@link #roomCount} and {@link #groupCount}.
 *
 * <p>A {@link StreamRoom} stores its events in off-heap chunks. {@link #execute} dispatches an operation by type:
 *
 * <ul>
 *   <li>{@link RoomOperationExecutor} configures, appends, trims and deletes;
 *   <li>{@link RoomSealExecutor} moves the fields of old events to history files;
 *   <li>{@link RoomCopier} loads the copy of a room;
 *   <li>{@link ConsumerGroupStore} executes the operations of shared consumer groups.
 * </ul>
 *
 * <p>{@link #fireDueTimers} applies retention by age and fires the groups' timers. Changes depend only on the operations and
 * their time, and no operation reads a file, so replay gives the same state.
 *
 * <p>The state consists of the rooms, their chunks, the outlines of sealed events, and the groups. The correlation,
 * compaction and deadline indexes are derived, and are rebuilt on restore. Removed data stops counting as used memory
 * at once, but is freed incrementally, after open shard images (snapshots) have read it.
 *
 * <p>While the {@link UndoJournal} is open, a room and a group save their fields once, and each added or removed event,
 * chunk, file and pending entry adds an entry. No chunk is compacted or freed, and no file is released, before the commit.
 * The logical size is saved once, so the entries need not restore it.
 */
public final class ShardStreamStore implements DataTypeStore {
    private static final byte[] NO_NAME = {};

    private final ReadinessListener readinessListener;
    final ShardIncarnation incarnation;
    final UndoJournal journal;

    /** The serial number of the last transaction that has saved {@link #usedBytes}. */
    private long journalSerial;

    private final long hashSeed;
    private final ShardRoomIndex roomIndex;
    /** The database in which rooms are found and listed. */
    private int selectedDatabase;

    /** The nodes of all indexes that can be rebuilt. */
    private final SlabAllocator nodes;

    private final EventCorrelationIndex correlationIndex;
    final LargeValueAllocator largeValues;
    private final StreamChunkAllocator chunks;
    final RoomRetentionEnforcer retention;
    private final RoomOperationExecutor roomExecutor;
    private final ConsumerGroupStore groups;
    private final RoomImageLoader imageLoader;
    private final RoomCopier copier;
    final ShardHistoryFileTable historyFiles;
    private final RoomSealExecutor sealExecutor;
    private final ShardHistory history;

    /** The compaction indexes that are no longer used, and are freed incrementally. */
    private final ArrayDeque<CompactionKeyIndex> retiredKeyIndexes = new ArrayDeque<>();
    /** Changed only under the lock. */
    private final AtomicLong usedBytes = new AtomicLong();

    private final AtomicLong roomCount = new AtomicLong();
    private final OperationBodyReader body = new OperationBodyReader();
    private final StreamEventFieldCursor cursor = new StreamEventFieldCursor();

    /**
     * Creates an empty store.
     *
     * @param time supplies the time of the shard's last operation
     */
    public ShardStreamStore(ShardResources resources, LongSupplier time) {
        this.readinessListener = resources.readiness();
        this.incarnation = resources.incarnation();
        this.journal = resources.journal();
        this.hashSeed = resources.hashSeed();
        this.roomIndex = new ShardRoomIndex(hashSeed, resources.units());
        this.nodes = new SlabAllocator(resources.pool());
        HandleTable<StreamEventChunk> chunkNumbers = new HandleTable<>();
        this.correlationIndex = new EventCorrelationIndex(nodes, hashSeed, chunkNumbers);
        this.chunks = new StreamChunkAllocator(resources, chunkNumbers, correlationIndex);
        this.largeValues = chunks.largeValues;
        this.historyFiles = new ShardHistoryFileTable(this, chunks, resources.pool());
        this.sealExecutor = new RoomSealExecutor(this, chunks, historyFiles);
        this.history = new ShardHistory(this, historyFiles, time);
        this.retention = new RoomRetentionEnforcer(this, chunks, nodes);
        this.roomExecutor = new RoomOperationExecutor(this, chunks, retention, correlationIndex);
        this.groups = new ConsumerGroupStore(resources, this, this::addUsedBytes);
        this.imageLoader = new RoomImageLoader(this, chunks, groups, retention, correlationIndex);
        this.copier = new RoomCopier(this, imageLoader, groups);
    }

    /** Selects the database in which rooms are found and listed. Only the shard calls it. */
    public void selectDatabase(int database) {
        selectedDatabase = database;
    }

    public ShardRoomIndex roomIndex() {
        return roomIndex;
    }

    /**
     * Returns the access to sealed events, whose fields are in history files on disk. Only their outlines (offset, id,
     * time and size) stay in memory.
     */
    public ShardHistory history() {
        return history;
    }

    CopyOnWriteUnitRegistry units() {
        return chunks.units;
    }

    /** The room with this name, even if it is expired; null if there is none. */
    public @Nullable StreamRoom find(long name, int length) {
        RoomTable table = roomIndex.of(selectedDatabase);
        return table.count() == 0 ? null : table.rooms.find(name, length);
    }

    /** The room with this name; null if there is none, or if it is expired at this time. */
    public @Nullable StreamRoom find(long name, int length, long now) {
        StreamRoom room = find(name, length);
        return room == null || room.isExpired(now) ? null : room;
    }

    /** All rooms, in the unsigned order of their names. */
    public Iterable<StreamRoom> all() {
        return roomIndex.of(selectedDatabase).all();
    }

    /** The rooms whose names follow this one, in the unsigned order of their names; all rooms for null. */
    public Iterable<StreamRoom> roomsAfter(byte @Nullable [] name) {
        return roomIndex.of(selectedDatabase).rooms.after(name);
    }

    /** The number of rooms in all databases. From any thread. */
    public long roomCount() {
        return roomCount.getOpaque();
    }

    /**
     * Limits what a group's read or claim adds under memory pressure, by lowering the count in the encoded operation. Call it directly
     * before the operation is applied, under the same lock.
     *
     * @param period identifies the period of pressure
     * @return false if the operation must not be applied; the room is signalled when the group has fewer entries
     */
    public boolean throttleAndAdmit(long operation, long period) {
        return groups.throttleAndAdmit(operation, period);
    }

    /** The number of shared groups. From any thread. */
    public int groupCount() {
        return groups.count();
    }

    /** Returns a number that no delivery of a deleted shared group with this name has exceeded. */
    public long lastDeliveryOfDeleted(byte[] room, byte[] group) {
        return groups.deletedDeliveries.lastDelivery(room, group);
    }

    /** Notes that the shard was loaded from an image of this time, which does not list the deleted groups. */
    public void forgetDeletedGroups(long imageTimeMillis) {
        groups.deletedDeliveries.forgetUpTo(imageTimeMillis);
    }

    /**
     * Keeps the fields of a large event readable after the lock is released; positions are those of
     * {@link StreamEventFieldCursor}.
     */
    public LargeValueHandle retainLarge(long event) {
        if (!StoredStreamEvent.isLarge(event)) {
            throw new IllegalArgumentException("the event is not large");
        }
        return new LargeValueHandle(largeValues, StoredStreamEvent.largeValue(event));
    }

    /**
     * Passes all events with this correlation_id to the sink, from all rooms of the shard, in the order in which they
     * were appended. It returns at most {@code limit} events, and checks at most a few times as many.
     *
     * @param after the position to continue from: 0, or the result of the last call
     * @return the position for the next call, or -1 if there are no more events now
     * @throws io.synap.protocol.tiering.HistoryFileCacheMissException if fields must be loaded before the first event can be passed
     */
    public long findByCorrelationId(long id, int length, long after, int limit, RoomEventSink sink) {
        return correlationIndex.find(
                StreamEventFieldFormat.CORRELATION_ID, id, length, after, limit, historyFiles, sink);
    }

    /** Like {@link #findByCorrelationId}, for events with this causation_id. */
    public long findByCausationId(long id, int length, long after, int limit, RoomEventSink sink) {
        return correlationIndex.find(StreamEventFieldFormat.CAUSATION_ID, id, length, after, limit, historyFiles, sink);
    }

    @Override
    public void execute(long operation, long sequence, long now, OperationOutcome outcome, OperationResultSink sink) {
        beginOperation(now);
        switch (EncodedOperation.type(operation)) {
            case OperationType.ROOM_CONFIGURE -> roomExecutor.configure(operation, sequence, now, outcome);
            case OperationType.ROOM_DELETE, OperationType.ROOM_EXPIRED -> roomExecutor.deleteRoom(operation, outcome);
            case OperationType.ROOM_EXPIRE -> setOrClearTtl(operation, outcome);
            case OperationType.ROOM_MOVE -> renameRoom(operation, outcome);
            // This marker changes no data. It is only recorded in the log.
            case OperationType.ROOM_LEFT -> outcome.markApplied(0);
            case OperationType.ROOM_LOAD, OperationType.ROOM_LOAD_PART -> copier.load(operation, sequence, outcome);
            case OperationType.ROOM_APPEND -> roomExecutor.append(operation, sequence, now, outcome, sink);
            case OperationType.ROOM_TRIM -> roomExecutor.trim(operation, outcome);
            case OperationType.ROOM_REMOVE -> roomExecutor.removeEventsById(operation, outcome);
            case OperationType.ROOM_SET_ID -> roomExecutor.setLastId(operation, outcome);
            case OperationType.ROOM_SEAL, OperationType.ROOM_RESEAL -> sealExecutor.execute(operation, outcome);
            default -> groups.execute(operation, sequence, now, outcome, sink);
        }
    }

    private void beginOperation(long now) {
        historyFiles.now = now;
        if (journal.isOpen() && journalSerial != journal.serial()) {
            journalSerial = journal.serial();
            long usedBytesBefore = usedBytes.getPlain();
            journal.add(() -> usedBytes.setOpaque(usedBytesBefore));
        }
    }

    /** Saves a room for the open images and the undo journal. It must precede each change of the room or its events. */
    void beforeChange(StreamRoom room) {
        chunks.units.beforeChange(room);
        saveForRollback(room);
    }

    /** Like {@link #beforeChange}, for a change of fields that images do not contain. */
    void saveForRollback(StreamRoom room) {
        if (journal.isOpen() && room.journalSerial != journal.serial()) {
            room.journalSerial = journal.serial();
            journal.add(new RoomBeforeImage(room), RoomBeforeImage.BYTES);
        }
    }

    /** Sets or clears a room's TTL. */
    private void setOrClearTtl(long operation, OperationOutcome outcome) {
        StreamRoom room = find(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
        if (room == null) {
            outcome.markRejected(ErrorCode.ROOM_NOT_FOUND, 0);
            return;
        }
        beforeChange(room);
        roomIndex.expireAt(room, EncodedOperation.deadline(operation));
        outcome.markApplied(room.epoch);
        outcome.setNumber(1);
    }

    /**
     * Renames a room, possibly from another database. The operation's key is the target name, and its body holds the
     * source database and name. Waiting clients are woken under both names.
     */
    private void renameRoom(long operation, OperationOutcome outcome) {
        byte[] name = RawMemory.toArray(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
        StreamRoom room = roomIndex.of(body.wrap(operation).getByte()).rooms.find(body.getByteArray());
        if (room == null || roomIndex.of(selectedDatabase).rooms.find(name) != null) {
            outcome.markRejected(room == null ? ErrorCode.ROOM_NOT_FOUND : ErrorCode.ROOM_EXISTS, 0);
            return;
        }
        move(room, selectedDatabase, name);
        outcome.markApplied(room.epoch);
    }

    private void move(StreamRoom room, int database, byte[] name) {
        if (journal.isOpen()) {
            int oldDatabase = room.database();
            byte[] oldName = room.name();
            journal.add(() -> move(room, oldDatabase, oldName));
        }
        notifyReady(room);
        addUsedBytes(name.length - room.name().length);
        roomIndex.move(room, database, name);
        notifyReady(room);
    }

    /** Executes the part of {@link OperationType#SWAP_DATABASES} for rooms. */
    public void swapDatabases(long operation) {
        List<Bytes> excludedNames = new ArrayList<>();
        for (body.wrap(operation); body.hasMore(); ) {
            excludedNames.add(Bytes.of(RawMemory.toArray(body.nextShortBytesAddress(), body.lastBytesLength())));
        }
        int first = EncodedOperation.database(operation);
        int second = (int) EncodedOperation.argument(operation);
        roomIndex.swap(first, second, excludedNames);
        if (journal.isOpen()) {
            journal.add(() -> roomIndex.swap(first, second, excludedNames));
        }
    }

    @Override
    public long growth(long operation, long now) {
        return switch (EncodedOperation.type(operation)) {
            case OperationType.ROOM_APPEND -> roomExecutor.estimateAppendGrowth(operation, now);
            case OperationType.ROOM_CONFIGURE ->
                find(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation)) == null
                        ? StreamRoom.OVERHEAD_BYTES + (long) EncodedOperation.keyLength(operation)
                        : 0;
            case OperationType.ROOM_SEAL, OperationType.ROOM_RESEAL -> 0;
            default -> groups.growth(operation);
        };
    }

    /** The size of the event that an append of a single event would replace by compaction; 0 if there is none. */
    public long replacedBytes(StreamRoom room, long appendOperation, long now) {
        CompactionKeyIndex keys = room.compactionIndex;
        StreamEventFieldCursor fields = roomExecutor.singleEventFields(appendOperation, now);
        // With -1, the lookup excludes no offset.
        long offset = keys != null && fields != null && fields.seek(StreamEventFieldFormat.KEY)
                ? keys.find(room, fields, -1)
                : -1;
        return offset < 0 ? 0 : StoredStreamEvent.bytes(room.event(offset));
    }

    /** Why the events of an append would be rejected, for example for their ids; null if they would not. Changes nothing. */
    public @Nullable ErrorCode validateAppend(long appendOperation, long now) {
        return roomExecutor.validateAppend(appendOperation, now);
    }

    /** Whether an append has a single event, and that lacks the field with this code. */
    public boolean isSingleEventWithoutField(long appendOperation, int code, long now) {
        StreamEventFieldCursor fields = roomExecutor.singleEventFields(appendOperation, now);
        return fields != null && !fields.seek(code);
    }

    /**
     * Makes all rooms and groups skip the offsets, ids and delivery numbers that writes lost in a crash may have used.
     */
    @Override
    public void skipPossiblyLostIds() {
        for (StreamRoom room : roomIndex.all()) {
            beforeChange(room);
            room.skipPending = true;
            RoomConsumerGroups roomGroups = room.groups;
            if (roomGroups != null) {
                roomGroups.all().forEach(group -> groups.skipDeliveryNumbers(group, incarnation));
            }
        }
    }

    @Override
    public long nextDeadline() {
        return Math.min(retention.nextDeadline(), groups.nextDeadline());
    }

    @Override
    public long fireDueTimers(long limit, long sequence, long now) {
        beginOperation(now);
        long processed = retention.trimExpiredEvents(limit, now);
        return processed + groups.fireDueTimers(limit - processed, now);
    }

    /** Takes at most this many steps of pending compactions, and returns how many. Only the shard calls it. */
    public long advanceCompactions(long stepsMax, long now) {
        beginOperation(now);
        return retention.advanceCompactions(stepsMax);
    }

    /**
     * Must be called when the events that a room's groups protect have changed: removes events that were only kept for
     * the groups, and updates the room's deadline.
     */
    void reapplyRetention(StreamRoom room) {
        if (retention.enforceSizeLimits(room) > 0) {
            historyFiles.candidates.onRoomChanged(room);
        }
        retention.rescheduleAgeTrim(room);
        chunks.freeDropped();
    }

    RetainedDeadLetterEvents newRetainedEvents(StreamRoom room) {
        return new RetainedDeadLetterEvents(room, chunks, this::addUsedBytes);
    }

    StreamRoom roomByNumber(long number) {
        StreamRoom room = roomIndex.numbers.get(number);
        if (room == null) {
            throw new IllegalStateException("no room has the number " + number);
        }
        return room;
    }

    /** Creates the room of an operation, like an append to a missing room. */
    StreamRoom createRoom(long operation, long sequence, long now) {
        return roomExecutor.create(operation, sequence, now);
    }

    /** Adds a room. The caller must set its epoch, the sequence number of the operation that created it. */
    StreamRoom addRoom(int database, byte[] name) {
        int number = roomIndex.numbers.allocate();
        StreamRoom room = new StreamRoom(this, roomIndex.getOrCreate(database), name, number);
        register(room);
        if (journal.isOpen()) {
            journal.add(() -> removeRoom(room));
        }
        return room;
    }

    private void register(StreamRoom room) {
        roomIndex.numbers.put(room.number, room);
        roomIndex.add(room);
        chunks.units.add(room);
        roomCount.setOpaque(roomCount.getPlain() + 1);
        addUsedBytes(StreamRoom.OVERHEAD_BYTES + room.name().length);
    }

    /** Removes a room with its events. */
    void removeRoom(StreamRoom room) {
        beforeChange(room);
        retention.scheduleAgeTrim(room, Long.MAX_VALUE);
        chunks.units.remove(room);
        groups.onRoomRemoved(room);
        roomIndex.remove(room);
        while (room.historyFiles != null) {
            historyFiles.remove(room, room.historyFiles.get(0));
        }
        while (room.chunkCount() > 0) {
            dropChunk(room, room.chunkCount() - 1);
        }
        historyFiles.candidates.remove(room);
        retention.compactor.setPending(room, false);
        roomIndex.numbers.remove(room.number);
        roomCount.setOpaque(roomCount.getPlain() - 1);
        addUsedBytes(-StreamRoom.OVERHEAD_BYTES - room.name().length);
        // Clients that wait for one of its groups must learn that it was removed.
        notifyReady(room);
        if (journal.isOpen()) {
            journal.add(() -> reinstate(room));
        }
    }

    /** Undoes the removal of a room. Free numbers are reused in reverse order, so the room gets its own number again. */
    private void reinstate(StreamRoom room) {
        if (roomIndex.numbers.allocate() != room.number) {
            throw new IllegalStateException("the number of a restored room is in use");
        }
        register(room);
    }

    StreamEventChunk openChunk(StreamRoom room, long offset, long idMillis, int length) {
        addUsedBytes(StreamEventChunk.OVERHEAD_BYTES);
        return chunks.open(room, offset, idMillis, length);
    }

    /** Removes a chunk with all its events from a room. */
    void dropChunk(StreamRoom room, int chunkIndex) {
        StreamEventChunk chunk = room.chunk(chunkIndex);
        if (chunk.historyFile != null) {
            historyFiles.removeEvents(chunk, 0, chunk.count());
            return;
        }
        room.removeChunk(chunkIndex);
        if (journal.isOpen()) {
            journal.add(() -> room.insertChunk(chunkIndex, chunk));
        }
        room.length -= chunk.count();
        room.bytes -= chunk.bytes;
        addUsedBytes(-chunk.usedBytes());
        chunks.drop(chunk);
    }

    /** Removes this many events from the start of a room's first chunk, which must have more events than that. */
    void removeOldestEvents(StreamRoom room, int count) {
        StreamEventChunk chunk = room.chunk(0);
        if (chunk.historyFile != null) {
            historyFiles.removeEvents(chunk, 0, count);
            return;
        }
        chunks.units.beforeChange(chunk);
        for (int i = 0; i < count; i++) {
            removeEvent(room, chunk, 0);
        }
    }

    /** Removes one event, and updates the room's highest deleted id (max-deleted-entry-id in Redis). */
    void deleteEvent(StreamRoom room, long offset) {
        beforeChange(room);
        long event = room.event(offset);
        long idMillis = StoredStreamEvent.idMillis(event);
        long idNumber = StoredStreamEvent.idNumber(event);
        if (EventId.compare(idMillis, idNumber, room.maxDeletedIdMillis, room.maxDeletedIdNumber) > 0) {
            room.maxDeletedIdMillis = idMillis;
            room.maxDeletedIdNumber = idNumber;
        }
        removeAt(room, room.chunkIndex(offset), offset);
    }

    /** Removes one event. */
    void removeAt(StreamRoom room, int chunkIndex, long offset) {
        StreamEventChunk chunk = room.chunk(chunkIndex);
        if (chunk.historyFile != null) {
            historyFiles.removeEvents(chunk, chunk.ceilingIndex(offset), 1);
        } else if (chunk.count() == 1) {
            dropChunk(room, chunkIndex);
        } else {
            chunks.units.beforeChange(chunk);
            removeEvent(room, chunk, chunk.ceilingIndex(offset));
        }
    }

    private void removeEvent(StreamRoom room, StreamEventChunk chunk, int index) {
        long bytes = StoredStreamEvent.bytes(chunk.event(index));
        long usedBytesBefore = chunk.usedBytes();
        chunks.removeEvent(chunk, index);
        room.length--;
        room.bytes -= bytes;
        addUsedBytes(chunk.usedBytes() - usedBytesBefore);
    }

    /** Counts an added event with its size; {@code used} includes its items in indexes. */
    void onEventAdded(StreamRoom room, long bytes, long used) {
        room.length++;
        room.bytes += bytes;
        addUsedBytes(used);
    }

    /** Switches compaction on for future events, or off. */
    void setCompacted(StreamRoom room, boolean isEnabled) {
        CompactionKeyIndex oldIndex = room.compactionIndex;
        if (journal.isOpen()) {
            journal.add(new ReplacedKeyIndex(room), oldIndex == null ? 0 : (long) Integer.BYTES * room.chunkCount());
        } else if (oldIndex != null) {
            retiredKeyIndexes.add(oldIndex);
        }
        if (oldIndex != null) {
            for (int chunkIndex = room.sealedChunks; chunkIndex < room.chunkCount(); chunkIndex++) {
                StreamEventChunk chunk = room.chunk(chunkIndex);
                addUsedBytes(-chunk.usedBytes());
                chunk.keyItems = 0;
                addUsedBytes(chunk.usedBytes());
            }
        }
        room.compactionIndex = isEnabled ? newKeyIndex() : null;
        room.compactedFrom = isEnabled ? room.nextOffset : 0;
        retention.compactor.setPending(room, false);
    }

    CompactionKeyIndex newKeyIndex() {
        return new CompactionKeyIndex(nodes, hashSeed);
    }

    /**
     * Wakes the clients that wait for this room. A notification names no database, so all waiting clients of the shard are
     * woken if a timer or a move has changed a room outside the selected database.
     */
    void notifyReady(StreamRoom room) {
        if (room.database() == selectedDatabase) {
            readinessListener.ready(Kind.ROOM, room.name());
        } else {
            readinessListener.ready(Kind.DATABASES, NO_NAME);
        }
    }

    void addUsedBytes(long bytes) {
        usedBytes.setOpaque(usedBytes.getPlain() + bytes);
    }

    @Override
    public void restore(long item, int length) {
        imageLoader.restoreItem(item);
    }

    @Override
    public void restoreEnd() {
        imageLoader.finishRestore();
    }

    @Override
    public long usedBytes() {
        return usedBytes.getOpaque();
    }

    @Override
    public boolean reclaimMemory() {
        CompactionKeyIndex keys = retiredKeyIndexes.peek();
        if (keys != null && !keys.freeSlice()) {
            retiredKeyIndexes.remove();
        }
        boolean more = groups.reclaimMemory();
        more |= historyFiles.reclaimMemory();
        return chunks.reclaimMemory() || more || !retiredKeyIndexes.isEmpty();
    }

    @Override
    public long digest(ShardDigestRange range) {
        long digest = 0;
        for (StreamRoom room : roomIndex.all()) {
            digest = KeyHash.mix(digest, RoomDigest.of(room, cursor, range));
        }
        return KeyHash.mix(digest, groups.digest(range));
    }

    @Override
    public void reset() {
        roomIndex.clear();
        correlationIndex.reset();
        retention.reset();
        retiredKeyIndexes.clear();
        groups.reset();
        historyFiles.reset();
        chunks.reset(nodes);
        usedBytes.setOpaque(0);
        roomCount.setOpaque(0);
    }

    /** The physical bytes of blocks and nodes. */
    long slabBytes() {
        return chunks.slabBytes() + nodes.pageBytes() + groups.slabBytes();
    }

    /** The compaction index of a room before a transaction replaced it, with its number of items for each chunk. */
    private final class ReplacedKeyIndex implements UndoJournal.Entry {
        private final StreamRoom room;
        private final @Nullable CompactionKeyIndex keys;
        private final int[] keyItems;

        ReplacedKeyIndex(StreamRoom room) {
            this.room = room;
            this.keys = room.compactionIndex;
            this.keyItems = new int[keys == null ? 0 : room.chunkCount() - room.sealedChunks];
            Arrays.setAll(keyItems, index -> room.chunk(room.sealedChunks + index).keyItems);
        }

        @Override
        public void rollBack() {
            room.compactionIndex = keys;
            for (int index = 0; index < keyItems.length; index++) {
                room.chunk(room.sealedChunks + index).keyItems = keyItems[index];
            }
        }

        @Override
        public void commit() {
            if (keys != null) {
                retiredKeyIndexes.add(keys);
            }
        }
    }
}
