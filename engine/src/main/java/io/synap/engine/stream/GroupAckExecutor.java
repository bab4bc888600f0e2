package io.synap.engine.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.retry.DeliveryFailureHistory;
import io.synap.engine.retry.DeliveryFailureKind;
import io.synap.engine.retry.RedriveJob;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.SharedGroupOperation.Retry;
import io.synap.protocol.operation.SharedGroupOperationCodec;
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
    private @Nullable ErrorCode refusal;

    GroupAckExecutor(ShardStreamStore rooms, OperationBodyReader body) {
        this.rooms = rooms;
        this.body = body;
    }

    boolean ack(SharedConsumerGroup group, long now, OperationOutcome outcome, OperationResultSink sink) {
        boolean wasFull = group.isFull();
        long successCount = 0;
        while (body.hasMore()) {
            long block = readTarget(group, /* mustBeLeased= */ false);
            outcome.addItem(refusal, block == 0 ? -1 : PendingStreamEntry.offset(block));
            if (block != 0) {
                // A claim can record a delivery time that is in the future.
                sink.processed(Math.max(0, now - PendingStreamEntry.deliveredAt(block)));
                acknowledge(group, block);
                successCount++;
            }
        }
        outcome.setNumber(successCount);
        if (successCount > 0 && wasFull) {
            rooms.notifyReady(group.room);
        }
        return successCount > 0;
    }

    boolean nack(SharedConsumerGroup group, long now, OperationOutcome outcome) {
        Retry retry = SharedGroupOperationCodec.readRetry(body);
        long error = body.bytes();
        int errorLength = body.bytesLength();
        long successCount = 0;
        while (body.hasMore()) {
            long block = readTarget(group, /* mustBeLeased= */ true);
            outcome.addItem(refusal, block == 0 ? -1 : PendingStreamEntry.offset(block));
            if (block != 0) {
                nackEntry(group, block, now, error, errorLength, retry);
                successCount++;
            }
        }
        outcome.setNumber(successCount);
        return successCount > 0;
    }

    private void nackEntry(SharedConsumerGroup group, long block, long now, long error, int errorLength, Retry retry) {
        boolean rejects = retry instanceof Retry.Never;
        group.counters.nacked += rejects ? 0 : 1;
        group.counters.rejected += rejects ? 1 : 0;
        if (retry instanceof Retry.Released) {
            releaseUnprocessed(group, block);
            rooms.notifyReady(group.room);
        } else {
            fail(
                    group,
                    block,
                    now,
                    rejects ? DeliveryFailureHistory.REJECTED : DeliveryFailureHistory.NACKED,
                    error,
                    errorLength,
                    retry);
        }
    }

    /** Releases an event without counting its delivery, see {@link DeliveryFailureKind#RETURNED}. */
    static void releaseUnprocessed(SharedConsumerGroup group, long block) {
        group.pendingEntries.release(block);
        PendingStreamEntry.setDeliveries(block, Math.max(0, PendingStreamEntry.deliveries(block) - 1));
    }

    boolean extend(SharedConsumerGroup group, long now, OperationOutcome outcome) {
        long leaseEnd = group.leaseEnd(now, body.getLong());
        long successCount = 0;
        while (body.hasMore()) {
            long block = readTarget(group, /* mustBeLeased= */ true);
            outcome.addItem(refusal, block == 0 ? -1 : leaseEnd);
            if (block != 0) {
                group.pendingEntries.extend(block, leaseEnd);
                successCount++;
            }
        }
        outcome.setNumber(successCount);
        return successCount > 0;
    }

    /**
     * Reads the next target of the operation and returns the address of its pending entry. A target is an event id
     * (milliseconds and sequence), an offset (followed by 0), or a receipt (offset and delivery number). Returns 0 and
     * sets {@code refusal} if it may not be settled.
     */
    private long readTarget(SharedConsumerGroup group, boolean mustBeLeased) {
        int kind = body.getByte();
        long millisOrOffset = body.getLong();
        long sequenceOrDelivery = body.getLong();
        boolean byId = kind == SharedGroupOperationCodec.TARGET_ID;
        long block = byId
                ? group.pendingEntries.findById(millisOrOffset, sequenceOrDelivery)
                : millisOrOffset < 0 ? 0 : group.pending(millisOrOffset);
        boolean isReceipt = !byId && sequenceOrDelivery != 0;
        refusal = null;
        if (block == 0) {
            refusal = isReceipt ? ErrorCode.LEASE_LOST : ErrorCode.EVENT_NOT_FOUND;
            return 0;
        }
        boolean isLeased = PendingStreamEntry.state(block) == PendingStreamEntry.LEASED;
        if ((isReceipt && (!isLeased || PendingStreamEntry.deliveryNumber(block) != sequenceOrDelivery))
                || (mustBeLeased && !isLeased)) {
            refusal = ErrorCode.LEASE_LOST;
            return 0;
        }
        return block;
    }

    /** Acknowledges an event and removes its pending entry. */
    void acknowledge(SharedConsumerGroup group, long block) {
        group.counters.acked++;
        RedriveJob job = jobOf(group, block);
        if (job != null) {
            job.recordSuccess();
        }
        group.pendingEntries.remove(block);
    }

    /** Processes the first lease or delay that has ended. */
    void fireFirstTimer(SharedConsumerGroup group, long now) {
        long block = group.pendingEntries.firstDue();
        if (PendingStreamEntry.state(block) == PendingStreamEntry.LEASED) {
            group.counters.expired++;
            fail(group, block, now, DeliveryFailureHistory.LEASE_EXPIRED, 0, 0, BACKOFF);
        } else {
            release(group, block);
        }
    }

    private void fail(
            SharedConsumerGroup group, long block, long now, int cause, long error, int errorLength, Retry retry) {
        GroupConsumer holder = group.holder(block);
        group.pendingEntries.recordFailure(block, now, holder == null ? 0 : holder.number, cause, error, errorLength);
        if (retry instanceof Retry.Never) {
            deadLetter(group, block, DeathReason.REJECTED, now);
        } else if (DeliveryFailureKind.FAILED.exhaustsDeliveries(
                PendingStreamEntry.deliveries(block), group.config.deliveriesMax())) {
            deadLetter(group, block, DeathReason.MAX_DELIVERIES, now);
        } else if (group.event(block) == 0) {
            deadLetter(group, block, DeathReason.EXPIRED, now);
        } else {
            long delayMillis = delayMillis(group, block, retry);
            if (delayMillis > 0) {
                group.pendingEntries.delay(block, now + delayMillis);
            } else {
                release(group, block);
            }
        }
    }

    private static long delayMillis(SharedConsumerGroup group, long block, Retry retry) {
        return switch (retry) {
            case Retry.AtOnce ignored -> 0;
            case Retry.Never ignored -> 0;
            case Retry.Released ignored -> 0;
            case Retry.After after -> after.delayMillis();
            case Retry.Backoff ignored ->
                DeliveryFailureKind.FAILED.backoffMillis(
                        PendingStreamEntry.deliveries(block),
                        0,
                        group.config.backoffMinMillis(),
                        group.config.backoffMaxMillis(),
                        PendingStreamEntry.offset(block));
        };
    }

    private void release(SharedConsumerGroup group, long block) {
        group.pendingEntries.release(block);
        rooms.notifyReady(group.room);
    }

    /** Makes an event a dead letter, if the group keeps any. */
    void deadLetter(SharedConsumerGroup group, long block, DeathReason reason, long now) {
        if (group.isFull()) {
            rooms.notifyReady(group.room);
        }
        group.counters.deadLettered++;
        RedriveJob job = jobOf(group, block);
        if (job != null) {
            var _ = job.recordDeadLetter();
        }
        int deadLettersMax = group.config.deadLettersMax();
        if (deadLettersMax == 0) {
            group.counters.dropped++;
            group.pendingEntries.remove(block);
            return;
        }
        group.pendingEntries.deadLetter(block, reason, now);
        for (int i = 0; i < EVICTED_PER_DEAD_LETTER && group.deadLetterCount() > deadLettersMax; i++) {
            group.counters.dropped++;
            group.pendingEntries.removeDeadLetter(group.deadLetter(group.pendingEntries.deadLetters.ceiling(0)));
        }
    }

    /** Returns the group's redrive job if it redrove this event, otherwise null. */
    private static @Nullable RedriveJob jobOf(SharedConsumerGroup group, long block) {
        RedriveJob job = group.redrive;
        return job != null && PendingStreamEntry.redrive(block) == job.number() ? job : null;
    }
}
