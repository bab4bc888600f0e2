package io.synap.cli.job;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.output.TableColumns;
import java.util.List;

/** The CLI commands for job types, job runs and schedules. A tick is one firing time of a cron schedule. Stateless. */
public final class JobCliCommands {
    private static final CliParameter<String> TYPE = CliParameter.text("TYPE", "type", "");
    private static final CliParameter<String> ID = CliParameter.text("ID", "id", "");
    private static final CliParameter<String> PAYLOAD =
            CliParameter.json("--payload JSON", "payload", "The job's payload.");
    private static final CliParameter<String> ZONE =
            CliParameter.text("--time-zone ZONE", "time_zone", "Time zone, such as Europe/Berlin; default: UTC.");
    private static final CliParameter<String> CRON = CliParameter.text(
            "--cron EXPRESSION", "cron", "Cron expression: five fields, six with seconds, or a name such as @daily.");
    private static final CliParameter<String> TYPE_FILTER =
            CliParameter.text("--type TYPE", "type", "Filter by job type.");
    private static final CliResultPrinter PRINT_OK = CliResultPrinter.done("OK");
    private static final CliResultPrinter PRINT_RUN_ID =
            CliResultPrinter.done(run -> run.get("id").text());

    private static final List<CliParameter<?>> JOB_TYPE_OPTIONS = List.of(
            CliParameter.text("--description TEXT", "description", "Description of the job type."),
            CliParameter.text("--url URL", "url", "Webhook URL."),
            CliParameter.text("--secret SECRET", "secret", "Webhook signing secret; default: a generated one."),
            CliParameter.number("--concurrency COUNT", "concurrency", "Maximum number of concurrent webhook calls."),
            CliParameter.number("--attempts COUNT", "attempts_max", "Maximum attempts before a job is dead-lettered."),
            CliParameter.time("--backoff TIME", "backoff_ms", "Backoff after the first failed attempt."),
            CliParameter.time("--lease TIME", "timeout_ms", "Timeout of an attempt."));

    private static final List<CliParameter<?>> SCHEDULE_OPTIONS = List.of(
            ZONE,
            PAYLOAD,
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
                .lists("jobs.list", new TableColumns("type", "handler", "waiting", "running", "dead_letters"));
        jobs.command("create", "Create a job type. The secret of a webhook is shown only here.", TYPE)
                .with(CliParameter.choice("--handler HANDLER", "handler", "worker or webhook.", "worker", "webhook")
                        .required())
                .with(JOB_TYPE_OPTIONS)
                .calls(
                        "jobs.create_type",
                        CliResultPrinter.done(
                                created -> created.get("secret").textIfAny().orElse("OK")));
        jobs.command("show", "Show a job type.", TYPE).calls("jobs.get_type", CliResultPrinter.result());
        jobs.command("change", "Change a job type.", TYPE)
                .with(JOB_TYPE_OPTIONS)
                .calls("jobs.update_type", PRINT_OK);
        jobs.command("delete", "Delete a job type with its queue and its history.", TYPE)
                .calls("jobs.delete_type", PRINT_OK);
        jobs.command("run", "Publish a job, and print its id.", TYPE, PAYLOAD)
                .with(
                        CliParameter.time("--delay TIME", "delay_ms", "Delivery delay."),
                        CliParameter.text(
                                "--once KEY",
                                "key",
                                "Idempotency key: publish nothing if the history has a job with this key."),
                        CliParameter.text("--correlation-id ID", "correlation_id", "Correlation ID."),
                        CliParameter.text("--causation-id ID", "causation_id", "Causation ID."))
                .calls("jobs.run", PRINT_RUN_ID);
        jobs.command(
                        "progress",
                        "Report the progress or the result of a received job.",
                        TYPE,
                        CliParameter.text("RECEIPT", "receipt", ""))
                .with(
                        CliParameter.number("--percent NUMBER", "progress", "Progress, from 0 to 100."),
                        CliParameter.text("--note TEXT", "note", "Progress message."),
                        CliParameter.json("--result JSON", "result", "The job's result."))
                .calls("jobs.report", PRINT_OK);
        jobs.command("history", "List job runs, the newest first.", TYPE_FILTER)
                .with(CliParameter.text("--status STATUS", "status", "Filter by status, such as dead."))
                .lists(
                        "jobs.list_runs",
                        new TableColumns("id", "type", "status", "attempts")
                                .instant("created", "created_ms")
                                .column("last_error"));
        jobs.command("status", "Show a run with its result.", ID).calls("jobs.get_run", CliResultPrinter.result());
        return jobs;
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
                .command("create", "Create a schedule.", ID, TYPE, CRON.required())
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
