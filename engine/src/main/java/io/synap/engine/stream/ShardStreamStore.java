package io.synap.engine.stream;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.HandleTable;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.StreamEventFieldFormat;
import io.synap.protocol.state.ShardDigestRange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The rooms of a shard. Confined to its shard's lock, except {@link #usedBytes} and {@link #roomCount}.
 *
 * <p>The state consists of the rooms and their chunks. The other indexes can be rebuilt from it: causes, the keys of
 * compacted rooms, deadlines.
 */
public final class ShardStreamStore implements DataTypeStore {
    private final Readiness readiness;
    private final long hashSeed;
    private final ShardRoomIndex tables;
    /** The database in which rooms are found and listed. */
    private int shown;

    /** The nodes of all indexes that can be rebuilt. */
    private final SlabAllocator nodes;

    private final EventCorrelationIndex causes;
    final LargeValueAllocator larges;
    private final StreamChunkAllocator chunks;
    private final RoomRetentionEnforcer retention;
    private final RoomOperationExecutor writer;
    private final ConsumerGroupStore groups;
    private final RoomImageLoader restore;
    private final RoomCopier copies;
    final ShardRunTable runs;
    private final RoomSealExecutor seals;
    private final ShardHistory history;
    private final ArrayDeque<CompactionKeyIndex> freedKeys = new ArrayDeque<>();
    /** Changed only under the lock. */
    private final AtomicLong usedBytes = new AtomicLong();

    private final AtomicLong roomCount = new AtomicLong();
    private final OperationBodyReader body = new OperationBodyReader();
    private final StreamEventFieldCursor cursor = new StreamEventFieldCursor();

    /** @param time the time of the shard's last operation */
    public ShardStreamStore(Parts parts, LongSupplier time) {
        this.readiness = parts.readiness();
        this.hashSeed = parts.hashSeed();
        this.tables = new ShardRoomIndex(hashSeed, parts.units());
        this.nodes = new SlabAllocator(parts.pool());
        HandleTable<StreamEventChunk> chunkNumbers = new HandleTable<>();
        this.causes = new EventCorrelationIndex(nodes, hashSeed, chunkNumbers);
        this.chunks = new StreamChunkAllocator(parts.pool(), parts.units(), chunkNumbers, causes);
        this.larges = chunks.larges;
        this.runs = new ShardRunTable(this, chunks, parts.pool());
        this.seals = new RoomSealExecutor(this, chunks, runs);
        this.history = new ShardHistory(this, runs, time);
        this.retention = new RoomRetentionEnforcer(this, chunks, nodes);
        this.writer = new RoomOperationExecutor(this, chunks, retention, causes);
        this.groups = new ConsumerGroupStore(parts, this, this::use);
        this.restore = new RoomImageLoader(this, chunks, groups, retention, causes);
        this.copies = new RoomCopier(this, restore, groups);
    }

    /** Selects the database in which rooms are found and listed. Only the shard calls it. */
    public void selectDatabase(int database) {
        shown = database;
    }

    public ShardRoomIndex tables() {
        return tables;
    }

    /** The sealed events. */
    public ShardHistory history() {
        return history;
    }

    CopyOnWriteUnitRegistry units() {
        return chunks.units;
    }

    /** The room with this name, even if it is expired; null if there is none. */
    public @Nullable StreamRoom find(long name, int length) {
        RoomTable table = tables.of(shown);
        return table.count() == 0 ? null : table.rooms.find(name, length);
    }

    /** The room with this name; null if there is none, or if it is expired at this time. */
    public @Nullable StreamRoom find(long name, int length, long now) {
        StreamRoom room = find(name, length);
        return room == null || room.isExpired(now) ? null : room;
    }

    /** All rooms, in the unsigned order of their names. */
    public Iterable<StreamRoom> all() {
        return tables.of(shown).all();
    }

    /** The rooms whose names follow this one, in the unsigned order of their names; all rooms for null. */
    public Iterable<StreamRoom> after(byte @Nullable [] name) {
        return tables.of(shown).rooms.after(name);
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
    public boolean throttle(long operation, long period) {
        return groups.throttle(operation, period);
    }

    /** The number of shared groups. From any thread. */
    public int groupCount() {
        return groups.count();
    }

    /** The number of the last delivery of a deleted shared group; 0 if none is remembered. */
    public long lastDeliveryOfDeleted(byte[] room, byte[] group) {
        return groups.deleted.lastDelivery(room, group);
    }

    /**
     * Keeps the fields of a large event readable after the lock is released; positions are those of
     * {@link StreamEventFieldCursor}.
     */
    public LargeValueHandle retainLarge(long event) {
        if (!StoredStreamEvent.isLarge(event)) {
            throw new IllegalArgumentException("the event is not large");
        }
        return new LargeValueHandle(larges, StoredStreamEvent.pieces(event));
    }

    /**
     * Passes all events with this correlation_id to the sink, from all rooms of the shard, in the order in which they
     * were appended. It returns at most {@code most} events, and checks at most a few times as many.
     *
     * @param after the position to continue from: 0, or the result of the last call
     * @return the position for the next call, or -1 if there are no more events now
     * @throws io.synap.protocol.tiering.RunCacheMissException if fields must be loaded before the first event can be passed
     */
    public long correlated(long id, int length, long after, int most, RoomEventSink sink) {
        return causes.find(StreamEventFieldFormat.CORRELATION_ID, id, length, after, most, runs, sink);
    }

    /** Like {@link #correlated}, for events with this causation_id. */
    public long caused(long id, int length, long after, int most, RoomEventSink sink) {
        return causes.find(StreamEventFieldFormat.CAUSATION_ID, id, length, after, most, runs, sink);
    }

    @Override
    public void execute(long operation, long sequence, long now, OperationOutcome outcome, OperationResultSink sink) {
        runs.now = now;
        switch (EncodedOperation.type(operation)) {
            case OperationType.ROOM_CONFIGURE -> writer.configure(operation, sequence, now, outcome);
            case OperationType.ROOM_DELETE, OperationType.ROOM_EXPIRED -> writer.delete(operation, outcome);
            case OperationType.ROOM_EXPIRE -> expire(operation, outcome);
            case OperationType.ROOM_MOVE -> move(operation, outcome);
            case OperationType.ROOM_LEFT -> outcome.applied(0);
            case OperationType.ROOM_LOAD, OperationType.ROOM_LOAD_PART -> copies.load(operation, sequence, outcome);
            case OperationType.ROOM_APPEND -> writer.append(operation, sequence, now, outcome, sink);
            case OperationType.ROOM_TRIM -> writer.trim(operation, outcome);
            case OperationType.ROOM_REMOVE -> writer.remove(operation, outcome);
            case OperationType.ROOM_SET_ID -> writer.setId(operation, outcome);
            case OperationType.ROOM_SEAL, OperationType.ROOM_RESEAL -> seals.execute(operation, outcome);
            default -> groups.execute(operation, sequence, now, outcome, sink);
        }
    }

    private void expire(long operation, OperationOutcome outcome) {
        StreamRoom room = find(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
        if (room == null) {
            outcome.rejected(ErrorCode.ROOM_NOT_FOUND, 0);
            return;
        }
        units().beforeChange(room);
        tables.expireAt(room, EncodedOperation.deadline(operation));
        outcome.applied(room.epoch);
        outcome.number(1);
    }

    private void move(long operation, OperationOutcome outcome) {
        byte[] name = RawMemory.toArray(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
        StreamRoom room = tables.of(body.of(operation).getByte()).rooms.find(body.array());
        if (room == null || tables.of(shown).rooms.find(name) != null) {
            outcome.rejected(room == null ? ErrorCode.ROOM_NOT_FOUND : ErrorCode.ROOM_EXISTS, 0);
            return;
        }
        ready(room);
        use(name.length - room.name().length);
        tables.move(room, shown, name);
        ready(room);
        outcome.applied(room.epoch);
    }

    /** Executes the part of {@link OperationType#SWAP_DATABASES} for rooms. */
    public void swap(long operation) {
        List<Bytes> staying = new ArrayList<>();
        for (body.of(operation); body.hasMore(); ) {
            staying.add(Bytes.of(RawMemory.toArray(body.shortBytes(), body.bytesLength())));
        }
        tables.swap(EncodedOperation.database(operation), (int) EncodedOperation.argument(operation), staying);
    }

    @Override
    public long growth(long operation, long now) {
        return switch (EncodedOperation.type(operation)) {
            case OperationType.ROOM_APPEND -> writer.growth(operation, now);
            case OperationType.ROOM_CONFIGURE ->
                find(EncodedOperation.key(operation), EncodedOperation.keyLength(operation)) == null
                        ? StreamRoom.OVERHEAD_BYTES + (long) EncodedOperation.keyLength(operation)
                        : 0;
            case OperationType.ROOM_SEAL, OperationType.ROOM_RESEAL -> 0;
            default -> groups.growth(operation);
        };
    }

    /** The size of the event that an append of a single event would replace by compaction; 0 if there is none. */
    public long replacedBytes(StreamRoom room, long append, long now) {
        CompactionKeyIndex keys = room.keys;
        StreamEventFieldCursor fields = writer.singleEvent(append, now);
        long offset = keys != null && fields != null && fields.seek(StreamEventFieldFormat.KEY)
                ? keys.find(room, fields, -1)
                : -1;
        return offset < 0 ? 0 : StoredStreamEvent.bytes(room.event(offset));
    }

    /** Why the events of an append would be rejected, for example for their ids; null if they would not. Changes nothing. */
    public @Nullable ErrorCode rejection(long append, long now) {
        return writer.rejection(append, now);
    }

    /** Whether an append has a single event, and that lacks the field with this code. */
    public boolean lacksField(long append, int code, long now) {
        StreamEventFieldCursor fields = writer.singleEvent(append, now);
        return fields != null && !fields.seek(code);
    }

    @Override
    public void skip() {
        for (StreamRoom room : tables.all()) {
            chunks.units.beforeChange(room);
            room.skips = true;
            RoomConsumerGroups present = room.groups;
            if (present != null) {
                present.all().forEach(groups::skip);
            }
        }
    }

    @Override
    public long nextDeadline() {
        return Math.min(retention.nextDeadline(), groups.nextDeadline());
    }

    @Override
    public long advance(long most, long sequence, long now) {
        runs.now = now;
        long done = retention.advance(most, now);
        return done + groups.advance(most - done, now);
    }

    /**
     * Must be called when the events that a room's groups protect have changed: removes events that were only kept for
     * the groups, and updates the room's deadline.
     */
    void protectionChanged(StreamRoom room) {
        var _ = retention.retain(room);
        retention.schedule(room);
        chunks.freeDropped();
    }

    RetainedDeadLetterEvents newKeptEvents(StreamRoom room) {
        return new RetainedDeadLetterEvents(room, chunks, this::use);
    }

    StreamRoom roomByNumber(long number) {
        StreamRoom room = tables.numbers.get(number);
        if (room == null) {
            throw new IllegalStateException("no room has the number " + number);
        }
        return room;
    }

    /** Creates the room of an operation, like an append to a missing room. */
    StreamRoom createRoom(long operation, long sequence, long now) {
        return writer.create(operation, sequence, now);
    }

    /** Adds a room; the caller must set its epoch. */
    StreamRoom addRoom(int database, byte[] name) {
        int number = tables.numbers.next();
        StreamRoom room = new StreamRoom(this, tables.make(database), name, number);
        tables.numbers.put(number, room);
        tables.add(room);
        chunks.units.add(room);
        roomCount.setOpaque(roomCount.getPlain() + 1);
        use(StreamRoom.OVERHEAD_BYTES + name.length);
        return room;
    }

    /** Removes a room with its events. */
    void removeRoom(StreamRoom room) {
        chunks.units.beforeChange(room);
        chunks.units.remove(room);
        groups.roomRemoved(room);
        tables.remove(room);
        while (room.runs != null) {
            runs.remove(room, room.runs.get(0));
        }
        while (room.chunkCount() > 0) {
            dropChunk(room, room.chunkCount() - 1);
        }
        runs.candidates.remove(room);
        tables.numbers.remove(room.number);
        roomCount.setOpaque(roomCount.getPlain() - 1);
        use(-StreamRoom.OVERHEAD_BYTES - room.name().length);
    }

    StreamEventChunk openChunk(StreamRoom room, long offset, long millis, int length) {
        use(StreamEventChunk.OVERHEAD_BYTES);
        return chunks.open(room, offset, millis, length);
    }

    /** Removes a chunk with all its events from a room. */
    void dropChunk(StreamRoom room, int at) {
        StreamEventChunk chunk = room.chunk(at);
        if (chunk.run != null) {
            runs.removeEvents(chunk, 0, chunk.count());
            return;
        }
        room.removeChunk(at);
        room.length -= chunk.count();
        room.bytes -= chunk.bytes;
        use(-chunk.usedBytes());
        chunks.drop(chunk);
    }

    /** Removes this many events from the start of a room's first chunk, which has more. */
    void removeFirst(StreamRoom room, int count) {
        StreamEventChunk chunk = room.chunk(0);
        if (chunk.run != null) {
            runs.removeEvents(chunk, 0, count);
            return;
        }
        chunks.units.beforeChange(chunk);
        for (int i = 0; i < count; i++) {
            take(room, chunk, 0);
        }
    }

    /** Removes one event. */
    void removeAt(StreamRoom room, int at, long offset) {
        StreamEventChunk chunk = room.chunk(at);
        if (chunk.run != null) {
            runs.removeEvents(chunk, chunk.ceiling(offset), 1);
        } else if (chunk.count() == 1) {
            dropChunk(room, at);
        } else {
            chunks.units.beforeChange(chunk);
            take(room, chunk, chunk.ceiling(offset));
        }
    }

    private void take(StreamRoom room, StreamEventChunk chunk, int place) {
        long event = chunk.event(place);
        long bytes = StoredStreamEvent.bytes(event);
        long before = chunk.usedBytes();
        chunks.forget(chunk, event, room.keys);
        chunk.remove(chunks.slab(), place);
        room.length--;
        room.bytes -= bytes;
        use(chunk.usedBytes() - before);
    }

    /** Counts an added event with its size; {@code used} includes its items in indexes. */
    void added(StreamRoom room, long bytes, long used) {
        room.length++;
        room.bytes += bytes;
        use(used);
    }

    /** Switches compaction on for future events, or off. */
    void compact(StreamRoom room, boolean on) {
        CompactionKeyIndex before = room.keys;
        if (before != null) {
            freedKeys.add(before);
            for (int at = room.sealedChunks; at < room.chunkCount(); at++) {
                StreamEventChunk chunk = room.chunk(at);
                use(-chunk.usedBytes());
                chunk.keyed = 0;
                use(chunk.usedBytes());
            }
        }
        room.keys = on ? newKeyIndex() : null;
        room.compactedFrom = on ? room.nextOffset : 0;
    }

    CompactionKeyIndex newKeyIndex() {
        return new CompactionKeyIndex(nodes, hashSeed);
    }

    void ready(StreamRoom room) {
        readiness.ready(Kind.ROOM, room.name());
    }

    void use(long bytes) {
        usedBytes.setOpaque(usedBytes.getPlain() + bytes);
    }

    @Override
    public void restore(long item, int length) {
        restore.item(item);
    }

    @Override
    public void restoreEnd() {
        restore.end();
    }

    @Override
    public long usedBytes() {
        return usedBytes.getOpaque();
    }

    @Override
    public boolean reclaimMemory() {
        CompactionKeyIndex keys = freedKeys.peek();
        if (keys != null && !keys.freeSome()) {
            freedKeys.remove();
        }
        boolean more = groups.reclaimMemory();
        more |= runs.reclaimMemory();
        return chunks.reclaimMemory() || more || !freedKeys.isEmpty();
    }

    @Override
    public long digest(ShardDigestRange sample) {
        long digest = 0;
        for (StreamRoom room : tables.all()) {
            digest = KeyHash.mix(digest, RoomDigest.of(room, cursor, sample));
        }
        return KeyHash.mix(digest, groups.digest(sample));
    }

    @Override
    public void reset() {
        tables.clear();
        causes.forget();
        retention.forget();
        freedKeys.clear();
        groups.reset();
        runs.reset();
        chunks.reset(nodes);
        usedBytes.setOpaque(0);
        roomCount.setOpaque(0);
    }

    /** The physical bytes of blocks and nodes. */
    long slabBytes() {
        return chunks.slabBytes() + nodes.pageBytes() + groups.slabBytes();
    }
}
