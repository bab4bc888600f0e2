package io.synap.server.dump;

import io.synap.engine.Shard;
import io.synap.engine.kv.Entry;
import io.synap.engine.kv.Items;
import io.synap.engine.stream.Event;
import io.synap.engine.stream.FieldCursor;
import io.synap.engine.stream.Group;
import io.synap.engine.stream.GroupConsumer;
import io.synap.engine.stream.Pending;
import io.synap.engine.stream.Room;
import io.synap.engine.stream.RoomGroups;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.rdb.Item;
import io.synap.protocol.rdb.Item.StreamId;
import io.synap.protocol.rdb.PayloadWriter;
import io.synap.server.collection.Request;
import io.synap.server.collection.Steps;
import io.synap.server.node.Access;
import io.synap.server.node.RequestMemory;
import io.synap.server.security.Permission;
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
public final class KeyDump implements Steps {

    /** The heap for a byte of the payload: a buffer that doubles, and the result. */
    private static final int COPIES = 3;

    /** The heap is taken in parts of this size, and the first part is not counted. */
    private static final long PART_BYTES = 256 * 1024;

    /** The heap of a pending event while its group is written. */
    private static final int PENDING_BYTES = 48;

    private static final byte[] NO_READER = {};

    private PayloadWriter writer = new PayloadWriter(false);
    private @Nullable Items items;
    private long taken;

    @Override
    public boolean step(Request request) {
        Access access = request.access();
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
    private boolean start(Request request) {
        Access access = request.access();
        long key = request.key(1);
        Shard shard = access.open(key, request.length(1));
        try {
            long entry = shard.find(key, request.length(1), access.now());
            Room room = entry != 0 ? null : access.rooms().find(shard, key, request.length(1));
            if (room != null) {
                access.rooms().require(Permission.READ, room.database(), room.name());
                addRoom(access, room);
            } else if (entry == 0) {
                request.missed();
                access.missed(key, request.length(1));
                return false;
            } else if (Entry.isString(entry)) {
                int length = Entry.valueLength(entry);
                reserve(length);
                writer.add(new Item.Text(copy(access, length, target -> Entry.copyValue(entry, 0, length, target))));
            } else {
                writer = new PayloadWriter(Entry.has(entry, Entry.TIMED));
                items = new Items().open(shard, entry, access.now()).retain();
                return items.seek(0);
            }
            return true;
        } finally {
            access.close();
        }
    }

    private static byte[] copy(Access access, int length, LongConsumer copier) {
        long target = access.scratch(length);
        copier.accept(target);
        return Memory.toArray(target, length);
    }

    /** Returns whether items remain. */
    private boolean addSome(Access access, Items at) {
        long end = writer.size() + PART_BYTES;
        for (int i = 0; i < Steps.ITEMS && writer.size() < end; i++) {
            reserve(at.memberLength());
            byte[] member = Memory.toArray(at.member(), at.memberLength());
            writer.add(
                    switch (at.type()) {
                        case LIST -> new Item.Element(member);
                        case SET -> new Item.Member(member);
                        case SORTED_SET -> new Item.Scored(member, at.score());
                        case HASH -> {
                            reserve((long) member.length + at.valueLength());
                            byte[] value = Memory.toArray(at.value(), at.valueLength());
                            yield new Item.Field(member, value, access.toWall(at.deadline()));
                        }
                        case STRING -> throw new IllegalStateException("a string is no collection");
                    });
            if (!at.next()) {
                return false;
            }
        }
        return true;
    }

    private void addRoom(Access access, Room room) {
        reserve(room.bytes());
        FieldCursor cursor = new FieldCursor();
        if (room.length() > 0) {
            long last = Event.offset(room.lastEvent());
            var _ = room.read(room.firstOffset(), last, Integer.MAX_VALUE, Long.MAX_VALUE, event -> {
                reserve(Event.fieldsLength(event));
                List<byte[]> fields = new ArrayList<>();
                for (cursor.of(event); cursor.next(); ) {
                    int length = cursor.valueLength();
                    fields.add(copy(access, cursor.nameLength(), cursor::copyName));
                    fields.add(copy(access, length, target -> cursor.copyValue(0, length, target)));
                }
                writer.add(new Item.Event(new StreamId(Event.idMillis(event), Event.idNumber(event)), fields));
            });
        }
        writer.add(new Item.Counters(
                new StreamId(room.lastIdMillis(), room.lastIdNumber()),
                room.entriesAdded(),
                new StreamId(room.removedIdMillis(), room.removedIdNumber())));
        RoomGroups groups = room.groups();
        if (groups != null) {
            groups.all().forEach(group -> addGroup(access, group));
        }
    }

    /** In Redis every pending event has a consumer. Here one with an empty name gets those that wait for a delivery. */
    private void addGroup(Access access, Group group) {
        reserve(group.pendingCount() * PENDING_BYTES);
        byte[] name = group.name();
        Map<Bytes, List<Item>> byReader = new LinkedHashMap<>();
        for (GroupConsumer each : group.consumers()) {
            Item reader = new Item.Reader(name, each.name(), access.toWall(each.seenMillis()));
            byReader.put(Bytes.of(each.name()), new ArrayList<>(List.of(reader)));
        }
        var _ = group.visitPending(null, 0, Integer.MAX_VALUE, pending -> {
            GroupConsumer holder = group.holder(pending);
            byte[] reader = holder == null ? NO_READER : holder.name();
            return byReader.computeIfAbsent(
                            Bytes.of(reader), _ -> new ArrayList<>(List.of(new Item.Reader(name, reader, 0))))
                    .add(new Item.Pending(
                            name,
                            reader,
                            new StreamId(Pending.idMillis(pending), Pending.idNumber(pending)),
                            access.toWall(Pending.deliveredAt(pending)),
                            Pending.deliveries(pending)));
        });
        writer.add(new Item.Group(name, new StreamId(group.lastIdMillis(), group.lastIdNumber()), group.entriesRead()));
        byReader.values().forEach(all -> all.forEach(writer::add));
    }

    /** Takes the heap for the payload and this many further bytes. */
    private void reserve(long more) {
        RequestMemory memory = RequestMemory.OF_PROCESS;
        long needed = COPIES * ((writer.size() + more) / PART_BYTES * PART_BYTES);
        if (needed > memory.bytesMax()) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the payload of DUMP can have at most " + ((memory.bytesMax() / COPIES) >> 20)
                            + " MiB, a sixth of the heap");
        }
        if (needed > taken) {
            if (!memory.takeMore(needed - taken)) {
                throw memory.exhausted();
            }
            taken = needed;
        }
    }

    @Override
    public void close() {
        if (items != null) {
            items.close();
        }
        RequestMemory.OF_PROCESS.give(taken);
        taken = 0;
    }
}
