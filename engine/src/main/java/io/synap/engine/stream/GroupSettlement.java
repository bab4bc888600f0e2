package io.synap.engine.stream;

import io.synap.engine.family.Outcome;
import io.synap.engine.family.ValueSink;
import io.synap.engine.retry.DeliveryEnd;
import io.synap.engine.retry.RedriveJob;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.BodyReader;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.operation.GroupCodec;
import io.synap.protocol.operation.GroupOperation.Retry;
import org.jspecify.annotations.Nullable;

/**
 * Decides what happens to pending events: done, delivered again at once or later, or a dead letter. Confined to its
 * shard's lock.
 */
final class GroupSettlement {
    /**
     * How many old dead letters are removed for each new one. So after a lower limit is set, it is reached gradually.
     */
    private static final int GIVEN_UP_PER_DEATH = 2;

    private static final Retry BACKOFF = new Retry.Backoff();

    private final StreamSpace rooms;
    private final BodyReader body;
    private @Nullable ErrorCode refusal;

    GroupSettlement(StreamSpace rooms, BodyReader body) {
        this.rooms = rooms;
        this.body = body;
    }

    /** Returns whether anything changed, like all methods below. */
    boolean ack(Group group, long now, Outcome outcome, ValueSink sink) {
        boolean wasFull = group.pendingCount() >= group.config.pendingMax();
        long done = 0;
        while (body.hasMore()) {
            long block = target(group, false);
            outcome.item(refusal, block == 0 ? -1 : Pending.offset(block));
            if (block != 0) {
                // A claim can record a time of delivery that is still to come.
                sink.processed(Math.max(0, now - Pending.deliveredAt(block)));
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

    boolean nack(Group group, long now, Outcome outcome) {
        Retry retry = GroupCodec.readRetry(body);
        long error = body.bytes();
        int errorLength = body.bytesLength();
        long done = 0;
        while (body.hasMore()) {
            long block = target(group, true);
            outcome.item(refusal, block == 0 ? -1 : Pending.offset(block));
            if (block != 0) {
                giveBack(group, block, now, error, errorLength, retry);
                done++;
            }
        }
        outcome.number(done);
        return done > 0;
    }

    private void giveBack(Group group, long block, long now, long error, int errorLength, Retry retry) {
        boolean rejects = retry instanceof Retry.Never;
        group.counts.nacked += rejects ? 0 : 1;
        group.counts.rejected += rejects ? 1 : 0;
        if (retry instanceof Retry.Released) {
            returned(group, block);
            rooms.ready(group.room);
        } else {
            fail(group, block, now, rejects ? Failures.REJECTED : Failures.NACKED, error, errorLength, retry);
        }
    }

    /** A consumer releases an event that it had not started to process, see {@link DeliveryEnd#RETURNED}. */
    static void returned(Group group, long block) {
        group.ledger.release(block);
        Pending.setDeliveries(block, Math.max(0, Pending.deliveries(block) - 1));
    }

    boolean extend(Group group, long now, Outcome outcome) {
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
    private long target(Group group, boolean mustBeHeld) {
        int kind = body.getByte();
        long first = body.getLong();
        long second = body.getLong();
        boolean byId = kind == GroupCodec.TARGET_ID;
        long block = byId ? group.ledger.findById(first, second) : first < 0 ? 0 : group.pending(first);
        boolean receipt = !byId && second != 0;
        refusal = null;
        if (block == 0) {
            refusal = receipt ? ErrorCode.LEASE_LOST : ErrorCode.EVENT_NOT_FOUND;
            return 0;
        }
        boolean held = Pending.state(block) == Pending.HELD;
        if ((receipt && (!held || Pending.deliveryNumber(block) != second)) || (mustBeHeld && !held)) {
            refusal = ErrorCode.LEASE_LOST;
            return 0;
        }
        return block;
    }

    /** Marks an event as done. */
    void done(Group group, long block) {
        group.counts.acked++;
        RedriveJob job = jobOf(group, block);
        if (job != null) {
            job.oneDone();
        }
        group.ledger.remove(block);
    }

    /** Processes the first lease or delay that has ended. */
    void due(Group group, long now) {
        long block = group.ledger.firstDue();
        if (Pending.state(block) == Pending.HELD) {
            group.counts.expired++;
            fail(group, block, now, Failures.LEASE_EXPIRED, 0, 0, BACKOFF);
        } else {
            release(group, block);
        }
    }

    private void fail(Group group, long block, long now, int cause, long error, int errorLength, Retry retry) {
        GroupConsumer holder = group.holder(block);
        group.ledger.failed(block, now, holder == null ? 0 : holder.number, cause, error, errorLength);
        if (retry instanceof Retry.Never) {
            die(group, block, DeathReason.REJECTED, now);
        } else if (DeliveryEnd.FAILED.isLast(Pending.deliveries(block), group.config.deliveriesMax())) {
            die(group, block, DeathReason.MAX_DELIVERIES, now);
        } else if (group.event(block) == 0) {
            die(group, block, DeathReason.EXPIRED, now);
        } else {
            long wait = wait(group, block, retry);
            if (wait > 0) {
                group.ledger.delay(block, now + wait);
            } else {
                release(group, block);
            }
        }
    }

    private static long wait(Group group, long block, Retry retry) {
        return switch (retry) {
            case Retry.AtOnce ignored -> 0;
            case Retry.Never ignored -> 0;
            case Retry.Released ignored -> 0;
            case Retry.After after -> after.delayMillis();
            case Retry.Backoff ignored ->
                DeliveryEnd.FAILED.waitMillis(
                        Pending.deliveries(block),
                        0,
                        group.config.backoffMinMillis(),
                        group.config.backoffMaxMillis(),
                        Pending.offset(block));
        };
    }

    private void release(Group group, long block) {
        group.ledger.release(block);
        rooms.ready(group.room);
    }

    /** Makes an event a dead letter, if the group keeps any. */
    void die(Group group, long block, DeathReason reason, long now) {
        group.counts.died++;
        RedriveJob job = jobOf(group, block);
        if (job != null) {
            var _ = job.oneDiedAgain();
        }
        int most = group.config.deadLettersMax();
        if (most == 0) {
            group.counts.dropped++;
            group.ledger.remove(block);
            return;
        }
        group.ledger.die(block, reason, now);
        for (int i = 0; i < GIVEN_UP_PER_DEATH && group.deadCount() > most; i++) {
            group.counts.dropped++;
            group.ledger.removeDead(group.dead(group.ledger.dead.ceiling(0)));
        }
    }

    /** The redrive in progress, if it made this event available again. */
    private static @Nullable RedriveJob jobOf(Group group, long block) {
        RedriveJob job = group.redrive;
        return job != null && Pending.redrive(block) == job.number() ? job : null;
    }
}
