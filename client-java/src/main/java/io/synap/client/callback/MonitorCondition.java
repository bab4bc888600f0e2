package io.synap.client.callback;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Waits for a condition on state that a monitor guards. Thread-safe. On Java 21 to 23, {@link Object#wait} pins the
 * carrier of a virtual thread, and 256 such waits stop all virtual threads of the JVM. This class parks outside the
 * monitor instead.
 */
public final class MonitorCondition {
    private final Object monitor;

    // Guarded by the monitor.
    private final Set<Thread> waiters = new HashSet<>();

    public MonitorCondition(Object monitor) {
        this.monitor = monitor;
    }

    /**
     * Waits until the condition holds; returns false after the timeout. The caller must not hold the monitor, so the
     * state may have changed again when this method returns.
     *
     * @param condition evaluated under the monitor
     */
    public boolean await(BooleanSupplier condition, long timeoutNanos) throws InterruptedException {
        Thread thread = Thread.currentThread();
        long remainingNanos = timeoutNanos;
        while (true) {
            synchronized (monitor) {
                if (!waiters.isEmpty()) {
                    waiters.remove(thread);
                }
                boolean holds = condition.getAsBoolean();
                if (holds || remainingNanos <= 0) {
                    return holds;
                }
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                waiters.add(thread);
            }
            if (timeoutNanos == Long.MAX_VALUE) {
                LockSupport.park(monitor);
            } else {
                long parkedNanos = System.nanoTime();
                LockSupport.parkNanos(monitor, remainingNanos);
                remainingNanos -= System.nanoTime() - parkedNanos;
            }
        }
    }

    /** Makes all waiting threads evaluate their conditions. The caller must hold the monitor. */
    public void signalAll() {
        if (!waiters.isEmpty()) {
            waiters.forEach(LockSupport::unpark);
            waiters.clear();
        }
    }
}
