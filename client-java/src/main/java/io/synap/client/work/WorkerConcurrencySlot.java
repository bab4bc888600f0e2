package io.synap.client.work;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** One of a worker's concurrent handler calls. Guarded by the lock of {@link Work}. */
final class WorkerConcurrencySlot<T> {
    /** The items being processed; empty when it is idle. */
    List<T> items = List.of();

    long sinceNanos;
    /**
     * The thread that runs the handler; null if none does, for example while an asynchronous handler is in progress.
     */
    @Nullable
    Thread thread;
    /** Its items were nacked while they were being processed, so the handler's result is ignored. */
    boolean abandoned;
}
