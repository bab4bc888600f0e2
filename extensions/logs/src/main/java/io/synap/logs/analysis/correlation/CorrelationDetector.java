package io.synap.logs.analysis.correlation;

import io.synap.logs.analysis.anomaly.AnomalySensitivity;
import io.synap.logs.analysis.anomaly.AnomalyTextFormat;
import io.synap.logs.analysis.correlation.CorrelationFinding.Subject;
import io.synap.logs.analysis.signal.TimestampResolution;
import io.synap.logs.mining.pattern.PatternLookup;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.query.records.FilteredLogScan.Progress;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the patterns, sources or projects that follow each other. It keeps at most about 45 MB. The order of the records does not
 * matter, unless the result names a limit. Confined to one thread.
 */
public final class CorrelationDetector {
    /** The grouping key. */
    public enum Dimension {
        PATTERN,
        SOURCE,
        PROJECT
    }

    /**
     * @param lagMillis the longest time between two records that belong together
     * @param errors whether one of a pair must have errors
     * @param across whether the two of a pair must be from different projects or sources
     * @param limit the most pairs in the result
     */
    public record Options(
            Dimension by,
            long lagMillis,
            int supportMin,
            AnomalySensitivity sensitivity,
            boolean errors,
            boolean across,
            int limit) {
        /** Pairs of patterns. */
        public static final Options DEFAULT =
                new Options(Dimension.PATTERN, 60_000, 3, AnomalySensitivity.MEDIUM, false, false, 100);

        /** Pairs with a pattern of errors. */
        public static final Options ERRORS =
                new Options(Dimension.PATTERN, 60_000, 3, AnomalySensitivity.MEDIUM, true, false, 100);
    }

    /**
     * @param correlations the strongest first
     * @param total with those beyond the limit
     * @param compared how many patterns, sources or projects
     * @param limitsReached what was left out to bound the memory and the time, as sentences
     */
    public record Result(
            List<CorrelationFinding> correlations, int total, long records, int compared, List<String> limitsReached) {}

    private static final int PLACES_MAX = 1_000_000;
    private static final int TALLIES_MAX = 20_000;
    private static final int COMPARED_MAX = 150;
    /** Each further lag is an eighth of the one before. Busy subjects correlate only at a short one. */
    private static final int LAGS = 4;

    private static final long LAG_MILLIS_MIN = 10;

    /** A false pair misleads more than a false anomaly, so it needs twenty times the odds. */
    private static final double CAUTION = Math.log(20);

    private record Key(String project, String id) {}

    private static final class Tally {
        final Key key;
        final TimestampBuffer moments = new TimestampBuffer();
        final TimestampResolution resolution = new TimestampResolution();
        LogEntryLevel level = LogEntryLevel.UNKNOWN;
        long records;
        /** Null if the records have several. */
        @Nullable
        String source;

        String template = "";

        Tally(Key key) {
            this.key = key;
        }

        boolean isError() {
            return level.compareTo(LogEntryLevel.ERROR) >= 0;
        }
    }

    private final Map<Key, Tally> tallies = new HashMap<>();
    private final Set<String> limits = new TreeSet<>();
    private final Options options;
    private PatternLookup known;
    private long records;
    private long places;
    private long startMillis = Long.MAX_VALUE;
    private long endMillis = Long.MIN_VALUE;

    /** @param known tells which patterns are ignored or too rare, and their templates */
    public CorrelationDetector(PatternLookup known, Options options) {
        this.known = known;
        this.options = options;
    }

    /** The following records are from the project with these patterns. */
    void continueWith(PatternLookup patterns) {
        known = patterns;
    }

    public void add(Found record) {
        if (record.entry().continuation()) {
            return;
        }
        records++;
        startMillis = Math.min(startMillis, record.timeMillis());
        endMillis = Math.max(endMillis, record.timeMillis());
        Tally tally = tally(record);
        if (tally == null) {
            return;
        }
        tally.source = tally.records++ == 0 || record.source().equals(tally.source) ? record.source() : null;
        LogEntryLevel level = record.entry().level();
        tally.level = level.compareTo(tally.level) > 0 ? level : tally.level;
        tally.resolution.add(record.timeMillis());
        places += tally.moments.add(record.timeMillis());
        while (places > PLACES_MAX) {
            TimestampBuffer largest = tallies.values().stream()
                    .map(each -> each.moments)
                    .max(Comparator.comparingInt(TimestampBuffer::places))
                    .orElseThrow();
            places -= largest.places() / 2;
            largest.halve();
            limits.add("Of the busiest, only the latest records were compared.");
        }
    }

    private @Nullable Tally tally(Found record) {
        Key key = new Key(
                record.project(),
                switch (options.by()) {
                    case PATTERN -> record.patternId();
                    case SOURCE -> record.source();
                    case PROJECT -> record.project();
                });
        Tally tally = tallies.get(key);
        if (tally != null || key.id().isEmpty()) {
            return tally;
        }
        PatternSummary pattern =
                options.by() == Dimension.PATTERN ? known.find(key.id()).orElse(null) : null;
        if (pattern != null && (pattern.ignored() || pattern.count() < options.supportMin())) {
            return null;
        }
        if (tallies.size() == TALLIES_MAX) {
            limits.add("Only the first " + TALLIES_MAX + " patterns or sources were counted.");
            return null;
        }
        tally = new Tally(key);
        tally.template = AnomalyTextFormat.cut(pattern == null ? record.stored().template() : pattern.template());
        tallies.put(key, tally);
        places += tally.moments.places();
        return tally;
    }

    /** @param progress can end the comparison; the result then names that as a limit */
    public Result result(Progress progress) {
        List<Tally> all = tallies.values().stream()
                .filter(each -> each.records >= options.supportMin())
                .sorted(Comparator.comparing(Tally::isError)
                        .thenComparingLong(each -> each.records)
                        .thenComparing(each -> each.key.toString())
                        .reversed())
                .toList();
        if (all.size() > COMPARED_MAX) {
            limits.add("Only " + COMPARED_MAX + " of " + all.size()
                    + " were compared: errors, and then the most frequent.");
        }
        List<Tally> compared = all.subList(0, Math.min(all.size(), COMPARED_MAX));
        PairCorrelationTester pairs = new PairCorrelationTester(
                startMillis,
                endMillis,
                options.supportMin(),
                options.sensitivity().logOdds((double) LAGS * compared.size() * compared.size()) + CAUTION);
        Map<Set<Key>, CorrelationFinding> best = new HashMap<>();
        long lag = options.lagMillis();
        for (int i = 0; i < LAGS && (i == 0 || lag >= LAG_MILLIS_MIN); i++, lag = Math.ceilDiv(lag, 8)) {
            compare(compared, lag, pairs, best, progress);
        }
        List<CorrelationFinding> found = best.values().stream()
                .sorted(Comparator.comparingDouble((CorrelationFinding each) -> -each.score())
                        .thenComparing(CorrelationFinding::toString))
                .limit(options.limit())
                .toList();
        return new Result(found, best.size(), records, compared.size(), List.copyOf(limits));
    }

    private void compare(
            List<Tally> all,
            long lagMillis,
            PairCorrelationTester pairs,
            Map<Set<Key>, CorrelationFinding> best,
            Progress progress) {
        List<OccurrenceTimeline> tracks = all.stream()
                .map(each -> new OccurrenceTimeline(each.moments, lagMillis))
                .toList();
        for (int i = 0; i < all.size(); i++) {
            for (int j = 0; j < all.size(); j++) {
                if (!progress.goesOn(1)) {
                    limits.add("The time ended before all pairs were compared.");
                    return;
                }
                Tally one = all.get(i);
                Tally other = all.get(j);
                // Equal timestamps do not show that two records were closer than their unit.
                long unit = Math.max(one.resolution.millis(), other.resolution.millis());
                CorrelationFinding found = i != j && lagMillis >= unit && isWanted(one, other)
                        ? pairs.test(party(one), tracks.get(i), party(other), tracks.get(j), unit)
                        : null;
                if (found != null) {
                    best.merge(
                            Set.of(one.key, other.key),
                            found,
                            (before, next) -> next.score() > before.score() ? next : before);
                }
            }
        }
    }

    private boolean isWanted(Tally one, Tally other) {
        boolean isAcross = !one.key.project().equals(other.key.project())
                || one.source == null
                || !one.source.equals(other.source);
        return (!options.errors() || one.isError() || other.isError()) && (!options.across() || isAcross);
    }

    private Subject party(Tally tally) {
        boolean isPattern = options.by() == Dimension.PATTERN;
        return new Subject(
                tally.key.project(),
                tally.source,
                isPattern ? tally.key.id() : null,
                isPattern ? tally.template : null,
                tally.level.text(),
                tally.records);
    }
}
