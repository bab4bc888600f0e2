package io.synap.server.data.job;

import io.synap.extension.storage.JobStorageNames;
import io.synap.server.core.security.OperationRequester;

/**
 * The state of a job at one moment, copied from its message, dead letter or outcome. Immutable. Times are in the node's
 * time; 0 and an empty text mean no value.
 *
 * @param attempts the number of all deliveries
 * @param report what the worker has reported, with the final result if the job is completed
 */
record JobRun(
        String id,
        String type,
        long messageId,
        Start start,
        JobStatus status,
        int attempts,
        long startedMillis,
        long endedMillis,
        String lastError,
        JobProgress report,
        Waiting waiting) {
    static final String CANCELLED_ERROR = "it was cancelled";

    /**
     * What the start of the job has fixed.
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
            String fairnessKey) {
        static final Start UNKNOWN = new Start(JobOrigin.NONE, 0, "", "", -1, "", "");
    }

    /** Why the job is not delivered, and when its delay ends. */
    record Waiting(String reason, long dueMillis) {
        static final Waiting NONE = new Waiting("", 0);
    }

    /** A job that has ended, and of which nothing is stored. */
    static JobRun withoutOutcome(String id, String type, long messageId, JobStatus status) {
        return new JobRun(id, type, messageId, Start.UNKNOWN, status, 0, 0, 0, "", JobProgress.NONE, Waiting.NONE);
    }

    String queue() {
        return JobStorageNames.queueOf(type);
    }

    OperationRequester recipient() {
        return start.origin().recipient();
    }

    JobRun withReport(JobProgress next) {
        return new JobRun(
                id, type, messageId, start, status, attempts, startedMillis, endedMillis, lastError, next, waiting);
    }

    JobRun withWaiting(Waiting next) {
        return new JobRun(
                id, type, messageId, start, status, attempts, startedMillis, endedMillis, lastError, report, next);
    }

    JobRun ended(JobStatus end, String error, long now) {
        return new JobRun(id, type, messageId, start, end, attempts, startedMillis, now, error, report, Waiting.NONE);
    }
}
