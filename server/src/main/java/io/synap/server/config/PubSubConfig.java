package io.synap.server.config;

import io.synap.server.core.notify.KeyspaceEventFlags;

/** The section {@code pubsub}: publish and subscribe. */
@ConfigSection("Pub/sub.")
public record PubSubConfig(
        @Setting(
                value = "250000",
                range = "1..10000000",
                about = "Maximum number of subscriptions of all clients; each takes about 350 bytes of the heap.")
        int subscriptionsMax,

        @Setting(value = "1kb", range = "16..64kb", about = "Maximum length of a channel or pattern.")
        long channelBytesMax,

        @Setting(
                value = "0",
                range = "0..64mb",
                about = "Maximum size of a message; 0: limits.message_bytes_max if that is not 1mb, otherwise a 48th"
                        + " of the heap, from 1mb to 8mb.")
        long messageBytesMax,

        @Setting(
                value = "10000",
                range = "1..10000000",
                about = "Maximum number of buffered messages per WebSocket or SSE subscriber.")
        int bufferMessagesMax,

        @Setting(
                value = "1mb",
                range = "4kb..1gb",
                about = "Maximum size of buffered messages per WebSocket or SSE subscriber.")
        long bufferBytesMax,

        @Setting(
                value = "disconnect",
                about = "Slow consumer policy for a WebSocket or SSE subscriber above these limits.")
        SlowConsumer slowConsumer,

        @Setting(
                value = "off",
                pattern = "off|[AKEg$lshzxetdnm]+",
                form = "off, or some of the letters AKEg$lshzxetdnm",
                live = true,
                replicated = true,
                about = "Which keyspace notifications are published, with the letters of Redis: K for keyspace "
                        + "channels, E for keyevent channels, and the event classes; see "
                        + "docs/guides/keyspace-notifications.md.")
        String notifyKeyspaceEvents) {

    /**
     * Returns the effective value of {@code message_bytes_max}. The default depends on the heap size, because a message
     * is held on the heap, and its JSON form can be six times as large.
     */
    public long messageBytesMax(LimitsConfig limits, long heapBytes) {
        if (messageBytesMax != 0) {
            return messageBytesMax;
        }
        // 1 MiB is the default of limits.message_bytes_max; any other value was configured and takes precedence.
        return limits.messageBytesMax() != 1 << 20
                ? limits.messageBytesMax()
                : Math.clamp(heapBytes / 48, 1 << 20, 8 << 20);
    }

    /** The parsed value of {@code notify_keyspace_events}. */
    public KeyspaceEventFlags keyspaceEventFlags() {
        return notifyKeyspaceEvents.equals(OFF)
                ? KeyspaceEventFlags.OFF
                : KeyspaceEventFlags.parse(notifyKeyspaceEvents).orElseThrow();
    }

    static final String OFF = "off";
}
