package io.synap.logs.analysis.duration;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.analysis.anomaly.FullScanRunner;
import io.synap.logs.query.records.FilteredRecordScan;
import io.synap.logs.store.LogProjectStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Finds the bottlenecks among the records of a project while the caller waits. Thread-safe. */
public final class BottleneckCommands {
    private static final int LIMIT_DEFAULT = 20;

    private static final LogCommand FIND = FilteredRecordScan.declare(LogCommand.of(
                    "logs.bottlenecks",
                    ProjectPermission.READ,
                    "Shows the durations in records, the greatest total first.")
            .at("GET", LogCommand.PROJECT + "/bottlenecks")
            .takes("project:string limit?:integer")
            .answers("bottlenecks:array series:integer omitted_durations:integer timed_out:boolean"));

    public static final List<LogCommand> COMMANDS = List.of(FIND);

    private final LogProjectStore store;
    private final FullScanRunner calculations;

    public BottleneckCommands(LogProjectStore store, FullScanRunner calculations) {
        this.store = store;
        this.calculations = calculations;
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(FIND, calculations.handler(this::find));
    }

    private ObjectNode find(ExtensionRequest request, Duration time) {
        int limit = (int) request.integer("limit", LIMIT_DEFAULT, 1, BottleneckDetector.SERIES_MAX);
        FilteredRecordScan selection = new FilteredRecordScan(store, request.project(), request.arguments());
        BottleneckDetector bottlenecks = new BottleneckDetector(selection.patterns());
        boolean isComplete = selection.forEachNewestFirst(bottlenecks::add, FilteredRecordScan.Progress.within(time));
        return SnakeCaseJson.MAPPER
                .<ObjectNode>valueToTree(bottlenecks.result(limit))
                .put("timed_out", !isComplete);
    }
}
