package io.synap.server.data.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.RedriveAction;
import io.synap.protocol.oplog.SharedGroupOperation.Selection;
import io.synap.protocol.oplog.SharedGroupOperationCodec;
import io.synap.server.core.node.ShardAccessor;

/**
 * Redrives and purges the dead letters of a shared group. Confined to its accessor's thread. Outcomes are valid until
 * the next call. Commands fail as those of {@link SharedGroupService}.
 */
public final class StreamDeadLetterService {
    /** Maximum number of dead letters that one operation removes, which bounds how long it holds the lock. */
    private static final int ITEMS_PER_OPERATION = 1_000;

    private final ShardAccessor access;
    private final OperationWriter writer = new OperationWriter();

    StreamDeadLetterService(ShardAccessor access) {
        this.access = access;
    }

    /**
     * Redrives dead letters. A selection by offsets is redriven at once, with the item error EVENT_NOT_FOUND for each
     * missing offset. A selection by filter is redriven in the background, and is rejected with LIMIT_REACHED while
     * another redrive is active.
     *
     * @param itemsMax maximum number of dead letters; 0 for all
     * @param perSecond maximum rate; 0 for no maximum
     */
    public OperationOutcome redrive(
            NativeRange room, NativeRange group, Selection selection, long itemsMax, int perSecond) {
        StreamLimits.checkNotNegative("the limit", itemsMax);
        StreamLimits.checkNotNegative("the rate per second", (long) perSecond);
        return execute(new SharedGroupOperation.Redrive(
                Bytes.of(room), SharedGroupService.validatedName(group), selection, itemsMax, perSecond));
    }

    /** Cancels the background redrive, or resumes it after its circuit breaker has opened. */
    public OperationOutcome control(NativeRange room, NativeRange group, RedriveAction action) {
        return execute(new SharedGroupOperation.ControlRedrive(
                Bytes.of(room), SharedGroupService.validatedName(group), action));
    }

    /**
     * Removes dead letters; the outcome's number is their count. A selection by offsets has the item error
     * EVENT_NOT_FOUND for each missing offset. A selection by filter is removed in steps: the number of the outcome's
     * only item is the offset for the next step, or -1 after the last.
     */
    public OperationOutcome purge(NativeRange room, NativeRange group, Selection selection, long from) {
        int itemsMax = selection instanceof Selection.Offsets ? 0 : ITEMS_PER_OPERATION;
        return execute(new SharedGroupOperation.Purge(
                Bytes.of(room), SharedGroupService.validatedName(group), selection, from, itemsMax));
    }

    private OperationOutcome execute(SharedGroupOperation operation) {
        return access.write(SharedGroupOperationCodec.write(operation, writer), ShardAccessor.noSink());
    }
}
