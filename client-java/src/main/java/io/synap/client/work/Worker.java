package io.synap.client.work;

import java.util.concurrent.CompletionStage;

/** Receives and processes items until it or its client is closed, and keeps the JVM alive until then. Thread-safe. */
public interface Worker extends AutoCloseable {
    /** Whether it receives items; false as soon as it is closing. */
    boolean isRunning();

    WorkerFigures figures();

    /**
     * Completes when no handler is running and all items are settled. It fails if the worker stopped because the server
     * permanently refuses its requests.
     */
    CompletionStage<Void> ended();

    /**
     * Receives no more items and waits for running handlers, at most for the grace period; then it does the same as
     * {@link #stop}. When a handler calls it, it does not wait. Closing it again has no effect.
     */
    @Override
    void close();

    /** Receives no more items, interrupts the handlers, and releases their items. */
    void stop();
}
