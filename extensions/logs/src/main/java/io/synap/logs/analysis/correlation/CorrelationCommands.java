package io.synap.logs.analysis.correlation;

import static io.synap.logs.descriptor.LogFindingDescriptors.ACROSS;
import static io.synap.logs.descriptor.LogFindingDescriptors.APPLY_SKEW;
import static io.synap.logs.descriptor.LogFindingDescriptors.BUCKETS;
import static io.synap.logs.descriptor.LogFindingDescriptors.BY;
import static io.synap.logs.descriptor.LogFindingDescriptors.ID_ATTRIBUTE;
import static io.synap.logs.descriptor.LogFindingDescriptors.LAG_MS;
import static io.synap.logs.descriptor.LogFindingDescriptors.PROJECTS;
import static io.synap.logs.descriptor.LogFindingDescriptors.REFERENCE;
import static io.synap.logs.descriptor.LogFindingDescriptors.SENSITIVITY;
import static io.synap.logs.descriptor.LogFindingDescriptors.SKEW_MAX_MS;
import static io.synap.logs.descriptor.LogFindingDescriptors.SUPPORT_MIN;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.analysis.anomaly.AnomalySensitivity;
import io.synap.logs.analysis.anomaly.LogScanExecutor;
import io.synap.logs.analysis.correlation.CorrelationDetector.Dimension;
import io.synap.logs.descriptor.LogFindingDescriptors;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.logs.mining.pattern.PatternLookup;
import io.synap.logs.query.records.FilteredLogScan;
import io.synap.logs.query.records.FilteredLogScan.Progress;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Permission;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The commands that compare patterns, sources and projects. Thread-safe. */
public final class CorrelationCommands {
    private static final int PROJECTS_MAX = 8;
    private static final long HOUR_MILLIS = 3_600_000;

    private final LogProjectStore store;
    private final LogScanExecutor calculations;

    public CorrelationCommands(LogProjectStore store, LogScanExecutor calculations) {
        this.store = store;
        this.calculations = calculations;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(
                LogFindingDescriptors.FIND_CORRELATIONS,
                calculations.handler((request, time) -> find(request, time, false)));
        handlers.add(
                LogFindingDescriptors.FIND_ERROR_CORRELATIONS,
                calculations.handler((request, time) -> find(request, time, true)));
        handlers.add(LogFindingDescriptors.MULTI_LOG, calculations.handler(this::multiLog));
    }

    /** The project of the request and its further ones. The right is checked first, so that it hides whether one exists. */
    private List<String> projects(ExtensionRequest request) {
        List<String> further = request.list(PROJECTS, PROJECTS_MAX);
        further.forEach(each -> request.caller().require(Permission.READ, LogProjectStore.checkId("project", each)));
        return Stream.concat(Stream.of(request.project()), further.stream())
                .distinct()
                .map(each -> store.metadata().project(each).id())
                .toList();
    }

    private boolean isBehind(ExtensionRequest request) {
        return projects(request).stream().anyMatch(each -> FilteredLogScan.isBehind(store, each));
    }

    /** Each project gets an equal share of the time that is left. Returns whether all records were read. */
    private boolean read(
            ExtensionRequest request, Duration time, Consumer<PatternLookup> start, Consumer<Found> reader) {
        List<String> projects = projects(request);
        long startNanos = System.nanoTime();
        boolean hasReadAll = true;
        for (int i = 0; i < projects.size(); i++) {
            Progress share = Progress.within(
                    time.minusNanos(System.nanoTime() - startNanos).dividedBy(projects.size() - i));
            ObjectNode filters = request.arguments().deepCopy().put("project", projects.get(i));
            FilteredLogScan selection = new FilteredLogScan(store, projects.get(i), filters);
            start.accept(selection.patterns());
            hasReadAll &= selection.forEachNewestFirst(reader, share);
        }
        return hasReadAll;
    }

    private ObjectNode find(ExtensionRequest request, Duration time, boolean errors) {
        Dimension by = switch (request.text(BY, "pattern")) {
            case "pattern" -> Dimension.PATTERN;
            case "source" -> Dimension.SOURCE;
            case "project" -> Dimension.PROJECT;
            default -> throw ExtensionRequest.invalid("by must be pattern, source or project");
        };
        CorrelationDetector.Options usual = CorrelationDetector.Options.DEFAULT;
        CorrelationDetector correlations = new CorrelationDetector(
                new PatternLookup(Map.of(), Map.of()),
                new CorrelationDetector.Options(
                        by,
                        request.integer(LAG_MS, usual.lagMillis()),
                        (int) request.integer(SUPPORT_MIN, usual.supportMin()),
                        AnomalySensitivity.of(request.text(SENSITIVITY, "medium")),
                        errors,
                        request.flag(ACROSS),
                        LogScanExecutor.limit(request)));
        boolean isBehind = isBehind(request);
        Progress whole = Progress.within(time);
        boolean hasReadAll =
                read(request, time.multipliedBy(3).dividedBy(4), correlations::continueWith, correlations::add);
        CorrelationDetector.Result result = correlations.result(whole);
        return LogScanExecutor.answer(result, result.limitsReached(), hasReadAll, isBehind);
    }

    private ObjectNode multiLog(ExtensionRequest request, Duration time) {
        String reference = request.text(REFERENCE, "");
        long skewMax = request.integer(SKEW_MAX_MS, HOUR_MILLIS / 6);
        int buckets = (int) request.integer(BUCKETS, 100);
        int limit = LogScanExecutor.limit(request);
        boolean appliesSkew = request.flag(APPLY_SKEW);
        Set<String> limits = new TreeSet<>();
        ClockSkewEstimator clocks = new ClockSkewEstimator(request.text(ID_ATTRIBUTE, ""), limits);
        boolean isBehind = isBehind(request);
        // The records are read twice, because the buckets depend on the skews.
        Duration reading = time.multipliedBy(2).dividedBy(5);
        Progress comparing = Progress.within(time.minus(reading));
        boolean hasReadAll = read(request, reading, patterns -> {}, clocks::add);
        List<ClockSkewEstimator.Clock> all = clocks.estimate(reference, skewMax, comparing);
        if (hasReadAll
                && !reference.isEmpty()
                && all.stream().noneMatch(each -> each.origin.source().equals(reference))) {
            throw ExtensionRequest.invalid("reference must be the id of a source or a file with selected records");
        }
        MultiSourceTimeline timeline = new MultiSourceTimeline(all, appliesSkew, buckets, limits);
        hasReadAll &= read(request, reading, patterns -> {}, timeline::add);
        MultiSourceTimeline.Result result = timeline.result(
                limit,
                origin -> store.metadata()
                        .find(UploadedFileMetadata.KIND, origin.project(), origin.source())
                        .map(UploadedFileMetadata::name)
                        .orElse(null));
        return LogScanExecutor.answer(result, limits, hasReadAll, isBehind);
    }
}
