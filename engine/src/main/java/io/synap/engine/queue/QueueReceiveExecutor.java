package io.synap.engine.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.QueueSetting;
import org.jspecify.annotations.Nullable;

/** Delivers messages. Confined to its shard's lock. */
final class QueueReceiveExecutor {
    /** Before a RECEIVE, at most this many due timers are processed. */
    private static final int DUE_MAX = 256;

    private final OperationBodyReader body = new OperationBodyReader();
    /** The remaining budget of due timers, and the number processed. */
    private long dueLeft;

    /**
     * Executes a RECEIVE. Messages are ordered by priority, then by id. But every Nth delivery, a setting of the queue,
     * takes the oldest message of the lowest priority, so that it does not wait without end.
     *
     * @param queues the number of queues in the shard
     */
    void receive(
            Queue queue, int queues, long operation, long now, OperationOutcome outcome, OperationResultSink sink) {
        body.of(operation);
        boolean noAck = body.getByte() != 0;
        int most = body.getInt();
        long leaseMillis = body.getLong();
        long name = body.bytes();
        int nameLength = body.bytesLength();
        QueueConsumerTable.@Nullable Consumer consumer = queue.consumers.find(name, nameLength);
        if (!noAck
                && (consumer == null || consumer.inFlight() == 0)
                && queue.consumers.active() >= QueueConsumerTable.ACTIVE_MAX) {
            outcome.rejected(ErrorCode.LIMIT_REACHED, 0);
            return;
        }
        dueLeft = DUE_MAX - QueueTimerProcessor.advanceMessages(queue, DUE_MAX, now);
        int returned = 0;
        if (!queue.isPaused() && queue.backlog.ready().size() > 0) {
            if (noAck) {
                returned = consume(queue, most, now, sink);
            } else {
                QueueConsumerTable.Consumer known =
                        consumer != null ? consumer : queue.consumers.add(name, nameLength, queues);
                long lease = leaseMillis > 0 ? leaseMillis : queue.setting(QueueSetting.LEASE_MILLIS);
                returned = lease(queue, known, most, lease, now, sink);
            }
        }
        if (dueLeft < DUE_MAX || returned > 0) {
            outcome.applied(0);
        }
        outcome.number(returned);
    }

    private int lease(
            Queue queue,
            QueueConsumerTable.Consumer consumer,
            int most,
            long leaseMillis,
            long now,
            OperationResultSink sink) {
        long prefetch = queue.setting(QueueSetting.PREFETCH);
        long room = prefetch == 0 ? most : Math.min(most, prefetch - consumer.inFlight());
        int returned = 0;
        while (returned < room) {
            long message = next(queue, now);
            if (message == 0) {
                break;
            }
            queue.backlog.lease(message, now + leaseMillis, consumer.number, queue.idEpoch());
            queue.consumers.take(consumer);
            sink.value(message);
            returned++;
        }
        queue.count(QueueCounter.DELIVERED, returned);
        return returned;
    }

    /** Delivers messages and removes them at once. */
    private int consume(Queue queue, int most, long now, OperationResultSink sink) {
        int returned = 0;
        while (returned < most) {
            long message = next(queue, now);
            if (message == 0) {
                break;
            }
            queue.backlog.remove(message, now);
            QueueMessageBlock.countDelivery(message, queue.idEpoch());
            sink.value(message);
            queue.onMessageRemoved(message);
            returned++;
        }
        queue.count(QueueCounter.DELIVERED, returned);
        queue.count(QueueCounter.ACKED, returned);
        return returned;
    }

    /** The next message to deliver; 0 if there is none. */
    private long next(Queue queue, long now) {
        ReadyMessages ready = queue.backlog.ready();
        long every = queue.setting(QueueSetting.FAIRNESS_EVERY);
        boolean lowest = every > 0 && (queue.deliveryCounter + 1) % every == 0;
        while (true) {
            long message = lowest ? ready.lowest() : ready.highest();
            if (message == 0 || QueueMessageBlock.ttlDeadline(message) > now) {
                queue.deliveryCounter += message == 0 ? 0 : 1;
                return message;
            }
            if (dueLeft == 0) {
                return 0;
            }
            dueLeft--;
            DeliveryFailureHandler.expire(queue, message, now);
        }
    }
}
