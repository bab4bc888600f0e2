package io.synap.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.wire.Arguments;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.text.Sha256;
import io.synap.extension.text.SnakeCaseJson;

/**
 * A run that is about to be published, with its queue message. Immutable.
 *
 * @param body the message body as JSON
 * @param dueMs the time from which workers can receive the message
 */
record UnpublishedJob(JobRun run, String body, long dueMs) {
    /** The reason why a job is published. Absent strings are empty, and an absent tick is 0. */
    record Cause(
            String schedule,
            long tickMs,
            String correlationId,
            String causationId,
            CompletionNotifier.Recipient recipient) {}

    static UnpublishedJob of(String id, String type, JsonNode payload, Cause cause, long now, long dueMs) {
        String correlation = cause.correlationId().isEmpty() ? id : cause.correlationId();
        ObjectNode message = JobReplyFieldFilter.compact(SnakeCaseJson.object()
                .put("id", id)
                .put("type", type)
                .put("created_ms", now)
                .put("schedule", cause.schedule())
                .put("tick_ms", JobReplyFieldFilter.orNull(cause.tickMs()))
                .put(JobRun.CORRELATION, correlation)
                .put(JobRun.CAUSATION, cause.causationId()));
        byte[] body = SnakeCaseJson.write(message.set("payload", payload));
        JobRun run = new JobRun(
                id,
                type,
                cause.schedule(),
                cause.tickMs(),
                correlation,
                cause.causationId(),
                now,
                Sha256.hex(body),
                cause.recipient(),
                JobRun.State.NEW);
        return new UnpublishedJob(run, new String(body, UTF_8), dueMs);
    }

    /** The message for {@code queue.mpublish}. */
    Arguments message() {
        Arguments headers = Arguments.none().text(JobRun.ID, run.id()).text(JobRun.CORRELATION, run.correlationId());
        if (!run.causationId().isEmpty()) {
            headers.text(JobRun.CAUSATION, run.causationId());
        }
        return Arguments.none()
                .text("payload", body)
                .integer("delay_ms", Math.max(0, dueMs - run.createdMs()))
                .object("headers", headers);
    }
}
