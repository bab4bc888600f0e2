package io.synap.client.queue;

import io.synap.client.work.Worker;
import io.synap.client.work.WorkerFigures;
import java.util.concurrent.CompletionStage;

/**
 * Wraps a queue worker so that closing it does not hang. After a disconnect, handler threads block until their leases
 * are verified with the server; this wrapper wakes them before it closes or stops the worker. Thread-safe.
 */
final class QueueWorker implements Worker {
    private final Worker delegate;
    private final InHand<?> heldMessages;

    QueueWorker(Worker delegate, InHand<?> heldMessages) {
        this.delegate = delegate;
        this.heldMessages = heldMessages;
    }

    @Override
    public boolean isRunning() {
        return delegate.isRunning();
    }

    @Override
    public WorkerFigures figures() {
        return delegate.figures();
    }

    @Override
    public CompletionStage<Void> ended() {
        return delegate.ended();
    }

    @Override
    public void close() {
        heldMessages.close();
        delegate.close();
    }

    @Override
    public void stop() {
        heldMessages.close();
        delegate.stop();
    }
}
