package io.synap.server.core.node;

import io.synap.engine.ShardLock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The shard locks of the long-running scripts, and their waiters. Thread-safe. In a set of shards, bit i is shard i.
 */
public final class LongScriptLocks {
    private static final long BUSY_MILLIS_DEFAULT = 5000;

    /** See {@link ShardTransactionLocks}. */
    final ShardLock token = new ShardLock();

    /** Guarded by this. At most one for each request, blocked command and subscription. */
    private final List<Runnable> waiters = new ArrayList<>();
    /** Written under the lock of this. */
    private volatile long shards;

    /** Whether a transaction is paused, which need not hold a shard. Written under the lock of this. */
    private volatile boolean isPaused;

    /** The number of paused transactions. Guarded by this. */
    private int paused;

    private volatile long pausedSinceNanos;

    private volatile long busyNanos = TimeUnit.MILLISECONDS.toNanos(BUSY_MILLIS_DEFAULT);

    LongScriptLocks() {}

    /** Commands are refused once their shard has been held for this time. */
    public void busyAfter(long millis) {
        busyNanos = TimeUnit.MILLISECONDS.toNanos(millis);
    }

    public boolean isAnyHeld() {
        return shards != 0;
    }

    /** @throws ShardBusyException if one of these shards is held for long */
    public void ensureFree(long wanted) {
        if ((shards & wanted) != 0) {
            throw busy();
        }
    }

    /** @throws ShardBusyException if a transaction is paused */
    public void ensureNonePaused() {
        if (isPaused) {
            throw busy();
        }
    }

    ShardBusyException busy() {
        return new ShardBusyException(this, busyNanos - (isPaused ? System.nanoTime() - pausedSinceNanos : -1));
    }

    /** @param isFirstPause whether the transaction was not paused before */
    synchronized void hold(long held, boolean isFirstPause) {
        if (!isPaused) {
            pausedSinceNanos = System.nanoTime();
        }
        paused += isFirstPause ? 1 : 0;
        isPaused = true;
        shards |= held;
    }

    /** @param unlock releases the locks */
    void release(long held, Runnable unlock) {
        List<Runnable> woken;
        synchronized (this) {
            shards &= ~held;
            unlock.run();
            isPaused = --paused > 0;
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
