package io.synap.jobs;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/** The poll interval of each job queue: short after a change, and long while the queue is idle. Thread-safe. */
final class QueuePollBackoff {
    private static final long PAUSE_MILLIS_MIN = 100;
    private static final long PAUSE_MILLIS_MAX = 1000;
    private static final long EMPTY_PAUSE_MILLIS_MAX = 5000;
    /** The poll interval is the time since the last change, divided by this number. */
    private static final int IDLE_TIME_DIVISOR = 10;

    private record PollState(long changedMillis, long polledMillis, long pauseMillis) {}

    private final LongSupplier clock;
    private final Map<String, PollState> statesByType = new HashMap<>();

    /** @param clock a monotonic clock in milliseconds */
    QueuePollBackoff(LongSupplier clock) {
        this.clock = clock;
    }

    /**
     * Makes a type due for polling at once. Returns true if the type was unknown or its poll interval was above the
     * minimum.
     */
    synchronized boolean markDue(String type) {
        long now = clock.getAsLong();
        PollState before = statesByType.put(type, new PollState(now, now, 0));
        return before == null || before.pauseMillis() > PAUSE_MILLIS_MIN;
    }

    synchronized boolean isDue(String type) {
        PollState state = statesByType.get(type);
        return state == null || clock.getAsLong() - state.polledMillis() >= state.pauseMillis();
    }

    synchronized void recordPoll(String type, boolean hasChanged, boolean isEmpty) {
        long now = clock.getAsLong();
        PollState before = statesByType.get(type);
        long changed = hasChanged || before == null ? now : before.changedMillis();
        long pauseMillisMax = isEmpty ? EMPTY_PAUSE_MILLIS_MAX : PAUSE_MILLIS_MAX;
        statesByType.put(
                type,
                new PollState(
                        changed,
                        now,
                        Math.clamp((now - changed) / IDLE_TIME_DIVISOR, PAUSE_MILLIS_MIN, pauseMillisMax)));
    }

    /** Returns the shortest poll interval of these types, and removes the state of all other types. */
    synchronized long shortestPauseMillis(Collection<String> types) {
        statesByType.keySet().retainAll(types);
        return statesByType.values().stream()
                .mapToLong(state -> Math.max(PAUSE_MILLIS_MIN, state.pauseMillis()))
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
