package io.synap.server.data.dump;

import io.synap.engine.Shard;
import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.GroupConsumer;
import io.synap.engine.stream.PendingStreamEntry;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.ValueType;
import io.synap.protocol.rdb.DumpPayloadWriter;
import io.synap.protocol.rdb.RdbValueElement;
import io.synap.protocol.rdb.RdbValueElement.StreamId;
import io.synap.server.core.limit.HeapReservation;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.ResumableCommand;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Executes one DUMP: serializes a key in Redis's RDB format. A collection is read in time slices from a snapshot. A
 * string or a room (a stream) is read at once under the shard lock. Confined to one event loop.
 */
public final class KeyDumpSerializer implements ResumableCommand {

    /** The heap bytes per payload byte: two for a buffer that doubles, and one for the result. */
    private static final int HEAP_FACTOR = 3;

    /** The heap is reserved in chunks of this size. The first chunk is not counted. */
    private static final long CHUNK_BYTES = 256 * 1024;

    /** The estimated heap bytes of one pending entry while its consumer group is serialized. */
    private static final int PENDING_BYTES = 48;

    private static final byte[] NO_CONSUMER = {};

    private DumpPayloadWriter writer = new DumpPayloadWriter(false);

    /** The cursor on the collection's snapshot; null before the first step, and for a string or a room. */
    private @Nullable CollectionCursor items;

    private final HeapReservation heap = new HeapReservation();

    /** Runs one time slice, and returns true once the reply is written. */
    @Override
    public boolean step(RespCommandContext request) {
        ShardAccessor accessor = request.access();
        if (items == null && !start(request)) {
            request.reply().nullBulk();
            return true;
        }
        if (items != null && addChunk(accessor, items)) {
            return false;
        }
        request.reply().bulk(writer.finish());
        return true;
    }

    /**
     * Serializes a string or a room completely, or takes the snapshot of a collection. Returns false if the key does
     * not exist.
     */
    private boolean start(RespCommandContext request) {
        ShardAccessor accessor = request.access();
        long key = request.checkedKeyAddress(1);
        Shard shard = accessor.open(key, request.length(1));
        try {
            long entry = shard.find(key, request.length(1), accessor.now());
            StreamRoom room = entry != 0 ? null : accessor.rooms().findVisibleRoom(shard, key, request.length(1));
            if (room != null) {
                accessor.rooms().requireRoomPermission(Permission.READ, room.database(), room.name());
                addRoom(accessor, room);
            } else if (entry == 0) {
                request.recordMiss();
                accessor.notifyKeyMiss(key, request.length(1));
                return false;
            } else if (KeyValueEntry.isString(entry)) {
                int length = KeyValueEntry.valueLength(entry);
                reserveHeap(length);
                writer.add(new RdbValueElement.Text(
                        copy(accessor, length, target -> KeyValueEntry.copyValue(entry, 0, length, target))));
            } else {
                // TIMED marks a hash with field TTLs, which has its own RDB encoding.
                writer = new DumpPayloadWriter(KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.HAS_FIELD_TTLS));
                items = new CollectionCursor()
                        .open(shard, entry, accessor.now())
                        .retain();
                return items.seek(0);
            }
            return true;
        } finally {
            accessor.close();
        }
    }

    /** Returns the bytes that {@code copier} writes to the native address that it receives. */
    private static byte[] copy(ShardAccessor accessor, int length, LongConsumer copier) {
        long target = accessor.scratch(length);
        copier.accept(target);
        return RawMemory.toArray(target, length);
    }

    /** Serializes the next items of a collection, and returns whether items remain. */
    private boolean addChunk(ShardAccessor accessor, CollectionCursor cursor) {
        long end = writer.size() + CHUNK_BYTES;
        for (int i = 0; i < ResumableCommand.ITEMS_PER_STEP && writer.size() < end; i++) {
            reserveHeap((long) cursor.memberLength() + (cursor.type() == ValueType.HASH ? cursor.valueLength() : 0));
            writer.add(currentElement(cursor, accessor::toWall));
            if (!cursor.next()) {
                return false;
            }
        }
        return true;
    }

    /**
     * Copies the item at a collection's cursor.
     *
     * @param toWall converts a field's deadline to epoch milliseconds
     */
    public static RdbValueElement currentElement(CollectionCursor cursor, LongUnaryOperator toWall) {
        byte[] member = RawMemory.toArray(cursor.member(), cursor.memberLength());
        return switch (cursor.type()) {
            case LIST -> new RdbValueElement.Element(member);
            case SET -> new RdbValueElement.Member(member);
            case SORTED_SET -> new RdbValueElement.Scored(member, cursor.score());
            case HASH ->
                new RdbValueElement.Field(
                        member,
                        RawMemory.toArray(cursor.value(), cursor.valueLength()),
                        toWall.applyAsLong(cursor.deadline()));
            case STRING -> throw new IllegalStateException("a string is no collection");
        };
    }

    private void addRoom(ShardAccessor accessor, StreamRoom room) {
        reserveHeap(room.bytes());
        StreamEventFieldCursor cursor = new StreamEventFieldCursor();
        if (room.length() > 0) {
            long last = StoredStreamEvent.offset(room.lastEvent());
            accessor.historyReader()
                    .readAll(
                            room,
                            /* backwards= */ false,
                            room.firstOffset(),
                            last,
                            Integer.MAX_VALUE,
                            event -> {
                                reserveHeap(StoredStreamEvent.fieldsLength(event));
                                List<byte[]> fields = new ArrayList<>();
                                for (cursor.of(event); cursor.next(); ) {
                                    int length = cursor.valueLength();
                                    fields.add(copy(accessor, cursor.nameLength(), cursor::copyName));
                                    fields.add(copy(accessor, length, target -> cursor.copyValue(0, length, target)));
                                }
                                writer.add(new RdbValueElement.Event(
                                        new StreamId(
                                                StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event)),
                                        fields));
                            });
        }
        writer.add(new RdbValueElement.Counters(
                new StreamId(room.lastIdMillis(), room.lastIdNumber()),
                room.entriesAdded(),
                new StreamId(room.maxDeletedIdMillis(), room.maxDeletedIdNumber())));
        RoomConsumerGroups groups = room.groups();
        if (groups != null) {
            groups.all().forEach(group -> addGroup(accessor, group));
        }
    }

    /**
     * In Redis, every pending entry has a consumer. Entries that wait for a delivery are therefore assigned to a
     * consumer with an empty name.
     */
    private void addGroup(ShardAccessor accessor, SharedConsumerGroup group) {
        reserveHeap(group.pendingCount() * PENDING_BYTES);
        byte[] name = group.name();
        Map<Bytes, List<RdbValueElement>> byConsumer = new LinkedHashMap<>();
        for (GroupConsumer consumer : group.consumers()) {
            RdbValueElement reader =
                    new RdbValueElement.Reader(name, consumer.name(), accessor.toWall(consumer.seenMillis()));
            byConsumer.put(Bytes.of(consumer.name()), new ArrayList<>(List.of(reader)));
        }
        var _ = group.visitPending(null, 0, Integer.MAX_VALUE, pending -> {
            GroupConsumer owner = group.holder(pending);
            byte[] reader = owner == null ? NO_CONSUMER : owner.name();
            return byConsumer
                    .computeIfAbsent(
                            Bytes.of(reader),
                            _ -> new ArrayList<>(List.of(new RdbValueElement.Reader(name, reader, 0))))
                    .add(new RdbValueElement.Pending(
                            name,
                            reader,
                            new StreamId(PendingStreamEntry.idMillis(pending), PendingStreamEntry.idNumber(pending)),
                            accessor.toWall(PendingStreamEntry.deliveredAt(pending)),
                            PendingStreamEntry.deliveries(pending)));
        });
        writer.add(new RdbValueElement.Group(
                name, new StreamId(group.lastIdMillis(), group.lastIdNumber()), group.entriesRead()));
        byConsumer.values().forEach(elements -> elements.forEach(writer::add));
    }

    /** Reserves the heap for the payload so far and for additional bytes. */
    private void reserveHeap(long additionalBytes) {
        RequestHeapBudget budget = RequestHeapBudget.GLOBAL;
        // Round down to whole chunks, so that a small payload needs no reservation.
        long needed = HEAP_FACTOR * ((writer.size() + additionalBytes) / CHUNK_BYTES * CHUNK_BYTES);
        if (needed > budget.bytesMax()) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the payload of DUMP can have at most " + ((budget.bytesMax() / HEAP_FACTOR) >> 20)
                            + " MiB, a sixth of the heap");
        }
        heap.resize(Math.max(needed, heap.bytes()));
    }

    @Override
    public void close() {
        if (items != null) {
            items.close();
        }
        heap.release();
    }
}
