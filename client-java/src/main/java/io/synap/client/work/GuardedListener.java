package io.synap.client.work;

import io.synap.client.callback.Guard;
import java.util.List;

/** Wraps a listener: its exceptions are logged and do not affect the worker. Thread-safe if the listener is. */
public final class GuardedListener implements WorkerListener {
    private static final String CALLBACK_NAME = "a worker's listener";

    private final WorkerListener listener;

    private GuardedListener(WorkerListener listener) {
        this.listener = listener;
    }

    public static WorkerListener of(WorkerListener listener) {
        return listener instanceof GuardedListener ? listener : new GuardedListener(listener);
    }

    @Override
    public void handlerFailed(List<?> items, Throwable reason) {
        Guard.run(CALLBACK_NAME, () -> listener.handlerFailed(items, reason));
    }

    @Override
    public void notSettled(Object item, Throwable reason) {
        Guard.run(CALLBACK_NAME, () -> listener.notSettled(item, reason));
    }

    @Override
    public void sourceLost(Throwable reason) {
        Guard.run(CALLBACK_NAME, () -> listener.sourceLost(reason));
    }
}
