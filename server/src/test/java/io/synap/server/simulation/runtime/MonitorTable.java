package io.synap.server.simulation.runtime;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the JVM's monitors, which would block the carrier thread. Only the few objects that are locked or awaited
 * have an entry, so they are searched linearly. Confined to the simulation.
 */
@SuppressWarnings("ReferenceEquality") // A monitor belongs to an object's identity.
final class MonitorTable {
    /** One acquisition of an object's monitor, or one wait for it. */
    private static final class Entry {
        final Object lock;
        final SimulatedThread thread;

        Entry(Object lock, SimulatedThread thread) {
            this.lock = lock;
            this.thread = thread;
        }
    }

    private final List<Entry> holders = new ArrayList<>();
    private final List<Entry> contenders = new ArrayList<>();
    private final List<Entry> waiters = new ArrayList<>();

    void enter(Object lock, SimulatedThread thread) {
        Entry entry = new Entry(lock, thread);
        for (Entry held = find(holders, lock); held != null && held.thread != thread; held = find(holders, lock)) {
            contenders.add(entry);
            thread.block(SimulatedThread.FOREVER);
            contenders.remove(entry);
        }
        holders.add(entry);
    }

    void exit(Object lock) {
        holders.remove(find(holders, lock));
        wakeAll(contenders, lock);
    }

    /** Implements {@link Object#wait}. */
    void await(Object lock, SimulatedThread thread, long timeoutNanos) throws InterruptedException {
        int depth = 0;
        for (; find(holders, lock) != null; depth++) {
            exit(lock);
        }
        Entry waiter = new Entry(lock, thread);
        waiters.add(waiter);
        try {
            thread.await(() -> !waiters.contains(waiter), timeoutNanos);
        } finally {
            waiters.remove(waiter);
            for (; depth > 0; depth--) {
                enter(lock, thread);
            }
        }
    }

    void notifyWaiters(Object lock) {
        wakeAll(waiters, lock);
    }

    /** Releases the monitors of a thread that will not run again. */
    void abandon(SimulatedThread thread) {
        waiters.removeIf(entry -> entry.thread == thread);
        if (holders.removeIf(entry -> entry.thread == thread)) {
            contenders.forEach(entry -> entry.thread.wake());
            contenders.clear();
        }
    }

    private static void wakeAll(List<Entry> entries, Object lock) {
        for (Entry entry = find(entries, lock); entry != null; entry = find(entries, lock)) {
            entries.remove(entry);
            entry.thread.wake();
        }
    }

    private static @Nullable Entry find(List<Entry> entries, Object lock) {
        for (int i = entries.size() - 1; i >= 0; i--) {
            if (entries.get(i).lock == lock) {
                return entries.get(i);
            }
        }
        return null;
    }
}
