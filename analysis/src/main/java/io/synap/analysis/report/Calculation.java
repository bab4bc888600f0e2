package io.synap.analysis.report;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.pattern.KnownPatterns;
import io.synap.analysis.records.Selection;
import io.synap.analysis.store.Checkpoint;
import io.synap.analysis.store.LogStore;
import io.synap.analysis.store.ProjectRooms;
import io.synap.analysis.store.SourceState;
import io.synap.analysis.upload.StoredFile;
import io.synap.client.room.RoomInfo;
import java.time.Duration;
import java.time.ZoneId;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One attempt at an analysis: one scan of its records feeds all parts of the result. Confined to one thread, which may
 * wait.
 */
final class Calculation {
    /** After this time it reads no further, and the result is partial. */
    private static final Duration TIME_MAX = Duration.ofMinutes(10);

    private static final long SMALL_LINES_MAX = 50_000;
    private static final long SMALL_BYTES_MAX = 16 << 20;
    private static final long SMALL_PATTERNS_MAX = 10_000;

    record Result(Report report, Inventory inventory) {}

    private final LogStore store;
    private final Analysis analysis;
    private final Scope scope;
    private final ProjectRooms rooms;
    private double shareRead;

    /** @throws SynapException PROJECT_NOT_FOUND */
    Calculation(LogStore store, Analysis analysis) {
        this.store = store;
        this.analysis = analysis;
        scope = analysis.scope();
        rooms = store.rooms(analysis.project());
    }

    /** Whether it can take much heap or time. */
    boolean isLarge() {
        if (!scope.room().isEmpty()) {
            RoomInfo room = rooms.rooms().info(scope.room());
            return room.length() > SMALL_LINES_MAX || room.bytes() > SMALL_BYTES_MAX;
        }
        Checkpoint last = rooms.checkpoint();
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
        StoredFile file = scope.storedFile(store, rooms.project());
        if (file.endedMillis() == 0) {
            return OptionalLong.of(processedLines());
        }
        return committed > file.lastOffset() && isProcessed ? OptionalLong.empty() : OptionalLong.of(committed);
    }

    private long processedLines() {
        return rooms.sources()
                .getOrDefault(scope.file(), SourceState.none(scope.file()))
                .lines();
    }

    /** Of the records at this moment. If they change during the reading, no request has it any more. */
    String fingerprint() {
        return scope.fingerprint(store, rooms, rooms.checkpoint().inputOffset());
    }

    /** Empty if {@code progress} has ended it. */
    Optional<Result> run(Selection.Progress progress) {
        boolean isLate = awaitedLines().isPresent();
        double shareThere = isLate ? shareProcessed() : 1;
        Selection.Progress inTime = Selection.Progress.within(TIME_MAX);
        Folds folds;
        boolean isWhole;
        if (scope.room().isEmpty()) {
            ObjectNode filters = scope.filters().deepCopy();
            Selection records = new Selection(
                    store, rooms.project(), scope.file().isEmpty() ? filters : filters.put("source", scope.file()));
            folds = new Folds(store, rooms.project(), records.patterns());
            isWhole =
                    records.forEach(folds::add, share -> read(share) && progress.goesOn(share) && inTime.goesOn(share));
        } else {
            ZoneId zone = ZoneId.of(store.catalogue().project(rooms.project()).timeZone());
            RoomLines lines = new RoomLines(rooms, scope, zone);
            Selection.Progress inHalf = Selection.Progress.within(TIME_MAX.dividedBy(2));
            lines.mine(share -> progress.goesOn(share / 2) && inHalf.goesOn(share));
            folds = new Folds(store, rooms.project(), new KnownPatterns(Map.of(), Map.of()));
            isWhole = lines.forEach(
                    folds::add, share -> read(share) && progress.goesOn((1 + share) / 2) && inTime.goesOn(share));
        }
        if (!progress.goesOn(0)) {
            return Optional.empty();
        }
        if (!isWhole) {
            String why = "the reading has stopped after " + TIME_MAX.toMinutes() + " minutes";
            return Optional.of(folds.result(shareRead * shareThere, why));
        }
        if (isLate) {
            return Optional.of(folds.result(shareThere, "not all lines have arrived or were processed"));
        }
        return Optional.of(scope.file().isEmpty() ? folds.result(1, null) : ofFile(folds));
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
        double stored = rooms.rooms().info(rooms.records()).length();
        return stored / Math.max(1, stored + rooms.backlog().length());
    }

    private Result ofFile(Folds folds) {
        StoredFile file = scope.storedFile(store, rooms.project());
        if (scope.filters().isEmpty() && folds.lines() < file.lines()) {
            return folds.result(folds.lines() / (double) file.lines(), "the retention has removed lines of the file");
        }
        return folds.result(1, file.error().isEmpty() ? null : "the upload has failed: " + file.error());
    }
}
