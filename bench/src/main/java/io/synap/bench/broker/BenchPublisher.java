package io.synap.bench.broker;

import java.io.Closeable;
import java.io.IOException;

/** A connection that appends messages. Confined to one thread. */
public interface BenchPublisher extends Closeable {
    /** The action of {@link BenchPublisher#publish}. */
    @FunctionalInterface
    interface Action {
        void publish(int count) throws IOException, InterruptedException;
    }
    /** Sends this many messages together, and returns when the server has confirmed all of them. */
    void publish(int count) throws IOException, InterruptedException;

    /** Creates a publisher that runs the action and owns the connection. */
    static BenchPublisher over(Closeable connection, Action action) {
        return new BenchPublisher() {
            @Override
            public void publish(int count) throws IOException, InterruptedException {
                action.publish(count);
            }

            @Override
            public void close() throws IOException {
                connection.close();
            }
        };
    }
}
