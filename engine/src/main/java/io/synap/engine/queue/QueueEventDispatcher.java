package io.synap.engine.queue;

import io.synap.engine.family.UndoJournal;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Calls the {@link QueueListener} of a shard, at once or at the commit of the open transaction. Confined to its lock. */
final class QueueEventDispatcher {
    private final UndoJournal journal;
    private @Nullable QueueListener listener;
    private int shard;

    QueueEventDispatcher(UndoJournal journal) {
        this.journal = journal;
    }

    void setListener(int shard, QueueListener listener) {
        this.shard = shard;
        this.listener = listener;
    }

    /** Must be called before the block is freed, because a commit runs its actions in order. */
    void ended(Queue queue, long block) {
        dispatch(target -> target.ended(shard, queue, block));
    }

    void leaseCancelled(Queue queue, long messageId) {
        dispatch(target -> target.leaseCancelled(shard, queue, messageId));
    }

    void emptied(Queue queue) {
        dispatch(target -> target.emptied(shard, queue));
    }

    private void dispatch(Consumer<QueueListener> call) {
        QueueListener target = listener;
        if (target == null) {
            return;
        }
        if (journal.isOpen()) {
            journal.atCommit(() -> call.accept(target));
        } else {
            call.accept(target);
        }
    }
}
