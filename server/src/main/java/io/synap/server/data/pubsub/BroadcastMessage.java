package io.synap.server.data.pubsub;

import org.jspecify.annotations.Nullable;

/**
 * A node in the linked list of messages that the subscriptions to one pattern still have to receive. It becomes garbage
 * when the last of them has passed it. Confined to one event loop.
 */
final class BroadcastMessage {
    final PubSubMessage message;
    final int size;

    /** Orders the messages of all patterns, see {@link BroadcastQueue#position}. */
    final long position;

    @Nullable
    BroadcastMessage next;

    private @Nullable ChannelMessageEvent event;
    private @Nullable ChannelMessageEvent compatibleEvent;

    BroadcastMessage(PubSubMessage message, long position) {
        this.message = message;
        this.size = message.size();
        this.position = position;
    }

    /** Returns the message as an event, which is encoded once for all subscribers. */
    ChannelMessageEvent event(ChannelSubscriptionSource source, boolean compatibleApi) {
        ChannelMessageEvent cached = compatibleApi ? compatibleEvent : event;
        if (cached == null) {
            cached = source.event(message, compatibleApi);
            if (compatibleApi) {
                compatibleEvent = cached;
            } else {
                event = cached;
            }
        }
        return cached;
    }
}
