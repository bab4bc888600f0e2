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
import io.synap.protocol.operation.Bytes;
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
import org.jspecify.annotations.Nullable;

/**
 * One DUMP. A collection is read in steps, as it was at the start; a string or a room is read under its lock. Confined to one
 * event loop.
 */
public final class KeyDumpSerializer implements ResumableCommand {

    /** The heap for a byte of the payload: a buffer that doubles, and the result. */
    private static final int COPIES = 3;

    /** The heap is taken in parts of this size, and the first part is not counted. */
    private static final long PART_BYTES = 256 * 1024;

    /** The heap of a pending event while its group is written. */
    private static final int PENDING_BYTES = 48;

    private static final byte[] NO_READER = {};

    private DumpPayloadWriter writer = new DumpPayloadWriter(false);
    private @Nullable CollectionCursor items;
    private final HeapReservation heap = new HeapReservation();

    @Override
    public boolean step(RespCommandContext request) {
        ShardAccessor access = request.access();
        if (items == null && !start(request)) {
            request.reply().nullBulk();
            return true;
        }
        if (items != null && addSome(access, items)) {
            return false;
        }
        request.reply().bulk(writer.finish());
        return true;
    }

    /** Returns whether the key exists. */
    private boolean start(RespCommandContext request) {
        ShardAccessor access = request.access();
        long key = request.key(1);
        Shard shard = access.open(key, request.length(1));
        try {
            long entry = shard.find(key, request.length(1), access.now());
            StreamRoom room = entry != 0 ? null : access.rooms().find(shard, key, request.length(1));
            if (room != null) {
                access.rooms().require(Permission.READ, room.database(), room.name());
                addRoom(access, room);
            } else if (entry == 0) {
                request.missed();
                access.missed(key, request.length(1));
                return false;
            } else if (KeyValueEntry.isString(entry)) {
                int length = KeyValueEntry.valueLength(entry);
                reserve(length);
                writer.add(new RdbValueElement.Text(
                        copy(access, length, target -> KeyValueEntry.copyValue(entry, 0, length, target))));
            } else {
                writer = new DumpPayloadWriter(KeyValueEntry.has(entry, KeyValueEntry.TIMED));
                items = new CollectionCursor().open(shard, entry, access.now()).retain();
                return items.seek(0);
            }
            return true;
        } finally {
            access.close();
        }
    }

    private static byte[] copy(ShardAccessor access, int length, LongConsumer copier) {
        long target = access.scratch(length);
        copier.accept(target);
        return RawMemory.toArray(target, length);
    }

    /** Returns whether items remain. */
    private boolean addSome(ShardAccessor access, CollectionCursor at) {
        long end = writer.size() + PART_BYTES;
        for (int i = 0; i < ResumableCommand.ITEMS && writer.size() < end; i++) {
            reserve(at.memberLength());
            byte[] member = RawMemory.toArray(at.member(), at.memberLength());
            writer.add(
                    switch (at.type()) {
                        case LIST -> new RdbValueElement.Element(member);
                        case SET -> new RdbValueElement.Member(member);
                        case SORTED_SET -> new RdbValueElement.Scored(member, at.score());
                        case HASH -> {
                            reserve((long) member.length + at.valueLength());
                            byte[] value = RawMemory.toArray(at.value(), at.valueLength());
                            yield new RdbValueElement.Field(member, value, access.toWall(at.deadline()));
                        }
                        case STRING -> throw new IllegalStateException("a string is no collection");
                    });
            if (!at.next()) {
                return false;
            }
        }
        return true;
    }

    private void addRoom(ShardAccessor access, StreamRoom room) {
        reserve(room.bytes());
        StreamEventFieldCursor cursor = new StreamEventFieldCursor();
        if (room.length() > 0) {
            long last = StoredStreamEvent.offset(room.lastEvent());
            access.historyReader().readAll(room, false, room.firstOffset(), last, Integer.MAX_VALUE, event -> {
                reserve(StoredStreamEvent.fieldsLength(event));
                List<byte[]> fields = new ArrayList<>();
                for (cursor.of(event); cursor.next(); ) {
                    int length = cursor.valueLength();
                    fields.add(copy(access, cursor.nameLength(), cursor::copyName));
                    fields.add(copy(access, length, target -> cursor.copyValue(0, length, target)));
                }
                writer.add(new RdbValueElement.Event(
                        new StreamId(StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event)), fields));
            });
        }
        writer.add(new RdbValueElement.Counters(
                new StreamId(room.lastIdMillis(), room.lastIdNumber()),
                room.entriesAdded(),
                new StreamId(room.removedIdMillis(), room.removedIdNumber())));
        RoomConsumerGroups groups = room.groups();
        if (groups != null) {
            groups.all().forEach(group -> addGroup(access, group));
        }
    }

    /** In Redis every pending event has a consumer. Here one with an empty name gets those that wait for a delivery. */
    private void addGroup(ShardAccessor access, SharedConsumerGroup group) {
        reserve(group.pendingCount() * PENDING_BYTES);
        byte[] name = group.name();
        Map<Bytes, List<RdbValueElement>> byReader = new LinkedHashMap<>();
        for (GroupConsumer each : group.consumers()) {
            RdbValueElement reader = new RdbValueElement.Reader(name, each.name(), access.toWall(each.seenMillis()));
            byReader.put(Bytes.of(each.name()), new ArrayList<>(List.of(reader)));
        }
        var _ = group.visitPending(null, 0, Integer.MAX_VALUE, pending -> {
            GroupConsumer holder = group.holder(pending);
            byte[] reader = holder == null ? NO_READER : holder.name();
            return byReader.computeIfAbsent(
                            Bytes.of(reader),
                            _ -> new ArrayList<>(List.of(new RdbValueElement.Reader(name, reader, 0))))
                    .add(new RdbValueElement.Pending(
                            name,
                            reader,
                            new StreamId(PendingStreamEntry.idMillis(pending), PendingStreamEntry.idNumber(pending)),
                            access.toWall(PendingStreamEntry.deliveredAt(pending)),
                            PendingStreamEntry.deliveries(pending)));
        });
        writer.add(new RdbValueElement.Group(
                name, new StreamId(group.lastIdMillis(), group.lastIdNumber()), group.entriesRead()));
        byReader.values().forEach(all -> all.forEach(writer::add));
    }

    /** Takes the heap for the payload and this many further bytes. */
    private void reserve(long more) {
        RequestHeapBudget memory = RequestHeapBudget.OF_PROCESS;
        long needed = COPIES * ((writer.size() + more) / PART_BYTES * PART_BYTES);
        if (needed > memory.bytesMax()) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the payload of DUMP can have at most " + ((memory.bytesMax() / COPIES) >> 20)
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
