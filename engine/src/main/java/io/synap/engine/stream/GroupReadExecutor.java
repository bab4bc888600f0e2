package io.synap.engine.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.OperationBodyReader;

/**
 * Executes XREADGROUP: delivers the events of a room (a stream) to a group's consumers. Events and pending entries are
 * native addresses, where 0 means absent. Confined to its shard's lock.
 *
 * <p>The fields of old events may be on disk. They are loaded (staged) before the operation, and
 * {@link ConsumerGroupStore#eventWithFields} returns the complete event.
 */
final class GroupReadExecutor {
    /** The maximum number of removed events that one operation skips. */
    static final int SKIPPED_MAX = 1000;

    /**
     * The body of a read after the consumer's name.
     *
     * @param countAddress the address of the count, which may be lowered before the operation is executed
     */
    record Arguments(
            long countAddress, int countMax, long bytesMax, boolean noAck, long leaseMillis, int consumersMax) {
        static Arguments read(OperationBodyReader body) {
            return new Arguments(
                    body.position(), body.getInt(), body.getLong(), body.getByte() != 0, body.getLong(), body.getInt());
        }
    }

    private final ConsumerGroupStore groupStore;
    private final GroupAckExecutor ackExecutor;
    private final OperationBodyReader body;
    private final NativeBuffer scratch = new NativeBuffer(GroupEventDelivery.BYTES);

    private int countLeft;
    private long bytesLeft;
    private int deliveredCount;
    private int skippedCount;

    GroupReadExecutor(ConsumerGroupStore groupStore, GroupAckExecutor ackExecutor, OperationBodyReader body) {
        this.groupStore = groupStore;
        this.ackExecutor = ackExecutor;
        this.body = body;
    }

    private void resetReadBudget(int countMax, long bytesMax) {
        countLeft = countMax;
        bytesLeft = bytesMax;
        deliveredCount = 0;
        skippedCount = 0;
    }

    private boolean hasReadBudget() {
        return countLeft > 0 && bytesLeft > 0 && skippedCount < SKIPPED_MAX;
    }

    private void countDelivered(int bytes) {
        countLeft--;
        bytesLeft -= bytes;
        deliveredCount++;
    }

    /** Delivers events that are available again, then new ones; returns whether anything changed. */
    boolean read(SharedConsumerGroup group, long now, OperationOutcome outcome, OperationResultSink sink) {
        long name = body.nextBytesAddress();
        int nameLength = body.lastBytesLength();
        Arguments read = Arguments.read(body);
        resetReadBudget(read.countMax(), read.bytesMax());
        boolean noAck = read.noAck();
        if (!noAck && group.availableCount() == 0 && group.isAtPendingLimit() && nextUndeliveredOffset(group) >= 0) {
            // Events are waiting, but the group has reached its limit of pending entries.
            outcome.markRejected(ErrorCode.LIMIT_REACHED, 0);
            outcome.setNumber(group.pendingCount());
            return false;
        }
        int consumersBefore = group.consumerCount();
        GroupConsumer consumer =
                groupStore.findOrCreateConsumer(group, name, nameLength, read.consumersMax(), now, outcome);
        if (consumer == null) {
            return false;
        }
        long leaseEnd = group.leaseEnd(now, read.leaseMillis());
        redeliverUnowned(group, consumer, noAck, leaseEnd, now, sink);
        deliverNew(group, consumer, noAck, leaseEnd, now, sink);
        if (deliveredCount > 0) {
            group.markActive(consumer, now);
        }
        outcome.setNumber(deliveredCount);
        return deliveredCount > 0 || skippedCount > 0 || group.consumerCount() > consumersBefore;
    }

    /** Delivers the pending events that no consumer holds, for example after a nack or an expired lease. */
    private void redeliverUnowned(
            SharedConsumerGroup group,
            GroupConsumer consumer,
            boolean noAck,
            long leaseEnd,
            long now,
            OperationResultSink sink) {
        long offset = group.pendingEntries.nextOffsetOf(PendingEntriesList.NO_OWNER, 0);
        while (offset >= 0 && hasReadBudget()) {
            long entry = group.pending(offset);
            long event = group.event(entry);
            if (event == 0) {
                ackExecutor.deadLetter(group, entry, DeathReason.EXPIRED, now);
                skippedCount++;
            } else {
                countDelivered(StoredStreamEvent.fieldsLength(event));
                group.counters.delivered++;
                group.counters.redelivered++;
                group.pendingEntries.lease(entry, consumer, now, leaseEnd, nextDeliveryCount(entry));
                emitDelivery(event, entry, noAck, /* redelivered= */ true, sink);
                if (noAck) {
                    ackExecutor.acknowledge(group, entry);
                }
            }
            offset = group.pendingEntries.nextOffsetOf(PendingEntriesList.NO_OWNER, offset + 1);
        }
    }

    private void emitDelivery(long event, long entry, boolean noAck, boolean redelivered, OperationResultSink sink) {
        long delivery = scratch.address();
        if (noAck) {
            GroupEventDelivery.writeNoAck(delivery, groupStore.eventWithFields(event));
        } else {
            GroupEventDelivery.write(delivery, GroupEventDelivery.EVENT, groupStore.eventWithFields(event), entry);
        }
        GroupEventDelivery.setRedelivered(delivery, redelivered);
        sink.value(delivery);
    }

    static int nextDeliveryCount(long entry) {
        int deliveries = PendingStreamEntry.deliveries(entry);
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
        while (hasReadBudget() && (noAck || !group.isAtPendingLimit())) {
            long offset = nextUndeliveredOffset(group);
            if (offset < 0) {
                return;
            }
            long event = room.event(offset);
            countDelivered(StoredStreamEvent.fieldsLength(event));
            group.cursor = offset + 1;
            group.lastIdMillis = StoredStreamEvent.idMillis(event);
            group.lastIdNumber = StoredStreamEvent.idNumber(event);
            group.entriesRead =
                    GroupEntriesReadCalculator.after(room, group.entriesRead, group.lastIdMillis, group.lastIdNumber);
            group.counters.delivered++;
            if (noAck) {
                group.counters.acked++;
                emitDelivery(event, /* entry= */ 0, /* noAck= */ true, /* redelivered= */ false, sink);
            } else {
                // The event may already be pending if the group's position was rewound.
                long existing = group.pending(offset);
                long entry = existing == 0 ? group.pendingEntries.add(event) : existing;
                group.pendingEntries.lease(entry, consumer, now, leaseEnd, 1);
                emitDelivery(event, entry, /* noAck= */ false, existing != 0, sink);
            }
        }
    }

    /** The offset of the next new event for the group; -1 if there is none. */
    static long nextUndeliveredOffset(SharedConsumerGroup group) {
        StreamRoom room = group.room;
        long offset = room.ceiling(group.cursor);
        if (offset < 0 || StoredStreamEvent.compareId(room.event(offset), group.lastIdMillis, group.lastIdNumber) > 0) {
            return offset;
        }
        // The group's position was set to an id that the room had not reached.
        return GroupAdminExecutor.offsetAfterId(room, group.lastIdMillis, group.lastIdNumber);
    }

    /** Delivers a consumer's pending events to it again; returns whether anything changed. */
    boolean rereadOwnPending(SharedConsumerGroup group, long now, OperationOutcome outcome, OperationResultSink sink) {
        long name = body.nextBytesAddress();
        int nameLength = body.lastBytesLength();
        long afterIdMillis = body.getLong();
        long afterIdNumber = body.getLong();
        // The body continues with the maximum event count and the maximum bytes.
        resetReadBudget(body.getInt(), body.getLong());
        int consumersMax = body.getInt();
        int consumersBefore = group.consumerCount();
        GroupConsumer consumer = groupStore.findOrCreateConsumer(group, name, nameLength, consumersMax, now, outcome);
        if (consumer == null) {
            return false;
        }
        boolean changed = group.consumerCount() > consumersBefore;
        long first = pendingOffsetAfterId(group, afterIdMillis, afterIdNumber);
        long offset = first < 0 ? -1 : group.pendingEntries.nextOffsetOf(consumer.slot, first);
        while (offset >= 0 && hasReadBudget()) {
            long entry = group.pending(offset);
            long event = group.event(entry);
            countDelivered(event == 0 ? 0 : StoredStreamEvent.fieldsLength(event));
            if (event != 0) {
                group.counters.delivered++;
                group.counters.redelivered++;
                // A lease time of 0 selects the group's default.
                group.pendingEntries.lease(entry, consumer, now, group.leaseEnd(now, 0), nextDeliveryCount(entry));
                group.markActive(consumer, now);
                changed = true;
            }
            GroupEventDelivery.write(
                    scratch.address(),
                    event == 0 ? GroupEventDelivery.REMOVED : GroupEventDelivery.EVENT,
                    groupStore.eventWithFields(event),
                    entry);
            sink.value(scratch.address());
            offset = group.pendingEntries.nextOffsetOf(consumer.slot, offset + 1);
        }
        outcome.setNumber(deliveredCount);
        return changed;
    }

    /** Returns the offset of the first pending event with a greater id, or -1. */
    static long pendingOffsetAfterId(SharedConsumerGroup group, long idMillis, long idNumber) {
        // Both parts of an id are unsigned, so -1 is their maximum.
        if (idNumber != -1) {
            return group.pendingCeilingOfId(idMillis, idNumber + 1);
        }
        return idMillis == -1 ? -1 : group.pendingCeilingOfId(idMillis + 1, 0);
    }
}
