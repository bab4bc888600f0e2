package io.synap.engine.queue;

import io.synap.engine.family.UndoJournal;

/**
 * The before-image of a message in a backlog. Confined to its shard's lock.
 *
 * <p>It holds the only three words of a block that change in place. Any other change copies the message, and the old
 * block stays until the commit. A packed message is unpacked before it changes, and stays unpacked after a rollback.
 */
record QueueMessageBeforeImage(
        QueueBacklog backlog, long message, long statusWord, long firstStateWord, long secondStateWord)
        implements UndoJournal.Entry {

    static QueueMessageBeforeImage of(QueueBacklog backlog, long message) {
        // The neighbours of a linked message can change, so it is placed again by its ready time, as in a shard image.
        boolean isPlacedByReadyTime = QueueMessageBlock.state(message) == QueueMessageState.READY
                && !QueueMessageBlock.hasFlag(message, QueueMessageBlock.AT_TAIL);
        return new QueueMessageBeforeImage(
                backlog,
                message,
                QueueMessageBlock.statusWord(message),
                isPlacedByReadyTime
                        ? QueueMessageBlock.readyMillis(message)
                        : QueueMessageBlock.firstStateWord(message),
                QueueMessageBlock.secondStateWord(message));
    }

    @Override
    public void rollBack() {
        var _ = backlog.discard(QueueMessageBlock.id(message));
        QueueMessageBlock.setStatusWord(message, statusWord);
        QueueMessageBlock.setFlag(message, QueueMessageBlock.OUT_OF_ORDER, /* on= */ false);
        QueueMessageBlock.setFirstStateWord(message, firstStateWord);
        QueueMessageBlock.setSecondStateWord(message, secondStateWord);
        backlog.reinsert(message);
    }
}
