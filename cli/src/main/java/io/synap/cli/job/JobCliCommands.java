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
            CliParameter.json("--payload JSON", "payload", "What the handler gets.");
    private static final CliParameter<String> ZONE =
            CliParameter.text("--time-zone ZONE", "time_zone", "Such as Europe/Berlin; UTC by default.");
    private static final CliParameter<String> CRON =
            CliParameter.text("--cron EXPRESSION", "cron", "Five fields, six with seconds, or a name such as @daily.");
    private static final CliParameter<String> OF_TYPE =
            CliParameter.text("--type TYPE", "type", "Only those of this type.");
    private static final CliResultPrinter OK = CliResultPrinter.done("OK");
    private static final CliResultPrinter STARTED =
            CliResultPrinter.done(run -> run.get("id").text());

    private static final List<CliParameter<?>> SETTINGS = List.of(
            CliParameter.text("--description TEXT", "description", "What its jobs do."),
            CliParameter.text("--url URL", "url", "Address of the webhook."),
            CliParameter.text("--secret SECRET", "secret", "Signs the webhook; by default the server makes one."),
            CliParameter.number("--concurrency COUNT", "concurrency", "Calls of the webhook at the same time."),
            CliParameter.number("--attempts COUNT", "attempts_max", "Attempts until a job is a dead letter."),
            CliParameter.time("--backoff TIME", "backoff_ms", "Pause after the first failed attempt."),
            CliParameter.time("--lease TIME", "timeout_ms", "Time that a worker or a webhook has for an attempt."));

    private static final List<CliParameter<?>> SCHEDULE = List.of(
            ZONE,
            PAYLOAD,
            CliParameter.time("--jitter TIME", "jitter_ms", "Longest delay that is added to a tick."),
            CliParameter.choice(
                    "--missed POLICY", "missed", "Which missed ticks run: skip, one or all.", "skip", "one", "all"),
            CliParameter.number("--missed-max COUNT", "missed_max", "Most missed ticks that run with all."),
            CliParameter.time("--late-max TIME", "late_ms_max", "A tick that is later than this is missed."));

    private JobCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup jobs =
                new CliCommandGroup("jobs", "Run jobs now or by schedules, and see their history.").add(schedules());
        jobs.command("list", "List the types of jobs.")
                .lists("jobs.list", new TableColumns("type", "handler", "waiting", "running", "dead_letters"));
        jobs.command("create", "Create a type of job. The secret of a webhook is shown only here.", TYPE)
                .with(CliParameter.choice("--handler HANDLER", "handler", "worker or webhook.", "worker", "webhook")
                        .required())
                .with(SETTINGS)
                .calls(
                        "jobs.create_type",
                        CliResultPrinter.done(
                                made -> made.get("secret").textIfAny().orElse("OK")));
        jobs.command("show", "Show a type of job.", TYPE).calls("jobs.get_type", CliResultPrinter.result());
        jobs.command("change", "Change a type of job.", TYPE).with(SETTINGS).calls("jobs.update_type", OK);
        jobs.command("delete", "Delete a type of job with its queue and its history.", TYPE)
                .calls("jobs.delete_type", OK);
        jobs.command("run", "Publish a job, and print its id.", TYPE, PAYLOAD)
                .with(
                        CliParameter.time("--delay TIME", "delay_ms", "Time until a worker can receive it."),
                        CliParameter.text(
                                "--once KEY", "key", "Publish nothing if the history has a job with this key."),
                        CliParameter.text("--correlation-id ID", "correlation_id", "Chain that the job belongs to."),
                        CliParameter.text("--causation-id ID", "causation_id", "What has caused the job."))
                .calls("jobs.run", STARTED);
        jobs.command(
                        "progress",
                        "Report the progress or the result of a received job.",
                        TYPE,
                        CliParameter.text("RECEIPT", "receipt", ""))
                .with(
                        CliParameter.number("--percent NUMBER", "progress", "From 0 to 100."),
                        CliParameter.text("--note TEXT", "note", "What the worker is doing."),
                        CliParameter.json("--result JSON", "result", "What the job has produced."))
                .calls("jobs.report", OK);
        jobs.command("history", "List the runs of jobs, the newest first.", OF_TYPE)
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
        CliCommandGroup schedules = new CliCommandGroup("schedules", "Manage when jobs are published.");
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
        schedules
                .command("resume", "Continue a schedule with its next tick.", ID)
                .calls("jobs.resume_schedule", OK);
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
