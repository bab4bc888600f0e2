package io.synap.logs.analysis.anomaly;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntToDoubleFunction;

/**
 * A run of anomalous windows, ended by two consecutive normal windows. Immutable.
 *
 * @param peak the index of the highest-scoring window
 */
record AnomalyEpisode(int first, int last, int peak) {
    /** A window with this score continues an episode, so that a change near the threshold does not split into many. */
    static final double CONTINUATION_SCORE = 0.5;

    /** This many episodes count as recurring, as with an hourly job. */
    private static final int RECURRING_EPISODES_MIN = 5;
    /** An episode must exceed recurring ones at least by this factor. */
    private static final double FACTOR_MIN = 2;

    /** @param scores the score per window; 1 or more is anomalous */
    static List<AnomalyEpisode> of(double[] scores) {
        List<AnomalyEpisode> episodes = new ArrayList<>();
        int lastJoinableWindow = -1;
        for (int window = 0; window < scores.length; window++) {
            if (scores[window] >= 1) {
                AnomalyEpisode current = !episodes.isEmpty() && window <= lastJoinableWindow
                        ? episodes.removeLast()
                        : new AnomalyEpisode(window, window, window);
                episodes.add(new AnomalyEpisode(
                        current.first, window, scores[window] > scores[current.peak] ? window : current.peak));
            }
            if (scores[window] >= (window <= lastJoinableWindow ? CONTINUATION_SCORE : 1)) {
                lastJoinableWindow = window + 2;
            }
        }
        return episodes;
    }

    /**
     * Returns the peak size that an episode needs to stand out from recurring ones, or 0 if there are too few episodes.
     * On a log scale, it is the median peak plus {@code deviations} robust standard deviations, and at least
     * {@link #FACTOR_MIN} times the median.
     */
    static double recurrenceThreshold(List<AnomalyEpisode> episodes, IntToDoubleFunction size, double deviations) {
        return recurrenceThreshold(
                episodes.stream()
                        .mapToDouble(episode -> size.applyAsDouble(episode.peak))
                        .toArray(),
                deviations);
    }

    static double recurrenceThreshold(double[] peaks, double deviations) {
        if (peaks.length < RECURRING_EPISODES_MIN) {
            return 0;
        }
        double[] logSizes = Arrays.stream(peaks).map(Math::log).toArray();
        double median = RobustStatistics.median(logSizes);
        return Math.exp(
                median + Math.max(Math.log(FACTOR_MIN), deviations * RobustStatistics.spread(logSizes, median)));
    }
}
