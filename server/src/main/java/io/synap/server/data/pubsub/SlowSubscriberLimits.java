package io.synap.server.data.pubsub;

import io.synap.server.core.limit.RetainedHeapLimit;

/**
 * Limits the messages that are buffered for a slow subscriber.
 *
 * @param messagesMax maximum number of messages for one subscription
 * @param bytesMax maximum number of bytes for one subscription
 * @param dropOldest the default overflow policy: true drops the oldest messages, false ends the subscription
 */
public record SlowSubscriberLimits(int messagesMax, long bytesMax, boolean dropOldest) {
    /**
     * Maximum bytes buffered by all subscriptions of an event loop. The subscription that exceeds it is treated as a
     * slow consumer.
     */
    static final long LOOP_BYTES_MAX = RetainedHeapLimit.scaled(32L << 20);
}
