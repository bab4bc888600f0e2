package io.synap.engine.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.OperationFlags;
import io.synap.protocol.operation.QueueSetting;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Publishes messages. Confined to its shard's lock. */
final class QueuePublishExecutor {
    /** The maximum messages dropped per operation, so that a lowered limit is reached gradually. */
    private static final int DROPPED_MAX = 20_000;

    /** More ids than one operation can need. At a million messages per second, the ids last for years. */
    private static final long IDS_LEFT_MIN = 1L << 32;

    /** The maximum size of a message's items in the indexes. */
    private static final int INDEXES_BYTES_MAX = 4 * QueueMemory.INDEX_ITEM_BYTES;

    private final OperationBodyReader body = new OperationBodyReader();
    private final IncomingQueueMessage newMessage = new IncomingQueueMessage();

    /** Publishes all messages of a PUBLISH, or none. */
    void publish(Queue queue, long operation, long now, OperationOutcome outcome) {
        if (queue.nextId > QueueMessageBlock.ID_MAX - IDS_LEFT_MIN) {
            outcome.rejected(ErrorCode.LIMIT_REACHED, 0);
            return;
        }
        ErrorCode error = refuse(queue, operation, now, null);
        if (error != null) {
            outcome.rejected(error, 0);
            return;
        }
        body.of(operation);
        boolean any = false;
        while (body.hasMore()) {
            newMessage.read(body);
            outcome.item(null, publish(queue, now));
            any = true;
        }
        if (!any) {
            return;
        }
        if (queue.setting(QueueSetting.OVERFLOW) != 0 && !overshoots(operation)) {
            dropOldest(queue, newMessage.dropsById(), now);
        }
        // Purged messages no longer count as used memory, so they must be freed faster than others take their place.
        var _ = queue.memory.freeRetired(2 * outcome.count());
        outcome.applied(0);
        outcome.number(outcome.count());
    }

    /** See {@link io.synap.engine.family.DataTypeStore#growth}. */
    long growth(Queue queue, long operation, long now) {
        if (refuse(queue, operation, now, null) != null) {
            return 0;
        }
        long bytes = 0;
        int count = 0;
        body.of(operation);
        while (body.hasMore()) {
            newMessage.read(body);
            if (earlier(queue, now) == 0) {
                count++;
                bytes += newMessage.bytes(queue) + newMessage.dedupIdLength + INDEXES_BYTES_MAX;
            }
        }
        return count == 1 && queue.setting(QueueSetting.OVERFLOW) != 0 && !overshoots(operation)
                ? bytes - freedByOne(queue)
                : bytes;
    }

    private static boolean overshoots(long operation) {
        return EncodedOperation.has(operation, OperationFlags.OVERSHOOTS);
    }

    /** The bytes freed for one more message if the queue is full and drops its oldest. */
    private static long freedByOne(Queue queue) {
        if (!queue.isFull()) {
            return 0;
        }
        long dropped = queue.backlog.oldestUnleased();
        long most = queue.setting(QueueSetting.DEAD_LETTERS_MAX);
        if (most > 0) {
            // It becomes a dead letter, and replaces the oldest one if their maximum number is reached.
            dropped = queue.letters.size() < most ? 0 : queue.letters.first();
        }
        return dropped == 0 ? 0 : QueueMessageBlock.bytes(dropped);
    }

    private static void dropOldest(Queue queue, boolean byId, long now) {
        for (int i = 0; i < DROPPED_MAX && queue.exceedsBounds(); i++) {
            long oldest = byId ? queue.backlog.oldestUnleased() : queue.backlog.oldestReadyFirst();
            if (oldest == 0) {
                return;
            }
            DeliveryFailureHandler.deadLetter(
                    queue, oldest, DeathReason.MAX_LENGTH, DeliveryHistoryEventType.DROPPED, 0, 0, now);
        }
    }

    /** Returns the id of the message; for a duplicate, the negative id of the first one. */
    private long publish(Queue queue, long now) {
        long first = earlier(queue, now);
        if (first != 0) {
            queue.count(QueueCounter.DEDUPLICATED, 1);
            return -first;
        }
        long id = queue.nextId++;
        long window = queue.setting(QueueSetting.DEDUP_WINDOW_MILLIS);
        if (newMessage.dedupIdLength > 0 && window > 0) {
            queue.dedup.add(queue.nextDedup++, newMessage.dedupId, newMessage.dedupIdLength, id, now + window);
        }
        long message = QueueMessageBlockFactory.create(queue.memory, newMessage, queue, id, now);
        queue.backlog.add(message, newMessage.delayMillis == 0 ? 0 : now + newMessage.delayMillis, now);
        queue.count(QueueCounter.PUBLISHED, 1);
        return id;
    }

    /**
     * Why the queue has no capacity for all messages; null if it has. A queue that drops its oldest messages always has
     * capacity, unless the new ones do not fit beside the LEASED ones. Duplicates within the same operation are counted
     * as if they were none.
     *
     * @param planned messages that count as published, to which these are added
     */
    @Nullable
    ErrorCode refuse(Queue queue, long operation, long now, @Nullable PlannedMessages planned) {
        long depthMax = queue.setting(QueueSetting.MAX_DEPTH);
        long bytesMax = queue.setting(QueueSetting.MAX_BYTES);
        if ((depthMax == 0 && bytesMax == 0) || overshoots(operation)) {
            return null;
        }
        long count = 0;
        long bytes = 0;
        body.of(operation);
        while (body.hasMore()) {
            newMessage.read(body);
            if (earlier(queue, now) == 0 && (planned == null || isFirstOf(planned, queue))) {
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
        boolean drops = queue.setting(QueueSetting.OVERFLOW) != 0;
        long depth = drops ? queue.count(QueueMessageState.LEASED) : queue.depth();
        long held = !drops ? queue.bytes() : newMessage.dropsById() ? queue.backlog.leasedBytes() : 0;
        if (planned != null && !drops) {
            depth += planned.count;
            held += planned.bytes;
            planned.count += count;
            planned.bytes += bytes;
        }
        return exceeds(depth + count, depthMax) || exceeds(held + bytes, bytesMax) ? ErrorCode.QUEUE_FULL : null;
    }

    /** Notes the deduplication id of the draft; false if a planned message has it already. */
    private boolean isFirstOf(PlannedMessages planned, Queue queue) {
        return newMessage.dedupIdLength == 0
                || queue.setting(QueueSetting.DEDUP_WINDOW_MILLIS) == 0
                || planned.dedupIds.add(
                        Arrays.hashCode(RawMemory.toArray(newMessage.dedupId, newMessage.dedupIdLength)));
    }

    private static boolean exceeds(long number, long most) {
        return most > 0 && number > most;
    }

    /** The earlier message that the draft is a duplicate of; 0 if it is not a duplicate. */
    private long earlier(Queue queue, long now) {
        return newMessage.dedupIdLength == 0 || queue.setting(QueueSetting.DEDUP_WINDOW_MILLIS) == 0
                ? 0
                : queue.dedup.find(queue, newMessage.dedupId, newMessage.dedupIdLength, now);
    }
}
