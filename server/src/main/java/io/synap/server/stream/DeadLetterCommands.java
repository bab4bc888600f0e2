package io.synap.server.stream;

import io.synap.engine.family.Outcome;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.GroupCodec;
import io.synap.protocol.operation.GroupOperation;
import io.synap.protocol.operation.GroupOperation.RedriveAction;
import io.synap.protocol.operation.GroupOperation.Selection;
import io.synap.protocol.operation.OperationWriter;
import io.synap.server.node.Access;

/**
 * Redrives and purges the dead letters of a shared group. Confined to its accessor's thread. Outcomes are valid until
 * the next call. Commands fail as those of {@link GroupCommands}.
 */
public final class DeadLetterCommands {
    /** Dead letters that one operation removes, which bounds how long it holds the lock. */
    private static final int ITEMS_PER_OPERATION = 1_000;

    private final Access access;
    private final OperationWriter writer = new OperationWriter();

    DeadLetterCommands(Access access) {
        this.access = access;
    }

    /**
     * Makes dead letters available again: those named by offset at once, all matching ones in the background. For offsets,
     * the outcome's items contain EVENT_NOT_FOUND for missing ones. A redrive in the background is rejected with
     * LIMIT_REACHED while another one is active.
     *
     * @param itemsMax maximum number of dead letters; 0 for all
     * @param perSecond maximum rate; 0 for no maximum
     */
    public Outcome redrive(NativeRange room, NativeRange group, Selection selection, long itemsMax, int perSecond) {
        StreamLimits.checkNotNegative("the limit", itemsMax);
        StreamLimits.checkNotNegative("the rate per second", (long) perSecond);
        return execute(
                new GroupOperation.Redrive(Bytes.of(room), GroupCommands.name(group), selection, itemsMax, perSecond));
    }

    /** Cancels the redrive in the background, or resumes it after its circuit opened. */
    public Outcome control(NativeRange room, NativeRange group, RedriveAction action) {
        return execute(new GroupOperation.ControlRedrive(Bytes.of(room), GroupCommands.name(group), action));
    }

    /** Removes dead letters; the outcome's number is how many. For offsets, its items contain EVENT_NOT_FOUND. */
    public Outcome purge(NativeRange room, NativeRange group, Selection selection) {
        if (selection instanceof Selection.Offsets) {
            return purge(room, group, selection, 0, 0);
        }
        long purged = 0;
        long from = 0;
        while (true) {
            Outcome outcome = purge(room, group, selection, from, ITEMS_PER_OPERATION);
            purged += outcome.number();
            if (outcome.rejection() != null || outcome.itemNumber(0) < 0) {
                outcome.number(purged);
                return outcome;
            }
            from = outcome.itemNumber(0);
        }
    }

    private Outcome purge(NativeRange room, NativeRange group, Selection selection, long from, int itemsMax) {
        return execute(new GroupOperation.Purge(Bytes.of(room), GroupCommands.name(group), selection, from, itemsMax));
    }

    private Outcome execute(GroupOperation operation) {
        return access.write(GroupCodec.write(operation, writer), Access.noSink());
    }
}
