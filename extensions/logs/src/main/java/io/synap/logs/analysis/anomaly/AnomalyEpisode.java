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
    static final double CONTINUES = 0.5;

    /** From so many on, episodes are recurring, such as a job that runs each hour. */
    private static final int HABIT = 5;
    /** An episode must exceed recurring ones at least by this factor. */
    private static final double FACTOR_MIN = 2;

    /** @param scores at least 1 for a window that is unusual */
    static List<AnomalyEpisode> of(double[] scores) {
        List<AnomalyEpisode> all = new ArrayList<>();
        int reach = -1;
        for (int window = 0; window < scores.length; window++) {
            if (scores[window] >= 1) {
                AnomalyEpisode before = !all.isEmpty() && window <= reach
                        ? all.removeLast()
                        : new AnomalyEpisode(window, window, window);
                all.add(new AnomalyEpisode(
                        before.first, window, scores[window] > scores[before.peak] ? window : before.peak));
            }
            if (scores[window] >= (window <= reach ? CONTINUES : 1)) {
                reach = window + 2;
            }
        }
        return all;
    }

    /** The size that an episode must have to stand out from the others; 0 if they do not recur. */
    static double recurrenceThreshold(List<AnomalyEpisode> all, IntToDoubleFunction size, double deviations) {
        return recurrenceThreshold(
                all.stream().mapToDouble(each -> size.applyAsDouble(each.peak)).toArray(), deviations);
    }

    static double recurrenceThreshold(double[] peaks, double deviations) {
        if (peaks.length < HABIT) {
            return 0;
        }
        double[] sizes = Arrays.stream(peaks).map(Math::log).toArray();
        double median = RobustStatistics.median(sizes);
        return Math.exp(median + Math.max(Math.log(FACTOR_MIN), deviations * RobustStatistics.spread(sizes, median)));
    }
}
