package io.synap.server.data.queue;

import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.queue.QueueMessageState;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.server.core.node.ShardAccessor;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Why a message has not been delivered yet. If several reasons apply, the first one counts. Thread-safe. */
public enum QueueWaitingReason {
    /** The delay of its publish, of a backoff or of a postponement has not ended. */
    DELAY,
    PAUSED,
    /** An earlier message with its message key is in flight. */
    PREDECESSOR,
    /** An earlier message with its ordering key has not ended. */
    ORDERING_KEY,
    FAIRNESS_LIMIT,
    IN_FLIGHT_LIMIT,
    RATE_LIMIT,
    /** No consumer subscribes to the queue, waits in a receive, or holds a lease. */
    NO_WORKER,
    /** The workers are busy with other messages. */
    BACKLOG;

    private final String text = name().toLowerCase(Locale.ROOT);

    /** The value of {@code waiting_reason}. */
    public String text() {
        return text;
    }

    /**
     * Returns the reason of the message at a native address; null if it is leased or has ended. The caller holds the
     * lock of the queue's shard.
     */
    public static @Nullable QueueWaitingReason of(Queue queue, long message, ShardAccessor access) {
        QueueMessageState state = QueueMessageBlock.state(message);
        if (state == QueueMessageState.LEASED || state == QueueMessageState.DEAD) {
            return null;
        }
        if (QueueMessageBlock.dueMillis(message, access.now()) != 0) {
            return DELAY;
        }
        if (queue.isPaused()) {
            return PAUSED;
        }
        if (state == QueueMessageState.WAITING) {
            return QueueMessageBlock.awaitsPredecessor(message) ? PREDECESSOR : ORDERING_KEY;
        }
        return queue.isAtFairnessLimit(message) ? FAIRNESS_LIMIT : ofReadyMessages(queue, access);
    }

    private static QueueWaitingReason ofReadyMessages(Queue queue, ShardAccessor access) {
        long inFlight = queue.count(QueueMessageState.LEASED);
        long inFlightMax = queue.setting(QueueSetting.IN_FLIGHT_MAX);
        if (inFlightMax != 0 && inFlight >= inFlightMax) {
            return IN_FLIGHT_LIMIT;
        }
        if (queue.deliveryAllowance(access.now(), /* noAck= */ false) == 0) {
            return RATE_LIMIT;
        }
        boolean hasWorker = inFlight > 0
                || access.deliveries().hasSubscription(queue.name())
                || access.waiters().queueWaiterCount(queue.name()) > 0;
        return hasWorker ? BACKLOG : NO_WORKER;
    }
}
