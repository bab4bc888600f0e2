package io.synap.extension.command;

import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;

import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import java.time.Duration;

/** The fields of a job's run, which the server's commands share with those of types and schedules. Immutable. */
public final class JobRunFields {
    public static final Field ID = string("id", "The id of the run or the schedule.");
    public static final Field TYPE = string("type", "The name of the type of job.");
    public static final Field QUEUE = string("queue", "The queue of the type.");
    public static final Field STATUS =
            string("status", "One of waiting, running, failed, completed, dead, cancelled and unknown.");
    public static final Field SCHEDULE = string("schedule", "The id of the schedule.");
    public static final Field TICK_MS = integer("tick_ms", "The time of the tick.");
    public static final Field MESSAGE_ID = string("message_id", "The id of its message in the queue.");
    public static final Field ATTEMPTS = integer("attempts", "How often it was delivered.");
    public static final Field CREATED_MS = integer("created_ms", "When it was created.");
    public static final Field STARTED_MS = integer("started_ms", "When its last attempt has started.");
    public static final Field ENDED_MS = integer("ended_ms", "When it has ended.");
    public static final Field LAST_ERROR =
            string("last_error", "Why the last failed attempt has failed, or why the schedule cannot publish.");
    public static final Field PROGRESS =
            integer("progress", "The progress of the job, from 0 to 100.").range(0, 100);
    public static final Field NOTE = string("note", "What the worker is doing.");
    public static final Field CORRELATION_ID = string("correlation_id", "The correlation id of the job.");
    public static final Field CAUSATION_ID = string("causation_id", "The causation id of the job.");
    public static final Field PRIORITY = integer("priority", "Jobs with a higher priority are delivered first.")
            .range(0, 9);
    public static final Field ORDERING_KEY = string(
                    "ordering_key", "Jobs with the same ordering key run one at a time, in the order of their starts.")
            .range(1, 256);
    public static final Field FAIRNESS_KEY = string(
                    "fairness_key", "The group of the job, such as its tenant. Groups take turns.")
            .range(1, 256);
    public static final Field RUN_AT_MS = integer(
                    "run_at_ms", "The time from which a worker can receive the job, in milliseconds since 1970.")
            .atLeast(0);
    public static final Field WAITING_REASON = string(
            "waiting_reason",
            "Why it waits: delay, paused, predecessor, ordering_key, fairness_limit, in_flight_limit, rate_limit,"
                    + " no_worker or backlog.");
    public static final Field PAYLOAD = any("payload", "The payload that is passed to the handler.");
    public static final Field RESULT = any("result", "The result of the job.");
    public static final Field REPLACED = flag("replaced", "Present if the job has replaced a waiting one.");
    public static final Field KEY =
            string("key", "If a job of this type with this key is known, it is returned and nothing is published.");
    public static final Field DELAY_MS =
            integer("delay_ms", "The time until a worker can receive the job.").range(0, Duration.ofDays(365));
    public static final Field WAIT_MS = integer(
                    "wait_ms", "How long to wait for the end of the job. It needs the permission read.")
            .range(0, Duration.ofMinutes(1));

    public static final FieldSchema RUN_STATE = FieldSchema.of(
            ID,
            TYPE,
            STATUS,
            optional(SCHEDULE, TICK_MS),
            QUEUE,
            optional(MESSAGE_ID),
            ATTEMPTS,
            CREATED_MS,
            optional(STARTED_MS, ENDED_MS, LAST_ERROR),
            PROGRESS,
            optional(NOTE, CORRELATION_ID, CAUSATION_ID),
            optional(PRIORITY, ORDERING_KEY, FAIRNESS_KEY, WAITING_REASON, RUN_AT_MS));

    /** A client that may not read the type's queue sees only the required fields. */
    public static final FieldSchema JOB_RUN_TYPE = type("JobRun", RUN_STATE.requiringOnly(ID, TYPE, QUEUE));

    private JobRunFields() {}
}
