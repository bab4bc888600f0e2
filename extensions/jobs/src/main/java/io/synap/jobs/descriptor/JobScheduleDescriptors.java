package io.synap.jobs.descriptor;

import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.INTEGER;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.JsonType.anyOf;

import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.extension.command.JobRunFields;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Spelling.Format;
import java.time.Duration;

/** The commands and fields of job schedules. A tick is a firing time of a schedule's cron expression. Immutable. */
public final class JobScheduleDescriptors {
    public static final Field CRON = string(
            "cron", "Five cron fields, six with seconds first, a macro such as @daily, or an interval: @every 90s.");
    public static final Field TIME_ZONE = string("time_zone", "The zone of the expression, such as Europe/Berlin.");
    public static final Field JITTER_MS = integer(
                    "jitter_ms", "The maximum jitter that is added to a tick (a cron firing time).")
            .range(0, Duration.ofDays(1));
    public static final Field MISSED = string("missed", "Which missed ticks are published: skip, one or all.");
    public static final Field MISSED_MAX = integer(
                    "missed_max",
                    "With missed=all, the maximum number of missed ticks to publish; the latest are kept.")
            .range(1, 1000);
    public static final Field LATE_MS_MAX = integer(
                    "late_ms_max", "A tick that is overdue by more than this counts as missed.")
            .range(1000, Duration.ofDays(1));
    public static final Field OVERLAP =
            string("overlap", "The behaviour of a tick while a job of the schedule is unfinished: allow or skip.");
    private static final Field NEXT_MS = integer("next_ms", "The next firing time.");
    private static final Field LAST_TICK_MS = integer("last_tick_ms", "The last tick that was published.");
    private static final Field LAST_MISSED_MS =
            integer("last_missed_ms", "The last missed tick that was not published.");
    private static final Field LAST_SKIPPED_MS =
            integer("last_skipped_ms", "The last tick that was skipped, because a job of the schedule was unfinished.");
    public static final Field FROM = field(
                    "from",
                    anyOf(INTEGER, STRING),
                    "Lists the firing times after this time; by default the upcoming ones.")
            .withCanonicalName("from_ms", Format.MILLIS_OR_TEXT);
    public static final Field COUNT = integer("count", "The number of firing times to return; 5 by default.")
            .range(1, 100);

    private static final FieldSchema JOB_SCHEDULE_TYPE = type(
            "JobSchedule",
            JobRunFields.ID,
            JobRunFields.TYPE,
            CRON,
            TIME_ZONE,
            JobRunFields.PAYLOAD,
            JITTER_MS,
            MISSED,
            MISSED_MAX,
            LATE_MS_MAX,
            JobTypeDescriptors.PAUSED,
            JobRunFields.CREATED_MS,
            optional(OVERLAP, NEXT_MS, LAST_TICK_MS, LAST_MISSED_MS, LAST_SKIPPED_MS, JobRunFields.LAST_ERROR));
    private static final FieldSchema JOB_TICK_TYPE = type(
            "JobTick",
            JobRunFields.TICK_MS,
            string("local", "The tick as text, in the schedule's time zone."),
            integer("due_ms", "The firing time plus jitter, at which the job becomes due."));
    private static final FieldSchema SCHEDULE_SETTINGS =
            optional(TIME_ZONE, JobRunFields.PAYLOAD, JITTER_MS, MISSED, MISSED_MAX, LATE_MS_MAX, OVERLAP);
    private static final FieldSchema CHANGED_SCHEDULE =
            JOB_SCHEDULE_TYPE.requiringOnly(JobRunFields.ID, JobRunFields.TYPE, JobTypeDescriptors.PAUSED);

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newQueueGroup();

    public static final CommandSpec CREATE_SCHEDULE = ALL.configure(
                    "jobs.create_schedule", "Creates a schedule for a type of job.")
            .takes(
                    JobRunFields.ID,
                    JobRunFields.TYPE,
                    CRON,
                    SCHEDULE_SETTINGS,
                    optional(JobTypeDescriptors.PAUSED, JobTypeDescriptors.UPSERT))
            .returns(CHANGED_SCHEDULE)
            .route(CommandRoute.post("/api/v1/jobs/schedules").withStatus(201));
    public static final CommandSpec LIST_SCHEDULES = ALL.read("jobs.list_schedules", "Lists the schedules of jobs.")
            .takes(
                    filters(
                            JobRunFields.ID,
                            JobRunFields.TYPE,
                            TIME_ZONE,
                            JobTypeDescriptors.PAUSED,
                            NEXT_MS,
                            JobRunFields.CREATED_MS),
                    ExtensionCommandFields.LIST_OPTIONS)
            .returns(JobTypeDescriptors.pageOf(JOB_SCHEDULE_TYPE, "The schedules."))
            .route(CommandRoute.get("/api/v1/jobs/schedules"));
    public static final CommandSpec GET_SCHEDULE = ALL.read("jobs.get_schedule", "Shows a schedule.")
            .takes(JobRunFields.ID)
            .returns(JOB_SCHEDULE_TYPE)
            .route(CommandRoute.get("/api/v1/jobs/schedules/{id}"));
    public static final CommandSpec UPDATE_SCHEDULE = ALL.configure(
                    "jobs.update_schedule", "Updates the given settings of a schedule.")
            .takes(JobRunFields.ID, optional(CRON), SCHEDULE_SETTINGS, optional(JobTypeDescriptors.PAUSED))
            .returns(CHANGED_SCHEDULE)
            .route(CommandRoute.put("/api/v1/jobs/schedules/{id}"))
            .auditedAsAdministrative("id");
    public static final CommandSpec DELETE_SCHEDULE = ALL.configure(
                    "jobs.delete_schedule", "Deletes a schedule. Its published jobs stay.")
            .takes(JobRunFields.ID)
            .returns(JobRunFields.ID, ExtensionCommandFields.WAS_DELETED)
            .route(CommandRoute.delete("/api/v1/jobs/schedules/{id}"))
            .auditedAsDestructive("id");
    public static final CommandSpec PAUSE_SCHEDULE = ALL.configure("jobs.pause_schedule", "Pauses a schedule.")
            .takes(JobRunFields.ID)
            .returns(CHANGED_SCHEDULE)
            .route(CommandRoute.post("/api/v1/jobs/schedules/{id}/pause"))
            .auditedAsAdministrative("id");
    public static final CommandSpec RESUME_SCHEDULE = ALL.configure(
                    "jobs.resume_schedule", "Resumes a schedule with its next tick.")
            .takes(JobRunFields.ID)
            .returns(CHANGED_SCHEDULE)
            .route(CommandRoute.post("/api/v1/jobs/schedules/{id}/resume"))
            .auditedAsAdministrative("id");
    public static final CommandSpec RUN_SCHEDULE = ALL.write(
                    "jobs.run_schedule", "Publishes the job of a schedule now, in addition to its ticks.")
            .takes(JobRunFields.ID, optional(JobRunFields.CORRELATION_ID, JobRunFields.CAUSATION_ID))
            .returns(JobRunFields.RUN_STATE)
            .route(CommandRoute.post("/api/v1/jobs/schedules/{id}/run").withStatus(202));
    public static final CommandSpec GET_TIMES = ALL.read(
                    "jobs.get_times", "Calculates the next ticks of a cron expression or a schedule.")
            .takes(optional(JobRunFields.SCHEDULE, CRON, TIME_ZONE), filters(FROM), optional(COUNT))
            .returns(array("times", JOB_TICK_TYPE, "The ticks."))
            .route(CommandRoute.get("/api/v1/jobs/times"));

    private JobScheduleDescriptors() {}
}
