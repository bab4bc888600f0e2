package io.synap.bench.broker;

import java.io.IOException;

/** A connection that receives and acknowledges messages, or reads events. Confined to one thread. */
public interface BrokerConsumer extends AutoCloseable {
    /**
     * Receives and acknowledges up to a batch of messages; returns their number, or 0 after at most a tenth of a second
     * if there was none. Throws an exception if a message is not the {@link BenchmarkPayload}.
     */
    int take() throws IOException, InterruptedException;

    @Override
    void close() throws IOException;
}
