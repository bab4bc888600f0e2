package io.synap.engine;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.locks.LockSupport;

/**
 * A spin lock for critical sections that take about a microsecond and neither block nor do I/O. Thread-safe.
 *
 * <p>A thread that finds the lock taken spins for a few microseconds. If it has to wait longer, the owner was probably
 * descheduled, so the thread parks for a while instead of wasting CPU time.
 *
 * <p>The lock is reentrant only between {@link #hold} and {@link #release}. The holder declares the kind of its hold,
 * such as {@link #LONG}, so that other threads can give up instead of waiting.
 */
public final class ShardLock {
    /** The holder waits for no other lock, or acquires locks only in shard order. */
    public static final int BRIEF = 1;

    /** The holder may acquire further shard locks in any order, so waiting for it while holding a lock can deadlock. */
    public static final int EXPANDING = 2;

    /** The holder can keep the lock for seconds. */
    public static final int LONG = 3;

    /** Like {@link #LONG}, but the holder is not using the shard at present. */
    private static final int PAUSED = 4;

    private static final int FREE = 0;

    /** The value of {@link #depth} while a reader has borrowed the lock from a paused holder. */
    private static final int INSPECTING = -1;

    private static final int SPINS = 128;
    private static final long PARK_NANOS_MIN = 10_000;
    private static final int PARK_DOUBLINGS_MAX = 6;
    private static final long YIELD_PARK_NANOS = 50_000;
    private static final int YIELD_PARKS_MAX = 20;
    private static final VarHandle STATE;
    private static final VarHandle PARKED;

    static {
        try {
            STATE = MethodHandles.lookup().findVarHandle(ShardLock.class, "state", int.class);
            PARKED = MethodHandles.lookup().findVarHandle(ShardLock.class, "parked", int.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    @SuppressWarnings("unused") // FREE, or the kind of the current hold. Accessed through STATE.
    private int state;

    /** The number of threads that wait for the lock and have stopped spinning. */
    @SuppressWarnings("unused") // accessed through PARKED
    private int parked;

    /** The id of the thread that holds the lock, or 0. Only that thread can read its own id here. */
    private long holderThreadId;

    /** The holder's reentry count, or {@link #INSPECTING}. */
    private int depth;

    public void lock() {
        var _ = lockUnless(Integer.MAX_VALUE);
    }

    /**
     * Takes the lock. Returns false instead of waiting if the holder's kind is {@code giveUpAtKind} or higher, in the
     * order BRIEF, EXPANDING, LONG.
     */
    public boolean lockUnless(int giveUpAtKind) {
        return tryLock() || lockContended(giveUpAtKind, /* isInspection= */ false);
    }

    public boolean tryLock() {
        return (int) STATE.compareAndExchangeAcquire(this, FREE, BRIEF) == FREE;
    }

    /**
     * Takes the lock, or borrows it while a long holder is paused. The caller may only read, and may see changes that
     * are not logged yet. It must call {@link #unlock} afterwards.
     */
    public void lockForInspection() {
        var _ = tryLock() || lockContended(Integer.MAX_VALUE, /* isInspection= */ true);
    }

    public void unlock() {
        if (depth == 0) {
            STATE.setRelease(this, FREE);
        } else if (depth == INSPECTING) {
            depth = 0;
            STATE.setRelease(this, PAUSED);
        } else {
            depth--;
        }
    }

    /**
     * Makes the lock reentrant for the calling thread, which has taken it.
     *
     * @param kind {@link #BRIEF}, {@link #EXPANDING} or {@link #LONG}
     */
    public void hold(int kind) {
        holderThreadId = Thread.currentThread().threadId();
        STATE.setRelease(this, kind);
    }

    /** Ends {@link #hold} and unlocks. */
    public void release() {
        holderThreadId = 0;
        STATE.setRelease(this, FREE);
    }

    /**
     * Keeps the lock, but lets other threads inspect the shard. The holder must not use the shard until
     * {@link #resume}.
     */
    public void pause() {
        holderThreadId = 0;
        STATE.setRelease(this, PAUSED);
    }

    /** Ends a pause, and makes the calling thread the holder. */
    public void resume() {
        for (long attempt = 0; !STATE.compareAndSet(this, PAUSED, LONG); attempt++) {
            backOff(attempt);
        }
        holderThreadId = Thread.currentThread().threadId();
    }

    public boolean isHeldLong() {
        return (int) STATE.getAcquire(this) >= LONG;
    }

    private boolean lockContended(int giveUpAtKind, boolean isInspection) {
        if (holderThreadId == Thread.currentThread().threadId()) {
            depth++;
            return true;
        }
        long attempt = 0;
        try {
            for (; ; backOff(attempt++)) {
                int currentState = (int) STATE.getAcquire(this);
                if (currentState == FREE && tryLock()) {
                    return true;
                }
                if (currentState >= giveUpAtKind) {
                    return false;
                }
                if (isInspection && currentState == PAUSED && STATE.compareAndSet(this, PAUSED, LONG)) {
                    // The lock is borrowed. The state LONG keeps the paused holder from resuming until unlock()
                    // restores PAUSED.
                    depth = INSPECTING;
                    return true;
                }
                // The next backOff() parks for the first time, so this thread counts as parked from here on.
                if (attempt == SPINS - 1) {
                    var _ = (int) PARKED.getAndAdd(this, 1);
                }
            }
        } finally {
            if (attempt >= SPINS) {
                var _ = (int) PARKED.getAndAdd(this, -1);
            }
        }
    }

    /**
     * Waits, for about two milliseconds at most, until parked threads have had the lock. The lock is not fair, so a thread that takes it
     * repeatedly calls this in between; otherwise it would starve them.
     */
    public void yieldToParked() {
        for (int parks = 0; parks < YIELD_PARKS_MAX && (int) PARKED.getAcquire(this) > 0; parks++) {
            LockSupport.parkNanos(YIELD_PARK_NANOS);
        }
    }

    /** Spins, and parks on every {@link #SPINS}th attempt, for a time that doubles up to a limit. */
    private static void backOff(long attempt) {
        if (attempt % SPINS == SPINS - 1) {
            LockSupport.parkNanos(PARK_NANOS_MIN << Math.min(attempt / SPINS, PARK_DOUBLINGS_MAX));
        } else {
            Thread.onSpinWait();
        }
    }
}
