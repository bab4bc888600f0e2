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
 * Finds pairs of subjects (log patterns, sources or projects) whose records follow each other in time. Collects each
 * subject's timestamps, then tests all pairs at several maximum delays (lags). Uses at most about 45 MB. Record order
 * does not matter unless a limit is reached. Confined to one thread.
 */
public final class CorrelationDetector {
    /** The grouping key. */
    public enum Dimension {
        PATTERN,
        SOURCE,
        PROJECT
    }

    /**
     * @param lagMillis the maximum delay between two related records
     * @param supportMin the minimum number of co-occurrences
     * @param errors whether at least one side of a pair must have errors
     * @param across whether the two sides must come from different projects or sources
     * @param limit the maximum number of pairs
     */
    public record Options(
            Dimension by,
            long lagMillis,
            int supportMin,
            AnomalySensitivity sensitivity,
            boolean errors,
            boolean across,
            int limit) {
        /** Correlates all pairs of patterns. */
        public static final Options DEFAULT = new Options(
                Dimension.PATTERN,
                /* lagMillis= */ 60_000,
                /* supportMin= */ 3,
                AnomalySensitivity.MEDIUM,
                /* errors= */ false,
                /* across= */ false,
                /* limit= */ 100);

        /** Correlates only pairs that include an error pattern. */
        public static final Options ERRORS = new Options(
                Dimension.PATTERN,
                /* lagMillis= */ 60_000,
                /* supportMin= */ 3,
                AnomalySensitivity.MEDIUM,
                /* errors= */ true,
                /* across= */ false,
                /* limit= */ 100);
    }

    /**
     * @param correlations ordered strongest first
     * @param total the number of pairs before the limit is applied
     * @param compared the number of patterns, sources or projects compared
     * @param limitsReached messages that describe the data skipped because of memory and time limits
     */
    public record Result(
            List<CorrelationFinding> correlations, int total, long records, int compared, List<String> limitsReached) {}

    private static final int TIMESTAMPS_MAX = 1_000_000;
    private static final int SUBJECTS_MAX = 20_000;
    private static final int COMPARED_MAX = 150;

    /**
     * The number of lags tested, each an eighth of the previous one. High-volume subjects correlate only at short lags.
     */
    private static final int LAG_COUNT = 4;

    private static final long LAG_MILLIS_MIN = 10;

    /**
     * Makes the accepted false positive rate 20 times lower than for anomalies, because a false correlation is more
     * misleading.
     */
    private static final double EXTRA_LOG_ODDS = Math.log(20);

    private record Key(String project, String id) {}

    private static final class SubjectState {
        final Key key;
        final TimestampBuffer timestamps = new TimestampBuffer();
        final TimestampResolution resolution = new TimestampResolution();
        LogEntryLevel level = LogEntryLevel.UNKNOWN;
        long records;
        /** The subject's only source, or null if it has several. */
        @Nullable
        String source;

        String template = "";

        SubjectState(Key key) {
            this.key = key;
        }

        boolean isError() {
            return level.compareTo(LogEntryLevel.ERROR) >= 0;
        }
    }

    private final Map<Key, SubjectState> subjects = new HashMap<>();
    private final Set<String> limitsReached = new TreeSet<>();
    private final Options options;
    private PatternLookup patternLookup;
    private long records;

    /** The allocated slots of all timestamp buffers. */
    private long allocatedTimestampSlots;

    private long startMillis = Long.MAX_VALUE;
    private long endMillis = Long.MIN_VALUE;

    /** @param patternLookup tells which patterns are ignored or too rare, and their templates */
    public CorrelationDetector(PatternLookup patternLookup, Options options) {
        this.patternLookup = patternLookup;
        this.options = options;
    }

    /** Sets the pattern lookup for the records of the next project. */
    void setPatternLookup(PatternLookup patterns) {
        patternLookup = patterns;
    }

    public void add(Found record) {
        if (record.entry().continuation()) {
            return;
        }
        records++;
        startMillis = Math.min(startMillis, record.timeMillis());
        endMillis = Math.max(endMillis, record.timeMillis());
        SubjectState subject = findOrCreateSubject(record);
        if (subject == null) {
            return;
        }
        subject.source = subject.records++ == 0 || record.source().equals(subject.source) ? record.source() : null;
        LogEntryLevel level = record.entry().level();
        subject.level = level.compareTo(subject.level) > 0 ? level : subject.level;
        subject.resolution.add(record.timeMillis());
        allocatedTimestampSlots += subject.timestamps.add(record.timeMillis());
        while (allocatedTimestampSlots > TIMESTAMPS_MAX) {
            TimestampBuffer largest = subjects.values().stream()
                    .map(candidate -> candidate.timestamps)
                    .max(Comparator.comparingInt(TimestampBuffer::capacity))
                    .orElseThrow();
            allocatedTimestampSlots -= largest.capacity() / 2;
            largest.halve();
            limitsReached.add("Of the busiest series, only the latest records were compared for correlations.");
        }
    }

    /**
     * Returns the record's subject, creating it if necessary, or null if it is ignored, too rare or beyond the limit.
     */
    private @Nullable SubjectState findOrCreateSubject(Found record) {
        Key key = new Key(
                record.project(),
                switch (options.by()) {
                    case PATTERN -> record.patternId();
                    case SOURCE -> record.source();
                    case PROJECT -> record.project();
                });
        SubjectState subject = subjects.get(key);
        if (subject != null || key.id().isEmpty()) {
            return subject;
        }
        PatternSummary pattern =
                options.by() == Dimension.PATTERN ? patternLookup.find(key.id()).orElse(null) : null;
        if (pattern != null && (pattern.ignored() || pattern.count() < options.supportMin())) {
            return null;
        }
        if (subjects.size() == SUBJECTS_MAX) {
            limitsReached.add("Only the first " + SUBJECTS_MAX + " patterns or sources were counted.");
            return null;
        }
        subject = new SubjectState(key);
        subject.template =
                AnomalyTextFormat.abridge(pattern == null ? record.stored().template() : pattern.template());
        subjects.put(key, subject);
        allocatedTimestampSlots += subject.timestamps.capacity();
        return subject;
    }

    /** @param progress can stop the comparison early, which is reported in {@code limitsReached} */
    public Result detectCorrelations(Progress progress) {
        List<SubjectState> candidates = subjects.values().stream()
                .filter(candidate -> candidate.records >= options.supportMin())
                .sorted(Comparator.comparing(SubjectState::isError)
                        .thenComparingLong(candidate -> candidate.records)
                        .thenComparing(candidate -> candidate.key.toString())
                        .reversed())
                .toList();
        if (candidates.size() > COMPARED_MAX) {
            limitsReached.add("Only " + COMPARED_MAX + " of " + candidates.size()
                    + " series were compared for correlations: errors, and then the most frequent.");
        }
        List<SubjectState> compared = candidates.subList(0, Math.min(candidates.size(), COMPARED_MAX));
        // The significance threshold is corrected for the number of tests: every ordered pair at every lag.
        PairCorrelationTester tester = new PairCorrelationTester(
                startMillis,
                endMillis,
                options.supportMin(),
                options.sensitivity().logOdds((double) LAG_COUNT * compared.size() * compared.size()) + EXTRA_LOG_ODDS);
        Map<Set<Key>, CorrelationFinding> bestFindingByPair = new HashMap<>();
        long lag = options.lagMillis();
        for (int i = 0; i < LAG_COUNT && (i == 0 || lag >= LAG_MILLIS_MIN); i++, lag = Math.ceilDiv(lag, 8)) {
            testPairsAtLag(compared, lag, tester, bestFindingByPair, progress);
        }
        List<CorrelationFinding> findings = bestFindingByPair.values().stream()
                .sorted(Comparator.comparingDouble((CorrelationFinding candidate) -> -candidate.score())
                        .thenComparing(CorrelationFinding::toString))
                .limit(options.limit())
                .toList();
        return new Result(findings, bestFindingByPair.size(), records, compared.size(), List.copyOf(limitsReached));
    }

    private void testPairsAtLag(
            List<SubjectState> candidates,
            long lagMillis,
            PairCorrelationTester tester,
            Map<Set<Key>, CorrelationFinding> bestFindingByPair,
            Progress progress) {
        List<OccurrenceTimeline> timelines = candidates.stream()
                .map(candidate -> new OccurrenceTimeline(candidate.timestamps, lagMillis))
                .toList();
        for (int i = 0; i < candidates.size(); i++) {
            for (int j = 0; j < candidates.size(); j++) {
                if (!progress.shouldContinue(1)) {
                    limitsReached.add("The time ended before all pairs were compared.");
                    return;
                }
                SubjectState first = candidates.get(i);
                SubjectState second = candidates.get(j);
                // Lags below the timestamp resolution cannot be measured.
                long resolutionMillis = Math.max(first.resolution.millis(), second.resolution.millis());
                CorrelationFinding finding = i != j && lagMillis >= resolutionMillis && matchesOptions(first, second)
                        ? tester.test(
                                toSubject(first),
                                timelines.get(i),
                                toSubject(second),
                                timelines.get(j),
                                resolutionMillis)
                        : null;
                if (finding != null) {
                    bestFindingByPair.merge(
                            Set.of(first.key, second.key),
                            finding,
                            (before, next) -> next.score() > before.score() ? next : before);
                }
            }
        }
    }

    private boolean matchesOptions(SubjectState first, SubjectState second) {
        boolean isAcross = !first.key.project().equals(second.key.project())
                || first.source == null
                || !first.source.equals(second.source);
        return (!options.errors() || first.isError() || second.isError()) && (!options.across() || isAcross);
    }

    private Subject toSubject(SubjectState subject) {
        boolean isPattern = options.by() == Dimension.PATTERN;
        return new Subject(
                subject.key.project(),
                subject.source,
                isPattern ? subject.key.id() : null,
                isPattern ? subject.template : null,
                subject.level.text(),
                subject.records);
    }
}
