package io.synap.server.data.job;

import static io.synap.extension.command.JobRunFields.ATTEMPTS;
import static io.synap.extension.command.JobRunFields.CAUSATION_ID;
import static io.synap.extension.command.JobRunFields.CORRELATION_ID;
import static io.synap.extension.command.JobRunFields.CREATED_MS;
import static io.synap.extension.command.JobRunFields.ENDED_MS;
import static io.synap.extension.command.JobRunFields.FAIRNESS_KEY;
import static io.synap.extension.command.JobRunFields.ID;
import static io.synap.extension.command.JobRunFields.LAST_ERROR;
import static io.synap.extension.command.JobRunFields.MESSAGE_ID;
import static io.synap.extension.command.JobRunFields.NOTE;
import static io.synap.extension.command.JobRunFields.ORDERING_KEY;
import static io.synap.extension.command.JobRunFields.PRIORITY;
import static io.synap.extension.command.JobRunFields.PROGRESS;
import static io.synap.extension.command.JobRunFields.QUEUE;
import static io.synap.extension.command.JobRunFields.RESULT;
import static io.synap.extension.command.JobRunFields.RUN_AT_MS;
import static io.synap.extension.command.JobRunFields.SCHEDULE;
import static io.synap.extension.command.JobRunFields.STARTED_MS;
import static io.synap.extension.command.JobRunFields.STATUS;
import static io.synap.extension.command.JobRunFields.TICK_MS;
import static io.synap.extension.command.JobRunFields.TYPE;
import static io.synap.extension.command.JobRunFields.WAITING_REASON;

import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.command.Field;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.ResultEncoder;

/** Writes the fields of a run into an object that the caller has begun. Confined to one event loop. */
final class JobRunWriter {
    private static final int PERCENT_MAX = 100;

    /** Converts times from the node's clock to Unix time. */
    private final ShardAccessor access;

    JobRunWriter(ShardAccessor access) {
        this.access = access;
    }

    /** Writes what a client may know without the permission to read the job. */
    static void writeNames(ResultEncoder out, JobRun run) {
        putText(out, ID, run.id());
        putText(out, TYPE, run.type());
        putText(out, QUEUE, JobStorageNames.queueOf(run.type()));
    }

    void write(ResultEncoder out, JobRun run) {
        JobRun.Start start = run.start();
        JobRun.Attempt attempt = run.attempt();
        JobOrigin origin = start.origin();
        putText(out, ID, run.id());
        putText(out, TYPE, run.type());
        putText(out, STATUS, run.status().text());
        putText(out, SCHEDULE, origin.schedule());
        putTime(out, TICK_MS, origin.tickMillis());
        putText(out, QUEUE, JobStorageNames.queueOf(run.type()));
        putText(out, MESSAGE_ID, run.messageId() == 0 ? "" : Long.toString(run.messageId()));
        out.name(ATTEMPTS.name()).number(attempt.number());
        out.name(CREATED_MS.name())
                .number(origin.createdMillis() == 0 ? access.toWall(start.publishedMillis()) : origin.createdMillis());
        putTime(out, STARTED_MS, access.toWall(attempt.startedMillis()));
        putTime(out, ENDED_MS, access.toWall(attempt.endedMillis()));
        putText(out, LAST_ERROR, attempt.lastError());
        out.name(PROGRESS.name())
                .number(
                        run.status() == JobStatus.COMPLETED
                                ? PERCENT_MAX
                                : attempt.progress().percent());
        putText(out, NOTE, attempt.progress().note());
        putText(out, CORRELATION_ID, start.correlationId());
        putText(out, CAUSATION_ID, start.causationId());
        if (start.priority() >= 0) {
            out.name(PRIORITY.name()).number(start.priority());
        }
        putText(out, ORDERING_KEY, start.orderingKey());
        putText(out, FAIRNESS_KEY, start.fairnessKey());
        putText(out, WAITING_REASON, run.waiting().reason());
        putTime(out, RUN_AT_MS, access.toWall(run.waiting().dueMillis()));
    }

    static void writeResult(ResultEncoder out, JobRun run) {
        if (run.result().length() > 0) {
            out.name(RESULT.name()).verbatim(run.result().toArray());
        }
    }

    private static void putText(ResultEncoder out, Field field, String text) {
        if (!text.isEmpty()) {
            out.name(field.name()).text(text);
        }
    }

    private static void putTime(ResultEncoder out, Field field, long wallMillis) {
        if (wallMillis != 0) {
            out.name(field.name()).number(wallMillis);
        }
    }
}
