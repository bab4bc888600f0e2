package io.synap.cli.logs;

import static io.synap.cli.logs.LogCommands.PROJECT;

import io.synap.cli.command.CommandGroup;
import io.synap.cli.command.Invocation;
import io.synap.cli.command.Parameter;
import io.synap.cli.output.Columns;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** The commands that find anomalies and correlations, and that put logs on one timeline. Stateless. */
final class AnomalyCommands {
    static final Parameter<String> SENSITIVITY = Parameter.choice(
            "--sensitivity LEVEL", "sensitivity", "low, medium or high; high finds more.", "low", "medium", "high");
    private static final Parameter<List<String>> PROJECTS =
            Parameter.texts("--with PROJECT", "projects", "A further project; can be repeated.");
    private static final Parameter<Boolean> ERRORS = Parameter.flag("--errors", "", "Only pairs with errors.");
    private static final List<Parameter<?>> LIMITS = List.of(
            Parameter.number("--limit N", "limit", "Show at most so many; default: 100."),
            Parameter.time(
                    "--time-limit TIME", "timeout_ms", "Answer after this time with what was read; default: 10s."));

    /** The server can wait for its turn, and then calculate for a minute. */
    private static final Duration DEADLINE = Duration.ofSeconds(90);

    private AnomalyCommands() {}

    static void addTo(CommandGroup logs) {
        Columns findings = new Columns()
                .instant("from", "from_ms")
                .column("kind")
                .column("score")
                .column("level")
                .column("pattern", "template")
                .column("explanation");
        logs.command("anomalies", "Find what is unusual in a project.", PROJECT, SENSITIVITY)
                .with(
                        Parameter.choices(
                                "--kind KIND",
                                "kinds",
                                "Only this kind; can be repeated.",
                                "new_pattern",
                                "frequency",
                                "mix",
                                "session",
                                "value",
                                "silence"),
                        Parameter.time("--window TIME", "window_ms", "Compare counts in windows of this length."),
                        Parameter.time("--history TIME", "history_ms", "The baseline before the range; default: 28d."),
                        Parameter.text(
                                "--session NAME", "session", "The attribute that names a session; default: trace_id."))
                .with(Reading.filters())
                .with(LIMITS)
                .runs(run -> print(run, "logs.find_anomalies", List.of(Map.entry("findings", findings))));
        Columns pairs = new Columns()
                .column("support")
                .column("confidence")
                .column("lift")
                .column("lag_ms")
                .column("direction")
                .column("first", "first", AnomalyCommands::party)
                .column("second", "second", AnomalyCommands::party);
        logs.command(
                        "correlations",
                        "Find the patterns that follow each other.",
                        PROJECT,
                        PROJECTS,
                        ERRORS,
                        SENSITIVITY)
                .with(
                        Parameter.choice(
                                "--by WHAT", "by", "pattern, source or project.", "pattern", "source", "project"),
                        Parameter.flag("--across", "across", "Only pairs from different sources or projects."),
                        Parameter.time("--lag TIME", "lag_ms", "The longest time between the two; default: 1m."),
                        Parameter.number("--support N", "support_min", "The fewest cases of a pair; default: 3."))
                .with(Reading.filters())
                .with(LIMITS)
                .runs(run -> print(
                        run,
                        run.has(ERRORS) ? "logs.find_error_correlations" : "logs.find_correlations",
                        List.of(Map.entry("correlations", pairs))));
        addTimeline(logs);
    }

    private static void addTimeline(CommandGroup logs) {
        Columns sources = new Columns()
                .column("source")
                .column("name")
                .column("records")
                .column("skew_ms", "skew", skew -> skew.get("offset_ms"))
                .column("uncertainty_ms", "skew", skew -> skew.get("uncertainty_ms"))
                .column("method", "skew", skew -> skew.get("method"));
        Columns entries = new Columns()
                .instant("time", "time_ms")
                .column("source")
                .column("level")
                .column("count")
                .column("message");
        logs.command(
                        "timeline",
                        "Put the files and sources on one timeline, and compare their clocks.",
                        PROJECT,
                        PROJECTS)
                .with(
                        Parameter.flag("--apply-skew", "apply_skew", "Correct the times by the estimated skews."),
                        Parameter.text("--reference ID", "reference", "The source or file whose clock is right."),
                        Parameter.time(
                                "--skew-max TIME",
                                "skew_max_ms",
                                "The largest skew that is sought without ids; default: 10m."),
                        Parameter.text(
                                "--id-attribute NAME", "id_attribute", "The attribute with the id of a request."))
                .with(Reading.filters())
                .with(LIMITS)
                .runs(run -> print(
                        run, "logs.multi_log", List.of(Map.entry("sources", sources), Map.entry("entries", entries))));
    }

    private static Value party(Value party) {
        return party.get("template") instanceof Value.Text template
                ? template
                : party.get("source") instanceof Value.Text source ? source : party.get("project");
    }

    private static int print(Invocation run, String command, List<Map.Entry<String, Columns>> tables) {
        Value result = Invocation.await(run.client()
                .within(run.deadlineOr(DEADLINE))
                .command(command, Reading.request(run, Instant.now()).make()));
        int code = LogCommands.print(run, result, tables);
        result.get("limits_reached").elements().forEach(each -> run.output().note(each.text()));
        return code;
    }
}
