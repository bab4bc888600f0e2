package io.synap.client.work;

import java.util.List;

/**
 * Receives the failures of a worker, which keeps running. Thread-safe; it must not block. Its exceptions are logged.
 */
public interface WorkerListener {
    /**
     * A handler failed; its items are nacked or rejected. Also called for an event that the codec cannot decode,
     * with its data as bytes.
     */
    default void handlerFailed(List<?> items, Throwable reason) {}

    /**
     * Called when settling an item failed, because the lease was lost or the server was unreachable. The item may be
     * redelivered.
     */
    default void notSettled(Object item, Throwable reason) {}

    /**
     * Called when the subscription has ended. The worker resubscribes, unless its client is closed or the server
     * permanently refuses the request.
     */
    default void sourceLost(Throwable reason) {}

    /** A listener that writes warnings to the system's log. */
    static WorkerListener logging() {
        return LoggingWorkerListener.INSTANCE;
    }
}
