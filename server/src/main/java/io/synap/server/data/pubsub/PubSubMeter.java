package io.synap.server.data.pubsub;

/** Counts the messages that one event loop publishes. Confined to that loop. */
public interface PubSubMeter {
    /** Counts nothing. */
    PubSubMeter NONE = new PubSubMeter() {
        @Override
        public int topic(byte[] channel, boolean heard) {
            return 0;
        }

        @Override
        public void published(int topic) {}
    };

    /**
     * Returns the counter for a channel.
     *
     * @param heard whether the channel has subscribers; channels without them share one counter
     */
    int topic(byte[] channel, boolean heard);

    /** Counts a message. */
    void published(int topic);

    /** Records how long the subscribers' messages of one turn of the loop took from their delivery until they were written. */
    default void written(long nanos) {}
}
