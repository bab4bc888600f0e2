package io.synap.engine.queue;

import io.synap.engine.memory.KeyHash;
import io.synap.engine.retry.DeliveryFailureKind;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.operation.QueueOperationCodec;
import io.synap.protocol.operation.QueueSetting;

/** Handles deliveries that were not acknowledged, and creates dead letters. Stateless. */
final class DeliveryFailureHandler {
    /**
     * The old dead letters evicted per new one, so that a lowered limit is reached gradually.
     */
    private static final int EVICTED_PER_DEAD_LETTER = 2;

    private DeliveryFailureHandler() {}

    /**
     * The lease of a message has ended. The message becomes available again, or a dead letter after its last delivery.
     *
     * @param delay in milliseconds, 0 for at once, or one of the negative values in {@link QueueOperationCodec}
     */
    static void ended(
            Queue queue,
            long message,
            DeliveryHistoryEventType event,
            long error,
            int errorLength,
            long delay,
            long now) {
        DeliveryFailureKind end = endOf(delay);
        int own = QueueMessageBlock.maxDeliveries(message);
        if (end.isLast(
                QueueMessageBlock.deliveryCount(message), own > 0 ? own : queue.setting(QueueSetting.MAX_DELIVERIES))) {
            deadLetter(queue, message, DeathReason.MAX_DELIVERIES, event, error, errorLength, now);
            return;
        }
        long told = QueueMessageBlockFactory.withEvent(
                queue.memory, message, eventOf(delay, event), error, errorLength, 0, now);
        queue.backlog.replace(message, told);
        if (delay == QueueOperationCodec.BEHIND) {
            queue.backlog.requeueAtTail(told, queue.nextId - 1, ++queue.requeuedToTail, now);
            return;
        }
        long wait = delay >= 0 ? delay : waitMillis(queue, told, end, lostInARow(told, delay));
        if (end == DeliveryFailureKind.LOST || delay == QueueOperationCodec.RELEASE) {
            QueueMessageBlock.uncountDelivery(told);
        }
        queue.backlog.requeue(told, wait == 0 ? 0 : now + wait, now);
    }

    private static DeliveryFailureKind endOf(long delay) {
        if (delay >= QueueOperationCodec.BACKOFF || delay == QueueOperationCodec.BEHIND) {
            return DeliveryFailureKind.FAILED;
        }
        return isLost(delay) ? DeliveryFailureKind.LOST : DeliveryFailureKind.RETURNED;
    }

    private static DeliveryHistoryEventType eventOf(long delay, DeliveryHistoryEventType event) {
        if (delay == QueueOperationCodec.RELEASE) {
            return DeliveryHistoryEventType.RELEASED;
        }
        return isLost(delay) ? DeliveryHistoryEventType.SUBSCRIPTION_ENDED : event;
    }

    private static boolean isLost(long delay) {
        return delay == QueueOperationCodec.LOST || delay == QueueOperationCodec.LOST_EIGHT_TIMES;
    }

    /**
     * The history contains only the last eight events. If all of them are lost subscriptions, the message's deliveries
     * are counted instead.
     */
    private static int lostInARow(long message, long delay) {
        int told = DeliveryHistory.inARow(
                QueueMessageBlock.historyAt(message), DeliveryHistoryEventType.SUBSCRIPTION_ENDED);
        return delay == QueueOperationCodec.LOST && told == DeliveryHistory.EVENTS_MAX
                ? QueueMessageBlock.deliveriesTotal(message)
                : told;
    }

    private static long waitMillis(Queue queue, long message, DeliveryFailureKind end, int lostInARow) {
        return end.waitMillis(
                QueueMessageBlock.deliveryCount(message),
                lostInARow,
                queue.setting(QueueSetting.BACKOFF_MIN_MILLIS),
                queue.setting(QueueSetting.BACKOFF_MAX_MILLIS),
                KeyHash.mix(queue.number, QueueMessageBlock.id(message)));
    }

    /** The time to live of a message has ended. */
    static void expire(Queue queue, long message, long now) {
        queue.count(QueueCounter.EXPIRED, 1);
        deadLetter(queue, message, DeathReason.EXPIRED, DeliveryHistoryEventType.EXPIRED, 0, 0, now);
    }

    /** Makes a message a dead letter; if it was LEASED, the lease ends. */
    static void deadLetter(
            Queue queue,
            long message,
            DeathReason reason,
            DeliveryHistoryEventType event,
            long error,
            int errorLength,
            long now) {
        if (QueueMessageBlock.has(message, QueueMessageBlock.HAS_HISTORY)) {
            queue.redrives.diedAgain(DeliveryHistory.job(QueueMessageBlock.historyAt(message)));
        }
        queue.backlog.remove(message, now);
        queue.count(QueueCounter.DEAD_LETTERED, 1);
        long most = queue.setting(QueueSetting.DEAD_LETTERS_MAX);
        if (most == 0) {
            queue.count(QueueCounter.DEAD_LETTERS_DROPPED, 1);
            queue.onMessageRemoved(message);
            return;
        }
        long letter = QueueMessageBlockFactory.withEvent(
                queue.memory, message, event, error, errorLength, reason.code(), now);
        queue.memory.messages.free(message);
        queue.letters.add(letter, queue.nextLetter++);
        for (int i = 0; i < EVICTED_PER_DEAD_LETTER && queue.letters.size() > most; i++) {
            dropOldestDeadLetter(queue);
        }
    }

    /** Removes the oldest dead letter; there must be one. */
    static void dropOldestDeadLetter(Queue queue) {
        long letter = queue.letters.first();
        queue.letters.remove(letter);
        queue.onMessageRemoved(letter);
        queue.count(QueueCounter.DEAD_LETTERS_DROPPED, 1);
    }

    /**
     * Publishes a dead letter again.
     *
     * @param job 0 if it was requested by message id
     * @param withoutTtl see {@link QueueOperationCodec#WITHOUT_TTL}
     */
    static void publishAgain(Queue queue, long letter, int job, boolean withoutTtl, long now) {
        queue.letters.remove(letter);
        long message = QueueMessageBlockFactory.withEvent(
                queue.memory, letter, DeliveryHistoryEventType.REDRIVEN, 0, 0, 0, now);
        queue.memory.messages.free(letter);
        DeliveryHistory.setJob(QueueMessageBlock.historyAt(message), job);
        QueueMessageBlock.forgetDeliveries(message);
        if (QueueMessageBlock.ttlDeadline(message) <= now
                || (withoutTtl && QueueMessageBlock.has(message, QueueMessageBlock.HAS_TTL))) {
            // The user who redrives it wants it to be received, so it no longer expires.
            QueueMessageBlock.setTtlDeadline(message, Long.MAX_VALUE);
        }
        queue.count(QueueCounter.REDRIVEN, 1);
        queue.backlog.add(message, 0, now);
    }

    /** Continues a redrive, which checks at most this many dead letters; returns how many. */
    static long redrive(Queue queue, DeadLetterRedrive redrive, long most, long now) {
        long allowed = redrive.allowed(now);
        long looked = 0;
        while (looked < most && allowed > 0) {
            looked++;
            long number = redrive.next(queue.letters);
            if (number < 0) {
                break;
            }
            long letter = queue.letters.get(number);
            if (redrive.matches(letter)) {
                if (queue.isFull()) {
                    redrive.postpone(number, now);
                    break;
                }
                publishAgain(queue, letter, redrive.number, redrive.withoutTtl(), now);
                redrive.published();
                allowed--;
            }
        }
        return looked;
    }
}
