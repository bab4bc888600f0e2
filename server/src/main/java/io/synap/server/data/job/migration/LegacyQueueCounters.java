package io.synap.server.data.job.migration;

import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueCounter;

/**
 * The counters of a job queue at the last poll of version 1.2, from the row {@code seen/TYPE}. Their growth since then
 * tells how the messages have left that the runs still name. Immutable.
 */
record LegacyQueueCounters(long acked, long redriven, long deadLettersDropped, long removed, long purged) {
    static final LegacyQueueCounters ZERO = new LegacyQueueCounters(0, 0, 0, 0, 0);

    /** Returns the final state of a run whose message no longer exists. */
    LegacyJobRun.State finalState(LegacyJobRun run, Queue queue, boolean hasWorkers, long nowMs) {
        LegacyJobRun.State state = run.state();
        boolean mayBeRedriven = run.is(LegacyJobRun.DEAD)
                && state.messageId() != 0
                && hasWorkers
                && queue.counter(QueueCounter.REDRIVEN) > redriven;
        if (!run.isUnfinished() && !mayBeRedriven) {
            return state;
        }
        // The server stored the completion of its own jobs before it acknowledged them.
        if (!hasWorkers || queue.counter(QueueCounter.ACKED) <= acked) {
            return mayBeRedriven
                    ? state
                    : state.ended(LegacyJobRun.CANCELLED, "its message was removed from the queue", nowMs);
        }
        if (queue.counter(QueueCounter.REMOVED) > removed
                || queue.counter(QueueCounter.PURGED) > purged
                || queue.counter(QueueCounter.DEAD_LETTERS_DROPPED) > deadLettersDropped) {
            return state.ended(
                    LegacyJobRun.UNKNOWN,
                    "its message has left the queue while some were acknowledged and some removed",
                    nowMs);
        }
        // A job that was not running at the last poll needed at least one more delivery.
        return state.afterDeliveries(state.attempts() + (run.is(LegacyJobRun.RUNNING) ? 0 : 1), nowMs)
                .ended(LegacyJobRun.COMPLETED, state.error(), nowMs);
    }
}
