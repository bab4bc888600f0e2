package io.synap.engine.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.QueueOperationCodec;
import org.jspecify.annotations.Nullable;

/**
 * Executes operations on messages by their ids: ack, nack, reject, extend, redrive, promote, remove. Confined to its shard's
 * lock.
 *
 * <p>Operations and messages are off-heap addresses. A receipt is a message id and a delivery number, where 0 matches
 * any delivery. The second state word of a leased message is the number of its consumer.
 */
final class QueueAckExecutor {
    /** The flag that restricts a remove operation to dead letters. */
    private static final int DEAD_LETTERS_ONLY = 1;

    private final OperationBodyReader body = new OperationBodyReader();
    /** The error of the current item; null if it succeeded. */
    private @Nullable ErrorCode error;

    private long currentId;
    private long successCount;

    void ack(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        while (body.hasMore()) {
            long message = readReceipt(queue);
            if (message != 0) {
                queue.consumers.decrementInFlight(QueueMessageBlock.secondStateWord(message));
                queue.backlog.remove(message, now);
                queue.freeRemovedMessage(message);
            }
            reportItem(outcome);
        }
        queue.increment(QueueCounter.ACKED, successCount);
        completeOutcome(outcome);
    }

    void nack(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        long delay = body.getLong();
        long errorText = body.nextBytesAddress();
        int errorLength = body.lastBytesLength();
        while (body.hasMore()) {
            long message = readReceipt(queue);
            if (message != 0) {
                queue.consumers.decrementInFlight(QueueMessageBlock.secondStateWord(message));
                DeliveryFailureHandler.onLeaseEnded(
                        queue, message, DeliveryHistoryEventType.NACKED, errorText, errorLength, delay, now);
            }
            reportItem(outcome);
        }
        queue.increment(QueueCounter.NACKED, successCount);
        completeOutcome(outcome);
    }

    void reject(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        long errorText = body.nextBytesAddress();
        int errorLength = body.lastBytesLength();
        while (body.hasMore()) {
            long message = readReceipt(queue);
            if (message != 0) {
                queue.consumers.decrementInFlight(QueueMessageBlock.secondStateWord(message));
                DeliveryFailureHandler.deadLetter(
                        queue,
                        message,
                        DeathReason.REJECTED,
                        DeliveryHistoryEventType.REJECTED,
                        errorText,
                        errorLength,
                        now);
            }
            reportItem(outcome);
        }
        queue.increment(QueueCounter.REJECTED, successCount);
        completeOutcome(outcome);
    }

    void extend(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        long deadline = now + body.getLong();
        while (body.hasMore()) {
            long message = readReceipt(queue);
            if (message != 0) {
                queue.backlog.setLeaseDeadline(message, deadline);
            }
            reportItem(outcome);
        }
        completeOutcome(outcome);
    }

    void promote(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        while (body.hasMore()) {
            currentId = body.getLong() & ~QueueOperationCodec.PROMOTES;
            long message = queue.find(currentId);
            boolean hasDelay = message != 0 && QueueMessageBlock.dueMillis(message, now) != 0;
            error = hasDelay ? null : ErrorCode.MESSAGE_NOT_FOUND;
            if (hasDelay) {
                queue.backlog.endDelay(message, now);
            }
            reportItem(outcome);
        }
        completeOutcome(outcome);
    }

    void redrive(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        while (body.hasMore()) {
            long idWithFlag = body.getLong();
            currentId = idWithFlag & ~QueueOperationCodec.WITHOUT_TTL;
            long letter = queue.deadLetters.find(currentId);
            error = letter == 0 ? ErrorCode.MESSAGE_NOT_FOUND : queue.isFull() ? ErrorCode.QUEUE_FULL : null;
            if (error == null) {
                // Job number 0 means a redrive by id. The two ids differ if the WITHOUT_TTL flag was set.
                DeliveryFailureHandler.republish(queue, letter, 0, currentId != idWithFlag, now);
            }
            reportItem(outcome);
        }
        completeOutcome(outcome);
    }

    void remove(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        int flags = body.getByte();
        boolean deadLettersOnly = (flags & DEAD_LETTERS_ONLY) != 0;
        while (body.hasMore()) {
            currentId = body.getLong();
            long message = deadLettersOnly ? queue.deadLetters.find(currentId) : queue.findForChange(currentId);
            error = message == 0 ? ErrorCode.MESSAGE_NOT_FOUND : null;
            if (message != 0) {
                removeMessage(queue, message, now);
                if ((flags & QueueOperationCodec.CLEARS_DEDUP_IDS) != 0) {
                    queue.dedup.invalidate(currentId);
                }
            }
            reportItem(outcome);
        }
        queue.increment(QueueCounter.REMOVED, successCount);
        completeOutcome(outcome);
    }

    private static void removeMessage(Queue queue, long message, long now) {
        QueueMessageState state = QueueMessageBlock.state(message);
        if (state == QueueMessageState.DEAD) {
            queue.deadLetters.remove(message);
        } else {
            if (state == QueueMessageState.LEASED) {
                queue.consumers.decrementInFlight(QueueMessageBlock.secondStateWord(message));
            }
            queue.backlog.remove(message, now);
        }
        queue.freeRemovedMessage(message);
    }

    private void begin(long operation) {
        body.wrap(operation);
        successCount = 0;
    }

    /**
     * Reads the next receipt and returns its message. Returns 0 and sets {@link #error} if the delivery has ended. A
     * lease expires only when an operation processes its timer, so a late receipt that arrives before that is accepted.
     */
    private long readReceipt(Queue queue) {
        currentId = body.getLong();
        int delivery = body.getInt();
        long message = queue.find(currentId);
        if (message == 0) {
            error = ErrorCode.MESSAGE_NOT_FOUND;
            return 0;
        }
        boolean leaseValid = QueueMessageBlock.state(message) == QueueMessageState.LEASED
                && (delivery == 0 || delivery == QueueMessageBlock.deliveryNumber(message));
        error = leaseValid ? null : ErrorCode.LEASE_LOST;
        return leaseValid ? message : 0;
    }

    /** Adds the current item's id and error to the outcome, and counts a success. */
    private void reportItem(OperationOutcome outcome) {
        outcome.addItem(error, currentId);
        successCount += error == null ? 1 : 0;
    }

    private void completeOutcome(OperationOutcome outcome) {
        if (successCount > 0) {
            outcome.markApplied(0);
        }
        outcome.setNumber(successCount);
    }
}
