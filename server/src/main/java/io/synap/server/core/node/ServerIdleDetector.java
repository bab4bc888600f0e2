package io.synap.server.core.node;

import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Tells {@link ExpirySweeper} whether requests have run since its last round, so that an idle server can sleep. Thread-safe. */
final class ServerIdleDetector {
    private enum State {
        QUIET,
        SLEEPING,
        ACTIVE
    }

    private final AtomicReference<State> state = new AtomicReference<>(State.ACTIVE);
    private volatile @Nullable Thread sweeperThread;

    /**
     * Called before the sweeper checks the shards. A write that the sweeper misses takes the shard's lock later, and so
     * sees this state and reports activity.
     */
    void beginRound() {
        sweeperThread = Thread.currentThread();
        state.set(State.QUIET);
    }

    /** Called after each batch. */
    void reportActivity() {
        if (state.get() != State.ACTIVE
                && !Thread.currentThread().equals(sweeperThread)
                && state.getAndSet(State.ACTIVE) == State.SLEEPING) {
            LockSupport.unpark(sweeperThread);
        }
    }

    /** Sleeps until the next batch or the timeout. Returns immediately if a batch has run since {@link #beginRound}. */
    void awaitActivity(long nanos) {
        if (nanos > 0 && state.compareAndSet(State.QUIET, State.SLEEPING)) {
            LockSupport.parkNanos(this, nanos);
        }
    }
}
