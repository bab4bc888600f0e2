package io.synap.analysis.duration;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.anomaly.Calculations;
import io.synap.analysis.command.Handler;
import io.synap.analysis.command.LogCommand;
import io.synap.analysis.command.Request;
import io.synap.analysis.command.Right;
import io.synap.analysis.records.Selection;
import io.synap.analysis.store.Json;
import io.synap.analysis.store.LogStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Finds the bottlenecks among the records of a project while the caller waits. Thread-safe. */
public final class BottleneckCommands {
    private static final int LIMIT_DEFAULT = 20;

    private static final LogCommand FIND = Selection.declare(
            LogCommand.of("logs.bottlenecks", Right.READ, "Shows the durations in records, the greatest total first.")
                    .at("GET", LogCommand.PROJECT + "/bottlenecks")
                    .takes("project:string limit?:integer")
                    .answers("bottlenecks:array series:integer omitted_durations:integer timed_out:boolean"));

    public static final List<LogCommand> COMMANDS = List.of(FIND);

    private final LogStore store;
    private final Calculations calculations;

    public BottleneckCommands(LogStore store, Calculations calculations) {
        this.store = store;
        this.calculations = calculations;
    }

    public Map<LogCommand, Handler> handlers() {
        return Map.of(FIND, calculations.handler(this::find));
    }

    private ObjectNode find(Request request, Duration time) {
        int limit = (int) request.integer("limit", LIMIT_DEFAULT, 1, Bottlenecks.SERIES_MAX);
        Selection selection = new Selection(store, request.project(), request.arguments());
        Bottlenecks bottlenecks = new Bottlenecks(selection.patterns());
        boolean isComplete = selection.forEachNewestFirst(bottlenecks::add, Selection.Progress.within(time));
        return Json.MAPPER.<ObjectNode>valueToTree(bottlenecks.result(limit)).put("timed_out", !isComplete);
    }
}
