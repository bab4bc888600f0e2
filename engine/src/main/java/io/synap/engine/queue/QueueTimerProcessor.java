package io.synap.engine.queue;

import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;

/** Processes the due timers of a queue. Stateless. */
final class QueueTimerProcessor {
    private QueueTimerProcessor() {}

    /** Processes at most this many due timers; returns how many. */
    static long advance(Queue queue, long limit, long now) {
        long processed = advanceMessages(queue, limit, now);
        if (processed < limit && queue.rateWindow != null && queue.rateWindowReopensAt() <= now) {
            queue.rateWindow.removeExpired(now, queue.setting(QueueSetting.RATE_PERIOD_MILLIS));
            processed++;
        }
        while (processed < limit && queue.dedup.nextExpiryMillis() <= now) {
            queue.dedup.expireFirst();
            processed++;
        }
        while (processed < limit && queue.nextDeadLetterExpiry() <= now) {
            DeliveryFailureHandler.dropOldestDeadLetter(queue);
            processed++;
        }
        while (processed < limit && queue.outcomes.nextExpiry(queue) <= now) {
            queue.outcomes.dropOldest();
            processed++;
        }
        DeadLetterRedrive redrive = queue.redrives.firstDue(now);
        if (redrive != null && processed < limit) {
            processed += DeliveryFailureHandler.redrive(queue, redrive, limit - processed, now);
        }
        return processed;
    }

    /**
     * Processes at most this many leases, delays and times to live that have ended, earliest first; returns how many.
     */
    static long advanceMessages(Queue queue, long limit, long now) {
        long processed = 0;
        while (processed < limit) {
            long leaseEnd = queue.backlog.nextLeaseEnd();
            long timer = queue.backlog.nextTimerDeadline();
            if (Math.min(leaseEnd, timer) > now) {
                break;
            }
            if (leaseEnd <= timer) {
                expireLease(queue, queue.backlog.messageWithEarliestLeaseEnd(), now);
            } else {
                fireTimer(queue, queue.backlog.firstTimerMessage(), now);
            }
            processed++;
        }
        return processed;
    }

    private static void expireLease(Queue queue, long message, long now) {
        if (QueueMessageBlock.isCancelledLease(message)) {
            QueueMessageTerminator.endCancelledLease(queue, message, now);
            return;
        }
        queue.increment(QueueCounter.LEASES_EXPIRED, 1);
        queue.consumers.decrementInFlight(QueueMessageBlock.secondStateWord(message));
        DeliveryFailureHandler.onLeaseEnded(
                queue, message, DeliveryHistoryEventType.LEASE_EXPIRED, 0, 0, QueueOperationCodec.BACKOFF, now);
    }

    private static void fireTimer(Queue queue, long message, long now) {
        if (QueueMessageBlock.ttlDeadline(message) <= now) {
            DeliveryFailureHandler.expire(queue, message, now);
        } else {
            queue.backlog.endDelay(message, now);
        }
    }
}
