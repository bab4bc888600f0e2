package io.synap.server.data.pubsub;

import java.util.Locale;

/** Why a message did not reach a subscriber. */
public enum MessageDropReason {
    /** The backlog of the subscriber's event loop was full. */
    LOOP_BACKLOG,
    /** The subscriber's buffer was full and its policy is to drop the oldest messages. */
    SUBSCRIBER_BUFFER,
    /** Another shard group did not respond, or the forwarding queue for that group was full. */
    OTHER_GROUP;

    private final String label = name().toLowerCase(Locale.ROOT);

    /** The label in metrics. */
    public String label() {
        return label;
    }
}
