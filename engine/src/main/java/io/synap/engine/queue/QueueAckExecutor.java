package io.synap.engine.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.QueueOperationCodec;
import org.jspecify.annotations.Nullable;

/**
 * Executes operations on messages by their ids: ack, nack, reject, extend, redrive, remove. Confined to its shard's
 * lock.
 */
final class QueueAckExecutor {
    private final OperationBodyReader body = new OperationBodyReader();
    /** Why the last receipt was not accepted. */
    private @Nullable ErrorCode error;

    private long id;
    private long done;

    void ack(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        while (body.hasMore()) {
            long message = readReceipt(queue);
            if (message != 0) {
                queue.consumers.decrementInFlight(QueueMessageBlock.second(message));
                queue.backlog.remove(message, now);
                queue.onMessageRemoved(message);
            }
            report(outcome);
        }
        queue.count(QueueCounter.ACKED, done);
        end(outcome);
    }

    void nack(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        long delay = body.getLong();
        long text = body.bytes();
        int length = body.bytesLength();
        while (body.hasMore()) {
            long message = readReceipt(queue);
            if (message != 0) {
                queue.consumers.decrementInFlight(QueueMessageBlock.second(message));
                DeliveryFailureHandler.ended(queue, message, DeliveryHistoryEventType.NACKED, text, length, delay, now);
            }
            report(outcome);
        }
        queue.count(QueueCounter.NACKED, done);
        end(outcome);
    }

    void reject(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        long text = body.bytes();
        int length = body.bytesLength();
        while (body.hasMore()) {
            long message = readReceipt(queue);
            if (message != 0) {
                queue.consumers.decrementInFlight(QueueMessageBlock.second(message));
                DeliveryFailureHandler.deadLetter(
                        queue, message, DeathReason.REJECTED, DeliveryHistoryEventType.REJECTED, text, length, now);
            }
            report(outcome);
        }
        queue.count(QueueCounter.REJECTED, done);
        end(outcome);
    }

    void extend(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        long deadline = now + body.getLong();
        while (body.hasMore()) {
            long message = readReceipt(queue);
            if (message != 0) {
                queue.backlog.extend(message, deadline);
            }
            report(outcome);
        }
        end(outcome);
    }

    void redrive(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        while (body.hasMore()) {
            long named = body.getLong();
            id = named & ~QueueOperationCodec.WITHOUT_TTL;
            long letter = queue.letters.find(id);
            error = letter == 0 ? ErrorCode.MESSAGE_NOT_FOUND : queue.isFull() ? ErrorCode.QUEUE_FULL : null;
            if (error == null) {
                DeliveryFailureHandler.publishAgain(queue, letter, 0, id != named, now);
            }
            report(outcome);
        }
        end(outcome);
    }

    void remove(Queue queue, long operation, long now, OperationOutcome outcome) {
        begin(operation);
        int flags = body.getByte();
        boolean onlyDead = (flags & 1) != 0;
        while (body.hasMore()) {
            id = body.getLong();
            long message = onlyDead ? queue.letters.find(id) : queue.find(id);
            error = message == 0 ? ErrorCode.MESSAGE_NOT_FOUND : null;
            if (message != 0) {
                remove(queue, message, now);
                if ((flags & QueueOperationCodec.FORGETS_DEDUP) != 0) {
                    queue.dedup.forget(id);
                }
            }
            report(outcome);
        }
        queue.count(QueueCounter.REMOVED, done);
        end(outcome);
    }

    private static void remove(Queue queue, long message, long now) {
        QueueMessageState state = QueueMessageBlock.state(message);
        if (state == QueueMessageState.DEAD) {
            queue.letters.remove(message);
        } else {
            if (state == QueueMessageState.LEASED) {
                queue.consumers.decrementInFlight(QueueMessageBlock.second(message));
            }
            queue.backlog.remove(message, now);
        }
        queue.onMessageRemoved(message);
    }

    private void begin(long operation) {
        body.of(operation);
        done = 0;
    }

    /**
     * Reads the next receipt and returns its message, or 0 with {@link #error} if the delivery has ended. A lease ends
     * only when an operation advances the time past it, so an answer that is late but arrives before that is accepted.
     */
    private long readReceipt(Queue queue) {
        id = body.getLong();
        int delivery = body.getInt();
        long message = queue.find(id);
        if (message == 0) {
            error = ErrorCode.MESSAGE_NOT_FOUND;
            return 0;
        }
        boolean held = QueueMessageBlock.state(message) == QueueMessageState.LEASED
                && (delivery == 0 || delivery == QueueMessageBlock.deliveryNumber(message));
        error = held ? null : ErrorCode.LEASE_LOST;
        return held ? message : 0;
    }

    private void report(OperationOutcome outcome) {
        outcome.item(error, id);
        done += error == null ? 1 : 0;
    }

    private void end(OperationOutcome outcome) {
        if (done > 0) {
            outcome.applied(0);
        }
        outcome.number(done);
    }
}
