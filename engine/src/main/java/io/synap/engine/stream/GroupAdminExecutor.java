package io.synap.engine.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.SharedGroupOperation.Config;
import io.synap.protocol.operation.SharedGroupOperation.Start;
import io.synap.protocol.operation.SharedGroupOperationCodec;
import org.jspecify.annotations.Nullable;

/** Executes operations that create and change groups and their consumers. Confined to its shard's lock. */
final class GroupAdminExecutor {
    /** The parameters of a new group. */
    private record Creation(
            Config config, Start start, long entriesRead, boolean makesRoom, int groupsMax, long lastDelivery) {
        static Creation read(OperationBodyReader body) {
            return new Creation(
                    SharedGroupOperationCodec.readConfig(body),
                    SharedGroupOperationCodec.readStart(body),
                    body.getLong(),
                    body.getByte() != 0,
                    body.getInt(),
                    body.hasMore() ? body.getLong() : 0);
        }
    }

    private final ConsumerGroupStore space;
    private final ShardStreamStore rooms;
    private final OperationBodyReader body;

    GroupAdminExecutor(ConsumerGroupStore space, ShardStreamStore rooms, OperationBodyReader body) {
        this.space = space;
        this.rooms = rooms;
        this.body = body;
    }

    void create(
            long operation,
            @Nullable StreamRoom present,
            long name,
            int length,
            long sequence,
            long now,
            OperationOutcome outcome) {
        Creation wanted = Creation.read(body);
        ErrorCode error = refuse(present, name, length, wanted);
        if (error != null) {
            outcome.rejected(error, 0);
            return;
        }
        StreamRoom room = present == null ? rooms.createRoom(operation, sequence, now) : present;
        SharedConsumerGroup group = space.create(room, RawMemory.toArray(name, length), wanted.config());
        place(group, wanted.start());
        group.entriesRead = wanted.entriesRead();
        group.deliveryCounter = wanted.lastDelivery();
        if (wanted.config().protectsEvents()) {
            rooms.protectionChanged(room);
        }
        outcome.applied(sequence);
    }

    /** The bytes that creating a group would add, without its room; 0 if it would be refused. */
    long growth(@Nullable StreamRoom room, long name, int length) {
        return refuse(room, name, length, Creation.read(body)) == null
                ? SharedConsumerGroup.OVERHEAD_BYTES + (long) length
                : 0;
    }

    private static @Nullable ErrorCode refuse(@Nullable StreamRoom room, long name, int length, Creation wanted) {
        if (room == null && !wanted.makesRoom()) {
            return ErrorCode.ROOM_NOT_FOUND;
        }
        RoomConsumerGroups groups = room == null ? null : room.groups;
        if (groups != null && groups.find(name, length) != null) {
            return ErrorCode.GROUP_EXISTS;
        }
        if (groups != null && groups.size() >= wanted.groupsMax()) {
            return ErrorCode.LIMIT_REACHED;
        }
        return isWithin(wanted.start(), room == null ? 0 : room.nextOffset()) ? null : ErrorCode.OFFSET_OUT_OF_RANGE;
    }

    private static boolean isWithin(Start start, long nextOffset) {
        return !(start instanceof Start.At at) || (at.offset() >= 0 && at.offset() <= nextOffset);
    }

    /** Returns whether anything changed, like all methods below. */
    boolean setPosition(SharedConsumerGroup group, OperationOutcome outcome) {
        Start start = SharedGroupOperationCodec.readStart(body);
        if (!isWithin(start, group.room.nextOffset())) {
            outcome.rejected(ErrorCode.OFFSET_OUT_OF_RANGE, 0);
            return false;
        }
        place(group, start);
        group.entriesRead = body.getLong();
        if (group.room.ceiling(group.cursor) >= 0) {
            rooms.ready(group.room);
        }
        return true;
    }

    private static void place(SharedConsumerGroup group, Start start) {
        StreamRoom room = group.room;
        switch (start) {
            case Start.AfterId id -> moveBehind(group, id.millis(), id.number());
            case Start.First ignored -> moveBehind(group, 0, 0);
            case Start.Last ignored -> {
                group.lastMillis = room.lastIdMillis();
                group.lastNumber = room.lastIdNumber();
                group.cursor = room.nextOffset();
            }
            case Start.At at -> goTo(group, at.offset());
        }
    }

    private static void goTo(SharedConsumerGroup group, long offset) {
        StreamRoom room = group.room;
        long next = room.ceiling(offset);
        if (next < 0) {
            group.lastMillis = room.lastIdMillis();
            group.lastNumber = room.lastIdNumber();
        } else {
            // The highest id before that of the event.
            long event = room.event(next);
            long number = StoredStreamEvent.idNumber(event);
            group.lastMillis = number == 0 ? StoredStreamEvent.idMillis(event) - 1 : StoredStreamEvent.idMillis(event);
            group.lastNumber = number - 1;
        }
        group.cursor = offset;
    }

    /** The next event for the group is the first one with a greater id. */
    static void moveBehind(SharedConsumerGroup group, long millis, long number) {
        group.lastMillis = millis;
        group.lastNumber = number;
        long next = ceilingBehind(group.room, millis, number);
        group.cursor = next < 0 ? group.room.nextOffset() : next;
    }

    /** The offset of the first event with a greater id; -1 if there is none. */
    static long ceilingBehind(StreamRoom room, long millis, long number) {
        if (number != -1) {
            return room.ceilingOfId(millis, number + 1);
        }
        return millis == -1 ? -1 : room.ceilingOfId(millis + 1, 0);
    }

    boolean configure(SharedConsumerGroup group) {
        Config config = SharedGroupOperationCodec.readConfig(body);
        boolean changes = !config.equals(group.config);
        if (config.pendingMax() > group.config.pendingMax()) {
            rooms.ready(group.room);
        }
        group.config = config;
        return changes;
    }

    boolean createConsumer(SharedConsumerGroup group, long now, OperationOutcome outcome) {
        long name = body.bytes();
        int length = body.bytesLength();
        int consumersMax = body.getInt();
        if (group.consumer(name, length) != null) {
            return false;
        }
        GroupConsumer made = space.consumer(group, name, length, consumersMax, now, outcome);
        outcome.number(made == null ? 0 : 1);
        return made != null;
    }

    boolean deleteConsumer(SharedConsumerGroup group, OperationOutcome outcome) {
        long name = body.bytes();
        GroupConsumer consumer = group.consumer(name, body.bytesLength());
        int releases = body.getByte();
        int itemsMax = body.getInt();
        if (consumer == null) {
            outcome.rejected(ErrorCode.CONSUMER_NOT_FOUND, 0);
            return false;
        }
        long offset = group.ledger.nextOf(consumer.slot, 0);
        int done = 0;
        for (; offset >= 0 && done < itemsMax; done++) {
            long block = group.pending(offset);
            if (releases == SharedGroupOperationCodec.RELEASES) {
                GroupAckExecutor.returned(group, block);
            } else if (releases == SharedGroupOperationCodec.RELEASES_COUNTED) {
                group.ledger.release(block);
            } else {
                group.ledger.remove(block);
            }
            offset = group.ledger.nextOf(consumer.slot, offset + 1);
        }
        outcome.number(done);
        outcome.item(null, consumer.pending);
        if (consumer.pending == 0) {
            space.removeConsumer(group, consumer);
        }
        if (done > 0) {
            rooms.ready(group.room);
        }
        return true;
    }
}
