package io.synap.analysis.anomaly;

import io.synap.analysis.anomaly.Finding.Kind;
import io.synap.analysis.anomaly.Series.Measure;
import io.synap.analysis.parse.Level;
import io.synap.analysis.records.Selection.Progress;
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
final class Rates {
    private static final int SERIES_MAX = 1000;
    static final int RECORDS_MIN = 4;
    private static final int WINDOWS_MIN = 8;
    /** A silence is so many times longer than the usual pauses. */
    private static final double PAUSE_FACTOR = 3;

    /** A pause that is so many times longer is no chance, however much the load varies. */
    private static final double FAR_FACTOR = 6;

    private final Windows windows;
    private final Sensitivity sensitivity;
    private final Set<String> limits;
    private final long[] local;
    private final double[] total;
    private final Map<Series, double[]> ofSources = new HashMap<>();
    private final List<Series> examined;
    private final double deviations;

    Rates(Counts counts, Windows windows, Sensitivity sensitivity, Set<String> limits) {
        this.windows = windows;
        this.limits = limits;
        this.sensitivity = sensitivity;
        local = windows.local();
        total = counts(windows.cells(counts.total));
        List<Series> all = Stream.concat(counts.sources.values().stream(), counts.patterns.values().stream())
                .filter(each -> each.cells != null && each.all.count >= RECORDS_MIN && windows.count() >= WINDOWS_MIN)
                .sorted(Comparator.comparing(Series::isError)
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

    private static double[] counts(Cell[] cells) {
        return Arrays.stream(cells).mapToDouble(each -> (double) each.count).toArray();
    }

    /** @param known findings that need not be reported again in another way */
    List<Finding> findings(List<Finding> known, Progress progress) {
        List<Finding> found = new ArrayList<>();
        Mix mix = new Mix(windows);
        for (Series series : examined) {
            if (!progress.goesOn(1)) {
                limits.add("The time ended before all patterns were examined for frequency and silence.");
                return Incidents.withoutRepeats(found);
            }
            Cell[] cells = windows.cells(series.cells);
            Baseline baseline = new Baseline(counts(cells), local, windows.widthMillis());
            changes(series, cells, baseline, 1, found);
            changes(series, cells, baseline, -1, found);
            List<Finding> missedRuns = Schedule.missedRuns(series, cells, around(series), windows);
            found.addAll(missedRuns);
            if (missedRuns.isEmpty()) {
                silences(series, cells, baseline, found);
            }
            if (series.isPattern()) {
                mix.add(series, cells, baseline);
            }
        }
        List<Finding> all = new ArrayList<>(withoutUsualBursts(Incidents.withoutRepeats(found)));
        mix.findings(sensitivity).stream()
                .filter(each -> Stream.concat(found.stream(), known.stream())
                        .noneMatch(other -> other.patternId() != null && other.overlaps(each.fromMs(), each.toMs())))
                .forEach(all::add);
        return all;
    }

    /** Where the patterns without problems often come in bursts, such a burst must stand out from the others. */
    private List<Finding> withoutUsualBursts(List<Finding> found) {
        double[] peaks = found.stream()
                .filter(Rates::isHarmlessBurst)
                .collect(Collectors.toMap(Finding::fromMs, Finding::observed, Math::max))
                .values()
                .stream()
                .mapToDouble(each -> each)
                .toArray();
        double habit = Episode.habit(peaks, deviations / 2);
        return found.stream()
                .filter(each -> !isHarmlessBurst(each) || each.observed() >= habit)
                .toList();
    }

    private static boolean isHarmlessBurst(Finding finding) {
        Level level = Level.of(finding.level());
        return finding.kind() == Kind.FREQUENCY
                && finding.patternId() != null
                && finding.expected() < 1
                && level != Level.UNKNOWN
                && level.compareTo(Level.WARN) < 0;
    }

    /** @param sign 1 for rises, -1 for drops */
    private void changes(Series series, Cell[] cells, Baseline baseline, int sign, List<Finding> found) {
        double[] scores = new double[cells.length];
        for (int window = 0; window < cells.length; window++) {
            double count = baseline.counts[window];
            // A window is incomplete where the series starts or ends, and an empty one belongs to a silence.
            boolean canDrop = window > 0
                    && window < cells.length - 1
                    && cells[window - 1].count > 0
                    && cells[window + 1].count > 0;
            double score = sign * baseline.deviations(count, baseline.expected[window]) / deviations;
            if (score >= 1 && count > 0 && (sign > 0 || canDrop) && !isSeasonal(baseline, window, sign)) {
                scores[window] = score;
            }
        }
        List<Episode> episodes = Episode.of(scores);
        double habit = Episode.habit(episodes, window -> Math.pow(baseline.counts[window], sign), deviations / 2);
        for (Episode each : episodes) {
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
                    : "which is " + Words.number(deviations) + " standard deviations of its usual variation away";
            found.add(series.finding(
                    Kind.FREQUENCY,
                    windows.start(each.first()),
                    windows.start(each.last() + 1),
                    new Measure(scores[each.peak()], count, expected, threshold),
                    cells[each.peak()],
                    "The " + series.noun() + " had " + Words.number(count) + " records in "
                            + Words.duration((double) windows.widthMillis())
                            + " where " + Words.number(expected) + " are usual " + baseline.describe()
                            + "; the threshold is "
                            + Words.number(threshold) + ", " + reason + "."));
        }
    }

    private boolean isSeasonal(Baseline baseline, int window, int sign) {
        return Arrays.stream(baseline.seasonalCounts(window))
                .anyMatch(peer -> sign * baseline.deviations(baseline.counts[window], peer + 0.5) < deviations * 0.75);
    }

    /** The counts of the source of a pattern. While that is silent, the pattern is not missed. */
    private double[] around(Series series) {
        return series.source == null
                ? total
                : ofSources.computeIfAbsent(series.source, source -> counts(windows.cells(source.cells)));
    }

    /** The third longest one, and at least half a window. */
    private double longPauseMillis(Cell[] cells, int[] active) {
        long[] pauses = IntStream.range(1, active.length)
                .mapToLong(i -> cells[active[i]].firstMillis - cells[active[i - 1]].lastMillis)
                .sorted()
                .toArray();
        return Math.max((double) pauses[pauses.length - 3], (double) windows.widthMillis() / 2);
    }

    private void silences(Series series, Cell[] cells, Baseline baseline, List<Finding> found) {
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
            Cell before = cells[active[i]];
            long end = i + 1 < active.length ? cells[active[i + 1]].firstMillis : windows.endMillis();
            // The clump is a guess from the variation of the load. The pauses themselves know better.
            double clump = (double) (end - before.lastMillis) >= farMillis ? 1 : baseline.clump();
            double threshold = Math.max(deviations * deviations * 0.75 * clump, PAUSE_FACTOR * pause);
            if (missed[i] >= threshold && isMissed(series, i + 1 == active.length, active, cells.length)) {
                found.add(series.finding(
                        Kind.SILENCE,
                        before.lastMillis + 1,
                        end,
                        new Measure(Math.sqrt(missed[i] / threshold), 0, missed[i], threshold),
                        before,
                        "The " + series.noun() + " had no record for "
                                + Words.duration((double) (end - before.lastMillis)) + " where "
                                + Words.number(missed[i]) + " were expected; the threshold is "
                                + Words.number(threshold)
                                + " missing records, which "
                                + (threshold > PAUSE_FACTOR * pause
                                        ? "chance does not explain."
                                        : "is three times its usual long pause.")));
            }
        }
    }

    /** A pattern that ends after a short life belonged to a phase, such as a start. An error that stops is good news. */
    private static boolean isMissed(Series series, boolean isEnd, int[] active, int windowCount) {
        int life = active[active.length - 1] - active[0] + 1;
        return !series.isPattern() || (!series.isError() && (!isEnd || life * 3 >= windowCount));
    }
}
