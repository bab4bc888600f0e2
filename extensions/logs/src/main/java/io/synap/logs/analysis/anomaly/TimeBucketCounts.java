package io.synap.logs.analysis.anomaly;

import io.synap.logs.mining.pattern.PatternLookup;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Record counts by pattern, source and time step. When the cells run out, the step grows. If few steps are in use, the
 * rarest patterns lose their cells instead. Confined to one thread.
 */
final class TimeBucketCounts {
    private static final int CELLS_MAX = 120_000;
    private static final int PATTERNS_MAX = 100_000;
    private static final int SOURCES_MAX = 1000;
    /** The step grows only while more than so many are in use. */
    private static final int STEPS_MIN = 150;
    /** The same from an hour on, because wider steps hide the daily cycle. */
    private static final int HOURS_MIN = 1000;

    private static final long HOUR_MILLIS = 3_600_000;

    final Map<String, LogCountSeries> patterns = new HashMap<>();
    final Map<String, LogCountSeries> sources = new HashMap<>();
    /** All records. Its cells are never dropped. */
    final Map<Long, LogCountBucket> total = new HashMap<>();

    long stepMillis = AnomalyTimeWindows.WIDTHS_MILLIS.getFirst();

    private final PatternLookup known;
    private final Set<String> limits;
    private int cells;

    /** @param limits gets a sentence for each limit that is reached */
    TimeBucketCounts(PatternLookup known, Set<String> limits) {
        this.known = known;
        this.limits = limits;
    }

    /** Returns the series of its pattern, or null if there is none. */
    @Nullable
    LogCountSeries add(Found record) {
        cell(total, record.timeMillis()).add(record);
        LogCountSeries source = sources.get(record.source());
        if (source == null && hasCapacity(sources, SOURCES_MAX, "sources")) {
            source = new LogCountSeries(record.source(), null);
            sources.put(source.id, source);
        }
        LogCountSeries pattern = patterns.get(record.patternId());
        if (pattern == null && !record.patternId().isEmpty() && hasCapacity(patterns, PATTERNS_MAX, "patterns")) {
            // A known pattern shares its texts.
            PatternSummary summary = known.find(record.patternId()).orElse(null);
            pattern = summary == null
                    ? new LogCountSeries(
                            record.patternId(),
                            AnomalyTextFormat.cut(record.stored().template()))
                    : new LogCountSeries(summary.id(), summary.template());
            pattern.source = source;
            pattern.cells = summary != null && summary.count() < RateAnomalyDetector.RECORDS_MIN ? null : pattern.cells;
            patterns.put(pattern.id, pattern);
        }
        LogEntryLevel level = record.entry().level();
        add(source, record, level);
        add(pattern, record, level);
        if (pattern != null && pattern.source != source) {
            pattern.source = null;
        }
        if (cells > CELLS_MAX) {
            shrink();
        }
        return pattern;
    }

    private boolean hasCapacity(Map<String, LogCountSeries> all, int max, String what) {
        if (all.size() == max) {
            limits.add("Only " + max + " " + what + " were examined.");
        }
        return all.size() < max;
    }

    private void add(@Nullable LogCountSeries series, Found record, LogEntryLevel level) {
        if (series != null) {
            series.all.add(record);

            series.level = level.compareTo(series.level) > 0 ? level : series.level;
            if (series.cells != null) {
                cell(series.cells, record.timeMillis()).add(record);
            }
        }
    }

    LogCountBucket cell(Map<Long, LogCountBucket> steps, long millis) {
        return steps.computeIfAbsent(Math.floorDiv(millis, stepMillis), step -> {
            cells++;
            return new LogCountBucket();
        });
    }

    private Stream<LogCountSeries> counted() {
        return Stream.concat(patterns.values().stream(), sources.values().stream())
                .filter(each -> each.cells != null);
    }

    private void shrink() {
        while (cells > CELLS_MAX * 3 / 4
                && total.size() > (stepMillis < HOUR_MILLIS ? STEPS_MIN : HOURS_MIN)
                && stepMillis < AnomalyTimeWindows.DAY_MILLIS) {
            long wider = AnomalyTimeWindows.WIDTHS_MILLIS.get(AnomalyTimeWindows.WIDTHS_MILLIS.indexOf(stepMillis) + 1);
            cells = 0;
            widen(total, wider / stepMillis);
            counted().forEach(each -> widen(each.cells, wider / stepMillis));
            stepMillis = wider;
        }
        List<LogCountSeries> rarestFirst = counted()
                .sorted(Comparator.comparing((LogCountSeries each) -> !each.isPattern())
                        .thenComparing(LogCountSeries::isError)
                        .thenComparingLong(each ->
                                known.find(each.id).map(PatternSummary::count).orElse(each.all.count)))
                .toList();
        for (LogCountSeries each : rarestFirst) {
            if (cells > CELLS_MAX * 3 / 4 && each.cells != null) {
                limits.add("The rarest patterns were not examined for frequency and silence.");
                cells -= each.cells.size();
                each.cells = null;
            }
        }
        // The cells of the total can stay above the limit: a day each, for the 584 years that a time can have.
        cells = Math.min(cells, CELLS_MAX * 3 / 4);
    }

    private void widen(@Nullable Map<Long, LogCountBucket> steps, long factor) {
        if (steps != null) {
            Map<Long, LogCountBucket> narrow = new HashMap<>(steps);
            steps.clear();
            narrow.forEach((step, cell) -> steps.merge(Math.floorDiv(step, factor), cell, LogCountBucket::addAll));
            cells += steps.size();
        }
    }
}
