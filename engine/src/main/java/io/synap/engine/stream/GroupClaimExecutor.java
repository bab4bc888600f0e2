package io.synap.engine.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.StreamOperation.EventId;
import org.jspecify.annotations.Nullable;

/**
 * Moves pending events from one consumer to another. Confined to its shard's lock.
 *
 * <p>If a claim would exceed the maximum number of consumers, it is refused. If it has already changed something, it
 * stops there instead, and the next claim is refused.
 *
 * <p>Source: Redis 7.0, t_stream.c, xclaimCommand and xautoclaimCommand.
 */
final class GroupClaimExecutor {
    /** The pending events that an automatic claim scans per event that it may return. */
    private static final int SCANNED_PER_CLAIM = 10;

    /** Caps the scan, which holds the shard's lock, unless the claim requests more events than this. */
    private static final int SCANNED_MAX = 10_000;

    /**
     * The options of XCLAIM, in their encoded order.
     *
     * @param deliveredAt the delivery time to record; negative for the current time
     * @param deliveries the delivery count to set; negative to count as usual
     * @param lastIdMillis with {@code lastIdNumber}, the id of the LASTID option
     */
    record Arguments(
            long idleMillisMin,
            long deliveredAt,
            long deliveries,
            boolean force,
            boolean justIds,
            long lastIdMillis,
            long lastIdNumber,
            int consumersMax) {
        static Arguments read(OperationBodyReader body) {
            return new Arguments(
                    body.getLong(),
                    body.getLong(),
                    body.getLong(),
                    body.getByte() != 0,
                    body.getByte() != 0,
                    body.getLong(),
                    body.getLong(),
                    body.getInt());
        }
    }

    private final ConsumerGroupStore groupStore;
    private final GroupAckExecutor ackExecutor;
    private final OperationBodyReader body;
    private final NativeBuffer scratch = new NativeBuffer(GroupEventDelivery.BYTES);

    // The parameters of the current operation.
    private long consumerName;
    private int consumerNameLength;
    private int consumersMax;
    private long idleMillisMin;
    private boolean justIds;
    private @Nullable GroupConsumer consumer;

    /** Whether the current operation has changed the state. Reset by {@link #begin}. */
    private boolean changed;

    GroupClaimExecutor(ConsumerGroupStore groupStore, GroupAckExecutor ackExecutor, OperationBodyReader body) {
        this.groupStore = groupStore;
        this.ackExecutor = ackExecutor;
        this.body = body;
    }

    private void begin(SharedConsumerGroup group, long now) {
        consumerName = body.nextBytesAddress();
        consumerNameLength = body.lastBytesLength();
        changed = false;
        consumer = group.consumer(consumerName, consumerNameLength);
        if (consumer != null) {
            consumer.markSeen(now);
        }
    }

    /** Executes XCLAIM, and returns whether the state changed. */
    boolean claim(SharedConsumerGroup group, long now, OperationOutcome outcome, OperationResultSink sink) {
        begin(group, now);
        Arguments claim = Arguments.read(body);
        long deliveredAt = claim.deliveredAt() < 0 ? now : Math.min(claim.deliveredAt(), now);
        long deliveries = claim.deliveries();
        idleMillisMin = claim.idleMillisMin();
        justIds = claim.justIds();
        consumersMax = claim.consumersMax();
        advanceLastId(group, claim.lastIdMillis(), claim.lastIdNumber());
        long claimed = 0;
        while (body.hasMore()) {
            // Each requested id is encoded as its milliseconds and its sequence number.
            long offset = resolveClaimOrDeadLetter(group, body.getLong(), body.getLong(), claim.force(), now);
            if (offset < 0) {
                continue;
            }
            GroupConsumer claimer = findOrCreateClaimer(group, now, outcome);
            if (claimer == null) {
                break;
            }
            // A forced claim may name an event that is not pending. Its entry is added only after all checks, because
            // adding it also deletes the event's dead letter.
            long existing = group.pending(offset);
            long entry = existing == 0 ? group.pendingEntries.add(group.room.event(offset)) : existing;
            int deliveryCount =
                    deliveries >= 0 ? (int) Math.min(deliveries, Integer.MAX_VALUE) : nextDeliveryCount(entry);
            leaseAndEmit(group, entry, claimer, deliveredAt, deliveryCount, now, sink);
            claimed++;
        }
        outcome.setNumber(claimed);
        return changed;
    }

    /** Advances the group's last delivered id to this id, if that is greater. */
    private void advanceLastId(SharedConsumerGroup group, long idMillis, long idNumber) {
        if (EventId.compare(idMillis, idNumber, group.lastIdMillis, group.lastIdNumber) > 0) {
            GroupAdminExecutor.seekAfterId(group, idMillis, idNumber);
            changed = true;
        }
    }

    /**
     * Returns the offset of the event with this id if it may be claimed, otherwise -1. A pending event must have been
     * idle long enough; any other event needs {@code force}. As a side effect, a pending entry whose event no longer
     * exists is dead-lettered.
     */
    private long resolveClaimOrDeadLetter(
            SharedConsumerGroup group, long idMillis, long idNumber, boolean force, long now) {
        StreamRoom room = group.room;
        long entry = group.pendingEntries.findById(idMillis, idNumber);
        long offset = room.ceilingOfId(idMillis, idNumber);
        boolean exists = offset >= 0 && StoredStreamEvent.compareId(room.event(offset), idMillis, idNumber) == 0;
        // An event that was removed from the room may still be retained for the group.
        if (!exists && entry != 0 && group.event(entry) != 0) {
            offset = PendingStreamEntry.offset(entry);
        } else if (!exists) {
            if (entry != 0) {
                ackExecutor.deadLetter(group, entry, DeathReason.EXPIRED, now);
                changed = true;
            }
            return -1;
        }
        boolean isClaimable = entry != 0
                ? now - PendingStreamEntry.deliveredAt(entry) >= idleMillisMin
                : force && group.pendingCount() < group.config.pendingMax();
        return isClaimable ? offset : -1;
    }

    private @Nullable GroupConsumer findOrCreateClaimer(SharedConsumerGroup group, long now, OperationOutcome outcome) {
        GroupConsumer existing = consumer;
        if (existing == null) {
            existing = groupStore.findOrCreateConsumer(
                    group, consumerName, consumerNameLength, consumersMax, now, outcome);
            consumer = existing;
        }
        return existing;
    }

    private int nextDeliveryCount(long entry) {
        // An event that was not pending counts as delivered once before.
        int previousCount = PendingStreamEntry.deliveryNumber(entry) == 0 ? 1 : PendingStreamEntry.deliveries(entry);
        return justIds || previousCount == Integer.MAX_VALUE ? previousCount : previousCount + 1;
    }

    /**
     * Leases the pending entry at this address to the claimer for the group's default lease time, and passes the
     * delivery to the sink.
     */
    private void leaseAndEmit(
            SharedConsumerGroup group,
            long entry,
            GroupConsumer claimer,
            long deliveredAt,
            int deliveries,
            long now,
            OperationResultSink sink) {
        group.pendingEntries.lease(entry, claimer, deliveredAt, group.leaseEnd(now, 0), deliveries);
        group.markActive(claimer, now);
        changed = true;
        if (!justIds) {
            group.counters.delivered++;
            group.counters.redelivered++;
        }
        GroupEventDelivery.write(
                scratch.address(),
                GroupEventDelivery.EVENT,
                // Fields that are on disk were loaded before the operation.
                justIds ? 0 : groupStore.eventWithFields(group.event(entry)),
                entry);
        sink.value(scratch.address());
    }

    /** Returns the maximum number of pending events that an auto-claim scans. */
    static long scanLimit(int count) {
        return Math.max(count, Math.min((long) count * SCANNED_PER_CLAIM, SCANNED_MAX));
    }

    /**
     * Executes an auto-claim, and returns whether the state changed. The last item passed to the sink may be the cursor
     * for the next call.
     */
    boolean autoClaim(SharedConsumerGroup group, long now, OperationOutcome outcome, OperationResultSink sink) {
        begin(group, now);
        idleMillisMin = body.getLong();
        // The start id is encoded as its milliseconds and its sequence number.
        long offset = group.pendingCeilingOfId(body.getLong(), body.getLong());
        int countLeft = body.getInt();
        long bytesLeft = body.getLong();
        justIds = body.getByte() != 0;
        consumersMax = body.getInt();
        long scansLeft = scanLimit(countLeft);
        long claimed = 0;
        while (offset >= 0 && countLeft > 0 && bytesLeft > 0 && scansLeft-- > 0) {
            long entry = group.pending(offset);
            long event = group.event(entry);
            if (event == 0) {
                GroupEventDelivery.write(scratch.address(), GroupEventDelivery.REMOVED, 0, entry);
                sink.value(scratch.address());
                ackExecutor.deadLetter(group, entry, DeathReason.EXPIRED, now);
                changed = true;
                countLeft--;
            } else if (!PendingStreamEntry.isDelayed(entry)
                    && now - PendingStreamEntry.deliveredAt(entry) >= idleMillisMin) {
                GroupConsumer claimer = findOrCreateClaimer(group, now, outcome);
                if (claimer == null) {
                    break;
                }
                leaseAndEmit(group, entry, claimer, now, nextDeliveryCount(entry), now, sink);
                claimed++;
                countLeft--;
                bytesLeft -= justIds ? 0 : StoredStreamEvent.fieldsLength(event);
            }
            offset = group.pendingEntries.pending.ceiling(offset + 1);
        }
        if (offset >= 0 && (changed || outcome.rejection() == null)) {
            GroupEventDelivery.write(scratch.address(), GroupEventDelivery.CURSOR, 0, group.pending(offset));
            sink.value(scratch.address());
        }
        outcome.setNumber(claimed);
        return changed;
    }
}
