package io.synap.engine.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.QueueSetting;
import org.jspecify.annotations.Nullable;

/**
 * Executes PUBLISH on a queue: checks the capacity, skips duplicates and adds the messages. A full queue rejects the
 * operation or, if its OVERFLOW setting is not 0, dead-letters its oldest messages. Confined to its shard's lock.
 */
final class QueuePublishExecutor {
    /** The maximum messages dropped per operation, so that a lowered limit is reached gradually. */
    private static final int DROPPED_MAX = 20_000;

    /**
     * Publishing stops when fewer ids remain. This exceeds what one operation can need; at a million messages per
     * second, the ids last for years.
     */
    private static final long REMAINING_IDS_MIN = 1L << 32;

    /** The maximum size of a message's items in the indexes. */
    private static final int INDEXES_BYTES_MAX = 4 * QueueMemory.INDEX_ITEM_BYTES;

    private final OperationBodyReader body = new OperationBodyReader();

    /** The reusable view of the message that was last read from the operation. */
    private final IncomingQueueMessage newMessage = new IncomingQueueMessage();

    /** Publishes all messages of a PUBLISH, or none. */
    void publish(Queue queue, long operation, long now, OperationOutcome outcome) {
        if (queue.nextId > QueueMessageBlock.ID_MAX - REMAINING_IDS_MIN) {
            outcome.markRejected(ErrorCode.LIMIT_REACHED, 0);
            return;
        }
        ErrorCode error = checkCapacity(queue, operation, now);
        if (error != null) {
            outcome.markRejected(error, 0);
            return;
        }
        body.wrap(operation);
        boolean hasMessages = false;
        while (body.hasMore()) {
            newMessage.read(body);
            outcome.addItem(null, publishCurrentMessage(queue, now));
            hasMessages = true;
        }
        if (!hasMessages) {
            return;
        }
        if (queue.setting(QueueSetting.OVERFLOW) != 0 && !mayExceedLimits(operation)) {
            dropOldest(queue, newMessage.dropsById(), now);
        }
        // Purged messages are freed lazily and no longer count as used memory. Free two for each published message, so
        // that they cannot pile up.
        var _ = queue.memory.freeRetired(2 * outcome.count());
        outcome.markApplied(0);
        outcome.setNumber(outcome.count());
    }

    /**
     * Estimates the bytes that the operation adds to the used memory; 0 if it would be rejected. For a single message,
     * the bytes that drop-oldest frees are subtracted.
     */
    long growth(Queue queue, long operation, long now) {
        if (checkCapacity(queue, operation, now) != null) {
            return 0;
        }
        long bytes = 0;
        int count = 0;
        body.wrap(operation);
        while (body.hasMore()) {
            newMessage.read(body);
            if (findOriginalId(queue, now) == 0) {
                count++;
                bytes += newMessage.bytes(queue) + newMessage.dedupIdLength + INDEXES_BYTES_MAX;
            }
        }
        return count == 1 && queue.setting(QueueSetting.OVERFLOW) != 0 && !mayExceedLimits(operation)
                ? bytes - bytesFreedByOverflow(queue)
                : bytes;
    }

    /** Whether the operation bypasses the queue's depth and byte limits. Only earlier versions log such a publish. */
    private static boolean mayExceedLimits(long operation) {
        return EncodedOperation.hasFlag(operation, OperationFlags.OVERSHOOTS);
    }

    /** The bytes freed for one more message if the queue is full and drops its oldest. */
    private static long bytesFreedByOverflow(Queue queue) {
        if (!queue.isFull()) {
            return 0;
        }
        long dropped = queue.backlog.oldestUnleased();
        long limit = queue.setting(QueueSetting.DEAD_LETTERS_MAX);
        if (limit > 0) {
            // The dropped message is dead-lettered, which frees memory only if that evicts the oldest dead letter.
            dropped = queue.deadLetters.size() < limit ? 0 : queue.deadLetters.first();
        }
        return dropped == 0 ? 0 : QueueMessageBlock.bytes(dropped);
    }

    /**
     * Dead-letters unleased messages until the queue is within its limits.
     *
     * @param byId whether to drop strictly in id order; otherwise READY messages go before delayed and waiting ones
     */
    private static void dropOldest(Queue queue, boolean byId, long now) {
        for (int i = 0; i < DROPPED_MAX && queue.exceedsBounds(); i++) {
            long oldest = byId ? queue.backlog.oldestUnleased() : queue.backlog.oldestReadyOrHeldBack();
            if (oldest == 0) {
                return;
            }
            DeliveryFailureHandler.deadLetter(
                    queue, oldest, DeathReason.MAX_LENGTH, DeliveryHistoryEventType.DROPPED, 0, 0, now);
        }
    }

    /** Publishes the current message and returns its id. For a duplicate, returns the negated id of the original. */
    private long publishCurrentMessage(Queue queue, long now) {
        long originalId = findOriginalId(queue, now);
        if (originalId != 0) {
            queue.increment(QueueCounter.DEDUPLICATED, 1);
            return -originalId;
        }
        long id = queue.nextId++;
        long window = queue.setting(QueueSetting.DEDUP_WINDOW_MILLIS);
        if (newMessage.dedupIdLength > 0 && window > 0) {
            queue.ownDedup()
                    .add(queue.nextDedupNumber++, newMessage.dedupId, newMessage.dedupIdLength, id, now + window);
        }
        if (!tryAddPacked(queue, id, now)) {
            long message = QueueMessageBlockFactory.create(queue.memory, newMessage, queue, id, now);
            queue.backlog.add(message, newMessage.delayMillis == 0 ? 0 : now + newMessage.delayMillis, now);
        }
        queue.increment(QueueCounter.PUBLISHED, 1);
        return id;
    }

    /** Packs the current message if many others will be delivered before it. */
    private boolean tryAddPacked(Queue queue, long id, long now) {
        QueueMemory memory = queue.memory;
        if (queue.readyCount(newMessage.priority(queue)) < memory.packedDepthMin || !newMessage.isPackable(queue)) {
            return false;
        }
        QueueMessageBlockFactory.write(memory, newMessage, queue, id, now, memory.scratchMessage());
        return queue.backlog.tryAddPacked(memory.scratchMessage());
    }

    /**
     * Returns an error if the queue has no capacity for all messages of the operation, otherwise null. A queue that
     * drops its oldest messages has capacity unless the incoming messages do not fit beside the LEASED ones. Duplicates
     * within one operation count as distinct messages.
     */
    private @Nullable ErrorCode checkCapacity(Queue queue, long operation, long now) {
        long depthMax = queue.setting(QueueSetting.MAX_DEPTH);
        long bytesMax = queue.setting(QueueSetting.MAX_BYTES);
        if ((depthMax == 0 && bytesMax == 0) || mayExceedLimits(operation)) {
            return null;
        }
        long count = 0;
        long bytes = 0;
        body.wrap(operation);
        while (body.hasMore()) {
            newMessage.read(body);
            if (findOriginalId(queue, now) == 0) {
                count++;
                bytes += newMessage.bytes(queue);
            }
        }
        if (count == 0) {
            return null;
        }
        if (exceeds(count, depthMax) || exceeds(bytes, bytesMax)) {
            return ErrorCode.MESSAGE_TOO_LARGE;
        }
        boolean dropsOldest = queue.setting(QueueSetting.OVERFLOW) != 0;
        // Counts only messages that cannot be dropped to make space. A drop-oldest queue counts the bytes of its leased
        // messages only if the operation asks to drop in id order.
        long depth = dropsOldest ? queue.count(QueueMessageState.LEASED) : queue.depth();
        long retainedBytes = !dropsOldest ? queue.bytes() : newMessage.dropsById() ? queue.backlog.leasedBytes() : 0;
        return exceeds(depth + count, depthMax) || exceeds(retainedBytes + bytes, bytesMax)
                ? ErrorCode.QUEUE_FULL
                : null;
    }

    private static boolean exceeds(long number, long limit) {
        return limit > 0 && number > limit;
    }

    /** Returns the id of the message that the current message duplicates, or 0. */
    private long findOriginalId(Queue queue, long now) {
        return newMessage.dedupIdLength == 0 || queue.setting(QueueSetting.DEDUP_WINDOW_MILLIS) == 0
                ? 0
                : queue.dedup.findMessageId(queue, newMessage.dedupId, newMessage.dedupIdLength, now);
    }
}
