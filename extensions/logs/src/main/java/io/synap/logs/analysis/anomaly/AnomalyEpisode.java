package io.synap.logs.analysis.anomaly;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntToDoubleFunction;

/**
 * A run of anomalous windows, which ends at two usual ones. Immutable.
 *
 * @param peak the most unusual one
 */
record AnomalyEpisode(int first, int last, int peak) {
    /** A window with this score continues an episode, so that a change near the threshold does not split into many. */
    static final double CONTINUATION_SCORE = 0.5;

    /** From so many on, episodes are recurring, such as a job that runs each hour. */
    private static final int RECURRING_EPISODES_MIN = 5;
    /** An episode must exceed recurring ones at least by this factor. */
    private static final double FACTOR_MIN = 2;

    /** @param scores at least 1 for a window that is unusual */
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

    /** The size that an episode must have to stand out from the others; 0 if they do not recur. */
    static double recurrenceThreshold(List<AnomalyEpisode> episodes, IntToDoubleFunction size, double deviations) {
        return recurrenceThreshold(
                episodes.stream().mapToDouble(episode -> size.applyAsDouble(episode.peak)).toArray(), deviations);
    }

    static double recurrenceThreshold(double[] peaks, double deviations) {
        if (peaks.length < RECURRING_EPISODES_MIN) {
            return 0;
        }
        double[] logSizes = Arrays.stream(peaks).map(Math::log).toArray();
        double median = RobustStatistics.median(logSizes);
        return Math.exp(median + Math.max(Math.log(FACTOR_MIN), deviations * RobustStatistics.spread(logSizes, median)));
    }
}
