package io.synap.server.data.job;

import io.synap.protocol.oplog.Bytes;

/**
 * The state of a job at one moment, copied from its message, dead letter or outcome. Immutable. Times are in the node's
 * time; 0 and an empty text mean no value.
 *
 * @param result the JSON text of the result; empty if the job has none, or if it was not read
 */
record JobRun(
        String id,
        String type,
        long messageId,
        Start start,
        JobStatus status,
        Attempt attempt,
        Waiting waiting,
        Bytes result) {
    static final String CANCELLED_ERROR = "it was cancelled";

    /**
     * The fields that the start of the job has fixed.
     *
     * @param priority negative for the default of the queue
     */
    record Start(
            JobOrigin origin,
            long publishedMillis,
            String correlationId,
            String causationId,
            int priority,
            String orderingKey,
            String fairnessKey) {}

    /**
     * The last attempt.
     *
     * @param number the number of all deliveries
     * @param lastError why the last failed attempt has failed, which can be an earlier one
     */
    record Attempt(int number, long startedMillis, long endedMillis, String lastError, JobProgress progress) {}

    /** Why the job is not delivered, and when its delay ends. */
    record Waiting(String reason, long dueMillis) {
        static final Waiting NONE = new Waiting("", 0);
    }

    /** A job that has ended, and of which nothing is stored. */
    static JobRun withoutOutcome(String id, String type, long messageId, JobStatus status) {
        return new JobRun(
                id,
                type,
                messageId,
                new Start(JobOrigin.NONE, 0, "", "", -1, "", ""),
                status,
                new Attempt(0, 0, 0, "", JobProgress.NONE),
                Waiting.NONE,
                Bytes.EMPTY);
    }

    JobRun withProgress(JobProgress progress) {
        Attempt next =
                new Attempt(attempt.number, attempt.startedMillis, attempt.endedMillis, attempt.lastError, progress);
        return new JobRun(id, type, messageId, start, status, next, waiting, result);
    }

    JobRun withWaiting(Waiting next) {
        return new JobRun(id, type, messageId, start, status, attempt, next, result);
    }

    JobRun withResult(Bytes next) {
        return new JobRun(id, type, messageId, start, status, attempt, waiting, next);
    }

    /** Returns a copy that has ended now. The last error stays if the reason is empty. */
    JobRun ended(JobStatus end, String reason, long now) {
        Attempt last = new Attempt(
                attempt.number,
                attempt.startedMillis,
                now,
                reason.isEmpty() ? attempt.lastError : reason,
                attempt.progress);
        return new JobRun(id, type, messageId, start, end, last, Waiting.NONE, result);
    }
}
