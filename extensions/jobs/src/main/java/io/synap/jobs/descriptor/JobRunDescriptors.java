package io.synap.jobs.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.LIST_OPTIONS;
import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;

import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import java.time.Duration;

/** The commands and fields of job runs. Immutable. */
public final class JobRunDescriptors {
    public static final Field ID = string("id", "The id of the run or the schedule.");
    public static final Field SCHEDULE = string("schedule", "The id of the schedule.");
    static final Field TICK_MS = integer("tick_ms", "The time of the tick.");
    private static final Field MESSAGE_ID = string("message_id", "The id of its message in the queue.");
    private static final Field STARTED_MS = integer("started_ms", "When its last attempt has started.");
    private static final Field ENDED_MS = integer("ended_ms", "When it has ended.");
    static final Field LAST_ERROR =
            string("last_error", "Why the last failed attempt has failed, or why the schedule cannot publish.");
    public static final Field PROGRESS =
            integer("progress", "The progress of the job, from 0 to 100.").range(0, 100);
    public static final Field NOTE = string("note", "What the worker is doing.");
    public static final Field CORRELATION_ID = string("correlation_id", "The correlation id of the job.");
    public static final Field CAUSATION_ID = string("causation_id", "The causation id of the job.");
    public static final Field PAYLOAD = any("payload", "The payload that is passed to the handler.");
    public static final Field KEY = string(
            "key", "If the history has a job of this type with this key, it is returned and nothing is published.");
    public static final Field DELAY_MS =
            integer("delay_ms", "The time until a worker can receive the job.").range(0, Duration.ofDays(365));
    public static final Field RECEIPT = string("receipt", "The receipt of the delivery that the worker holds.");
    public static final Field RESULT = any("result", "The result of the job.");
    public static final Field COMPLETE =
            flag("complete", "Also acknowledge the message and end the run. A repeat with the same receipt succeeds.");
    public static final Field WAIT_MS = integer(
                    "wait_ms", "How long to wait for the end of the job. It needs the permission read.")
            .range(0, Duration.ofMinutes(1));

    static final FieldSchema RUN_STATE = FieldSchema.of(
            ID,
            JobTypeDescriptors.TYPE,
            string("status", "One of waiting, running, failed, completed, dead, cancelled and unknown."),
            optional(SCHEDULE, TICK_MS),
            JobTypeDescriptors.QUEUE,
            optional(MESSAGE_ID),
            integer("attempts", "How often it was delivered."),
            JobTypeDescriptors.CREATED_MS,
            optional(STARTED_MS, ENDED_MS, LAST_ERROR),
            PROGRESS,
            optional(NOTE, CORRELATION_ID, CAUSATION_ID));
    private static final FieldSchema JOB_RUN_TYPE =
            type("JobRun", RUN_STATE.requiringOnly(ID, JobTypeDescriptors.TYPE, JobTypeDescriptors.QUEUE));

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newQueueGroup();

    public static final CommandSpec LIST_RUNS = ALL.read(
                    "jobs.list_runs", "Lists the history of jobs, the newest first.")
            .takes(filters(RUN_STATE.except(JobTypeDescriptors.QUEUE, MESSAGE_ID, PROGRESS, NOTE)), LIST_OPTIONS)
            .returns(JobTypeDescriptors.pageOf(JOB_RUN_TYPE, "The runs."))
            .route(CommandRoute.get("/api/v1/jobs/runs"));

    private JobRunDescriptors() {}
}
