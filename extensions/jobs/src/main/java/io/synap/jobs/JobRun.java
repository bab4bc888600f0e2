package io.synap.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.queue.StoredMessage;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import java.util.List;
import java.util.Optional;

/**
 * One job in the history, with all its attempts. Times are milliseconds since 1970; 0 and an empty string mean no
 * value. Immutable.
 *
 * @param tickMs the scheduled firing time
 * @param digest the SHA-256 of the queue message; empty if a client published the message directly
 */
public record JobRun(
        String id,
        String type,
        String schedule,
        long tickMs,
        String correlationId,
        String causationId,
        long createdMs,
        String digest,
        CompletionNotifier.Recipient recipient,
        State state)
        implements JobStore.Item {
    static final String WAITING = "waiting";
    static final String RUNNING = "running";

    /** The last attempt failed and a retry is pending. A job without retries left is {@link #DEAD}. */
    static final String FAILED = "failed";

    static final String COMPLETED = "completed";
    static final String DEAD = "dead";
    static final String CANCELLED = "cancelled";
    static final String UNKNOWN = "unknown";
    static final List<String> STATUSES = List.of(WAITING, RUNNING, FAILED, COMPLETED, DEAD, CANCELLED, UNKNOWN);

    /** The header names of a job's queue message. */
    static final String ID = "job_id";

    static final String CORRELATION = "correlation_id";
    static final String CAUSATION = "causation_id";

    /**
     * A run's current state.
     *
     * @param startedMs the start time of the last attempt
     * @param error the error of the last failed attempt
     * @param progress the percentage that the worker reported, together with {@code note}
     */
    public record State(
            String status,
            long messageId,
            long attempts,
            long startedMs,
            long endedMs,
            String error,
            int progress,
            String note) {
        static final State NEW = new State(
                WAITING,
                /* messageId= */ 0,
                /* attempts= */ 0,
                /* startedMs= */ 0,
                /* endedMs= */ 0,
                "",
                /* progress= */ 0,
                "");

        State withMessageId(long id) {
            return new State(status, id, attempts, startedMs, endedMs, error, progress, note);
        }

        /** Updates the attempt count. If it has grown, the start time and progress are reset. */
        State withAttempts(long totalAttempts, long now) {
            return totalAttempts <= attempts ? this : new State(status, messageId, totalAttempts, now, 0, error, 0, "");
        }

        State withStatus(String newStatus, String newError, long now) {
            long ended = isOpen(newStatus) ? 0 : newStatus.equals(status) ? endedMs : now;
            return new State(
                    newStatus,
                    messageId,
                    attempts,
                    startedMs,
                    ended,
                    newError,
                    newStatus.equals(COMPLETED) ? 100 : progress,
                    note);
        }

        State withProgress(int percent, String text) {
            return new State(status, messageId, attempts, startedMs, endedMs, error, percent, text);
        }
    }

    /** Creates a run for a message that a client published directly to the job queue. */
    static JobRun ofExternalMessage(String type, StoredMessage message) {
        return new JobRun(
                externalRunId(type, message.messageId()),
                type,
                "",
                0,
                TextTruncation.line(message.headers().getOrDefault(CORRELATION, "")),
                TextTruncation.line(message.headers().getOrDefault(CAUSATION, "")),
                message.publishedAt().toEpochMilli(),
                "",
                CompletionNotifier.Recipient.NOBODY,
                State.NEW.withMessageId(message.messageId()));
    }

    static String externalRunId(String type, long messageId) {
        return type + ":message:" + messageId;
    }

    private static boolean isOpen(String status) {
        return status.equals(WAITING) || status.equals(RUNNING) || status.equals(FAILED);
    }

    boolean isOpen() {
        return isOpen(state.status());
    }

    boolean is(String status) {
        return state.status().equals(status);
    }

    JobRun with(State other) {
        return new JobRun(id, type, schedule, tickMs, correlationId, causationId, createdMs, digest, recipient, other);
    }

    /** Returns a copy that has ended with this status. The last error stays if the reason is empty. */
    JobRun ended(String status, String reason, long now) {
        return with(state.withStatus(status, reason.isEmpty() ? state.error() : reason, now));
    }

    ObjectNode json(Optional<JsonNode> result) {
        ObjectNode json = json();
        result.ifPresent(value -> json.set("result", value));
        return json;
    }

    /** Returns the API representation. */
    public ObjectNode json() {
        return JobReplyFieldFilter.compact(SnakeCaseJson.object()
                .put("id", id)
                .put("type", type)
                .put("status", state.status())
                .put("schedule", schedule)
                .put("tick_ms", JobReplyFieldFilter.orNull(tickMs))
                .put("queue", JobType.queue(type))
                .put("message_id", state.messageId() == 0 ? "" : Long.toString(state.messageId()))
                .put("attempts", state.attempts())
                .put("created_ms", createdMs)
                .put("started_ms", JobReplyFieldFilter.orNull(state.startedMs()))
                .put("ended_ms", JobReplyFieldFilter.orNull(state.endedMs()))
                .put("last_error", state.error())
                .put("progress", state.progress())
                .put("note", state.note())
                .put(CORRELATION, correlationId)
                .put(CAUSATION, causationId));
    }
}
