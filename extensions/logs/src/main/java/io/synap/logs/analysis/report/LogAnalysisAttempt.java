package io.synap.logs.analysis.report;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.RoomInfo;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.logs.mining.pattern.PatternLookup;
import io.synap.logs.query.records.FilteredLogScan;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.LogSourceProgress;
import io.synap.logs.store.MiningCheckpoint;
import io.synap.logs.store.ProjectLogFormats;
import io.synap.logs.store.UploadedFileIds;
import java.time.Duration;
import java.time.ZoneId;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * One attempt to run an analysis. Its scope is the project's records, one uploaded file, or an arbitrary room (stream);
 * the scope's unused file and room names are empty. A single record scan feeds all parts of the report. Confined to one
 * thread, which may block.
 */
final class LogAnalysisAttempt {
    /** The scan stops after this time and yields a partial result. */
    private static final Duration SCAN_TIMEOUT = Duration.ofMinutes(10);

    private static final long SMALL_LINES_MAX = 50_000;
    private static final long SMALL_BYTES_MAX = 16 << 20;
    private static final long SMALL_PATTERNS_MAX = 10_000;

    private static final Set<String> FILTERS_THAT_KEEP_THE_END = Set.of("source", "from");

    record Result(AnalysisReport report, AnalysisComparisonInput comparisonInput) {}

    private final LogProjectStore store;
    private final AnalysisMetadata analysis;
    private final LogAnalysisScope scope;
    private final LogProjectRooms rooms;
    private final Set<String> filesRead = new HashSet<>();
    private double shareRead;

    /** @throws SynapException PROJECT_NOT_FOUND */
    LogAnalysisAttempt(LogProjectStore store, AnalysisMetadata analysis) {
        this.store = store;
        this.analysis = analysis;
        scope = analysis.scope();
        rooms = store.rooms(analysis.project());
    }

    /** Whether the input is large enough to need significant heap or time. */
    boolean isLarge() {
        if (!scope.room().isEmpty()) {
            RoomInfo room = rooms.room(scope.room()).info();
            return room.length() > SMALL_LINES_MAX || room.bytes() > SMALL_BYTES_MAX;
        }
        MiningCheckpoint checkpoint = rooms.checkpoint();
        long lines = scope.file().isEmpty() ? checkpoint.lines() : processedLines();
        return lines > SMALL_LINES_MAX || checkpoint.patterns() > SMALL_PATTERNS_MAX;
    }

    /** Returns empty if all input lines are processed, otherwise a counter that increases with ingestion progress. */
    OptionalLong pendingInputProgress() {
        if (!scope.room().isEmpty()) {
            return OptionalLong.empty();
        }
        long committed = rooms.checkpoint().inputOffset();
        // Also accept an empty backlog: offsets skip ahead after a crash, so the committed offset may never reach
        // inputEnd.
        boolean isProcessed =
                committed >= analysis.inputEnd() || rooms.backlog().length() == 0;
        if (scope.file().isEmpty()) {
            return isProcessed ? OptionalLong.empty() : OptionalLong.of(committed);
        }
        UploadedFileMetadata file = scope.storedFile(store, rooms.project());
        // An end time of 0 means that the upload is still running.
        if (file.endedMillis() == 0) {
            return OptionalLong.of(processedLines());
        }
        return committed > file.lastOffset() && isProcessed ? OptionalLong.empty() : OptionalLong.of(committed);
    }

    private long processedLines() {
        return rooms.readSourceProgress()
                .getOrDefault(scope.file(), LogSourceProgress.none(scope.file()))
                .lines();
    }

    /** Returns the cache key of the current records. If they change during the scan, no later request will match it. */
    String fingerprint() {
        return scope.fingerprint(store, rooms, rooms.checkpoint().inputOffset());
    }

    /** Runs the analysis. Returns empty if {@code progress} cancels it. */
    Optional<Result> run(FilteredLogScan.Progress progress) {
        boolean hasPendingInput = pendingInputProgress().isPresent();
        double shareAvailable = hasPendingInput ? shareProcessed() : 1;
        FilteredLogScan.Progress deadline = FilteredLogScan.Progress.within(SCAN_TIMEOUT);
        AnalysisReportBuilder reportBuilder;
        boolean hasReadAll;
        AnalysedFiles files = new AnalysedFiles(store, rooms, scope);
        if (scope.room().isEmpty()) {
            ObjectNode filters = scope.filters().deepCopy();
            FilteredLogScan records = new FilteredLogScan(
                    store, rooms.project(), scope.file().isEmpty() ? filters : filters.put("source", scope.file()));
            reportBuilder = new AnalysisReportBuilder(store, rooms.project(), records.patterns());
            files.ignoreQuotedDates(reportBuilder);
            hasReadAll = records.forEach(
                    record -> {
                        files.add(record.source(), record.entry().lines());
                        if (UploadedFileIds.matches(record.source())) {
                            filesRead.add(record.source());
                        }
                        reportBuilder.add(record);
                    },
                    share -> recordProgress(share) && progress.shouldContinue(share) && deadline.shouldContinue(share));
        } else {
            ZoneId zone = ZoneId.of(store.metadata().project(rooms.project()).timeZone());
            RoomPatternMiner miner = new RoomPatternMiner(
                    rooms,
                    scope,
                    zone,
                    ProjectLogFormats.of(store.metadata(), rooms.project()).compiled());
            FilteredLogScan.Progress miningDeadline = FilteredLogScan.Progress.within(SCAN_TIMEOUT.dividedBy(2));
            // A room has no stored patterns, so a first pass mines them. Each pass reports half of the progress.
            miner.mine(share -> progress.shouldContinue(share / 2) && miningDeadline.shouldContinue(share));
            reportBuilder = new AnalysisReportBuilder(store, rooms.project(), new PatternLookup(Map.of(), Map.of()));
            hasReadAll = miner.forEach(
                    reportBuilder::add,
                    share -> recordProgress(share)
                            && progress.shouldContinue((1 + share) / 2)
                            && deadline.shouldContinue(share));
        }
        // This call only checks for cancellation.
        if (!progress.shouldContinue(0)) {
            return Optional.empty();
        }
        if (scope.filters().propertyStream().anyMatch(filter -> !FILTERS_THAT_KEEP_THE_END.contains(filter.getKey()))) {
            reportBuilder.markFiltered();
        }
        if (!hasReadAll) {
            String reason = "the reading has stopped after " + SCAN_TIMEOUT.toMinutes() + " minutes";
            return Optional.of(reportBuilder.runDetectorsAndBuild(shareRead * shareAvailable, reason));
        }
        if (hasPendingInput) {
            return Optional.of(
                    reportBuilder.runDetectorsAndBuild(shareAvailable, "not all lines have arrived or were processed"));
        }
        return Optional.of(files.result(reportBuilder));
    }

    /** The ids of the uploaded files whose records {@link #run} has read. */
    Set<String> filesRead() {
        return filesRead;
    }

    /** Remembers the fraction read. Always returns true, so that it can be chained into a progress callback. */
    private boolean recordProgress(double share) {
        shareRead = share;
        return true;
    }

    /** Returns the processed fraction of the file's lines or, without a file, of the project's batches. */
    private double shareProcessed() {
        if (!scope.file().isEmpty()) {
            long lines = scope.storedFile(store, rooms.project()).lines();
            return lines == 0 ? 1 : Math.min(1, processedLines() / (double) lines);
        }
        double stored = rooms.records().info().length();
        return stored / Math.max(1, stored + rooms.backlog().length());
    }
}
