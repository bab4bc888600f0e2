package io.synap.logs.analysis.anomaly;

import static io.synap.logs.descriptor.FindingDescriptors.FINDING_FROM;
import static io.synap.logs.descriptor.FindingDescriptors.FINDING_TO;
import static io.synap.logs.descriptor.FindingDescriptors.HISTORY_MS;
import static io.synap.logs.descriptor.FindingDescriptors.KINDS;
import static io.synap.logs.descriptor.FindingDescriptors.SENSITIVITY;
import static io.synap.logs.descriptor.FindingDescriptors.SESSION;
import static io.synap.logs.descriptor.FindingDescriptors.WINDOW_MS;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.descriptor.FindingDescriptors;
import io.synap.logs.query.records.FilteredRecordScan;
import io.synap.logs.store.LogProjectStore;
import java.time.Duration;
import java.time.ZoneId;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The command that finds anomalies. Thread-safe. */
public final class AnomalyCommands {
    /** Enough for a baseline by the day of the week. */
    private static final long HISTORY_MILLIS = 28 * DetectionWindows.DAY_MILLIS;

    private final LogProjectStore store;
    private final FullScanRunner calculations;

    public AnomalyCommands(LogProjectStore store, FullScanRunner calculations) {
        this.store = store;
        this.calculations = calculations;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(FindingDescriptors.FIND_ANOMALIES, calculations.handler(this::find));
    }

    private ObjectNode find(ExtensionRequest request, Duration time) {
        FilteredRecordScan.Progress whole = FilteredRecordScan.Progress.within(time);
        FilteredRecordScan.Progress reading =
                FilteredRecordScan.Progress.within(time.multipliedBy(3).dividedBy(4));
        long to = request.time(FINDING_TO, Long.MAX_VALUE);
        AnomalyDetector.Options options = new AnomalyDetector.Options(
                AnomalySensitivity.of(request.text(SENSITIVITY, "medium")),
                kinds(request),
                request.integer(WINDOW_MS, 0),
                request.text(SESSION, "trace_id").replaceFirst("^attributes\\.", ""),
                ZoneId.of(store.catalogue().project(request.project()).timeZone()),
                request.time(FINDING_FROM, Long.MIN_VALUE),
                // Nothing is missing in the future.
                to > store.nowMillis() ? Long.MAX_VALUE : to,
                FullScanRunner.limit(request));
        long history = request.integer(HISTORY_MS, HISTORY_MILLIS);
        ObjectNode filters = request.arguments().deepCopy();
        if (request.has(FINDING_FROM)) {
            filters.put("from", Math.max(options.fromMillis(), Long.MIN_VALUE + history) - history);
        }
        boolean isBehind = FilteredRecordScan.isBehind(store, request.project());
        FilteredRecordScan selection = new FilteredRecordScan(store, request.project(), filters);
        AnomalyDetector anomalies = new AnomalyDetector(selection.patterns(), options);
        boolean hasReadAll = selection.forEachNewestFirst(anomalies::add, reading);
        AnomalyDetector.Result result = anomalies.result(whole);
        return FullScanRunner.answer(result, result.limitsReached(), hasReadAll, isBehind);
    }

    private static Set<Kind> kinds(ExtensionRequest request) {
        Set<Kind> kinds = EnumSet.noneOf(Kind.class);
        for (String text : request.list(KINDS, Kind.values().length)) {
            kinds.add(Stream.of(Kind.values())
                    .filter(each -> each.text().equals(text))
                    .findFirst()
                    .orElseThrow(() -> ExtensionRequest.invalid("kinds can have "
                            + Stream.of(Kind.values()).map(Kind::text).collect(Collectors.joining(", ")))));
        }
        return kinds.isEmpty() ? EnumSet.allOf(Kind.class) : kinds;
    }
}
