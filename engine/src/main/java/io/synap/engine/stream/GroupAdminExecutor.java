package io.synap.engine.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.protocol.oplog.SharedGroupOperation.Start;
import io.synap.protocol.oplog.SharedGroupOperationCodec;
import org.jspecify.annotations.Nullable;

/**
 * Executes the XGROUP operations, which create and change the consumer groups of a room (a stream) and their consumers.
 * A boolean result reports whether the state changed. Confined to its shard's lock.
 *
 * <p>A group's position is both an offset (its cursor) and the last delivered event id, which consists of milliseconds
 * and a sequence number.
 */
final class GroupAdminExecutor {
    /**
     * The parameters for creating a group.
     *
     * @param lastDelivery the delivery number to continue after, so that receipts of a deleted group with this name
     *     do not match
     */
    private record CreateRequest(
            Config config, Start start, long entriesRead, boolean createsRoom, int groupsMax, long lastDelivery) {
        static CreateRequest read(OperationBodyReader body) {
            return new CreateRequest(
                    SharedGroupOperationCodec.readConfig(body),
                    SharedGroupOperationCodec.readStart(body),
                    body.getLong(),
                    body.getByte() != 0,
                    body.getInt(),
                    body.hasMore() ? body.getLong() : 0);
        }
    }

    private final ConsumerGroupStore groupStore;
    private final ShardStreamStore rooms;
    private final OperationBodyReader body;

    GroupAdminExecutor(ConsumerGroupStore groupStore, ShardStreamStore rooms, OperationBodyReader body) {
        this.groupStore = groupStore;
        this.rooms = rooms;
        this.body = body;
    }

    void create(
            long operation,
            @Nullable StreamRoom existingRoom,
            long name,
            int nameLength,
            long sequence,
            long now,
            OperationOutcome outcome) {
        CreateRequest request = CreateRequest.read(body);
        ErrorCode error = validate(existingRoom, name, nameLength, request);
        if (error != null) {
            outcome.markRejected(error, 0);
            return;
        }
        StreamRoom room = existingRoom == null ? rooms.createRoom(operation, sequence, now) : existingRoom;
        SharedConsumerGroup group = groupStore.create(room, RawMemory.toArray(name, nameLength), request.config());
        seek(group, request.start());
        group.entriesRead = request.entriesRead();
        group.deliveryCounter = Math.max(request.lastDelivery(), rooms.incarnation.start());
        if (request.config().retainsUnprocessed()) {
            // This group keeps retention from removing events that it has not acknowledged.
            rooms.reapplyRetention(room);
        }
        outcome.markApplied(sequence);
    }

    /** The bytes that creating a group would add, without its room; 0 if it would be refused. */
    long growth(@Nullable StreamRoom room, long name, int nameLength) {
        return validate(room, name, nameLength, CreateRequest.read(body)) == null
                ? SharedConsumerGroup.OVERHEAD_BYTES + (long) nameLength
                : 0;
    }

    private @Nullable ErrorCode validate(@Nullable StreamRoom room, long name, int nameLength, CreateRequest request) {
        if (room == null && !request.createsRoom()) {
            return ErrorCode.ROOM_NOT_FOUND;
        }
        RoomConsumerGroups groups = room == null ? null : room.groups;
        if (groups != null && groups.find(name, nameLength) != null) {
            return ErrorCode.GROUP_EXISTS;
        }
        if (groups != null && groups.size() >= request.groupsMax()) {
            return ErrorCode.LIMIT_REACHED;
        }
        return isInRange(request.start(), room == null ? 0 : room.nextOffset()) ? null : ErrorCode.OFFSET_OUT_OF_RANGE;
    }

    /** An offset that a recovery may have lost is valid, and stands for the room's end. */
    private boolean isInRange(Start start, long nextOffset) {
        return !(start instanceof Start.At at)
                || (at.offset() >= 0 && at.offset() <= Math.max(nextOffset, rooms.incarnation.start()));
    }

    boolean setPosition(SharedConsumerGroup group, OperationOutcome outcome) {
        Start start = SharedGroupOperationCodec.readStart(body);
        if (!isInRange(start, group.room.nextOffset())) {
            outcome.markRejected(ErrorCode.OFFSET_OUT_OF_RANGE, 0);
            return false;
        }
        seek(group, start);
        group.entriesRead = body.getLong();
        if (group.room.ceiling(group.cursor) >= 0) {
            rooms.notifyReady(group.room);
        }
        return true;
    }

    private static void seek(SharedConsumerGroup group, Start start) {
        StreamRoom room = group.room;
        switch (start) {
            case Start.AfterId id -> seekAfterId(group, id.millis(), id.sequence());
            case Start.First ignored -> seekAfterId(group, 0, 0);
            case Start.Last ignored -> {
                group.lastIdMillis = room.lastIdMillis();
                group.lastIdNumber = room.lastIdNumber();
                group.cursor = room.nextOffset();
            }
            case Start.At at -> seekToOffset(group, Math.min(at.offset(), room.nextOffset()));
        }
    }

    private static void seekToOffset(SharedConsumerGroup group, long offset) {
        StreamRoom room = group.room;
        long next = room.ceiling(offset);
        if (next < 0) {
            group.lastIdMillis = room.lastIdMillis();
            group.lastIdNumber = room.lastIdNumber();
        } else {
            // Set the last delivered id to the id just before this event's. The parts are unsigned, so sequence number
            // 0 wraps to the maximum of the previous millisecond.
            long event = room.event(next);
            long number = StoredStreamEvent.idNumber(event);
            group.lastIdMillis =
                    number == 0 ? StoredStreamEvent.idMillis(event) - 1 : StoredStreamEvent.idMillis(event);
            group.lastIdNumber = number - 1;
        }
        group.cursor = offset;
    }

    /** Positions the group at the first event with a greater id. */
    static void seekAfterId(SharedConsumerGroup group, long millis, long number) {
        group.lastIdMillis = millis;
        group.lastIdNumber = number;
        long next = offsetAfterId(group.room, millis, number);
        group.cursor = next < 0 ? group.room.nextOffset() : next;
    }

    /** The offset of the first event with a greater id; -1 if there is none. */
    static long offsetAfterId(StreamRoom room, long millis, long number) {
        // Both parts of an id are unsigned, so -1 is their maximum.
        if (number != -1) {
            return room.ceilingOfId(millis, number + 1);
        }
        return millis == -1 ? -1 : room.ceilingOfId(millis + 1, 0);
    }

    boolean configure(SharedConsumerGroup group) {
        Config config = SharedGroupOperationCodec.readConfig(body);
        boolean changed = !config.equals(group.config);
        if (config.pendingMax() > group.config.pendingMax()) {
            rooms.notifyReady(group.room);
        }
        group.config = config;
        return changed;
    }

    boolean createConsumer(SharedConsumerGroup group, long now, OperationOutcome outcome) {
        long name = body.nextBytesAddress();
        int nameLength = body.lastBytesLength();
        int consumersMax = body.getInt();
        if (group.consumer(name, nameLength) != null) {
            return false;
        }
        GroupConsumer created = groupStore.findOrCreateConsumer(group, name, nameLength, consumersMax, now, outcome);
        outcome.setNumber(created == null ? 0 : 1);
        return created != null;
    }

    /**
     * Releases or discards a limited number of a consumer's pending events, and deletes the consumer once it has none.
     * The outcome reports how many were processed and how many remain.
     */
    boolean deleteConsumer(SharedConsumerGroup group, OperationOutcome outcome) {
        long name = body.nextBytesAddress();
        GroupConsumer consumer = group.consumer(name, body.lastBytesLength());
        int releaseMode = body.getByte();
        int itemsMax = body.getInt();
        if (consumer == null) {
            outcome.markRejected(ErrorCode.CONSUMER_NOT_FOUND, 0);
            return false;
        }
        long offset = group.pendingEntries.nextOffsetOf(consumer.slot, 0);
        int processed = 0;
        for (; offset >= 0 && processed < itemsMax; processed++) {
            long entry = group.pending(offset);
            // Both release modes make the event available again, but only RELEASES_COUNTED still counts its last
            // delivery.
            if (releaseMode == SharedGroupOperationCodec.RELEASES) {
                GroupAckExecutor.releaseUnprocessed(group, entry);
            } else if (releaseMode == SharedGroupOperationCodec.RELEASES_COUNTED) {
                group.pendingEntries.makeAvailable(entry);
            } else {
                group.pendingEntries.remove(entry);
            }
            offset = group.pendingEntries.nextOffsetOf(consumer.slot, offset + 1);
        }
        outcome.setNumber(processed);
        outcome.addItem(null, consumer.pending);
        if (consumer.pending == 0) {
            groupStore.removeConsumer(group, consumer);
        }
        if (processed > 0) {
            rooms.notifyReady(group.room);
        }
        return true;
    }
}
