package io.synap.bench.broker;

import java.io.Closeable;
import java.io.IOException;

/** A connection that receives and acknowledges messages, or reads events. Confined to one thread. */
public interface BenchConsumer extends Closeable {
    /** The action of {@link BenchConsumer#take}. */
    @FunctionalInterface
    interface Action {
        int take() throws IOException, InterruptedException;
    }
    /**
     * Receives and acknowledges up to a batch of messages; returns their number, or 0 after at most a tenth of a second
     * if there was none. Throws an exception if a message is not one that was sent.
     */
    int take() throws IOException, InterruptedException;

    /** Creates a consumer that runs the action and owns the connection. */
    static BenchConsumer over(Closeable connection, Action action) {
        return new BenchConsumer() {
            @Override
            public int take() throws IOException, InterruptedException {
                return action.take();
            }

            @Override
            public void close() throws IOException {
                connection.close();
            }
        };
    }
}
