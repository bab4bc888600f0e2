package io.synap.bench.broker;

import java.io.IOException;

/**
 * Uses one kind of server as a queue or as an event stream, with the server's native protocol. The consumer of a queue
 * receives and acknowledges messages; the consumer of a stream reads all events repeatedly from the first to the last.
 * Thread-safe.
 */
public interface BrokerBenchClient {
    /** Whether the client connects to the server's HTTP port instead of its main port. */
    default boolean usesHttpPort() {
        return false;
    }

    /** Creates a durable queue or stream, which must not exist. By default the first message creates it. */
    default void create(int port, String name) throws IOException, InterruptedException {}

    BenchPublisher publisher(int port, String name) throws IOException, InterruptedException;

    /**
     * Opens a consumer connection.
     *
     * @param batch the number of messages consumed per call; the prefetch count for servers that push messages
     */
    BenchConsumer consumer(int port, String name, int batch) throws IOException, InterruptedException;

    /** The number of unacknowledged messages, or of events. Some servers update this number with a delay. */
    long messageCount(int port, String name) throws IOException, InterruptedException;
}
