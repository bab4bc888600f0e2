package io.synap.jobs.descriptor;

import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.extension.command.JobRunFields.CREATED_MS;
import static io.synap.extension.command.JobRunFields.QUEUE;
import static io.synap.extension.command.JobRunFields.TYPE;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;

import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.extension.command.JobRunFields;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import java.net.URL;
import java.time.Duration;

/** The commands and fields of job types, and the list of their runs. Immutable. */
public final class JobTypeDescriptors {
    public static final Field HANDLER = string("handler", "What executes its jobs: worker, webhook or builtin.");
    public static final Field DESCRIPTION = string("description", "The description of the job type.");
    public static final Field URL = string("url", "The address of the webhook; it is shown without its path.");
    public static final Field ATTEMPTS_MAX = integer("attempts_max", "Failed attempts until a job is a dead letter.")
            .range(1, 100);
    public static final Field BACKOFF_MS = integer(
                    "backoff_ms", "The backoff after the first failed attempt; it doubles.")
            .range(10, 3_600_000);
    public static final Field TIMEOUT_MS = integer(
                    "timeout_ms", "The wait for a webhook's response, and the lease of a worker that sets none.")
            .range(100, Duration.ofHours(12));
    public static final Field CONCURRENCY =
            integer("concurrency", "The maximum number of calls of the webhook at the same time.");
    public static final Field IN_FLIGHT_MAX = integer(
                    "in_flight_max", "The maximum number of jobs that all workers together hold; 0 for no limit.")
            .range(0, Integer.MAX_VALUE);
    public static final Field FAIRNESS_IN_FLIGHT_MAX = integer(
                    "fairness_in_flight_max",
                    "The maximum number of jobs with the same fairness_key that run at once; 0 for no limit.")
            .range(0, Integer.MAX_VALUE);
    public static final Field DEDUP_WINDOW_MS = integer(
                    "dedup_window_ms", "The minimum time for which the key of a job deduplicates; 300000 by default.")
            .range(0, Duration.ofDays(36_600));
    public static final Field RATE_MAX = integer(
                    "rate_max", "The maximum number of deliveries in any window of rate_period_ms; 0 for no limit.")
            .range(0, Integer.MAX_VALUE);
    public static final Field RATE_PERIOD_MS = integer("rate_period_ms", "The period of rate_max; 1000 by default.")
            .range(1, Duration.ofDays(36_600));
    public static final Field PAUSED = flag("paused", "Whether the schedule, or the queue of the type, is paused.");
    public static final Field SECRET =
            string("secret", "Signs the webhook. It is shown only when the server generated it.");
    public static final Field UPSERT =
            flag("upsert", "If it exists, apply the given settings instead of failing. A pause stays as it is.");

    private static final Field PAGE =
            field("metadata", type("JobPage", ExtensionCommandFields.PAGE_POSITION), "The position of this page.");
    private static final FieldSchema JOB_TYPE_TYPE = type(
            "JobType",
            TYPE,
            HANDLER,
            optional(DESCRIPTION),
            QUEUE,
            optional(URL),
            ATTEMPTS_MAX,
            BACKOFF_MS,
            TIMEOUT_MS,
            optional(CONCURRENCY, IN_FLIGHT_MAX, FAIRNESS_IN_FLIGHT_MAX, RATE_MAX, RATE_PERIOD_MS),
            optional(DEDUP_WINDOW_MS, CREATED_MS),
            // jobs.list omits these while the shard group of the type is unavailable.
            optional(
                    PAUSED,
                    integer("waiting", "Jobs that wait for a worker, a delay or a retry."),
                    integer("running", "Jobs that workers have received."),
                    integer("completed", "Jobs that were acknowledged since the queue was created."),
                    integer("dead_letters", "Jobs that were dead-lettered."),
                    integer("workers_connected", "Workers that subscribe, wait in a receive, or hold a job.")));
    private static final FieldSchema JOB_SETTINGS = optional(
            DESCRIPTION,
            URL,
            SECRET,
            ATTEMPTS_MAX,
            BACKOFF_MS,
            TIMEOUT_MS,
            CONCURRENCY,
            IN_FLIGHT_MAX,
            FAIRNESS_IN_FLIGHT_MAX,
            RATE_MAX,
            RATE_PERIOD_MS,
            DEDUP_WINDOW_MS);
    private static final FieldSchema RUN_FILTERS = JobRunFields.RUN_STATE.except(
            QUEUE,
            JobRunFields.MESSAGE_ID,
            JobRunFields.PROGRESS,
            JobRunFields.NOTE,
            JobRunFields.PRIORITY,
            JobRunFields.RUN_AT_MS);

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newQueueGroup();

    public static final CommandSpec CREATE_TYPE = ALL.configure(
                    "jobs.create_type", "Creates a type of job with its queue.")
            .takes(TYPE, HANDLER, JOB_SETTINGS, optional(UPSERT))
            .returns(JOB_TYPE_TYPE.requiringOnly(TYPE, QUEUE), optional(SECRET))
            .route(CommandRoute.post("/api/v1/jobs").withStatus(201));
    public static final CommandSpec LIST = ALL.read(
                    "jobs.list", "Lists the types of jobs with the statistics of their queues.")
            .takes(filters(TYPE, HANDLER, DESCRIPTION, CREATED_MS), ExtensionCommandFields.LIST_OPTIONS)
            .returns(pageOf(
                    JOB_TYPE_TYPE.requiringOnly(TYPE, HANDLER, QUEUE, ATTEMPTS_MAX, BACKOFF_MS, TIMEOUT_MS),
                    "The types. One whose shard group is unavailable has no statistics and no limits."))
            .route(CommandRoute.get("/api/v1/jobs"));
    public static final CommandSpec GET_TYPE = ALL.read("jobs.get_type", "Shows a type of job.")
            .takes(TYPE)
            .returns(JOB_TYPE_TYPE)
            .route(CommandRoute.get("/api/v1/jobs/{type}"));
    public static final CommandSpec UPDATE_TYPE = ALL.configure(
                    "jobs.update_type", "Updates the given settings of a job type.")
            .takes(TYPE, JOB_SETTINGS)
            .returns(JOB_TYPE_TYPE.requiringOnly(TYPE, QUEUE))
            .route(CommandRoute.put("/api/v1/jobs/{type}"))
            .auditedAsAdministrative("type");
    public static final CommandSpec DELETE_TYPE = ALL.configure(
                    "jobs.delete_type", "Deletes a type of job with its queue and its history.")
            .takes(TYPE)
            .returns(TYPE, ExtensionCommandFields.WAS_DELETED)
            .route(CommandRoute.delete("/api/v1/jobs/{type}"))
            .auditedAsDestructive("type");
    public static final CommandSpec LIST_RUNS = ALL.read(
                    "jobs.list_runs", "Lists the jobs of all types, the newest first.")
            .takes(filters(RUN_FILTERS), ExtensionCommandFields.LIST_OPTIONS)
            .returns(
                    pageOf(JobRunFields.JOB_RUN_TYPE, "The runs."),
                    optional(flag("truncated", "Present if not all jobs of a type could be searched.")))
            .route(CommandRoute.get("/api/v1/jobs/runs"));

    private JobTypeDescriptors() {}

    /** Returns the schema of a paginated list reply. */
    static FieldSchema pageOf(FieldSchema items, String description) {
        return FieldSchema.of(array("data", items, description), ExtensionCommandFields.ERROR, PAGE);
    }
}
