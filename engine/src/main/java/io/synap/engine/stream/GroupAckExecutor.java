package io.synap.engine.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.retry.DeliveryFailureHistory;
import io.synap.engine.retry.DeliveryFailureKind;
import io.synap.engine.retry.RedriveJob;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.SharedGroupOperation.Retry;
import io.synap.protocol.oplog.SharedGroupOperationCodec;
import org.jspecify.annotations.Nullable;

/**
 * Settles the pending events of shared groups: acknowledges them, schedules a redelivery, or dead-letters them. The
 * methods that execute an operation return whether the state changed. Confined to its shard's lock.
 */
final class GroupAckExecutor {
    /** The maximum number of dead letters evicted for each added one, so that a lowered limit is reached gradually. */
    private static final int EVICTED_PER_DEAD_LETTER = 2;

    private static final Retry BACKOFF = new Retry.Backoff();

    private final ShardStreamStore rooms;
    private final OperationBodyReader body;

    /** The error of the last {@link #readTarget} call; null if it succeeded. */
    private @Nullable ErrorCode targetError;

    GroupAckExecutor(ShardStreamStore rooms, OperationBodyReader body) {
        this.rooms = rooms;
        this.body = body;
    }

    boolean executeAck(SharedConsumerGroup group, long now, OperationOutcome outcome, OperationResultSink sink) {
        boolean wasFull = group.isAtPendingLimit();
        long successCount = 0;
        while (body.hasMore()) {
            long entry = readTarget(group, /* mustBeLeased= */ false);
            outcome.addItem(targetError, entry == 0 ? -1 : PendingStreamEntry.offset(entry));
            if (entry != 0) {
                // Reports the processing time. It is clamped, because a claim can record a delivery time in the future.
                sink.processed(Math.max(0, now - PendingStreamEntry.deliveredAt(entry)));
                acknowledge(group, entry);
                successCount++;
            }
        }
        outcome.setNumber(successCount);
        // The group was at its limit of pending events, so blocked readers can continue.
        if (successCount > 0 && wasFull) {
            rooms.notifyReady(group.room);
        }
        return successCount > 0;
    }

    boolean executeNack(SharedConsumerGroup group, long now, OperationOutcome outcome) {
        Retry retry = SharedGroupOperationCodec.readRetry(body);
        long error = body.nextBytesAddress();
        int errorLength = body.lastBytesLength();
        long successCount = 0;
        while (body.hasMore()) {
            long entry = readTarget(group, /* mustBeLeased= */ true);
            outcome.addItem(targetError, entry == 0 ? -1 : PendingStreamEntry.offset(entry));
            if (entry != 0) {
                nackEntry(group, entry, now, error, errorLength, retry);
                successCount++;
            }
        }
        outcome.setNumber(successCount);
        return successCount > 0;
    }

    private void nackEntry(SharedConsumerGroup group, long entry, long now, long error, int errorLength, Retry retry) {
        boolean isRejection = retry instanceof Retry.Never;
        group.counters.nacked += isRejection ? 0 : 1;
        group.counters.rejected += isRejection ? 1 : 0;
        if (retry instanceof Retry.Released) {
            releaseUnprocessed(group, entry);
            rooms.notifyReady(group.room);
        } else {
            handleFailedDelivery(
                    group,
                    entry,
                    now,
                    isRejection ? DeliveryFailureHistory.REJECTED : DeliveryFailureHistory.NACKED,
                    error,
                    errorLength,
                    retry);
        }
    }

    /** Releases an event without counting its delivery, see {@link DeliveryFailureKind#RETURNED}. */
    static void releaseUnprocessed(SharedConsumerGroup group, long entry) {
        group.pendingEntries.makeAvailable(entry);
        PendingStreamEntry.setDeliveries(entry, Math.max(0, PendingStreamEntry.deliveries(entry) - 1));
    }

    boolean executeExtend(SharedConsumerGroup group, long now, OperationOutcome outcome) {
        long leaseEnd = group.leaseEnd(now, body.getLong());
        long successCount = 0;
        while (body.hasMore()) {
            long entry = readTarget(group, /* mustBeLeased= */ true);
            outcome.addItem(targetError, entry == 0 ? -1 : leaseEnd);
            if (entry != 0) {
                group.pendingEntries.setLeaseDeadline(entry, leaseEnd);
                successCount++;
            }
        }
        outcome.setNumber(successCount);
        return successCount > 0;
    }

    /**
     * Reads the next target of the operation and returns the address of its pending entry. A target is an event id
     * (milliseconds and sequence), an offset (followed by 0), or a receipt (offset and delivery number). Returns 0 and
     * sets {@link #targetError} if it may not be settled.
     */
    private long readTarget(SharedConsumerGroup group, boolean mustBeLeased) {
        int kind = body.getByte();
        long millisOrOffset = body.getLong();
        long sequenceOrDelivery = body.getLong();
        boolean byId = kind == SharedGroupOperationCodec.TARGET_ID;
        long entry = byId
                ? group.pendingEntries.findById(millisOrOffset, sequenceOrDelivery)
                : millisOrOffset < 0 ? 0 : group.pending(millisOrOffset);
        boolean isReceipt = !byId && sequenceOrDelivery != 0;
        targetError = null;
        if (entry == 0) {
            targetError = isReceipt ? ErrorCode.LEASE_LOST : ErrorCode.EVENT_NOT_FOUND;
            return 0;
        }
        boolean isLeased = PendingStreamEntry.state(entry) == PendingStreamEntry.LEASED;
        if ((isReceipt && (!isLeased || PendingStreamEntry.deliveryNumber(entry) != sequenceOrDelivery))
                || (mustBeLeased && !isLeased)) {
            targetError = ErrorCode.LEASE_LOST;
            return 0;
        }
        return entry;
    }

    /** Acknowledges an event and removes its pending entry. */
    void acknowledge(SharedConsumerGroup group, long entry) {
        group.counters.acked++;
        RedriveJob job = redriveJobOf(group, entry);
        if (job != null) {
            job.recordSuccess();
        }
        group.pendingEntries.remove(entry);
    }

    /** Processes the first lease or delay that has ended. */
    void fireFirstTimer(SharedConsumerGroup group, long now) {
        long entry = group.pendingEntries.firstDue();
        if (PendingStreamEntry.state(entry) == PendingStreamEntry.LEASED) {
            group.counters.expired++;
            handleFailedDelivery(group, entry, now, DeliveryFailureHistory.LEASE_EXPIRED, 0, 0, BACKOFF);
        } else {
            releaseAndWakeReaders(group, entry);
        }
    }

    /**
     * Records a failed delivery, then dead-letters the event or schedules its redelivery.
     *
     * @param cause a {@link DeliveryFailureHistory} code
     * @param error the address of the error text; 0 for none
     */
    private void handleFailedDelivery(
            SharedConsumerGroup group, long entry, long now, int cause, long error, int errorLength, Retry retry) {
        GroupConsumer holder = group.holder(entry);
        group.pendingEntries.recordFailure(entry, now, holder == null ? 0 : holder.number, cause, error, errorLength);
        if (retry instanceof Retry.Never) {
            deadLetter(group, entry, DeathReason.REJECTED, now);
        } else if (DeliveryFailureKind.FAILED.exhaustsDeliveries(
                PendingStreamEntry.deliveries(entry), group.config.deliveriesMax())) {
            deadLetter(group, entry, DeathReason.MAX_DELIVERIES, now);
        } else if (group.event(entry) == 0) {
            // The event was trimmed or deleted from the stream, so it cannot be redelivered.
            deadLetter(group, entry, DeathReason.EXPIRED, now);
        } else {
            long delayMillis = delayMillis(group, entry, retry);
            if (delayMillis > 0) {
                group.pendingEntries.delay(entry, now + delayMillis);
            } else {
                releaseAndWakeReaders(group, entry);
            }
        }
    }

    private static long delayMillis(SharedConsumerGroup group, long entry, Retry retry) {
        return switch (retry) {
            case Retry.AtOnce ignored -> 0;
            case Retry.Never ignored -> 0;
            case Retry.Released ignored -> 0;
            case Retry.After after -> after.delayMillis();
            // The offset seeds the jitter, so that all replicas compute the same delay.
            case Retry.Backoff ignored ->
                DeliveryFailureKind.FAILED.backoffMillis(
                        PendingStreamEntry.deliveries(entry),
                        0,
                        group.config.backoffMinMillis(),
                        group.config.backoffMaxMillis(),
                        PendingStreamEntry.offset(entry));
        };
    }

    private void releaseAndWakeReaders(SharedConsumerGroup group, long entry) {
        group.pendingEntries.makeAvailable(entry);
        rooms.notifyReady(group.room);
    }

    /** Makes an event a dead letter, if the group keeps any. */
    void deadLetter(SharedConsumerGroup group, long entry, DeathReason reason, long now) {
        if (group.isAtPendingLimit()) {
            rooms.notifyReady(group.room);
        }
        group.counters.deadLettered++;
        RedriveJob job = redriveJobOf(group, entry);
        if (job != null) {
            var _ = job.recordDeadLetter();
        }
        int deadLettersMax = group.config.deadLettersMax();
        if (deadLettersMax == 0) {
            group.counters.dropped++;
            group.pendingEntries.remove(entry);
            return;
        }
        group.pendingEntries.moveToDeadLetters(entry, reason, now);
        for (int i = 0; i < EVICTED_PER_DEAD_LETTER && group.deadLetterCount() > deadLettersMax; i++) {
            group.counters.dropped++;
            group.pendingEntries.removeDeadLetter(group.deadLetterAt(group.pendingEntries.deadLetters.ceiling(0)));
        }
    }

    /** Returns the group's redrive job if it redrove this event, otherwise null. */
    private static @Nullable RedriveJob redriveJobOf(SharedConsumerGroup group, long entry) {
        RedriveJob job = group.redrive;
        return job != null && PendingStreamEntry.redrive(entry) == job.number() ? job : null;
    }
}
