package io.synap.bench.pubsub;

import io.synap.bench.load.BufferedConnection;
import java.io.IOException;

/**
 * The protocol for publishing and subscribing on one kind of server: every byte sent and every byte expected.
 * Thread-safe, no state.
 */
public interface PubSubBenchProtocol {
    /** Performs the connection handshake. */
    void open(BufferedConnection connection) throws IOException;

    /** Creates all subscriptions; returns when the server has confirmed them. */
    void subscribe(BufferedConnection connection, PubSubBenchTopology benchTopology) throws IOException;

    /** The request that publishes to a channel. */
    byte[] publish(String channel, String payload);

    /** The request that forces a reply after a batch; empty if each request has a reply. */
    byte[] batchEnd();

    /** The expected reply to a batch of this many requests, each of which reaches this many subscribers. */
    byte[] batchReply(int requests, int receivers);

    /** A subscriber's push frame. */
    byte[] push(PubSubBenchTopology benchTopology, int channel, String payload);

    /** A subscriber's final request, whose reply proves that no more messages follow. */
    byte[] finalRequest();

    /** The expected reply to {@link #finalRequest}, which follows all messages. */
    byte[] finalReply();

    /** A message that the server may send at any time between others; empty if it never does. */
    byte[] serverPing();

    /** The required reply to {@link #serverPing}. */
    byte[] pingReply();
}
