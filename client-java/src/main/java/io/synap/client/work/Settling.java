package io.synap.client.work;

import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Settles the items of a worker. Each kind of source, such as queues, implements it. Thread-safe; it must neither block
 * nor throw.
 */
public interface Settling<T> {
    /** Acknowledges items whose handler succeeded. */
    void succeeded(List<T> items);

    /** Whether a handler's exception is a failure, and not a request such as {@link PostponeException}. */
    default boolean isFailure(Throwable reason) {
        return true;
    }

    /** Nacks, rejects or postpones items whose handler has thrown an exception. */
    void failed(List<T> items, Throwable reason);

    /** Releases items that no handler has received or will complete. */
    void unused(List<T> items);

    /** Extends the leases of items that are being processed or wait for a handler. Called periodically. */
    void keep(List<T> items);

    /** Completes when all earlier calls are answered, successfully or not; never fails. */
    CompletionStage<Void> settled();
}
