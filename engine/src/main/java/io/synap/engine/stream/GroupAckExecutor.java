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
 * Decides what happens to pending events: done, delivered again at once or later, or a dead letter. Confined to its
 * shard's lock.
 */
final class GroupAckExecutor {
    /**
     * The old dead letters evicted per new one, so that a lowered limit is reached gradually.
     */
    private static final int EVICTED_PER_DEAD_LETTER = 2;

    private static final Retry BACKOFF = new Retry.Backoff();

    private final ShardStreamStore rooms;
    private final OperationBodyReader body;
    private @Nullable ErrorCode refusal;

    GroupAckExecutor(ShardStreamStore rooms, OperationBodyReader body) {
        this.rooms = rooms;
        this.body = body;
    }

    /** Returns whether anything changed, like all methods below. */
    boolean ack(SharedConsumerGroup group, long now, OperationOutcome outcome, OperationResultSink sink) {
        boolean wasFull = group.isFull();
        long done = 0;
        while (body.hasMore()) {
            long block = target(group, false);
            outcome.item(refusal, block == 0 ? -1 : PendingStreamEntry.offset(block));
            if (block != 0) {
                // A claim can record a time of delivery that is still to come.
                sink.processed(Math.max(0, now - PendingStreamEntry.deliveredAt(block)));
                done(group, block);
                done++;
            }
        }
        outcome.number(done);
        if (done > 0 && wasFull) {
            rooms.ready(group.room);
        }
        return done > 0;
    }

    boolean nack(SharedConsumerGroup group, long now, OperationOutcome outcome) {
        Retry retry = SharedGroupOperationCodec.readRetry(body);
        long error = body.bytes();
        int errorLength = body.bytesLength();
        long done = 0;
        while (body.hasMore()) {
            long block = target(group, true);
            outcome.item(refusal, block == 0 ? -1 : PendingStreamEntry.offset(block));
            if (block != 0) {
                nackEntry(group, block, now, error, errorLength, retry);
                done++;
            }
        }
        outcome.number(done);
        return done > 0;
    }

    private void nackEntry(SharedConsumerGroup group, long block, long now, long error, int errorLength, Retry retry) {
        boolean rejects = retry instanceof Retry.Never;
        group.counts.nacked += rejects ? 0 : 1;
        group.counts.rejected += rejects ? 1 : 0;
        if (retry instanceof Retry.Released) {
            returned(group, block);
            rooms.ready(group.room);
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

    /** A consumer releases an event that it had not started to process, see {@link DeliveryFailureKind#RETURNED}. */
    static void returned(SharedConsumerGroup group, long block) {
        group.ledger.release(block);
        PendingStreamEntry.setDeliveries(block, Math.max(0, PendingStreamEntry.deliveries(block) - 1));
    }

    boolean extend(SharedConsumerGroup group, long now, OperationOutcome outcome) {
        long end = group.leaseEnd(now, body.getLong());
        long done = 0;
        while (body.hasMore()) {
            long block = target(group, true);
            outcome.item(refusal, block == 0 ? -1 : end);
            if (block != 0) {
                group.ledger.extend(block, end);
                done++;
            }
        }
        outcome.number(done);
        return done > 0;
    }

    /**
     * The next pending event in the operation's body; 0 if it may not be settled, with the reason in {@code refusal}.
     */
    private long target(SharedConsumerGroup group, boolean mustBeHeld) {
        int kind = body.getByte();
        long first = body.getLong();
        long second = body.getLong();
        boolean byId = kind == SharedGroupOperationCodec.TARGET_ID;
        long block = byId ? group.ledger.findById(first, second) : first < 0 ? 0 : group.pending(first);
        boolean receipt = !byId && second != 0;
        refusal = null;
        if (block == 0) {
            refusal = receipt ? ErrorCode.LEASE_LOST : ErrorCode.EVENT_NOT_FOUND;
            return 0;
        }
        boolean held = PendingStreamEntry.state(block) == PendingStreamEntry.HELD;
        if ((receipt && (!held || PendingStreamEntry.deliveryNumber(block) != second)) || (mustBeHeld && !held)) {
            refusal = ErrorCode.LEASE_LOST;
            return 0;
        }
        return block;
    }

    /** Marks an event as done. */
    void done(SharedConsumerGroup group, long block) {
        group.counts.acked++;
        RedriveJob job = jobOf(group, block);
        if (job != null) {
            job.recordSuccess();
        }
        group.ledger.remove(block);
    }

    /** Processes the first lease or delay that has ended. */
    void due(SharedConsumerGroup group, long now) {
        long block = group.ledger.firstDue();
        if (PendingStreamEntry.state(block) == PendingStreamEntry.HELD) {
            group.counts.expired++;
            fail(group, block, now, DeliveryFailureHistory.LEASE_EXPIRED, 0, 0, BACKOFF);
        } else {
            release(group, block);
        }
    }

    private void fail(
            SharedConsumerGroup group, long block, long now, int cause, long error, int errorLength, Retry retry) {
        GroupConsumer holder = group.holder(block);
        group.ledger.failed(block, now, holder == null ? 0 : holder.number, cause, error, errorLength);
        if (retry instanceof Retry.Never) {
            deadLetter(group, block, DeathReason.REJECTED, now);
        } else if (DeliveryFailureKind.FAILED.isLast(
                PendingStreamEntry.deliveries(block), group.config.deliveriesMax())) {
            deadLetter(group, block, DeathReason.MAX_DELIVERIES, now);
        } else if (group.event(block) == 0) {
            deadLetter(group, block, DeathReason.EXPIRED, now);
        } else {
            long wait = wait(group, block, retry);
            if (wait > 0) {
                group.ledger.delay(block, now + wait);
            } else {
                release(group, block);
            }
        }
    }

    private static long wait(SharedConsumerGroup group, long block, Retry retry) {
        return switch (retry) {
            case Retry.AtOnce ignored -> 0;
            case Retry.Never ignored -> 0;
            case Retry.Released ignored -> 0;
            case Retry.After after -> after.delayMillis();
            case Retry.Backoff ignored ->
                DeliveryFailureKind.FAILED.waitMillis(
                        PendingStreamEntry.deliveries(block),
                        0,
                        group.config.backoffMinMillis(),
                        group.config.backoffMaxMillis(),
                        PendingStreamEntry.offset(block));
        };
    }

    private void release(SharedConsumerGroup group, long block) {
        group.ledger.release(block);
        rooms.ready(group.room);
    }

    /** Makes an event a dead letter, if the group keeps any. */
    void deadLetter(SharedConsumerGroup group, long block, DeathReason reason, long now) {
        if (group.isFull()) {
            rooms.ready(group.room);
        }
        group.counts.died++;
        RedriveJob job = jobOf(group, block);
        if (job != null) {
            var _ = job.recordDeadLetter();
        }
        int most = group.config.deadLettersMax();
        if (most == 0) {
            group.counts.dropped++;
            group.ledger.remove(block);
            return;
        }
        group.ledger.deadLetter(block, reason, now);
        for (int i = 0; i < EVICTED_PER_DEAD_LETTER && group.deadCount() > most; i++) {
            group.counts.dropped++;
            group.ledger.removeDead(group.dead(group.ledger.dead.ceiling(0)));
        }
    }

    /** The redrive in progress, if it made this event available again. */
    private static @Nullable RedriveJob jobOf(SharedConsumerGroup group, long block) {
        RedriveJob job = group.redrive;
        return job != null && PendingStreamEntry.redrive(block) == job.number() ? job : null;
    }
}
