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
    /** A pause is this part of the time without a change. */
    private static final int QUIET_PARTS = 10;

    private record PollState(long changedMillis, long millis, long pauseMillis) {}

    private final LongSupplier clock;
    private final Map<String, PollState> last = new HashMap<>();

    /** @param clock milliseconds that never go back */
    QueuePollBackoff(LongSupplier clock) {
        this.clock = clock;
    }

    /** Makes a type due. Returns whether its next poll would have been later than after the shortest pause. */
    synchronized boolean markDue(String type) {
        long now = clock.getAsLong();
        PollState before = last.put(type, new PollState(now, now, 0));
        return before == null || before.pauseMillis() > PAUSE_MILLIS_MIN;
    }

    synchronized boolean isDue(String type) {
        PollState look = last.get(type);
        return look == null || clock.getAsLong() - look.millis() >= look.pauseMillis();
    }

    synchronized void recordPoll(String type, boolean hasChanged, boolean isEmpty) {
        long now = clock.getAsLong();
        PollState before = last.get(type);
        long changed = hasChanged || before == null ? now : before.changedMillis();
        long most = isEmpty ? EMPTY_PAUSE_MILLIS_MAX : PAUSE_MILLIS_MAX;
        last.put(type, new PollState(changed, now, Math.clamp((now - changed) / QUIET_PARTS, PAUSE_MILLIS_MIN, most)));
    }

    /** The shortest pause of these types, in milliseconds. Other types are forgotten. */
    synchronized long pause(Collection<String> types) {
        last.keySet().retainAll(types);
        return last.values().stream()
                .mapToLong(look -> Math.max(PAUSE_MILLIS_MIN, look.pauseMillis()))
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
