package io.synap.server.config;

import io.synap.server.notify.EventClasses;

/** The section {@code pubsub}: publish and subscribe. */
@Section("Publish and subscribe. limits.message_bytes_max limits the size of a message.")
public record PubSubConfig(
        @Setting(
                value = "250000",
                range = "1..10000000",
                about = "Maximum number of subscriptions of all clients; each takes about 350 bytes of the heap.")
        int subscriptionsMax,

        @Setting(value = "1kb", range = "16..64kb", about = "Maximum length of a channel or pattern.")
        long channelBytesMax,

        @Setting(
                value = "10000",
                range = "1..10000000",
                about = "Maximum number of messages that wait for a subscriber over WebSocket or SSE.")
        int bufferMessagesMax,

        @Setting(
                value = "1mb",
                range = "4kb..1gb",
                about = "Maximum size of the messages that wait for a subscriber over WebSocket or SSE.")
        long bufferBytesMax,

        @Setting(value = "disconnect", about = "What happens to a subscriber over WebSocket or SSE above these limits.")
        SlowConsumer slowConsumer,

        @Setting(
                value = "off",
                pattern = "off|[AKEg$lshzxetdnm]+",
                form = "off, or some of the letters AKEg$lshzxetdnm",
                live = true,
                replicated = true,
                about = "Which keyspace notifications are published, with the letters of Redis: K to channels of keys,"
                        + " E to channels of events, and kinds of events; see docs/notifications.md.")
        String notifyKeyspaceEvents) {

    /** The parsed value of {@code notify_keyspace_events}. */
    public EventClasses notices() {
        return notifyKeyspaceEvents.equals(OFF)
                ? EventClasses.OFF
                : EventClasses.parse(notifyKeyspaceEvents).orElseThrow();
    }

    static final String OFF = "off";
}
