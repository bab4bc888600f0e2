package io.synap.engine.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.retry.DeliveryFailureHistory;
import io.synap.engine.retry.RedriveJob;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.SharedGroupOperation.RedriveAction;
import io.synap.protocol.operation.SharedGroupOperation.Selection;
import io.synap.protocol.operation.SharedGroupOperationCodec;

/** Makes a group's dead letters available again, or removes them. Confined to its shard's lock. */
final class GroupDeadLetterExecutor {
    /** The dead letters that a background redrive scans per step. */
    private static final int SCANNED_PER_STEP = 256;

    /** The range of redrive numbers, which are stored as u16. */
    private static final int NUMBERS = 0xffff;

    private final ShardStreamStore rooms;
    private final OperationBodyReader body;

    GroupDeadLetterExecutor(ShardStreamStore rooms, OperationBodyReader body) {
        this.rooms = rooms;
        this.body = body;
    }

    /** Returns whether anything changed, like all methods below. */
    boolean redrive(SharedConsumerGroup group, long now, OperationOutcome outcome) {
        long itemsMax = body.getLong();
        int perSecond = body.getInt();
        return switch (SharedGroupOperationCodec.readSelection(body)) {
            case Selection.Offsets some -> redrive(group, some, outcome);
            case Selection.Matching matching -> begin(group, matching, itemsMax, perSecond, now, outcome);
        };
    }

    private boolean redrive(SharedConsumerGroup group, Selection.Offsets selection, OperationOutcome outcome) {
        long done = 0;
        for (long offset : selection.offsets()) {
            long block = offset < 0 ? 0 : group.dead(offset);
            boolean possible = block != 0 && group.event(block) != 0;
            outcome.item(possible ? null : ErrorCode.EVENT_NOT_FOUND, offset);
            if (possible) {
                group.ledger.redriveDeadLetter(block, 0);
                done++;
            }
        }
        group.counts.redriven += done;
        outcome.number(done);
        if (done > 0) {
            rooms.ready(group.room);
        }
        return done > 0;
    }

    private static boolean begin(
            SharedConsumerGroup group,
            Selection.Matching what,
            long itemsMax,
            int perSecond,
            long now,
            OperationOutcome outcome) {
        RedriveJob last = group.redrive;
        if (last != null && last.isActive()) {
            outcome.rejected(ErrorCode.LIMIT_REACHED, 0);
            return false;
        }
        if (group.deadCount() == 0) {
            return false;
        }
        group.lastRedrive = group.lastRedrive % NUMBERS + 1;
        group.redrive = new RedriveJob(
                group.lastRedrive,
                what.reason(),
                what.error().toArray(),
                what.diedFrom(),
                what.diedBefore(),
                itemsMax,
                perSecond,
                now);
        return true;
    }

    boolean control(SharedConsumerGroup group, long now) {
        RedriveAction action = SharedGroupOperationCodec.readAction(body);
        RedriveJob job = group.redrive;
        if (job == null || !job.isActive()) {
            return false;
        }
        return switch (action) {
            case CANCEL -> {
                job.end();
                yield true;
            }
            case RESUME -> job.resume(now);
        };
    }

    /** Continues a redrive that is due; returns how many dead letters it checked, at least 1. */
    long step(SharedConsumerGroup group, RedriveJob job, long now) {
        int most = job.next(now);
        int done = 0;
        int looks = 0;
        long offset = group.ledger.dead.ceiling(job.cursor());
        while (offset >= 0 && done < most && looks < SCANNED_PER_STEP) {
            long block = group.dead(offset);
            if (matches(job, block) && group.event(block) != 0) {
                group.ledger.redriveDeadLetter(block, job.number());
                done++;
            }
            looks++;
            offset = group.ledger.dead.ceiling(offset + 1);
        }
        job.recordProgress(done, offset, now);
        group.counts.redriven += done;
        if (done > 0) {
            rooms.ready(group.room);
        }
        return Math.max(1, looks);
    }

    private static boolean matches(RedriveJob job, long block) {
        return job.matches(PendingStreamEntry.reasonCode(block), PendingStreamEntry.diedAt(block))
                && DeliveryFailureHistory.errorContains(PendingStreamEntry.failures(block), job.error());
    }

    private static boolean matches(Selection.Matching what, long block, byte[] error) {
        long diedAt = PendingStreamEntry.diedAt(block);
        return (what.reason() == 0 || what.reason() == PendingStreamEntry.reasonCode(block))
                && diedAt >= what.diedFrom()
                && (what.diedBefore() == 0 || diedAt < what.diedBefore())
                && DeliveryFailureHistory.errorContains(PendingStreamEntry.failures(block), error);
    }

    boolean purge(SharedConsumerGroup group, OperationOutcome outcome) {
        long fromOffset = body.getLong();
        int itemsMax = body.getInt();
        return switch (SharedGroupOperationCodec.readSelection(body)) {
            case Selection.Offsets some -> purge(group, some, outcome);
            case Selection.Matching matching -> purge(group, matching, fromOffset, itemsMax, outcome);
        };
    }

    private static boolean purge(SharedConsumerGroup group, Selection.Offsets selection, OperationOutcome outcome) {
        long done = 0;
        for (long offset : selection.offsets()) {
            long block = offset < 0 ? 0 : group.dead(offset);
            outcome.item(block != 0 ? null : ErrorCode.EVENT_NOT_FOUND, offset);
            if (block != 0) {
                group.ledger.removeDead(block);
                done++;
            }
        }
        outcome.number(done);
        return done > 0;
    }

    /** The outcome's only item is the offset to continue from, -1 at the end. */
    private static boolean purge(
            SharedConsumerGroup group,
            Selection.Matching what,
            long fromOffset,
            int itemsMax,
            OperationOutcome outcome) {
        byte[] error = what.error().toArray();
        long done = 0;
        long offset = group.ledger.dead.ceiling(fromOffset);
        for (int looks = 0; offset >= 0 && looks < itemsMax; looks++) {
            long block = group.dead(offset);
            if (matches(what, block, error)) {
                group.ledger.removeDead(block);
                done++;
            }
            offset = group.ledger.dead.ceiling(offset + 1);
        }
        outcome.item(null, offset);
        outcome.number(done);
        return done > 0;
    }
}
