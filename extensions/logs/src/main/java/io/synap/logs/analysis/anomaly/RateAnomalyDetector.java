package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.analysis.anomaly.LogCountSeries.Measure;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.query.records.FilteredLogScan.Progress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Finds rate changes, silences and anomalous pattern mixes in the time series. Confined to one thread. */
final class RateAnomalyDetector {
    private static final int SERIES_MAX = 1000;
    static final int RECORDS_MIN = 4;
    private static final int WINDOWS_MIN = 8;
    /** A silence is so many times longer than the usual pauses. */
    private static final double PAUSE_FACTOR = 3;

    /** A pause that is so many times longer is no chance, however much the load varies. */
    private static final double FAR_FACTOR = 6;

    private final AnomalyTimeWindows windows;
    private final AnomalySensitivity sensitivity;
    private final Set<String> limits;
    private final long[] local;
    private final double[] total;
    private final Map<LogCountSeries, double[]> ofSources = new HashMap<>();
    private final List<LogCountSeries> examined;
    private final double deviations;

    RateAnomalyDetector(
            TimeBucketCounts counts, AnomalyTimeWindows windows, AnomalySensitivity sensitivity, Set<String> limits) {
        this.windows = windows;
        this.limits = limits;
        this.sensitivity = sensitivity;
        local = windows.local();
        total = counts(windows.cells(counts.total));
        List<LogCountSeries> all = Stream.concat(counts.sources.values().stream(), counts.patterns.values().stream())
                .filter(each -> each.cells != null && each.all.count >= RECORDS_MIN && windows.count() >= WINDOWS_MIN)
                .sorted(Comparator.comparing(LogCountSeries::isError)
                        .thenComparingLong(each -> each.all.count)
                        .thenComparing(each -> each.id)
                        .reversed())
                .toList();
        if (all.size() > SERIES_MAX) {
            limits.add("Only " + SERIES_MAX
                    + " patterns and sources were examined for frequency and silence: errors, and then the"
                    + " most frequent.");
        }
        examined = all.subList(0, Math.min(all.size(), SERIES_MAX));
        deviations = sensitivity.deviations((double) examined.size() * windows.count());
    }

    private static double[] counts(LogCountBucket[] cells) {
        return Arrays.stream(cells).mapToDouble(each -> (double) each.count).toArray();
    }

    /** @param known findings that need not be reported again in another way */
    List<AnomalyFinding> findings(List<AnomalyFinding> known, Progress progress) {
        List<AnomalyFinding> found = new ArrayList<>();
        PatternMixDetector mix = new PatternMixDetector(windows);
        for (LogCountSeries series : examined) {
            if (!progress.goesOn(1)) {
                limits.add("The time ended before all patterns were examined for frequency and silence.");
                return AnomalyDeduplicator.withoutRepeats(found);
            }
            LogCountBucket[] cells = windows.cells(series.cells);
            SeasonalBaseline baseline = new SeasonalBaseline(counts(cells), local, windows.widthMillis());
            changes(series, cells, baseline, 1, found);
            changes(series, cells, baseline, -1, found);
            List<AnomalyFinding> missedRuns = PeriodicLogGapDetector.missedRuns(series, cells, around(series), windows);
            found.addAll(missedRuns);
            if (missedRuns.isEmpty()) {
                silences(series, cells, baseline, found);
            }
            if (series.isPattern()) {
                mix.add(series, cells, baseline);
            }
        }
        List<AnomalyFinding> all = new ArrayList<>(withoutUsualBursts(AnomalyDeduplicator.withoutRepeats(found)));
        mix.findings(sensitivity).stream()
                .filter(each -> Stream.concat(found.stream(), known.stream())
                        .noneMatch(other -> other.patternId() != null && other.overlaps(each.fromMs(), each.toMs())))
                .forEach(all::add);
        return all;
    }

    /** Where the patterns without problems often come in bursts, such a burst must stand out from the others. */
    private List<AnomalyFinding> withoutUsualBursts(List<AnomalyFinding> found) {
        double[] peaks = found.stream()
                .filter(RateAnomalyDetector::isHarmlessBurst)
                .collect(Collectors.toMap(AnomalyFinding::fromMs, AnomalyFinding::observed, Math::max))
                .values()
                .stream()
                .mapToDouble(each -> each)
                .toArray();
        double habit = AnomalyEpisode.recurrenceThreshold(peaks, deviations / 2);
        return found.stream()
                .filter(each -> !isHarmlessBurst(each) || each.observed() >= habit)
                .toList();
    }

    private static boolean isHarmlessBurst(AnomalyFinding finding) {
        LogEntryLevel level = LogEntryLevel.of(finding.level());
        return finding.kind() == Kind.FREQUENCY
                && finding.patternId() != null
                && finding.expected() < 1
                && level != LogEntryLevel.UNKNOWN
                && level.compareTo(LogEntryLevel.WARN) < 0;
    }

    /** @param sign 1 for rises, -1 for drops */
    private void changes(
            LogCountSeries series,
            LogCountBucket[] cells,
            SeasonalBaseline baseline,
            int sign,
            List<AnomalyFinding> found) {
        double[] scores = new double[cells.length];
        for (int window = 0; window < cells.length; window++) {
            double count = baseline.counts[window];
            // A window is incomplete where the series starts or ends, and an empty one belongs to a silence.
            boolean canDrop = window > 0
                    && window < cells.length - 1
                    && cells[window - 1].count > 0
                    && cells[window + 1].count > 0;
            double score = sign * baseline.deviations(count, baseline.expected[window]) / deviations;
            if (score >= AnomalyEpisode.CONTINUES
                    && count > 0
                    && (sign > 0 || canDrop)
                    && !isSeasonal(baseline, window, sign)) {
                scores[window] = score;
            }
        }
        List<AnomalyEpisode> episodes = AnomalyEpisode.of(scores);
        double habit = AnomalyEpisode.recurrenceThreshold(
                episodes, window -> Math.pow(baseline.counts[window], sign), deviations / 2);
        for (AnomalyEpisode each : episodes) {
            double count = baseline.counts[each.peak()];
            if (Math.pow(count, sign) < habit) {
                continue;
            }
            double expected = baseline.expected[each.peak()];
            double byChance = baseline.threshold(expected, deviations, count);
            boolean isByHabit = habit > Math.pow(byChance, sign);
            double threshold = isByHabit ? Math.pow(habit, sign) : byChance;
            String reason = isByHabit
                    ? "which is well beyond its other " + (episodes.size() - 1) + (sign > 0 ? " bursts" : " drops")
                    : "which is " + AnomalyTextFormat.number(deviations)
                            + " standard deviations of its usual variation away";
            found.add(series.finding(
                    Kind.FREQUENCY,
                    windows.start(each.first()),
                    windows.start(each.last() + 1),
                    new Measure(scores[each.peak()], count, expected, threshold),
                    cells[each.peak()],
                    "The " + series.noun() + " had " + AnomalyTextFormat.number(count) + " records in "
                            + AnomalyTextFormat.duration((double) windows.widthMillis())
                            + " where " + AnomalyTextFormat.number(expected) + " are usual " + baseline.describe()
                            + "; the threshold is "
                            + AnomalyTextFormat.number(threshold) + ", " + reason + "."));
        }
    }

    private boolean isSeasonal(SeasonalBaseline baseline, int window, int sign) {
        return Arrays.stream(baseline.seasonalCounts(window))
                .anyMatch(peer -> sign * baseline.deviations(baseline.counts[window], peer + 0.5) < deviations * 0.75);
    }

    /** The counts of the source of a pattern. While that is silent, the pattern is not missed. */
    private double[] around(LogCountSeries series) {
        return series.source == null
                ? total
                : ofSources.computeIfAbsent(series.source, source -> counts(windows.cells(source.cells)));
    }

    /** The third longest one, and at least half a window. */
    private double longPauseMillis(LogCountBucket[] cells, int[] active) {
        long[] pauses = IntStream.range(1, active.length)
                .mapToLong(i -> cells[active[i]].firstMillis - cells[active[i - 1]].lastMillis)
                .sorted()
                .toArray();
        return Math.max((double) pauses[pauses.length - 3], (double) windows.widthMillis() / 2);
    }

    private void silences(
            LogCountSeries series, LogCountBucket[] cells, SeasonalBaseline baseline, List<AnomalyFinding> found) {
        int[] active = IntStream.range(0, cells.length)
                .filter(window -> cells[window].count > 0)
                .toArray();
        if (active.length < WINDOWS_MIN) {
            return;
        }
        double[] around = around(series);
        boolean hasEnded = series.isFile();
        double[] missed = new double[active.length];
        for (int i = 0; i < active.length; i++) {
            int next = i + 1 < active.length ? active[i + 1] : hasEnded ? 0 : cells.length - 1;
            for (int window = active[i] + 1; window < next; window++) {
                double usual =
                        Arrays.stream(baseline.seasonalCounts(window)).reduce(baseline.expected[window], Math::min);
                missed[i] += series.isPattern() && around[window] == 0 ? 0 : usual;
            }
        }
        double[] sorted = missed.clone();
        Arrays.sort(sorted);
        // The longest pauses can be silences themselves.
        double pause = sorted[sorted.length - (active.length < 50 ? 2 : 3)];
        double farMillis = FAR_FACTOR * longPauseMillis(cells, active);
        for (int i = WINDOWS_MIN - 1; i < active.length; i++) {
            LogCountBucket before = cells[active[i]];
            long end = i + 1 < active.length ? cells[active[i + 1]].firstMillis : windows.endMillis();
            // The clump is a guess from the variation of the load. The pauses themselves know better.
            double clump = (double) (end - before.lastMillis) >= farMillis ? 1 : baseline.burstSize();
            double threshold = Math.max(deviations * deviations * 0.75 * clump, PAUSE_FACTOR * pause);
            if (missed[i] >= threshold && isMissed(series, i + 1 == active.length, active, cells.length)) {
                found.add(series.finding(
                        Kind.SILENCE,
                        before.lastMillis + 1,
                        end,
                        new Measure(Math.sqrt(missed[i] / threshold), 0, missed[i], threshold),
                        before,
                        "The " + series.noun() + " had no record for "
                                + AnomalyTextFormat.duration((double) (end - before.lastMillis)) + " where "
                                + AnomalyTextFormat.number(missed[i]) + " were expected; the threshold is "
                                + AnomalyTextFormat.number(threshold)
                                + " missing records, which "
                                + (threshold > PAUSE_FACTOR * pause
                                        ? "chance does not explain."
                                        : "is three times its usual long pause.")));
            }
        }
    }

    /** A pattern that ends after a short life belonged to a phase, such as a start. An error that stops is good news. */
    private static boolean isMissed(LogCountSeries series, boolean isEnd, int[] active, int windowCount) {
        int life = active[active.length - 1] - active[0] + 1;
        return !series.isPattern() || (!series.isError() && (!isEnd || life * 3 >= windowCount));
    }
}
