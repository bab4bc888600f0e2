package io.synap.client.work;

import java.util.List;

/** Is notified of failures of a worker, which continues. Thread-safe; it must not block. Its exceptions are logged. */
public interface WorkerListener {
    /**
     * A handler failed; its items are nacked or rejected. Also called for an event that the codec cannot decode,
     * with its data as bytes.
     */
    default void handlerFailed(List<?> items, Throwable reason) {}

    /**
     * The server did not accept an ack or another answer: the lease was lost, or the server could not be reached. The
     * item may be delivered again.
     */
    default void notSettled(Object item, Throwable reason) {}

    /**
     * No more items arrive. The worker tries again, unless its client is closed or the server permanently refuses the
     * request.
     */
    default void sourceLost(Throwable reason) {}

    /** A listener that writes warnings to the system's log. */
    static WorkerListener logging() {
        return LoggingWorkerListener.INSTANCE;
    }
}
