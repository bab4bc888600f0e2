package io.synap.server.data.pubsub;

import io.synap.server.core.limit.RetainedHeapLimit;

/**
 * Limits of the messages that wait for a slow subscriber.
 *
 * @param messagesMax messages of one subscription
 * @param bytesMax bytes of one subscription
 * @param dropOldest the default policy above the limits: drop the oldest messages, or else end the subscription
 */
public record SlowSubscriberLimits(int messagesMax, long bytesMax, boolean dropOldest) {
    /** Maximum number of bytes for all subscriptions of an event loop; the subscription that exceeds it is too slow. */
    static final long LOOP_BYTES_MAX = RetainedHeapLimit.scaled(32L << 20);
}
