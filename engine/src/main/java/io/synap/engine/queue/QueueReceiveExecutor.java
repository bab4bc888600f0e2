package io.synap.engine.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.QueueSetting;
import org.jspecify.annotations.Nullable;

/** Executes RECEIVE, which delivers queue messages to a consumer. Confined to its shard's lock. */
final class QueueReceiveExecutor {
    /** Before a RECEIVE, at most this many due timers are processed. */
    private static final int TIMERS_MAX = 256;

    private final OperationBodyReader body = new OperationBodyReader();
    /** The number of due timers that the current RECEIVE may still process. */
    private long timerBudget;

    /**
     * Executes a RECEIVE. Messages are ordered by priority, then by the turn of their fairness key, then by id. To
     * prevent starvation, every Nth delivery takes the next message of the lowest priority; N is a queue setting.
     *
     * @param queueCount the number of queues in the shard
     */
    void receive(
            Queue queue, int queueCount, long operation, long now, OperationOutcome outcome, OperationResultSink sink) {
        body.wrap(operation);
        boolean noAck = body.getByte() != 0;
        int countMax = body.getInt();
        long leaseMillis = body.getLong();
        long name = body.nextBytesAddress();
        int nameLength = body.lastBytesLength();
        QueueConsumerTable.@Nullable Consumer consumer = queue.consumers.find(name, nameLength);
        if (!noAck
                && (consumer == null || consumer.inFlight() == 0)
                && queue.consumers.activeCount() >= QueueConsumerTable.ACTIVE_MAX) {
            outcome.markRejected(ErrorCode.LIMIT_REACHED, 0);
            return;
        }
        timerBudget = TIMERS_MAX - QueueTimerProcessor.advanceMessages(queue, TIMERS_MAX, now);
        int delivered = 0;
        int allowed = (int) Math.min(countMax, queue.deliveryAllowance(now, noAck));
        if (!queue.isPaused() && !queue.backlog.ready().isEmpty() && allowed > 0) {
            if (noAck) {
                delivered = deliverWithoutAck(queue, allowed, now, sink);
            } else {
                QueueConsumerTable.Consumer recipient =
                        consumer != null ? consumer : queue.ownConsumers().add(name, nameLength, queueCount);
                long lease = leaseMillis > 0 ? leaseMillis : queue.setting(QueueSetting.LEASE_MILLIS);
                delivered = lease(queue, recipient, allowed, lease, now, sink);
            }
        }
        if (timerBudget < TIMERS_MAX || delivered > 0) {
            outcome.markApplied(0);
        }
        outcome.setNumber(delivered);
    }

    private int lease(
            Queue queue,
            QueueConsumerTable.Consumer consumer,
            int countMax,
            long leaseMillis,
            long now,
            OperationResultSink sink) {
        long prefetch = queue.setting(QueueSetting.PREFETCH);
        long capacity = prefetch == 0 ? countMax : Math.min(countMax, prefetch - consumer.inFlight());
        int delivered = 0;
        while (delivered < capacity) {
            long message = next(queue, now);
            if (message == 0) {
                break;
            }
            queue.backlog.lease(message, now + leaseMillis, consumer.number, queue.idEpoch(), now);
            queue.consumers.incrementInFlight(consumer);
            sink.value(message);
            delivered++;
        }
        queue.countDeliveries(delivered, now);
        return delivered;
    }

    /** Delivers messages and removes them at once. */
    private int deliverWithoutAck(Queue queue, int countMax, long now, OperationResultSink sink) {
        int delivered = 0;
        while (delivered < countMax) {
            long message = next(queue, now);
            if (message == 0) {
                break;
            }
            queue.backlog.remove(message, now);
            queue.backlog.countDelivery(message, queue.idEpoch(), now);
            sink.value(message);
            QueueMessageTerminator.complete(queue, message, now);
            delivered++;
        }
        queue.countDeliveries(delivered, now);
        queue.increment(QueueCounter.ACKED, delivered);
        return delivered;
    }

    /** Selects the next message to deliver, which uses the turn of its fairness key; 0 if there is none. */
    private long next(Queue queue, long now) {
        ReadyMessages ready = queue.backlog.ready();
        long fairnessInterval = queue.setting(QueueSetting.FAIRNESS_EVERY);
        boolean lowest = fairnessInterval > 0 && (queue.deliveryCounter + 1) % fairnessInterval == 0;
        long fairnessLimit = queue.setting(QueueSetting.FAIRNESS_IN_FLIGHT_MAX);
        while (true) {
            long message = ready.next(lowest, fairnessLimit);
            if (message == 0) {
                return 0;
            }
            if (QueueMessageBlock.ttlDeadline(message) > now) {
                queue.deliveryCounter++;
                ready.endTurn(message);
                return message;
            }
            if (timerBudget == 0) {
                return 0;
            }
            timerBudget--;
            DeliveryFailureHandler.expire(queue, message, now);
        }
    }
}
