package io.synap.engine.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueOutcomeStatus;
import org.jspecify.annotations.Nullable;

/**
 * Executes operations on messages by their ids: ack, complete, nack, reject, extend, annotate, redrive, promote, remove.
 * Confined to its shard's lock.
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

    /** The cancelled lease to which the current receipt belongs; 0 if there is none. */
    private long cancelledLease;

    /** Whether the operation has ended a cancelled lease, which is a change although its item fails. */
    private boolean hasEndedCancelledLease;

    void ack(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        while (body.hasMore()) {
            long message = readSettledReceipt(queue, now);
            if (message != 0) {
                queue.consumers.decrementInFlight(QueueMessageBlock.secondStateWord(message));
                queue.backlog.remove(message, now);
                QueueMessageTerminator.complete(queue, message, now);
            }
            reportItem(outcome);
        }
        queue.increment(QueueCounter.ACKED, successCount);
        completeOutcome(outcome);
    }

    /** Executes an ack with a result. */
    void complete(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        long message = readSettledReceipt(queue, now);
        if (message != 0) {
            queue.consumers.decrementInFlight(QueueMessageBlock.secondStateWord(message));
            queue.backlog.remove(message, now);
            if (QueueMessageExtensionSection.hasKey(message)) {
                QueueMessageTerminator.recordEnd(queue, readOutcome(queue, message), QueueOutcomeStatus.COMPLETED, now);
            }
            queue.freeRemovedMessage(message);
        }
        reportItem(outcome);
        queue.increment(QueueCounter.ACKED, successCount);
        completeOutcome(outcome);
    }

    /** Reads an annotation and a result, and returns the block for the message's outcome. */
    private long readOutcome(Queue queue, long message) {
        QueueMessageExtensionFields fields = queue.memory.extensionFields;
        fields.copyFrom(message);
        long annotation = body.nextShortBytesAddress();
        if (body.lastBytesLength() > 0) {
            fields.annotation = annotation;
            fields.annotationLength = body.lastBytesLength();
        }
        long result = body.nextBytesAddress();
        return body.lastBytesLength() > 0
                ? QueueMessageBlockFactory.outcomeOf(queue.memory, message, fields, result, body.lastBytesLength())
                : QueueMessageBlockFactory.outcomeOf(queue.memory, message, fields, queue.stagedResultOf(message));
    }

    void annotate(Queue queue, long operation, OperationOutcome outcome) {
        begin(operation);
        long message = readReceipt(queue);
        if (message != 0 && QueueMessageExtensionSection.hasKey(message)) {
            QueueMessageExtensionFields fields = queue.memory.extensionFields;
            fields.copyFrom(message);
            fields.readAnnotation(body);
            long result = body.nextBytesAddress();
            if (body.lastBytesLength() > 0) {
                queue.stagedResults.drop(message);
                queue.ownStagedResults()
                        .add(QueueMessageBlockFactory.stagedResult(queue, currentId, result, body.lastBytesLength()));
            }
            queue.backlog.replaceBlock(message, QueueMessageBlockFactory.withExtension(queue.memory, message, fields));
        } else if (message != 0) {
            error = ErrorCode.MESSAGE_NOT_FOUND;
        }
        reportItem(outcome);
        completeOutcome(outcome);
    }

    void nack(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        long delay = body.getLong();
        long errorText = body.nextBytesAddress();
        int errorLength = body.lastBytesLength();
        while (body.hasMore()) {
            long message = readSettledReceipt(queue, now);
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
            long message = readSettledReceipt(queue, now);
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
            error = letter == 0 ? ErrorCode.MESSAGE_NOT_FOUND : redriveError(queue, letter);
            if (error == null) {
                // Job number 0 means a redrive by id. The two ids differ if the WITHOUT_TTL flag was set.
                DeliveryFailureHandler.republish(queue, letter, 0, currentId != idWithFlag, now);
            }
            reportItem(outcome);
        }
        completeOutcome(outcome);
    }

    private static @Nullable ErrorCode redriveError(Queue queue, long letter) {
        if (queue.hasLiveMessageFor(letter)) {
            return ErrorCode.KEY_EXISTS;
        }
        return queue.isFull() ? ErrorCode.QUEUE_FULL : null;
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
                QueueMessageTerminator.remove(queue, message, now);
                if ((flags & QueueOperationCodec.CLEARS_DEDUP_IDS) != 0) {
                    queue.dedup.invalidate(currentId);
                }
            }
            reportItem(outcome);
        }
        queue.increment(QueueCounter.REMOVED, successCount);
        completeOutcome(outcome);
    }

    private void begin(long operation) {
        body.wrap(operation);
        successCount = 0;
        hasEndedCancelledLease = false;
    }

    /** Like {@link #readReceipt}, but the receipt of a cancelled lease also ends that lease. */
    private long readSettledReceipt(Queue queue, long now) {
        long message = readReceipt(queue);
        if (cancelledLease != 0) {
            QueueMessageTerminator.endCancelledLease(queue, cancelledLease, now);
            hasEndedCancelledLease = true;
        }
        return message;
    }

    /**
     * Reads the next receipt and returns its message. Returns 0 and sets {@link #error} if the delivery has ended. A
     * lease expires only when an operation processes its timer, so a late receipt that arrives before that is accepted.
     */
    private long readReceipt(Queue queue) {
        currentId = body.getLong();
        int delivery = body.getInt();
        long message = queue.findIncludingCancelled(currentId);
        cancelledLease = 0;
        if (message == 0) {
            error = ErrorCode.MESSAGE_NOT_FOUND;
            return 0;
        }
        boolean leaseValid = QueueMessageBlock.state(message) == QueueMessageState.LEASED
                && (delivery == 0 || delivery == QueueMessageBlock.deliveryNumber(message));
        if (leaseValid && QueueMessageBlock.isCancelledLease(message)) {
            cancelledLease = message;
            error = ErrorCode.MESSAGE_NOT_FOUND;
            return 0;
        }
        error = leaseValid ? null : ErrorCode.LEASE_LOST;
        return leaseValid ? message : 0;
    }

    /** Adds the current item's id and error to the outcome, and counts a success. */
    private void reportItem(OperationOutcome outcome) {
        outcome.addItem(error, currentId);
        successCount += error == null ? 1 : 0;
    }

    private void completeOutcome(OperationOutcome outcome) {
        if (successCount > 0 || hasEndedCancelledLease) {
            outcome.markApplied(0);
        }
        outcome.setNumber(successCount);
    }
}
