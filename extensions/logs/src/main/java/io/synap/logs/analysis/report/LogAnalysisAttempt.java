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
import java.time.Duration;
import java.time.ZoneId;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One attempt at an analysis: one scan of its records feeds all parts of the result. Confined to one thread, which may
 * wait.
 */
final class LogAnalysisAttempt {
    /** After this time it reads no further, and the result is partial. */
    private static final Duration TIME_MAX = Duration.ofMinutes(10);

    private static final long SMALL_LINES_MAX = 50_000;
    private static final long SMALL_BYTES_MAX = 16 << 20;
    private static final long SMALL_PATTERNS_MAX = 10_000;

    record Result(AnalysisReport report, AnalysisComparisonInput inventory) {}

    private final LogProjectStore store;
    private final AnalysisMetadata analysis;
    private final LogAnalysisScope scope;
    private final LogProjectRooms rooms;
    private double shareRead;

    /** @throws SynapException PROJECT_NOT_FOUND */
    LogAnalysisAttempt(LogProjectStore store, AnalysisMetadata analysis) {
        this.store = store;
        this.analysis = analysis;
        scope = analysis.scope();
        rooms = store.rooms(analysis.project());
    }

    /** Whether it can take much heap or time. */
    boolean isLarge() {
        if (!scope.room().isEmpty()) {
            RoomInfo room = rooms.room(scope.room()).info();
            return room.length() > SMALL_LINES_MAX || room.bytes() > SMALL_BYTES_MAX;
        }
        MiningCheckpoint last = rooms.checkpoint();
        long lines = scope.file().isEmpty() ? last.lines() : processedLines();
        return lines > SMALL_LINES_MAX || last.patterns() > SMALL_PATTERNS_MAX;
    }

    /** Empty if all its lines are processed. Otherwise a number that grows while they arrive. */
    OptionalLong awaitedLines() {
        if (!scope.room().isEmpty()) {
            return OptionalLong.empty();
        }
        long committed = rooms.checkpoint().inputOffset();
        // Offsets jump after a crash, so the last one that is committed can stay below the end.
        boolean isProcessed =
                committed >= analysis.inputEnd() || rooms.backlog().length() == 0;
        if (scope.file().isEmpty()) {
            return isProcessed ? OptionalLong.empty() : OptionalLong.of(committed);
        }
        UploadedFileMetadata file = scope.storedFile(store, rooms.project());
        if (file.endedMillis() == 0) {
            return OptionalLong.of(processedLines());
        }
        return committed > file.lastOffset() && isProcessed ? OptionalLong.empty() : OptionalLong.of(committed);
    }

    private long processedLines() {
        return rooms.sources()
                .getOrDefault(scope.file(), LogSourceProgress.none(scope.file()))
                .lines();
    }

    /** Of the records at this moment. If they change during the reading, no request has it any more. */
    String fingerprint() {
        return scope.fingerprint(store, rooms, rooms.checkpoint().inputOffset());
    }

    /** Empty if {@code progress} has ended it. */
    Optional<Result> run(FilteredLogScan.Progress progress) {
        boolean isLate = awaitedLines().isPresent();
        double shareThere = isLate ? shareProcessed() : 1;
        FilteredLogScan.Progress inTime = FilteredLogScan.Progress.within(TIME_MAX);
        AnalysisReportBuilder reportAccumulator;
        boolean isWhole;
        AnalysedFiles files = new AnalysedFiles(store, rooms, scope);
        if (scope.room().isEmpty()) {
            ObjectNode filters = scope.filters().deepCopy();
            FilteredLogScan records = new FilteredLogScan(
                    store, rooms.project(), scope.file().isEmpty() ? filters : filters.put("source", scope.file()));
            reportAccumulator = new AnalysisReportBuilder(store, rooms.project(), records.patterns());
            isWhole = records.forEach(
                    record -> {
                        files.add(record.source(), record.entry().lines());
                        reportAccumulator.add(record);
                    },
                    share -> read(share) && progress.goesOn(share) && inTime.goesOn(share));
        } else {
            ZoneId zone = ZoneId.of(store.metadata().project(rooms.project()).timeZone());
            RoomPatternMiner lines = new RoomPatternMiner(
                    rooms,
                    scope,
                    zone,
                    ProjectLogFormats.of(store.metadata(), rooms.project()).compiled());
            FilteredLogScan.Progress inHalf = FilteredLogScan.Progress.within(TIME_MAX.dividedBy(2));
            lines.mine(share -> progress.goesOn(share / 2) && inHalf.goesOn(share));
            reportAccumulator =
                    new AnalysisReportBuilder(store, rooms.project(), new PatternLookup(Map.of(), Map.of()));
            isWhole = lines.forEach(
                    reportAccumulator::add,
                    share -> read(share) && progress.goesOn((1 + share) / 2) && inTime.goesOn(share));
        }
        if (!progress.goesOn(0)) {
            return Optional.empty();
        }
        if (!isWhole) {
            String why = "the reading has stopped after " + TIME_MAX.toMinutes() + " minutes";
            return Optional.of(reportAccumulator.result(shareRead * shareThere, why));
        }
        if (isLate) {
            return Optional.of(reportAccumulator.result(shareThere, "not all lines have arrived or were processed"));
        }
        return Optional.of(files.result(reportAccumulator));
    }

    private boolean read(double share) {
        shareRead = share;
        return true;
    }

    /** Of the lines of a file, or else of the project's batches. */
    private double shareProcessed() {
        if (!scope.file().isEmpty()) {
            long lines = scope.storedFile(store, rooms.project()).lines();
            return lines == 0 ? 1 : Math.min(1, processedLines() / (double) lines);
        }
        double stored = rooms.records().info().length();
        return stored / Math.max(1, stored + rooms.backlog().length());
    }
}
