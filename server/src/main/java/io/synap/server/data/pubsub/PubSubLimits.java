package io.synap.server.data.pubsub;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/**
 * The pub/sub limits.
 *
 * @param subscriptionsMax maximum number of subscriptions; a subscription to a name of 256 bytes or more counts as
 *     several
 * @param channelBytesMax maximum length of a channel or a pattern
 * @param messageBytesMax maximum length of a payload
 */
public record PubSubLimits(int subscriptionsMax, int channelBytesMax, int messageBytesMax) {
    public static final PubSubLimits DEFAULTS = new PubSubLimits(250_000, 1024, 1 << 20);

    /** @throws SynapException MESSAGE_TOO_LARGE */
    public void checkMessage(long bytes) {
        if (bytes > messageBytesMax) {
            throw new SynapException(
                    ErrorCode.MESSAGE_TOO_LARGE, "message exceeds the maximum allowed size (pubsub.message_bytes_max)");
        }
    }
}
