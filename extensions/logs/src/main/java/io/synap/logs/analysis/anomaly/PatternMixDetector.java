package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.analysis.anomaly.LogCountSeries.Measure;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds windows with an anomalous pattern distribution, whatever their record count. The measure is the G statistic
 * against the expected shares. Confined to one thread.
 */
final class PatternMixDetector {
    private static final int RECORDS_MIN = 20;
    private static final int WINDOWS_MIN = 12;

    /** The pattern that is furthest above its baseline in a window. */
    private record Lead(LogCountSeries pattern, LogCountBucket cell, double surprise) {}

    private final AnomalyTimeWindows windows;
    private final double[] records;
    private final double[] expected;
    private final double[] logRatios;
    private final @Nullable Lead[] leads;

    PatternMixDetector(AnomalyTimeWindows windows) {
        this.windows = windows;
        records = new double[windows.count()];
        expected = new double[windows.count()];
        logRatios = new double[windows.count()];
        leads = new Lead[windows.count()];
    }

    void add(LogCountSeries pattern, LogCountBucket[] cells, SeasonalBaseline baseline) {
        for (int window = baseline.first; window <= baseline.last; window++) {
            double count = baseline.counts[window];
            double mean = baseline.expected[window];
            records[window] += count;
            expected[window] += mean;
            if (count > 0) {
                logRatios[window] += count * Math.log(count / mean);
                double surprise = Math.signum(count - mean) * RobustStatistics.surprise(count, mean);
                Lead lead = leads[window];
                leads[window] =
                        lead == null || surprise > lead.surprise() ? new Lead(pattern, cells[window], surprise) : lead;
            }
        }
    }

    List<AnomalyFinding> findings(AnomalySensitivity sensitivity) {
        int[] busy = IntStream.range(0, records.length)
                .filter(window -> records[window] >= RECORDS_MIN)
                .toArray();
        if (busy.length < WINDOWS_MIN) {
            return List.of();
        }
        double[] distances = new double[records.length];
        for (int window : busy) {
            distances[window] = Math.max(
                    0, 2 * (logRatios[window] - records[window] * Math.log(records[window] / expected[window])));
        }
        // The cube root of such a statistic is nearly normal.
        double[] roots = Arrays.stream(busy)
                .mapToDouble(window -> Math.cbrt(distances[window]))
                .toArray();
        double median = RobustStatistics.median(roots);
        double byChance = Math.sqrt(2.0 / 9 / Math.max(1, median));
        double deviations = sensitivity.deviations(busy.length) + 1;
        double root = Math.max(1, median) + deviations * Math.max(byChance, RobustStatistics.spread(roots, median));
        double[] scores = Arrays.stream(distances)
                .map(each -> (Math.cbrt(each) - median) / (root - median))
                .toArray();
        List<AnomalyEpisode> episodes = AnomalyEpisode.of(scores);
        double threshold = Math.max(
                Math.pow(root, 3),
                AnomalyEpisode.recurrenceThreshold(episodes, window -> distances[window], deviations / 2));
        List<AnomalyFinding> found = new ArrayList<>();
        for (AnomalyEpisode each : episodes) {
            Lead lead = leads[each.peak()];
            Measure measure = new Measure(scores[each.peak()], distances[each.peak()], Math.pow(median, 3), threshold);
            if (lead != null && measure.observed() >= threshold) {
                found.add(lead.pattern()
                        .finding(
                                Kind.MIX,
                                windows.start(each.first()),
                                windows.start(each.last() + 1),
                                measure,
                                lead.cell(),
                                "The shares of the patterns were at a distance of "
                                        + AnomalyTextFormat.number(measure.observed())
                                        + " from their usual ones, most of all for this pattern; the threshold is "
                                        + AnomalyTextFormat.number(threshold)
                                        + ", which is far outside the variation of the other windows around "
                                        + AnomalyTextFormat.number(measure.expected()) + "."));
            }
        }
        return found;
    }
}
