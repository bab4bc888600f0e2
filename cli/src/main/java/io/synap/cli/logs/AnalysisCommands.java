package io.synap.cli.logs;

import static io.synap.cli.logs.LogCommands.PROJECT;

import io.synap.cli.command.CommandGroup;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.FollowOptions;
import io.synap.cli.command.Follower;
import io.synap.cli.command.Invocation;
import io.synap.cli.command.Parameter;
import io.synap.cli.command.Printer;
import io.synap.cli.output.Columns;
import io.synap.cli.output.EventText;
import io.synap.cli.output.Output;
import io.synap.client.wire.Value;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** The commands on analyses and bottlenecks. Stateless. */
final class AnalysisCommands {
    private static final Parameter<String> ID = Parameter.text("ID", "id", "");
    private static final Parameter<Boolean> HARD = Parameter.flag("--hard", "hard", "Remove it with its result.");
    private static final List<Parameter<?>> FILTERS = List.of(
            Parameter.text("--from TIME", "from", "Only records from this time on, such as 2026-01-31T12:00:00Z."),
            Parameter.text("--to TIME", "to", "Only records before this time."),
            Parameter.text("--source ID", "source", "Only records of this source."),
            Reading.level("level__gte"),
            LogCommands.SEARCH);

    private static final Map.Entry<String, Columns> BOTTLENECKS = Map.entry(
            "bottlenecks",
            new Columns()
                    .column("count")
                    .column("total_ms")
                    .column("p50_ms")
                    .column("p95_ms")
                    .column("p99_ms")
                    .column("trend", "trend", trend -> trend.get("direction"))
                    .column("name")
                    .column("template"));

    private AnalysisCommands() {}

    static void addTo(CommandGroup logs) {
        logs.command("bottlenecks", "Show the durations in records, the greatest total first.", PROJECT)
                .with(FILTERS)
                .calls("logs.bottlenecks", (run, found) -> LogCommands.print(run, found, List.of(BOTTLENECKS)));
        CommandGroup analyses = new CommandGroup("analyses", "Analyse a file, a range or a room, and keep the result.");
        analyses.command("start", "Start an analysis.", PROJECT)
                .with(
                        Parameter.text("--file ID", "file", "Analyse this uploaded file."),
                        Parameter.text("--room ROOM", "room", "Analyse the events of this room."),
                        Parameter.text("--name TEXT", "name", "Name for people."),
                        Parameter.flag("--wait", "wait", "Wait up to 20 seconds for its end."),
                        Parameter.flag("--refresh", "refresh", "Also if the same result is stored."))
                .with(FILTERS)
                .calls(
                        "logs.start_analysis",
                        Printer.done(started -> started.get("status").text() + ", id "
                                + started.get("id").text()));
        analyses.command(
                        "list",
                        "List the analyses, the newest first.",
                        PROJECT,
                        LogCommands.SEARCH,
                        LogCommands.DELETED)
                .lists(
                        "logs.list_analyses",
                        new Columns()
                                .column("id")
                                .column("name")
                                .column("kind")
                                .column("status")
                                .column("records")
                                .column("errors")
                                .instant("created", "created_ms"));
        analyses.command("show", "Show an analysis with its result.", PROJECT, ID)
                .calls("logs.get_analysis", AnalysisCommands::print);
        analyses.command("metrics", "Show the counts, the times and the quality of an analysis.", ID)
                .calls("logs.analysis_metrics", Printer.result());
        analyses.command("compare", "Show what has changed since an earlier analysis.", PROJECT, ID)
                .with(Parameter.text("--earlier ID", "earlier", "Default: the one before it."))
                .calls("logs.compare_analyses", AnalysisCommands::printComparison);
        analyses.command(
                        "watch",
                        "Print the progress of an analysis until it ends.",
                        Parameter.text("ID", "analysis_id", ""))
                .runs(AnalysisCommands::watch);
        analyses.command("delete", "Cancel an analysis, or hide one that has ended.", PROJECT, ID, HARD)
                .calls(
                        "logs.delete_analysis",
                        Printer.done(done -> done.get("deleted").flag() ? "OK" : "cancelled"));
        logs.add(analyses);
    }

    private static int watch(Invocation run) {
        Output output = run.output();
        AtomicBoolean hasFailed = new AtomicBoolean();
        int code = Follower.run(
                run.client().events("logs.subscribe_analyses", run.request().make()), 1, Optional.empty(), event -> {
                    if (event.get("status").isNull()) {
                        return false;
                    }
                    hasFailed.set(event.type().equals("error"));
                    String detail = hasFailed.get()
                            ? event.get("error").text()
                            : event.get("progress").integer() + " %";
                    output.described(
                            FollowOptions.valueOf(event),
                            new EventText(output.style())
                                    .kind(event.get("status").text())
                                    .word(detail)
                                    .toString());
                    output.flush();
                    return !event.type().equals("progress");
                });
        return hasFailed.get() ? ExitCodes.NEGATIVE : code;
    }

    private static int print(Invocation run, Value analysis) {
        Value result = analysis.get("result");
        if (result.isNull() || run.output().isJson()) {
            return Printer.result().print(run, analysis);
        }
        Map<String, Value> fields = new LinkedHashMap<>(analysis.members());
        fields.putAll(result.members());
        fields.remove("result");
        fields.values().removeIf(Value::isNull);
        Columns patterns = new Columns()
                .column("count")
                .column("level")
                .column("category")
                .column("severity")
                .column("template");
        return LogCommands.print(
                run, new Value.Structure(fields), List.of(Map.entry("patterns", patterns), BOTTLENECKS));
    }

    private static int printComparison(Invocation run, Value comparison) {
        List<Map.Entry<String, Columns>> tables = new ArrayList<>();
        for (String change : List.of("appeared", "vanished", "changed")) {
            tables.add(Map.entry(
                    change, new Columns().column("before").column("after").column(change, "template")));
        }
        tables.add(Map.entry(
                "durations",
                new Columns().column("factor").column("duration", "name").column("template")));
        return LogCommands.print(run, comparison, tables);
    }
}
