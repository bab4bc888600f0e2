package io.synap.cli.job;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.output.TableColumns;
import java.util.List;

/** The commands on types of jobs, their runs and their schedules. Stateless. */
public final class JobCliCommands {
    private static final CliParameter<String> TYPE = CliParameter.text("TYPE", "type", "");
    private static final CliParameter<String> ID = CliParameter.text("ID", "id", "");
    private static final CliParameter<String> PAYLOAD =
            CliParameter.json("--payload JSON", "payload", "The job's payload.");
    private static final CliParameter<String> ZONE =
            CliParameter.text("--time-zone ZONE", "time_zone", "Such as Europe/Berlin; UTC by default.");
    private static final CliParameter<String> CRON = CliParameter.text(
            "--cron EXPRESSION", "cron", "Cron expression: five fields, six with seconds, or a name such as @daily.");
    private static final CliParameter<String> OF_TYPE =
            CliParameter.text("--type TYPE", "type", "Only those of this type.");
    private static final CliResultPrinter OK = CliResultPrinter.done("OK");
    private static final CliResultPrinter STARTED =
            CliResultPrinter.done(run -> run.get("id").text());

    private static final List<CliParameter<?>> SETTINGS = List.of(
            CliParameter.text("--description TEXT", "description", "What its jobs do."),
            CliParameter.text("--url URL", "url", "Webhook URL."),
            CliParameter.text("--secret SECRET", "secret", "Webhook signing secret; default: a generated one."),
            CliParameter.number("--concurrency COUNT", "concurrency", "Maximum number of concurrent webhook calls."),
            CliParameter.number("--attempts COUNT", "attempts_max", "Attempts until a job is a dead letter."),
            CliParameter.time("--backoff TIME", "backoff_ms", "Backoff after the first failed attempt."),
            CliParameter.time("--lease TIME", "timeout_ms", "Timeout of an attempt."));

    private static final List<CliParameter<?>> SCHEDULE = List.of(
            ZONE,
            PAYLOAD,
            CliParameter.time("--jitter TIME", "jitter_ms", "Maximum jitter that is added to a tick."),
            CliParameter.choice(
                    "--missed POLICY", "missed", "Which missed ticks run: skip, one or all.", "skip", "one", "all"),
            CliParameter.number(
                    "--missed-max COUNT", "missed_max", "Maximum number of missed ticks that run with all."),
            CliParameter.time("--late-max TIME", "late_ms_max", "A tick that is later than this is missed."));

    private JobCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup jobs =
                new CliCommandGroup("jobs", "Run jobs now or by schedules, and see their history.").add(schedules());
        jobs.command("list", "List the job types.")
                .lists("jobs.list", new TableColumns("type", "handler", "waiting", "running", "dead_letters"));
        jobs.command("create", "Create a job type. The secret of a webhook is shown only here.", TYPE)
                .with(CliParameter.choice("--handler HANDLER", "handler", "worker or webhook.", "worker", "webhook")
                        .required())
                .with(SETTINGS)
                .calls(
                        "jobs.create_type",
                        CliResultPrinter.done(
                                made -> made.get("secret").textIfAny().orElse("OK")));
        jobs.command("show", "Show a job type.", TYPE).calls("jobs.get_type", CliResultPrinter.result());
        jobs.command("change", "Change a job type.", TYPE).with(SETTINGS).calls("jobs.update_type", OK);
        jobs.command("delete", "Delete a job type with its queue and its history.", TYPE)
                .calls("jobs.delete_type", OK);
        jobs.command("run", "Publish a job, and print its id.", TYPE, PAYLOAD)
                .with(
                        CliParameter.time("--delay TIME", "delay_ms", "Delivery delay."),
                        CliParameter.text(
                                "--once KEY",
                                "key",
                                "Idempotency key: publish nothing if the history has a job with this key."),
                        CliParameter.text("--correlation-id ID", "correlation_id", "Correlation ID."),
                        CliParameter.text("--causation-id ID", "causation_id", "Causation ID."))
                .calls("jobs.run", STARTED);
        jobs.command(
                        "progress",
                        "Report the progress or the result of a received job.",
                        TYPE,
                        CliParameter.text("RECEIPT", "receipt", ""))
                .with(
                        CliParameter.number("--percent NUMBER", "progress", "From 0 to 100."),
                        CliParameter.text("--note TEXT", "note", "What the worker is doing."),
                        CliParameter.json("--result JSON", "result", "The job's result."))
                .calls("jobs.report", OK);
        jobs.command("history", "List job runs, the newest first.", OF_TYPE)
                .with(CliParameter.text("--status STATUS", "status", "Only those with this status, such as dead."))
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
                .command("list", "List the schedules.", OF_TYPE)
                .lists(
                        "jobs.list_schedules",
                        new TableColumns("id", "type", "cron", "time_zone")
                                .instant("next", "next_ms")
                                .column("last_error"));
        schedules
                .command("create", "Create a schedule.", ID, TYPE, CRON.required())
                .with(SCHEDULE)
                .calls("jobs.create_schedule", OK);
        schedules.command("show", "Show a schedule.", ID).calls("jobs.get_schedule", CliResultPrinter.result());
        schedules
                .command("change", "Change a schedule.", ID, CRON)
                .with(SCHEDULE)
                .calls("jobs.update_schedule", OK);
        schedules.command("delete", "Delete a schedule.", ID).calls("jobs.delete_schedule", OK);
        schedules.command("pause", "Pause a schedule.", ID).calls("jobs.pause_schedule", OK);
        schedules.command("resume", "Resume a schedule with its next tick.", ID).calls("jobs.resume_schedule", OK);
        schedules
                .command("run", "Publish the job of a schedule now, and print its id.", ID)
                .calls("jobs.run_schedule", STARTED);
        schedules
                .command("times", "Print the next ticks of an expression or a schedule.", CRON, ZONE)
                .with(
                        CliParameter.text(
                                "--schedule ID", "schedule", "Use the expression and the zone of this schedule."),
                        CliParameter.instant("--from TIME", "from", "Start after this time."),
                        CliParameter.number("--count COUNT", "count", "How many; 5 by default."))
                .calls(
                        "jobs.get_times",
                        CliResultPrinter.done(found -> String.join(
                                "\n",
                                found.get("times").elements().stream()
                                        .map(time -> time.get("local").text())
                                        .toList())));
        return schedules;
    }
}
