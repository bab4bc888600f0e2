package io.synap.engine.queue;

import io.synap.protocol.operation.QueueOperationCodec;

/** Processes the due timers of a queue. Stateless. */
final class QueueTimerProcessor {
    private QueueTimerProcessor() {}

    /** Processes at most this many due timers; returns how many. */
    static long advance(Queue queue, long most, long now) {
        long done = advanceMessages(queue, most, now);
        while (done < most && queue.dedup.nextEnd() <= now) {
            queue.dedup.forgetFirst();
            done++;
        }
        while (done < most && queue.nextLetterEnd() <= now) {
            DeliveryFailureHandler.dropOldestDeadLetter(queue);
            done++;
        }
        DeadLetterRedrive redrive = queue.redrives.due(now);
        if (redrive != null && done < most) {
            done += DeliveryFailureHandler.redrive(queue, redrive, most - done, now);
        }
        return done;
    }

    /**
     * Processes at most this many leases, delays and times to live that have ended, earliest first; returns how many.
     */
    static long advanceMessages(Queue queue, long most, long now) {
        long done = 0;
        while (done < most) {
            long leaseEnd = queue.backlog.nextLeaseEnd();
            long timer = queue.backlog.nextTimer();
            if (Math.min(leaseEnd, timer) > now) {
                break;
            }
            if (leaseEnd <= timer) {
                expireLease(queue, queue.backlog.firstLeased(), now);
            } else {
                endTimer(queue, queue.backlog.firstTimed(), now);
            }
            done++;
        }
        return done;
    }

    private static void expireLease(Queue queue, long message, long now) {
        queue.count(QueueCounter.LEASES_EXPIRED, 1);
        queue.consumers.decrementInFlight(QueueMessageBlock.second(message));
        DeliveryFailureHandler.ended(
                queue, message, DeliveryHistoryEventType.LEASE_EXPIRED, 0, 0, QueueOperationCodec.BACKOFF, now);
    }

    private static void endTimer(Queue queue, long message, long now) {
        if (QueueMessageBlock.ttlDeadline(message) <= now) {
            DeliveryFailureHandler.expire(queue, message, now);
        } else {
            queue.backlog.endDelay(message, now);
        }
    }
}
