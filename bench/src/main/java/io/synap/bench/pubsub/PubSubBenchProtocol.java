package io.synap.bench.pubsub;

import io.synap.bench.load.BufferedConnection;
import java.io.IOException;

/**
 * The protocol for publishing and subscribing on one kind of server: every byte sent and every byte expected.
 * Thread-safe, no state.
 */
public interface PubSubBenchProtocol {
    /** Sends the first messages of a new connection. */
    void open(BufferedConnection link) throws IOException;

    /** Creates all subscriptions; returns when the server has confirmed them. */
    void subscribe(BufferedConnection link, PubSubBenchTopology benchTopology) throws IOException;

    /** The request that publishes to a channel. */
    byte[] publish(String channel, String payload);

    /** The request that forces a reply after a batch; empty if each request has a reply. */
    byte[] batchEnd();

    /** The answer to a batch of this many requests, each of which reaches this many subscribers. */
    byte[] batchAnswer(int requests, int receivers);

    /** A subscriber's push frame. */
    byte[] push(PubSubBenchTopology benchTopology, int channel, String payload);

    /** The last request of a subscriber, which shows that no more messages follow. */
    byte[] lastRequest();

    /** The answer to it, which follows all messages. */
    byte[] lastAnswer();

    /** A message that the server may send at any time between others; empty if it never does. */
    byte[] serverPing();

    /** The required answer to it. */
    byte[] pingReply();
}
