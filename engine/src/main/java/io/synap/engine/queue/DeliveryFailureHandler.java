package io.synap.engine.queue;

import io.synap.engine.memory.KeyHash;
import io.synap.engine.retry.DeliveryFailureKind;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;

/**
 * Requeues or dead-letters messages whose delivery was not acknowledged, and redrives dead letters. Stateless.
 *
 * <p>Messages and error texts are native addresses. Adding a history event copies the message to another block, after
 * which the old address is freed.
 */
final class DeliveryFailureHandler {
    /** The maximum number of dead letters evicted for each added one, so that a lowered limit is reached gradually. */
    private static final int EVICTED_PER_DEAD_LETTER = 2;

    private DeliveryFailureHandler() {}

    /**
     * Handles a lease that ended without an ack. Requeues the message, or dead-letters it if this was its last allowed
     * delivery. If it has a successor, that replaces it instead of a further delivery.
     *
     * @param delayOrCode the redelivery delay in milliseconds, 0 for none, or a negative code of
     *     {@link QueueOperationCodec}: BACKOFF (use the queue's backoff), REQUEUE_AT_TAIL, RELEASE (returned
     *     unprocessed), LOST (the consumer's subscription ended), or LOST_EIGHT_TIMES (like LOST, but at most eight
     *     losses count for the backoff). Any other code means that the message was returned, and so does a delay
     *     with the flag POSTPONES.
     */
    static void onLeaseEnded(
            Queue queue,
            long message,
            DeliveryHistoryEventType event,
            long error,
            int errorLength,
            long delayOrCode,
            long now) {
        DeliveryFailureKind failureKind = failureKindOf(delayOrCode);
        int messageMaxDeliveries = QueueMessageBlock.maxDeliveries(message);
        if (failureKind.exhaustsDeliveries(
                QueueMessageBlock.deliveryCount(message),
                messageMaxDeliveries > 0 ? messageMaxDeliveries : queue.setting(QueueSetting.MAX_DELIVERIES))) {
            deadLetter(queue, message, DeathReason.MAX_DELIVERIES, event, error, errorLength, now);
            return;
        }
        queue.stagedResults.drop(message);
        if (queue.backlog.successorOf(message) != 0) {
            QueueMessageTerminator.supersede(queue, message, /* passesId= */ false, now);
            return;
        }
        long updated = QueueMessageBlockFactory.withEvent(
                queue.memory, message, eventOf(delayOrCode, event), error, errorLength, 0, now);
        queue.backlog.replaceBlock(message, updated);
        if (delayOrCode == QueueOperationCodec.REQUEUE_AT_TAIL) {
            queue.backlog.requeueAtTail(updated, queue.nextId - 1, ++queue.tailRequeueCount, now);
            return;
        }
        long delayMillis = delayOrCode >= 0
                ? delayOrCode & ~QueueOperationCodec.POSTPONES
                : backoffMillis(queue, updated, failureKind, consecutiveLosses(updated, delayOrCode));
        if (failureKind == DeliveryFailureKind.LOST
                || delayOrCode == QueueOperationCodec.RELEASE
                || QueueOperationCodec.postpones(delayOrCode)) {
            // A lost, released or postponed delivery does not count towards the delivery limit.
            QueueMessageBlock.decrementDeliveryCount(updated);
        }
        queue.backlog.requeue(updated, delayMillis == 0 ? 0 : now + delayMillis, now);
    }

    private static DeliveryFailureKind failureKindOf(long delayOrCode) {
        if (QueueOperationCodec.postpones(delayOrCode)) {
            return DeliveryFailureKind.RETURNED;
        }
        // BACKOFF is the highest negative code, so the comparison also covers every explicit delay.
        if (delayOrCode >= QueueOperationCodec.BACKOFF || delayOrCode == QueueOperationCodec.REQUEUE_AT_TAIL) {
            return DeliveryFailureKind.FAILED;
        }
        return isLost(delayOrCode) ? DeliveryFailureKind.LOST : DeliveryFailureKind.RETURNED;
    }

    private static DeliveryHistoryEventType eventOf(long delayOrCode, DeliveryHistoryEventType event) {
        if (delayOrCode == QueueOperationCodec.RELEASE) {
            return DeliveryHistoryEventType.RELEASED;
        }
        if (QueueOperationCodec.postpones(delayOrCode)) {
            return DeliveryHistoryEventType.POSTPONED;
        }
        return isLost(delayOrCode) ? DeliveryHistoryEventType.SUBSCRIPTION_ENDED : event;
    }

    private static boolean isLost(long delayOrCode) {
        return delayOrCode == QueueOperationCodec.SUBSCRIPTION_LOST
                || delayOrCode == QueueOperationCodec.SUBSCRIPTION_LOST_LEGACY;
    }

    /**
     * Returns the number of consecutive deliveries that were lost with their subscription. The history holds only eight
     * events; if all are losses, the total delivery count is used instead.
     */
    private static int consecutiveLosses(long message, long delayOrCode) {
        int recorded = DeliveryHistory.countTrailing(
                QueueMessageBlock.historyAddress(message), DeliveryHistoryEventType.SUBSCRIPTION_ENDED);
        return delayOrCode == QueueOperationCodec.SUBSCRIPTION_LOST && recorded == DeliveryHistory.EVENTS_MAX
                ? QueueMessageBlock.deliveriesTotal(message)
                : recorded;
    }

    private static long backoffMillis(
            Queue queue, long message, DeliveryFailureKind failureKind, int consecutiveLosses) {
        // The last argument seeds the jitter, so that all replicas compute the same delay.
        return failureKind.backoffMillis(
                QueueMessageBlock.deliveryCount(message),
                consecutiveLosses,
                queue.setting(QueueSetting.BACKOFF_MIN_MILLIS),
                queue.setting(QueueSetting.BACKOFF_MAX_MILLIS),
                KeyHash.mix(queue.number, QueueMessageBlock.id(message)));
    }

    /** Dead-letters a message whose TTL has expired. */
    static void expire(Queue queue, long message, long now) {
        queue.increment(QueueCounter.EXPIRED, 1);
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
        if (QueueMessageBlock.hasFlag(message, QueueMessageBlock.HAS_HISTORY)) {
            queue.redrives.onDeadLetteredAgain(DeliveryHistory.job(QueueMessageBlock.historyAddress(message)));
        }
        queue.backlog.remove(message, now);
        queue.stagedResults.drop(message);
        queue.increment(QueueCounter.DEAD_LETTERED, 1);
        long deadLettersMax = queue.setting(QueueSetting.DEAD_LETTERS_MAX);
        boolean hasKey = QueueMessageExtensionSection.hasKey(message);
        if (deadLettersMax == 0 && !hasKey) {
            freeDeadLetter(queue, message);
            return;
        }
        long deadLetter = QueueMessageBlockFactory.withEvent(
                queue.memory, message, event, error, errorLength, reason.code(), now);
        queue.memory.freeReplaced(message);
        QueueMessageBlock.setState(deadLetter, QueueMessageState.DEAD);
        QueueMessageBlock.setVariant(deadLetter, /* on= */ false);
        if (hasKey) {
            queue.memory.events.ended(queue, deadLetter);
        }
        if (deadLettersMax == 0) {
            freeDeadLetter(queue, deadLetter);
            return;
        }
        boolean isOutdated = hasKey && queue.hasLiveMessageFor(deadLetter);
        queue.ownDeadLetters().add(deadLetter, queue.nextDeadLetterNumber++);
        if (isOutdated) {
            queue.deadLetters.markOutdated(deadLetter);
        }
        for (int i = 0; i < EVICTED_PER_DEAD_LETTER && queue.deadLetters.size() > deadLettersMax; i++) {
            dropOldestDeadLetter(queue);
        }
    }

    /** Removes the oldest dead letter; there must be one. */
    static void dropOldestDeadLetter(Queue queue) {
        long deadLetter = queue.deadLetters.first();
        queue.deadLetters.remove(deadLetter);
        freeDeadLetter(queue, deadLetter);
    }

    private static void freeDeadLetter(Queue queue, long deadLetter) {
        queue.freeRemovedMessage(deadLetter);
        queue.increment(QueueCounter.DEAD_LETTERS_DROPPED, 1);
    }

    /**
     * Moves a dead letter back to the backlog, and resets its delivery count.
     *
     * @param redriveNumber the redrive's number, or 0 for a redrive by message id
     * @param withoutTtl whether to remove the message's TTL
     */
    static void republish(Queue queue, long deadLetter, int redriveNumber, boolean withoutTtl, long now) {
        queue.deadLetters.remove(deadLetter);
        long message = QueueMessageBlockFactory.withEvent(
                queue.memory,
                deadLetter,
                DeliveryHistoryEventType.REDRIVEN,
                /* error= */ 0,
                /* errorLength= */ 0,
                /* reason= */ 0,
                now);
        queue.memory.freeReplaced(deadLetter);
        DeliveryHistory.setJob(QueueMessageBlock.historyAddress(message), redriveNumber);
        QueueMessageBlock.resetDeliveryCount(message);
        if (QueueMessageBlock.ttlDeadline(message) <= now
                || (withoutTtl && QueueMessageBlock.hasFlag(message, QueueMessageBlock.HAS_TTL))) {
            // Remove the TTL on request, or if it has passed, because the message would otherwise expire again at once.
            QueueMessageBlock.setTtlDeadline(message, Long.MAX_VALUE);
        }
        queue.increment(QueueCounter.REDRIVEN, 1);
        if (QueueMessageExtensionSection.hasKey(message)) {
            queue.claimKey(QueueMessageExtensionSection.key(message), QueueMessageExtensionSection.keyLength(message));
        }
        queue.backlog.add(message, 0, now);
    }

    /** Continues a redrive. Scans at most {@code limit} dead letters, and returns the number scanned. */
    static long redrive(Queue queue, DeadLetterRedrive redrive, long limit, long now) {
        long allowed = redrive.allowedCount(now);
        long scanned = 0;
        while (scanned < limit && allowed > 0) {
            scanned++;
            long number = redrive.next(queue.deadLetters);
            if (number < 0) {
                break;
            }
            long deadLetter = queue.deadLetters.get(number);
            if (redrive.matches(deadLetter) && !QueueMessageBlock.isOutdated(deadLetter)) {
                if (queue.isFull()) {
                    redrive.postpone(number, now);
                    break;
                }
                republish(queue, deadLetter, redrive.number, redrive.withoutTtl(), now);
                redrive.onRedriven();
                allowed--;
            }
        }
        return scanned;
    }
}
