package io.synap.cli.job;

import static io.synap.cli.job.JobCliActions.PAYLOAD;
import static io.synap.cli.job.JobCliActions.PRINT_RUN_ID;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliPageFetcher;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.output.TableColumns;
import java.util.List;

/** The CLI commands for job types, job runs and schedules. A tick is one firing time of a cron schedule. Stateless. */
public final class JobCliCommands {
    private static final CliParameter<String> TYPE = CliParameter.text("TYPE", "type", "");
    private static final CliParameter<String> ID = CliParameter.text("ID", "id", "");
    private static final CliParameter<Boolean> UPSERT =
            CliParameter.flag("--upsert", "upsert", "If it exists, apply the given settings instead of failing.");
    private static final CliParameter<String> ZONE =
            CliParameter.text("--time-zone ZONE", "time_zone", "Time zone, such as Europe/Berlin; default: UTC.");
    private static final CliParameter<String> CRON = CliParameter.text(
            "--cron EXPRESSION", "cron", "Five cron fields, six with seconds, a name such as @daily, or @every 90s.");
    private static final CliParameter<String> TYPE_FILTER =
            CliParameter.text("--type TYPE", "type", "Filter by job type.");
    private static final CliParameter<String> STATUS_FILTER =
            CliParameter.text("--status STATUS", "status", "Filter by status, such as dead.");
    private static final CliResultPrinter PRINT_OK = CliResultPrinter.done("OK");

    private static final List<CliParameter<?>> JOB_TYPE_OPTIONS = List.of(
            CliParameter.text("--description TEXT", "description", "Description of the job type."),
            CliParameter.text("--url URL", "url", "Webhook URL."),
            CliParameter.text("--secret SECRET", "secret", "Webhook signing secret; default: a generated one."),
            CliParameter.number("--concurrency COUNT", "concurrency", "Maximum number of concurrent webhook calls."),
            CliParameter.number("--attempts COUNT", "attempts_max", "Maximum attempts before a job is dead-lettered."),
            CliParameter.time("--backoff TIME", "backoff_ms", "Backoff after the first failed attempt."),
            CliParameter.time(
                    "--lease TIME",
                    "timeout_ms",
                    "Webhook response timeout, and the lease of a worker that sets none."),
            CliParameter.number(
                    "--in-flight-max COUNT", "in_flight_max", "Maximum jobs that all workers hold; 0 for no limit."),
            CliParameter.number(
                    "--fairness-in-flight-max COUNT",
                    "fairness_in_flight_max",
                    "Maximum jobs with one fairness key that all workers hold; 0 for no limit."),
            CliParameter.time("--dedup-window TIME", "dedup_window_ms", "Minimum time for which a job's key holds."),
            CliParameter.number("--rate-max COUNT", "rate_max", "Maximum deliveries in each period; 0 for no limit."),
            CliParameter.time("--rate-period TIME", "rate_period_ms", "The period of --rate-max; default: 1s."));

    private static final List<CliParameter<?>> SCHEDULE_OPTIONS = List.of(
            ZONE,
            PAYLOAD,
            CliParameter.choice(
                    "--overlap POLICY",
                    "overlap",
                    "Whether a tick starts a job while the previous one has not ended: allow or skip.",
                    "allow",
                    "skip"),
            CliParameter.time("--jitter TIME", "jitter_ms", "Maximum jitter that is added to a tick."),
            CliParameter.choice(
                    "--missed POLICY",
                    "missed",
                    "Catch-up policy for missed ticks: skip, one or all.",
                    "skip",
                    "one",
                    "all"),
            CliParameter.number(
                    "--missed-max COUNT", "missed_max", "Maximum number of missed ticks to run with --missed all."),
            CliParameter.time("--late-max TIME", "late_ms_max", "Maximum delay before a tick counts as missed."));

    private JobCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup jobs = new CliCommandGroup(
                        "jobs", "Run jobs on demand or on a schedule, and view their history.")
                .add(schedules());
        jobs.command("list", "List the job types.")
                .lists(
                        "jobs.list",
                        new TableColumns("type", "handler", "waiting", "running", "dead_letters")
                                .column("workers", "workers_connected"));
        jobs.command("create", "Create a job type. The secret of a webhook is shown only here.", TYPE)
                .with(
                        CliParameter.choice("--handler HANDLER", "handler", "worker or webhook.", "worker", "webhook")
                                .required(),
                        UPSERT)
                .with(JOB_TYPE_OPTIONS)
                .calls(
                        "jobs.create_type",
                        CliResultPrinter.done(
                                created -> created.get("secret").textIfAny().orElse("OK")));
        jobs.command("show", "Show a job type.", TYPE).calls("jobs.get_type", JobCliActions::printDetails);
        jobs.command("workers", "List the connected workers of a job type.", TYPE)
                .runs(JobCliActions::listWorkers);
        jobs.command("change", "Change a job type.", TYPE)
                .with(JOB_TYPE_OPTIONS)
                .calls("jobs.update_type", PRINT_OK);
        jobs.command("delete", "Delete a job type with its queue and its history.", TYPE)
                .calls("jobs.delete_type", PRINT_OK);
        addRunCommands(jobs);
        addRunQueries(jobs);
        return jobs;
    }

    private static void addRunCommands(CliCommandGroup jobs) {
        jobs.command("run", "Publish a job, and print its id.", TYPE, PAYLOAD)
                .with(
                        JobCliActions.DELAY,
                        JobCliActions.RUN_AT,
                        JobCliActions.KEY,
                        JobCliActions.REPLACE,
                        JobCliActions.DELAY_MAX,
                        JobCliActions.PRIORITY,
                        JobCliActions.ORDERING_KEY,
                        JobCliActions.FAIRNESS_KEY,
                        JobCliActions.CORRELATION_ID,
                        JobCliActions.CAUSATION_ID,
                        JobCliActions.WAIT)
                .runs(JobCliActions::run);
        jobs.command("wait", "Wait until a job has ended, and print its result.", ID, JobCliActions.TIMEOUT)
                .runs(JobCliActions::await);
        jobs.command("cancel", "Cancel a job that waits or runs.", ID).calls("jobs.cancel", JobCliActions::printCancel);
        jobs.command(
                        "progress",
                        "Report the progress or the result of a received job.",
                        TYPE,
                        CliParameter.text("RECEIPT", "receipt", ""))
                .with(
                        CliParameter.number("--percent NUMBER", "progress", "Progress, from 0 to 100."),
                        CliParameter.text("--note TEXT", "note", "Progress message."),
                        CliParameter.json("--result JSON", "result", "The job's result."),
                        CliParameter.flag("--complete", "complete", "Also acknowledge the job, which completes it."))
                .calls("jobs.report", PRINT_OK);
    }

    private static void addRunQueries(CliCommandGroup jobs) {
        jobs.command("history", "List the recent runs of all types, the newest first.", TYPE_FILTER, STATUS_FILTER)
                .lists(
                        "jobs.list_runs",
                        new TableColumns("id", "type", "status", "attempts")
                                .instant("created", "created_ms")
                                .column("waiting_reason")
                                .column("last_error"));
        TableColumns scanColumns = new TableColumns("id", "status", "attempts", "fairness_key", "waiting_reason")
                .instant("run_at", "run_at_ms")
                .column("last_error");
        jobs.command("scan", "List the runs of a type, however many there are, and why they wait.", TYPE)
                .with(STATUS_FILTER, JobCliActions.CORRELATION_ID, CliPageFetcher.LIMIT)
                .runs(invocation -> CliPageFetcher.printScan(invocation, "jobs.scan_runs", scanColumns));
        jobs.command("status", "Show a run with its result, or why it waits.", ID)
                .with(CliParameter.flag("--with-payload", "with_payload", "Also show the payload, if it still exists."))
                .calls("jobs.get_run", JobCliActions::printDetails);
    }

    private static CliCommandGroup schedules() {
        CliCommandGroup schedules = new CliCommandGroup("schedules", "Manage cron schedules.");
        schedules
                .command("list", "List the schedules.", TYPE_FILTER)
                .lists(
                        "jobs.list_schedules",
                        new TableColumns("id", "type", "cron", "time_zone")
                                .instant("next", "next_ms")
                                .column("last_error"));
        schedules
                .command("create", "Create a schedule.", ID, TYPE, CRON.required(), UPSERT)
                .with(SCHEDULE_OPTIONS)
                .calls("jobs.create_schedule", PRINT_OK);
        schedules.command("show", "Show a schedule.", ID).calls("jobs.get_schedule", CliResultPrinter.result());
        schedules
                .command("change", "Change a schedule.", ID, CRON)
                .with(SCHEDULE_OPTIONS)
                .calls("jobs.update_schedule", PRINT_OK);
        schedules.command("delete", "Delete a schedule.", ID).calls("jobs.delete_schedule", PRINT_OK);
        schedules.command("pause", "Pause a schedule.", ID).calls("jobs.pause_schedule", PRINT_OK);
        schedules
                .command("resume", "Resume a schedule with its next tick.", ID)
                .calls("jobs.resume_schedule", PRINT_OK);
        schedules
                .command("run", "Publish the job of a schedule now, and print its id.", ID)
                .calls("jobs.run_schedule", PRINT_RUN_ID);
        schedules
                .command("times", "Print the next ticks of an expression or a schedule.", CRON, ZONE)
                .with(
                        CliParameter.text(
                                "--schedule ID", "schedule", "Use the expression and the zone of this schedule."),
                        CliParameter.instant("--from TIME", "from", "Start after this time."),
                        CliParameter.number("--count COUNT", "count", "Number of ticks; default: 5."))
                .calls(
                        "jobs.get_times",
                        CliResultPrinter.done(response -> String.join(
                                "\n",
                                response.get("times").elements().stream()
                                        .map(time -> time.get("local").text())
                                        .toList())));
        return schedules;
    }
}
