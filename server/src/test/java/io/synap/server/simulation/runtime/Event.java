package io.synap.server.simulation.runtime;

import org.jspecify.annotations.Nullable;

/** An action that is due at a virtual time. Events with equal times run in the order of their creation. */
public final class Event implements Comparable<Event> {
    final long dueNanos;
    private final long sequence;

    /** Null after a cancellation. */
    @Nullable
    Runnable action;

    Event(long dueNanos, long sequence, Runnable action) {
        this.dueNanos = dueNanos;
        this.sequence = sequence;
        this.action = action;
    }

    public void cancel() {
        action = null;
    }

    @Override
    public int compareTo(Event other) {
        return dueNanos != other.dueNanos
                ? Long.compare(dueNanos, other.dueNanos)
                : Long.compare(sequence, other.sequence);
    }
}
