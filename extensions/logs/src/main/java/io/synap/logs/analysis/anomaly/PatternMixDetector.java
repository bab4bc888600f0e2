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
    private record TopPattern(LogCountSeries pattern, LogCountBucket bucket, double surprise) {}

    private final AnomalyTimeWindows windows;
    private final double[] records;
    private final double[] expected;

    /** The sum of {@code count * ln(count / expected)} over all patterns, per window. */
    private final double[] logRatios;

    private final @Nullable TopPattern[] topPatterns;

    PatternMixDetector(AnomalyTimeWindows windows) {
        this.windows = windows;
        records = new double[windows.count()];
        expected = new double[windows.count()];
        logRatios = new double[windows.count()];
        topPatterns = new TopPattern[windows.count()];
    }

    void add(LogCountSeries pattern, LogCountBucket[] buckets, SeasonalBaseline baseline) {
        for (int window = baseline.firstBaselineWindow; window <= baseline.lastBaselineWindow; window++) {
            double count = baseline.counts[window];
            double mean = baseline.expected[window];
            records[window] += count;
            expected[window] += mean;
            if (count > 0) {
                logRatios[window] += count * Math.log(count / mean);
                double surprise = Math.signum(count - mean) * RobustStatistics.surprise(count, mean);
                TopPattern top = topPatterns[window];
                topPatterns[window] = top == null || surprise > top.surprise()
                        ? new TopPattern(pattern, buckets[window], surprise)
                        : top;
            }
        }
    }

    List<AnomalyFinding> findings(AnomalySensitivity sensitivity) {
        int[] busyWindows = IntStream.range(0, records.length)
                .filter(window -> records[window] >= RECORDS_MIN)
                .toArray();
        if (busyWindows.length < WINDOWS_MIN) {
            return List.of();
        }
        double[] distances = new double[records.length];
        for (int window : busyWindows) {
            distances[window] = Math.max(
                    0, 2 * (logRatios[window] - records[window] * Math.log(records[window] / expected[window])));
        }
        // The cube root of a chi-squared statistic is approximately normal (Wilson-Hilferty transformation).
        double[] roots = Arrays.stream(busyWindows)
                .mapToDouble(window -> Math.cbrt(distances[window]))
                .toArray();
        double median = RobustStatistics.median(roots);
        // This is the cube root's standard deviation from sampling noise alone, which bounds the measured spread from
        // below.
        double samplingSpread = Math.sqrt(2.0 / 9 / Math.max(1, median));
        double deviations = sensitivity.deviations(busyWindows.length) + 1;
        double thresholdRoot =
                Math.max(1, median) + deviations * Math.max(samplingSpread, RobustStatistics.spread(roots, median));
        double[] scores = Arrays.stream(distances)
                .map(distance -> (Math.cbrt(distance) - median) / (thresholdRoot - median))
                .toArray();
        List<AnomalyEpisode> episodes = AnomalyEpisode.of(scores);
        double threshold = Math.max(
                Math.pow(thresholdRoot, 3),
                AnomalyEpisode.recurrenceThreshold(episodes, window -> distances[window], deviations / 2));
        List<AnomalyFinding> findings = new ArrayList<>();
        for (AnomalyEpisode episode : episodes) {
            TopPattern top = topPatterns[episode.peak()];
            Measure measure =
                    new Measure(scores[episode.peak()], distances[episode.peak()], Math.pow(median, 3), threshold);
            if (top != null && measure.observed() >= threshold) {
                findings.add(top.pattern()
                        .finding(
                                Kind.MIX,
                                windows.start(episode.first()),
                                windows.start(episode.last() + 1),
                                measure,
                                top.bucket(),
                                "The shares of the patterns were at a distance of "
                                        + AnomalyTextFormat.number(measure.observed())
                                        + " from their usual ones, most of all for this pattern; the threshold is "
                                        + AnomalyTextFormat.number(threshold)
                                        + ", which is far outside the variation of the other windows around "
                                        + AnomalyTextFormat.number(measure.expected()) + "."));
            }
        }
        return findings;
    }
}
