package io.synap.engine.queue;

import io.synap.protocol.oplog.ImportedQueueMessage.State;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;

/**
 * The progress of the latest import into a queue. It makes a repeated import idempotent, even after consumers have acked
 * the imported messages. Immutable.
 *
 * @param source identifies the imported content
 * @param messages the progress in message ids
 * @param deadLetters the progress in dead letter numbers
 */
record QueueImportProgress(long source, Cursor messages, Cursor deadLetters) {
    static final QueueImportProgress NONE = new QueueImportProgress(0, Cursor.START, Cursor.START);

    /**
     * A position in the source.
     *
     * @param position the last id or number that was imported or skipped
     * @param appends whether one has lost its place. All later ones are then appended too, which keeps their order
     */
    record Cursor(long position, boolean appends) {
        static final Cursor START = new Cursor(0, /* appends= */ false);
    }

    /** This progress if it belongs to the source, and otherwise the start of that source. */
    QueueImportProgress of(long otherSource) {
        return otherSource == source ? this : new QueueImportProgress(otherSource, Cursor.START, Cursor.START);
    }

    boolean covers(State state) {
        return state.position() <= (state.isDead() ? deadLetters : messages).position;
    }

    QueueImportProgress after(State state, boolean wasAppended) {
        return state.isDead()
                ? new QueueImportProgress(
                        source, messages, new Cursor(state.deadLetterNumber(), deadLetters.appends || wasAppended))
                : new QueueImportProgress(source, new Cursor(state.id(), messages.appends || wasAppended), deadLetters);
    }

    /** Lets an import bring the purged messages back. */
    QueueImportProgress afterPurge(PurgeScope scope) {
        return new QueueImportProgress(
                source,
                scope == PurgeScope.DEAD ? messages : Cursor.START,
                scope == PurgeScope.READY ? deadLetters : Cursor.START);
    }

    /** The form in images and digests, which is empty for a queue without an import. */
    long[] stored() {
        return equals(NONE)
                ? new long[0]
                : new long[] {
                    source,
                    messages.position,
                    messages.appends ? 1 : 0,
                    deadLetters.position,
                    deadLetters.appends ? 1 : 0
                };
    }

    static QueueImportProgress restore(OperationBodyReader body) {
        return new QueueImportProgress(
                body.getLong(),
                new Cursor(body.getLong(), body.getLong() != 0),
                new Cursor(body.getLong(), body.getLong() != 0));
    }
}
