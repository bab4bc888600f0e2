package io.synap.cli.logs;

import static io.synap.cli.logs.LogProjectCliCommands.PROJECT;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The CLI commands for a project's log patterns. Stateless. */
final class LogPatternCliCommands {
    private static final CliParameter<String> ID = CliParameter.text("ID", "id", "");
    private static final CliParameter<Boolean> UNDO =
            CliParameter.flag("--undo", "", "Undo an earlier use of this command.");
    private static final CliParameter<Long> VARIABLE = CliParameter.number(
            "--variable N", "variable", "Index of the variable, starting at 1. If omitted, undoes a merge.");
    private static final CliResultPrinter EDITED = CliResultPrinter.done(
            result -> result.get("applied").flag() ? "OK" : "accepted; a worker has not finished it yet");

    private LogPatternCliCommands() {}

    static CliCommandGroup group() {
        CliCommandGroup patterns = new CliCommandGroup("patterns", "Show and correct the patterns of a project.");
        patterns.command("list", "List the patterns, the most frequent first.", PROJECT, LogProjectCliCommands.SEARCH)
                .with(
                        LogReadCliCommands.level("severity__gte"),
                        CliParameter.flag("--ignored", "ignored", "List the ignored patterns."),
                        CliParameter.text(
                                "--order-by FIELD", "order_by", "Sort field, such as last_seen_ms; default: count."),
                        CliParameter.choice("--order ORDER", "order", "asc or desc.", "asc", "desc"))
                .lists("logs.list_patterns", new TableColumns("id", "count", "severity", "name", "template"));
        addFind(patterns);
        patterns.command("show", "Show a pattern with its variables and examples.", PROJECT, ID)
                .calls("logs.get_pattern", LogPatternCliCommands::print);
        patterns.command(
                        "name",
                        "Name a pattern; an empty NAME clears the name.",
                        PROJECT,
                        ID,
                        CliParameter.text("NAME", "name", ""))
                .calls("logs.update_pattern", EDITED);
        patterns.command("ignore", "Hide a pattern from lists.", PROJECT, ID, UNDO)
                .runs(run -> EDITED.print(
                        run,
                        run.call(
                                "logs.update_pattern",
                                run.request().json("ignored", Boolean.toString(!run.has(UNDO))))));
        patterns.command(
                        "merge",
                        "Merge patterns; the result has the id of the first.",
                        PROJECT,
                        CliParameter.texts("ID...", "ids", ""))
                .calls("logs.merge_patterns", EDITED);
        patterns.command("split", "Split a pattern by the values of a variable.", PROJECT, ID, VARIABLE, UNDO)
                .runs(run -> {
                    if (run.has(UNDO) && run.has(VARIABLE)) {
                        throw run.usageError("use either --variable or --undo");
                    }
                    return EDITED.print(run, run.call(run.has(UNDO) ? "logs.undo_split" : "logs.split_pattern"));
                });
        patterns.command("remine", "Mine the patterns again, from the retained records.", PROJECT)
                .with(CliParameter.flag(
                        "--reset-counts",
                        "reset_counts",
                        "Discard the counts of expired records, so that their patterns are regrouped too."))
                .calls("logs.remine", EDITED)
                .confirm("Regroup the patterns of %s?");
        return patterns;
    }

    private static void addFind(CliCommandGroup patterns) {
        patterns.command(
                        "find",
                        "Find patterns by semantic search.",
                        PROJECT,
                        CliParameter.text("QUESTION", "question", ""),
                        CliParameter.number("--limit N", "limit", "Maximum number of patterns; default: 10."))
                .calls(
                        "logs.find_patterns",
                        (run, response) -> LogProjectCliCommands.print(
                                run,
                                response,
                                List.of(Map.entry(
                                        "matches", new TableColumns("id", "score", "count", "name", "template")))));
    }

    private static int print(CliInvocation run, Value pattern) {
        return LogProjectCliCommands.print(
                run,
                pattern,
                List.of(
                        LogClassificationCliCommands.EVIDENCE,
                        Map.entry(
                                "variables",
                                new TableColumns()
                                        .column("variable", "index")
                                        .column("count")
                                        .column("distinct")
                                        .column("top", "top", LogPatternCliCommands::formatTopValues)),
                        Map.entry(
                                "parts",
                                new TableColumns()
                                        .column("part", "id")
                                        .column("count")
                                        .column("template")),
                        Map.entry(
                                "examples",
                                new TableColumns().instant("time", "time_ms").column("example", "text"))));
    }

    private static Value formatTopValues(Value values) {
        return new Value.Text(values.elements().stream()
                .map(each -> each.get("value").text() + " (" + each.get("count").integer() + ")")
                .collect(Collectors.joining(", ")));
    }
}
