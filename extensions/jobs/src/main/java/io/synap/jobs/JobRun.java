package io.synap.jobs;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.queue.StoredMessage;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import java.util.List;

/**
 * One job in the history, with all its attempts. Times are milliseconds since 1970; 0 and the empty text mean none. Immutable.
 *
 * @param digest of its message; empty if a client has published the message itself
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
    static final String FAILED = "failed";
    static final String COMPLETED = "completed";
    static final String DEAD = "dead";
    static final String CANCELLED = "cancelled";
    static final String UNKNOWN = "unknown";
    static final List<String> STATUSES = List.of(WAITING, RUNNING, FAILED, COMPLETED, DEAD, CANCELLED, UNKNOWN);

    /** The headers of a message. */
    static final String ID = "job_id";

    static final String CORRELATION = "correlation_id";
    static final String CAUSATION = "causation_id";

    /**
     * A run's current state.
     *
     * @param startedMs of the last attempt
     * @param error of the last attempt that has failed
     * @param progress from 0 to 100, and {@code note}, as the worker has reported them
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
        static final State NEW = new State(WAITING, 0, 0, 0, 0, "", 0, "");

        State ofMessage(long id) {
            return new State(status, id, attempts, startedMs, endedMs, error, progress, note);
        }

        /** After so many attempts in all. A further attempt starts without progress. */
        State attempted(long all, long now) {
            return all <= attempts ? this : new State(status, messageId, all, now, 0, error, 0, "");
        }

        State as(String other, String why, long now) {
            long ended = isOpen(other) ? 0 : other.equals(status) ? endedMs : now;
            return new State(
                    other, messageId, attempts, startedMs, ended, why, other.equals(COMPLETED) ? 100 : progress, note);
        }

        State reported(int percent, String text) {
            return new State(status, messageId, attempts, startedMs, endedMs, error, percent, text);
        }
    }

    /** A run for a message that a client has published itself. */
    static JobRun adopting(String type, StoredMessage message) {
        return new JobRun(
                adoptedId(type, message.messageId()),
                type,
                "",
                0,
                TextTruncation.line(message.headers().getOrDefault(CORRELATION, "")),
                TextTruncation.line(message.headers().getOrDefault(CAUSATION, "")),
                message.publishedAt().toEpochMilli(),
                "",
                CompletionNotifier.Recipient.NOBODY,
                State.NEW.ofMessage(message.messageId()));
    }

    static String adoptedId(String type, long messageId) {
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

    /** As the API shows it. */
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
