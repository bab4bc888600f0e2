package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.analysis.anomaly.LogCountSeries.Measure;
import io.synap.logs.mining.pattern.PatternLookup;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.parse.LogEntryLevel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Finds patterns that appear for the first time, when that has become rare. At the start of a log every pattern is new, and some
 * logs never stop bringing new ones. Stateless.
 */
final class NewPatternDetector {
    /** This share of the records only teaches, unless a range names what is examined. */
    private static final double LEARNT = 0.1;

    private static final int RECORDS_MIN = 30;

    /** The wait for the first record of a pattern is at most so many of its later pauses. */
    private static final int LATE_PAUSES = 6;

    private NewPatternDetector() {}

    static List<AnomalyFinding> findings(
            TimeBucketCounts counts, PatternLookup known, AnomalyDetector.Options options, long widthMillis) {
        List<LogCountBucket> steps = counts.total.values().stream()
                .sorted(Comparator.comparingLong(each -> each.firstMillis))
                .toList();
        List<LogCountSeries> patterns = counts.patterns.values().stream()
                .sorted(Comparator.<LogCountSeries>comparingLong(each -> each.all.firstMillis)
                        .thenComparing(each -> each.id))
                .toList();
        long records = steps.stream().mapToLong(each -> each.count).sum();
        boolean hasRange = options.fromMillis() > steps.getFirst().firstMillis;
        double learnt = Math.max(RECORDS_MIN, hasRange ? 0 : LEARNT * (double) records);
        // How many records came before the step in which each pattern appeared.
        long[] before = new long[patterns.size()];
        List<AnomalyFinding> found = new ArrayList<>();
        long passed = 0;
        for (int i = 0, step = 0, half = 0, earlier = 0; i < before.length; i++) {
            LogCountSeries pattern = patterns.get(i);
            for (; steps.get(step).lastMillis < pattern.all.firstMillis; step++) {
                passed += steps.get(step).count;
            }
            before[i] = passed;
            while (before[half] < passed / 2) {
                half++;
            }
            // Patterns that appear together are one event, and do not make each other usual.
            while (earlier < i && patterns.get(earlier).all.firstMillis < pattern.all.firstMillis - widthMillis) {
                earlier++;
            }
            long seenMillis =
                    known.find(pattern.id).map(PatternSummary::firstSeenMs).orElse(Long.MAX_VALUE);
            double interval = (double) passed / 2 / (Math.max(0, earlier - half) + 1);
            double threshold = threshold(pattern.level, options.sensitivity());
            // A rare pattern that recurs can start late by chance.
            boolean isRare = !hasRange
                    && passed < records / 3
                    && pattern.all.count > 2
                    && pattern.all.count * passed < LATE_PAUSES * (records - passed);
            if ((double) passed >= learnt
                    && !isRare
                    && pattern.all.firstMillis >= options.fromMillis()
                    && interval >= threshold
                    && seenMillis >= pattern.all.firstMillis) {
                found.add(finding(pattern, firstRun(pattern, widthMillis), passed, interval, options.sensitivity()));
            }
        }
        return found;
    }

    /** The minimum number of records per new pattern. It is lower for errors. */
    static double threshold(LogEntryLevel level, AnomalySensitivity sensitivity) {
        return switch (level) {
                    case ERROR, FATAL -> 0.05;
                    case WARN -> 0.3;
                    case UNKNOWN -> 1;
                    case TRACE, DEBUG, INFO -> 2;
                }
                / sensitivity.rare;
    }

    /** The records until the first pause of a window. */
    private static LogCountBucket firstRun(LogCountSeries pattern, long widthMillis) {
        LogCountBucket run = new LogCountBucket();
        List<LogCountBucket> cells = pattern.cells == null
                ? List.of(pattern.all)
                : pattern.cells.values().stream()
                        .sorted(Comparator.comparingLong(each -> each.firstMillis))
                        .toList();
        for (LogCountBucket each : cells) {
            if (run.count == 0 || each.firstMillis - run.lastMillis <= widthMillis) {
                run.addAll(each);
            }
        }
        return run;
    }

    static AnomalyFinding finding(
            LogCountSeries pattern, LogCountBucket run, long before, double interval, AnomalySensitivity sensitivity) {
        double threshold = threshold(pattern.level, sensitivity);
        return pattern.finding(
                Kind.NEW_PATTERN,
                run.firstMillis,
                run.lastMillis + 1,
                new Measure(1 + Math.log10(interval / threshold), (double) run.count, 0, threshold),
                run,
                "None of the " + before
                        + " earlier records has this pattern. At that time a new pattern appeared once in "
                        + AnomalyTextFormat.number(interval) + " records; for the level " + pattern.level.text()
                        + ", once in " + AnomalyTextFormat.number(threshold) + " or less often is unusual.");
    }
}
