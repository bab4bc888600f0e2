package io.synap.server.core.node;

import io.synap.engine.ShardLock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the shards that long-running scripts hold while their transactions are paused, and the requests that wait for
 * them. Thread-safe. In a set of shards, bit i is shard i.
 */
public final class LongScriptLocks {
    private static final long BUSY_MILLIS_DEFAULT = 5000;

    /** The lock that a transaction must hold to acquire shards out of order, see {@link ShardTransactionLocks}. */
    final ShardLock token = new ShardLock();

    /**
     * The callbacks to run when a script releases its shards; at most one per request, blocked command and
     * subscription. Guarded by this.
     */
    private final List<Runnable> waiters = new ArrayList<>();
    /** The shards that paused transactions hold. Written under this object's lock. */
    private volatile long heldShards;

    /** Whether any transaction is paused, even one that holds no shard. Written under this object's lock. */
    private volatile boolean isPaused;

    /** The number of paused transactions. Guarded by this. */
    private int pausedCount;

    private volatile long pausedSinceNanos;

    private volatile long busyTimeoutNanos = TimeUnit.MILLISECONDS.toNanos(BUSY_MILLIS_DEFAULT);

    LongScriptLocks() {}

    /** Sets how long a script may hold a shard before commands that need the shard are refused. */
    public void setBusyTimeoutMillis(long millis) {
        busyTimeoutNanos = TimeUnit.MILLISECONDS.toNanos(millis);
    }

    public boolean isAnyHeld() {
        return heldShards != 0;
    }

    /** @throws ShardBusyException if a long-running script holds one of these shards */
    public void ensureFree(long neededShards) {
        if ((heldShards & neededShards) != 0) {
            throw busy();
        }
    }

    /** @throws ShardBusyException if a transaction is paused */
    public void ensureNonePaused() {
        if (isPaused) {
            throw busy();
        }
    }

    /**
     * Creates the exception with the time left until the busy timeout. If no transaction is paused any more, the
     * elapsed time counts as -1, so that the command is retried even with a timeout of 0.
     */
    ShardBusyException busy() {
        return new ShardBusyException(this, busyTimeoutNanos - (isPaused ? System.nanoTime() - pausedSinceNanos : -1));
    }

    /** @param isFirstPause whether the transaction was not paused before */
    synchronized void hold(long held, boolean isFirstPause) {
        if (!isPaused) {
            pausedSinceNanos = System.nanoTime();
        }
        pausedCount += isFirstPause ? 1 : 0;
        isPaused = true;
        heldShards |= held;
    }

    /** @param unlock releases the locks */
    void release(long held, Runnable unlock) {
        List<Runnable> woken;
        synchronized (this) {
            heldShards &= ~held;
            unlock.run();
            isPaused = --pausedCount > 0;
            woken = List.copyOf(waiters);
            waiters.clear();
        }
        woken.forEach(Runnable::run);
    }

    void whenFree(Runnable action) {
        synchronized (this) {
            if (isPaused) {
                waiters.add(action);
                return;
            }
        }
        action.run();
    }
}
