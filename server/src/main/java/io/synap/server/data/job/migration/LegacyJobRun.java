package io.synap.server.data.job.migration;

import io.synap.extension.storage.JobStorageNames;
import io.synap.server.core.security.OperationRequester;
import java.util.Set;

/**
 * The row {@code run/ID} of version 1.2. It can be older than its message, because that version polled the queues. Times
 * are in milliseconds since 1970; 0 and an empty string mean no value. Immutable.
 *
 * @param digest the SHA-256 of the payload that the server has published; empty if a client published the message
 */
record LegacyJobRun(
        String id,
        String type,
        String schedule,
        long tickMs,
        String correlationId,
        String causationId,
        long createdMs,
        String digest,
        OperationRequester recipient,
        State state) {
    static final String RUNNING = "running";
    static final String COMPLETED = "completed";
    static final String DEAD = "dead";
    static final String CANCELLED = "cancelled";
    static final String UNKNOWN = "unknown";

    private static final Set<String> UNFINISHED = Set.of("waiting", RUNNING, "failed");

    /**
     * The changing fields of a run.
     *
     * @param messageId 0 if the server stopped before it stored the id, or if the dead letter is gone
     * @param startedMs the start of the last attempt
     */
    record State(
            String status,
            long messageId,
            int attempts,
            long startedMs,
            long endedMs,
            String error,
            int progress,
            String note) {
        /** Returns the state after this number of deliveries. A further attempt begins without progress. */
        State afterDeliveries(int deliveries, long nowMs) {
            return deliveries <= attempts ? this : new State(status, messageId, deliveries, nowMs, 0, error, 0, "");
        }

        State ended(String finalStatus, String reason, long nowMs) {
            return new State(finalStatus, messageId, attempts, startedMs, nowMs, reason, progress, note);
        }
    }

    boolean is(String status) {
        return state.status().equals(status);
    }

    boolean isUnfinished() {
        return UNFINISHED.contains(state.status());
    }

    /** Whether a client has published its message directly to the queue. */
    boolean isExternal() {
        return id.equals(JobStorageNames.idOfMessage(type, state.messageId()));
    }
}
