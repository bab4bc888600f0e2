package io.synap.bench.broker;

import java.io.IOException;

/** A connection that appends messages. Confined to one thread. */
public interface BrokerPublisher extends AutoCloseable {
    /** Sends this many messages together, and returns when the server has confirmed all of them. */
    void publish(int count) throws IOException, InterruptedException;

    @Override
    void close() throws IOException;
}
