package io.synap.logs.analysis.correlation;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.logs.analysis.anomaly.AnomalySensitivity;
import io.synap.logs.analysis.anomaly.FullScanRunner;
import io.synap.logs.analysis.correlation.CorrelationDetector.By;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.logs.mining.pattern.PatternLookup;
import io.synap.logs.query.records.FilteredRecordScan;
import io.synap.logs.query.records.FilteredRecordScan.Progress;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LogProjectStore;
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
    private static final String TAKES =
            "projects?:array by?:string across?:boolean lag_ms?:integer support_min?:integer sensitivity?:string";
    private static final String ANSWERS = "correlations:array total:integer records:integer compared:integer";

    private static final LogCommand FIND = FullScanRunner.declare(LogCommand.of(
                    "logs.find_correlations",
                    ProjectPermission.READ,
                    "Finds the patterns, sources or projects that follow each other.")
            .at("POST", LogCommand.PROJECT + "/correlations")
            .takes(TAKES)
            .answers(ANSWERS));
    private static final LogCommand FIND_ERRORS = FullScanRunner.declare(LogCommand.of(
                    "logs.find_error_correlations", ProjectPermission.READ, "Finds what comes before and after errors.")
            .at("GET", LogCommand.PROJECT + "/error-correlations")
            .takes(TAKES)
            .answers(ANSWERS));
    private static final LogCommand MULTI_LOG = FullScanRunner.declare(LogCommand.of(
                    "logs.multi_log",
                    ProjectPermission.READ,
                    "Puts several files or sources on one timeline, and compares their clocks.")
            .at("POST", LogCommand.PROJECT + "/multi-log")
            .takes("projects?:array reference?:string apply_skew?:boolean skew_max_ms?:integer id_attribute?:string"
                    + " buckets?:integer")
            .answers("start_ms:integer bucket_ms:integer skew_applied:boolean sources:array entries:array"));

    public static final List<LogCommand> COMMANDS = List.of(FIND, FIND_ERRORS, MULTI_LOG);

    private final LogProjectStore store;
    private final FullScanRunner calculations;

    public CorrelationCommands(LogProjectStore store, FullScanRunner calculations) {
        this.store = store;
        this.calculations = calculations;
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(
                FIND, calculations.handler((request, time) -> find(request, time, false)),
                FIND_ERRORS, calculations.handler((request, time) -> find(request, time, true)),
                MULTI_LOG, calculations.handler(this::multiLog));
    }

    /** The project of the request and its further ones. The right is checked first, so that it hides whether one exists. */
    private List<String> projects(ExtensionRequest request) {
        List<String> further = FullScanRunner.texts(request, "projects", PROJECTS_MAX);
        further.forEach(
                each -> request.caller().require(ProjectPermission.READ, LogProjectStore.checkId("project", each)));
        return Stream.concat(Stream.of(request.project()), further.stream())
                .distinct()
                .map(each -> store.catalogue().project(each).id())
                .toList();
    }

    private boolean isBehind(ExtensionRequest request) {
        return projects(request).stream().anyMatch(each -> FilteredRecordScan.isBehind(store, each));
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
            FilteredRecordScan selection = new FilteredRecordScan(store, projects.get(i), filters);
            start.accept(selection.patterns());
            hasReadAll &= selection.forEachNewestFirst(reader, share);
        }
        return hasReadAll;
    }

    private ObjectNode find(ExtensionRequest request, Duration time, boolean errors) {
        By by = switch (request.text("by", "pattern")) {
            case "pattern" -> By.PATTERN;
            case "source" -> By.SOURCE;
            case "project" -> By.PROJECT;
            default -> throw ExtensionRequest.invalid("by must be pattern, source or project");
        };
        CorrelationDetector.Options usual = CorrelationDetector.Options.DEFAULT;
        CorrelationDetector correlations = new CorrelationDetector(
                new PatternLookup(Map.of(), Map.of()),
                new CorrelationDetector.Options(
                        by,
                        request.integer("lag_ms", usual.lagMillis(), 1, HOUR_MILLIS),
                        (int) request.integer("support_min", usual.supportMin(), 2, 1_000_000),
                        AnomalySensitivity.of(request.text("sensitivity", "medium")),
                        errors,
                        request.flag("across"),
                        FullScanRunner.limit(request)));
        boolean isBehind = isBehind(request);
        Progress whole = Progress.within(time);
        boolean hasReadAll =
                read(request, time.multipliedBy(3).dividedBy(4), correlations::continueWith, correlations::add);
        CorrelationDetector.Result result = correlations.result(whole);
        return FullScanRunner.answer(result, result.limitsReached(), hasReadAll, isBehind);
    }

    private ObjectNode multiLog(ExtensionRequest request, Duration time) {
        String reference = request.text("reference", "");
        long skewMax = request.integer("skew_max_ms", HOUR_MILLIS / 6, 1000, 48 * HOUR_MILLIS);
        int buckets = (int) request.integer("buckets", 100, 2, 1000);
        int limit = FullScanRunner.limit(request);
        boolean appliesSkew = request.flag("apply_skew");
        Set<String> limits = new TreeSet<>();
        ClockSkewEstimator clocks = new ClockSkewEstimator(request.text("id_attribute", ""), limits);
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
                origin -> store.catalogue()
                        .find(UploadedFileMetadata.KIND, origin.project(), origin.source())
                        .map(UploadedFileMetadata::name)
                        .orElse(null));
        return FullScanRunner.answer(result, limits, hasReadAll, isBehind);
    }
}
