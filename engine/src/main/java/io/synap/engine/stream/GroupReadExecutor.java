package io.synap.engine.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.operation.OperationBodyReader;

/** Delivers a group's events to its consumers. Confined to its shard's lock. */
final class GroupReadExecutor {
    /** The maximum number of removed events that one operation skips. */
    static final int GONE_MAX = 1000;

    /**
     * The body of a read after the consumer's name.
     *
     * @param countAt the address of the count, which may be lowered before the operation is executed
     */
    record Arguments(long countAt, int countMax, long bytesMax, boolean noAck, long leaseMillis, int consumersMax) {
        static Arguments read(OperationBodyReader body) {
            return new Arguments(
                    body.position(), body.getInt(), body.getLong(), body.getByte() != 0, body.getLong(), body.getInt());
        }
    }

    private final ConsumerGroupStore space;
    private final GroupAckExecutor settlement;
    private final OperationBodyReader body;
    private final NativeBuffer scratch = new NativeBuffer(GroupEventDelivery.BYTES);

    private int countLeft;
    private long bytesLeft;
    private int count;
    private int gone;

    GroupReadExecutor(ConsumerGroupStore space, GroupAckExecutor settlement, OperationBodyReader body) {
        this.space = space;
        this.settlement = settlement;
        this.body = body;
    }

    private void begin(int countMax, long bytesMax) {
        countLeft = countMax;
        bytesLeft = bytesMax;
        count = 0;
        gone = 0;
    }

    private boolean hasCapacity() {
        return countLeft > 0 && bytesLeft > 0 && gone < GONE_MAX;
    }

    private void returned(int bytes) {
        countLeft--;
        bytesLeft -= bytes;
        count++;
    }

    /** Delivers events that are available again, then new ones; returns whether anything changed. */
    boolean read(SharedConsumerGroup group, long now, OperationOutcome outcome, OperationResultSink sink) {
        long name = body.bytes();
        int length = body.bytesLength();
        Arguments read = Arguments.read(body);
        begin(read.countMax(), read.bytesMax());
        boolean noAck = read.noAck();
        if (!noAck && group.availableCount() == 0 && group.isFull() && nextNew(group) >= 0) {
            outcome.rejected(ErrorCode.LIMIT_REACHED, 0);
            outcome.number(group.pendingCount());
            return false;
        }
        int consumersBefore = group.consumerCount();
        GroupConsumer consumer = space.consumer(group, name, length, read.consumersMax(), now, outcome);
        if (consumer == null) {
            return false;
        }
        long leaseEnd = group.leaseEnd(now, read.leaseMillis());
        redeliver(group, consumer, noAck, leaseEnd, now, sink);
        deliverNew(group, consumer, noAck, leaseEnd, now, sink);
        if (count > 0) {
            consumer.activeMillis = now;
        }
        outcome.number(count);
        return count > 0 || gone > 0 || group.consumerCount() > consumersBefore;
    }

    private void redeliver(
            SharedConsumerGroup group,
            GroupConsumer consumer,
            boolean noAck,
            long leaseEnd,
            long now,
            OperationResultSink sink) {
        long offset = group.ledger.nextOf(PendingEntriesList.NO_OWNER, 0);
        while (offset >= 0 && hasCapacity()) {
            long block = group.pending(offset);
            long event = group.event(block);
            if (event == 0) {
                settlement.deadLetter(group, block, DeathReason.EXPIRED, now);
                gone++;
            } else {
                returned(StoredStreamEvent.fieldsLength(event));
                group.counts.delivered++;
                group.counts.redelivered++;
                group.ledger.hold(block, consumer, now, leaseEnd, nextDeliveryCount(block));
                sink(event, block, noAck, true, sink);
                if (noAck) {
                    settlement.done(group, block);
                }
            }
            offset = group.ledger.nextOf(PendingEntriesList.NO_OWNER, offset + 1);
        }
    }

    private void sink(long event, long block, boolean noAck, boolean redelivered, OperationResultSink sink) {
        long delivery = scratch.address();
        if (noAck) {
            GroupEventDelivery.writeDone(delivery, space.staged(event));
        } else {
            GroupEventDelivery.write(delivery, GroupEventDelivery.EVENT, space.staged(event), block);
        }
        GroupEventDelivery.setRedelivered(delivery, redelivered);
        sink.value(delivery);
    }

    static int nextDeliveryCount(long block) {
        int deliveries = PendingStreamEntry.deliveries(block);
        return deliveries == Integer.MAX_VALUE ? deliveries : deliveries + 1;
    }

    private void deliverNew(
            SharedConsumerGroup group,
            GroupConsumer consumer,
            boolean noAck,
            long leaseEnd,
            long now,
            OperationResultSink sink) {
        StreamRoom room = group.room;
        while (hasCapacity() && (noAck || !group.isFull())) {
            long offset = nextNew(group);
            if (offset < 0) {
                return;
            }
            long event = room.event(offset);
            returned(StoredStreamEvent.fieldsLength(event));
            group.cursor = offset + 1;
            group.lastMillis = StoredStreamEvent.idMillis(event);
            group.lastNumber = StoredStreamEvent.idNumber(event);
            group.entriesRead =
                    GroupEntriesReadCalculator.after(room, group.entriesRead, group.lastMillis, group.lastNumber);
            group.counts.delivered++;
            if (noAck) {
                group.counts.acked++;
                sink(event, 0, true, false, sink);
            } else {
                // It may already be pending if the group's position was set back.
                long present = group.pending(offset);
                long block = present == 0 ? group.ledger.add(event) : present;
                group.ledger.hold(block, consumer, now, leaseEnd, 1);
                sink(event, block, false, present != 0, sink);
            }
        }
    }

    /** The offset of the next new event for the group; -1 if there is none. */
    static long nextNew(SharedConsumerGroup group) {
        StreamRoom room = group.room;
        long offset = room.ceiling(group.cursor);
        if (offset < 0 || StoredStreamEvent.compareId(room.event(offset), group.lastMillis, group.lastNumber) > 0) {
            return offset;
        }
        // The group's position was set to an id that the room had not reached.
        return GroupAdminExecutor.ceilingBehind(room, group.lastMillis, group.lastNumber);
    }

    /** Delivers a consumer's pending events to it again; returns whether anything changed. */
    boolean reread(SharedConsumerGroup group, long now, OperationOutcome outcome, OperationResultSink sink) {
        long name = body.bytes();
        int length = body.bytesLength();
        long afterMillis = body.getLong();
        long afterNumber = body.getLong();
        begin(body.getInt(), body.getLong());
        int consumersMax = body.getInt();
        int consumersBefore = group.consumerCount();
        GroupConsumer consumer = space.consumer(group, name, length, consumersMax, now, outcome);
        if (consumer == null) {
            return false;
        }
        boolean changes = group.consumerCount() > consumersBefore;
        long first = behind(group, afterMillis, afterNumber);
        long offset = first < 0 ? -1 : group.ledger.nextOf(consumer.slot, first);
        while (offset >= 0 && hasCapacity()) {
            long block = group.pending(offset);
            long event = group.event(block);
            returned(event == 0 ? 0 : StoredStreamEvent.fieldsLength(event));
            if (event != 0) {
                group.counts.delivered++;
                group.counts.redelivered++;
                group.ledger.hold(block, consumer, now, group.leaseEnd(now, 0), nextDeliveryCount(block));
                consumer.activeMillis = now;
                changes = true;
            }
            GroupEventDelivery.write(
                    scratch.address(),
                    event == 0 ? GroupEventDelivery.GONE : GroupEventDelivery.EVENT,
                    space.staged(event),
                    block);
            sink.value(scratch.address());
            offset = group.ledger.nextOf(consumer.slot, offset + 1);
        }
        outcome.number(count);
        return changes;
    }

    static long behind(SharedConsumerGroup group, long millis, long number) {
        if (number != -1) {
            return group.pendingCeilingOfId(millis, number + 1);
        }
        return millis == -1 ? -1 : group.pendingCeilingOfId(millis + 1, 0);
    }
}
