package io.synap.logs.analysis.duration;

import static io.synap.logs.descriptor.LogFindingDescriptors.FINDING_LIMIT;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.analysis.anomaly.LogScanExecutor;
import io.synap.logs.descriptor.LogFindingDescriptors;
import io.synap.logs.query.records.FilteredLogScan;
import io.synap.logs.store.LogProjectStore;
import java.time.Duration;

/** Finds the bottlenecks among the records of a project while the caller waits. Thread-safe. */
public final class BottleneckCommands {
    private static final int LIMIT_DEFAULT = 20;

    private final LogProjectStore store;
    private final LogScanExecutor calculations;

    public BottleneckCommands(LogProjectStore store, LogScanExecutor calculations) {
        this.store = store;
        this.calculations = calculations;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(LogFindingDescriptors.BOTTLENECKS_COMMAND, calculations.handler(this::find));
    }

    private ObjectNode find(ExtensionRequest request, Duration time) {
        int limit = (int) request.integer(FINDING_LIMIT, LIMIT_DEFAULT);
        FilteredLogScan selection = new FilteredLogScan(store, request.project(), request.arguments());
        BottleneckDetector bottlenecks = new BottleneckDetector(selection.patterns());
        boolean isComplete = selection.forEachNewestFirst(bottlenecks::add, FilteredLogScan.Progress.within(time));
        return SnakeCaseJson.object(bottlenecks.result(limit)).put("timed_out", !isComplete);
    }
}
