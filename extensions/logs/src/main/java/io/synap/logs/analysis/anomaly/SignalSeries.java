package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.signal.LoggedException;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The records of one signal of a service over time. Only steps with records take a cell, and each series widens its own steps. So a
 * rare error keeps its seconds in a log of a week. Confined to one thread.
 */
final class SignalSeries {
    /** The signal type of a series. */
    enum Signal {
        ALL,
        /** Records below the level warn, without failed requests. */
        ROUTINE,
        /** Records from the level error on, without requests. */
        ERRORS,
        MESSAGE,
        REQUESTS,
        STATUS,
        DURATION
    }

    /**
     * Parts that do not apply are empty.
     *
     * @param detail the level and the exception of a message; the name of a duration
     * @param code the HTTP status; the binary exponent of a duration
     */
    record Key(Signal signal, String route, String patternId, String detail, int code) {
        static Key of(Signal signal, String route) {
            return new Key(signal, route, "", "", 0);
        }
    }

    /** The records of one step. */
    static final class Cell {
        final LogCountBucket records = new LogCountBucket();
        double sum;
        /** An excerpt of the first record; empty if it is not kept. */
        String text = "";

        long first() {
            return records.firstMillis;
        }

        long last() {
            return records.lastMillis;
        }

        long count() {
            return records.count;
        }

        Cell addAll(Cell other) {
            text = other.first() < first() ? other.text : text;
            sum += other.sum;
            records.addAll(other.records);
            return this;
        }
    }

    private static final int CELL_BYTES = 140;
    private static final int PATTERNS_MAX = 20;
    /** A routine signal with more records is no evidence. */
    private static final int QUOTED_RECORDS_MAX = 32;

    private static final class Grid {
        Map<Long, Cell> cells = new HashMap<>(2);
        long stepMillis = 1000;

        Cell at(long millis) {
            return cells.computeIfAbsent(Math.floorDiv(millis, stepMillis), _ -> new Cell());
        }

        void limit(int cellsMax) {
            while (cells.size() > cellsMax) {
                Map<Long, Cell> narrow = cells;
                cells = new HashMap<>();
                narrow.forEach((step, cell) -> cells.merge(step >> 1, cell, Cell::addAll));
                stepMillis *= 2;
            }
        }
    }

    Key key;
    final Cell total = new Cell();
    final SortedSet<String> patternIds = new TreeSet<>();
    LogEntryLevel level = LogEntryLevel.UNKNOWN;

    // Of the earliest record.
    String patternId = "";
    String template = "";
    String message = "";
    String logger = "";
    boolean isOfRequest;

    @Nullable
    LoggedException exception;

    /** A long history must not widen the steps of the examined range. */
    private final Grid history = new Grid();

    private final Grid examined = new Grid();

    SignalSeries(Key key) {
        this.key = key;
    }

    /** Returns the bytes by which it has grown at most. */
    int add(ServiceSignals.Observation seen, double value, boolean isHistory, int cellsMax, boolean isEvidence) {
        Found record = seen.record();
        if (seen.millis() < total.first()) {
            total.text = seen.excerpt();
            patternId = record.patternId();
            template = LoggedException.firstLine(record.stored().template());
            exception = seen.exception();
            logger = AnomalyTextFormat.cut(record.entry().logger());
            message = LoggedException.firstLine(record.entry().message());
            isOfRequest = seen.request() != null;
        }
        total.records.add(record, seen.millis());

        level = record.entry().level().compareTo(level) > 0 ? record.entry().level() : level;
        if (isEvidence && patternIds.size() < PATTERNS_MAX) {
            patternIds.add(record.patternId());
        }
        Grid grid = isHistory ? history : examined;
        Cell cell = grid.at(seen.millis());
        if (seen.millis() < cell.first()) {
            cell.text = isEvidence || (key.signal == Signal.MESSAGE && total.count() <= QUOTED_RECORDS_MAX)
                    ? seen.excerpt()
                    : "";
        }
        int bytes = cell.count() == 0 ? CELL_BYTES + cell.text.length() : 0;
        cell.records.add(record, seen.millis());
        cell.sum += value;
        grid.limit(share(cellsMax));
        return bytes;
    }

    /** A silence shows only between cells, so a whole service gets more. */
    private int share(int cellsMax) {
        return key.signal == Signal.ALL ? 8 * cellsMax : cellsMax;
    }

    /** Returns the bytes of the remaining cells. */
    long limit(int cellsMax) {
        history.limit(share(cellsMax));
        examined.limit(share(cellsMax));
        return unordered().mapToLong(each -> CELL_BYTES + each.text.length()).sum();
    }

    /** Moves older cells to the history and drops the oldest. Returns whether any remain. */
    boolean advance(long historyMillis, long examinedMillis) {
        examined.cells.values().stream()
                .filter(each -> each.last() < examinedMillis)
                .forEach(each -> history.at(each.first()).addAll(each));
        examined.cells.values().removeIf(each -> each.last() < examinedMillis);
        history.cells.values().removeIf(each -> each.last() < historyMillis);
        return !examined.cells.isEmpty() || !history.cells.isEmpty();
    }

    /** For patterns that the miner has merged. */
    SignalSeries addAll(SignalSeries other) {
        total.addAll(other.total);
        other.history.cells.values().forEach(each -> history.at(each.first()).addAll(each));
        other.examined.cells.values().forEach(each -> examined.at(each.first()).addAll(each));
        return this;
    }

    private Stream<Cell> unordered() {
        return Stream.concat(history.cells.values().stream(), examined.cells.values().stream());
    }

    long stepMillis() {
        return examined.stepMillis;
    }

    SignalTimeline timeline() {
        return new SignalTimeline(unordered());
    }

    /** The sum of several series, in the widest steps among them. */
    static SignalTimeline union(Collection<SignalSeries> all) {
        SignalSeries sum = new SignalSeries(Key.of(Signal.ALL, ""));
        for (SignalSeries each : all) {
            sum.history.stepMillis = Math.max(sum.history.stepMillis, each.history.stepMillis);
            sum.examined.stepMillis = Math.max(sum.examined.stepMillis, each.examined.stepMillis);
        }
        all.forEach(sum::addAll);
        return sum.timeline();
    }
}
