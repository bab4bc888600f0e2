package io.synap.logs.analysis.correlation;

import io.synap.logs.analysis.anomaly.RobustStatistics;
import java.util.Arrays;
import java.util.stream.IntStream;

/** A subject's times, prepared for one lag. Immutable. */
final class OccurrenceTimeline {
    private static final long DAY_MILLIS = 86_400_000;
    private static final int COMPARED_DAYS = 3;
    /** Chance is judged from so many lags before and after a time, and from no more than half an hour if the lag allows. */
    private static final int WINDOW_LAGS = 50;

    private static final long WINDOW_MILLIS_MAX = 1_800_000;
    private static final int WINDOW_LAGS_MIN = 6;

    final long[] times;
    final long lagMillis;
    /** The starts of its episodes. */
    final long[] onsets;
    /** It has all times from this one on. */
    final long sinceMillis;

    /** For each time: for how long before it the next record was at most a lag away. */
    private final long[] coveredMillis;

    OccurrenceTimeline(TimestampBuffer timestamps, long lagMillis) {
        times = timestamps.sorted();
        sinceMillis = timestamps.sinceMillis();
        this.lagMillis = lagMillis;
        onsets = TimestampBuffer.onsets(times, lagMillis);

        coveredMillis = new long[times.length];
        for (int i = 0; i < times.length; i++) {
            coveredMillis[i] = i == 0 ? lagMillis : coveredMillis[i - 1] + Math.min(lagMillis, times[i] - times[i - 1]);
        }
    }

    /** At most so many of its onsets from a time on. */
    long[] sampleOnsets(long fromMillis, int max) {
        return TimestampBuffer.sample(onsets, TimestampBuffer.lowerBound(onsets, fromMillis), max);
    }

    /** The delay until the next record; more than the lag if there is none. */
    long millisUntilNext(long millis) {
        int next = TimestampBuffer.lowerBound(times, millis);
        return next == times.length ? Long.MAX_VALUE : times[next] - millis;
    }

    /** The age of the last record at this time. */
    long millisSinceLast(long millis) {
        int next = TimestampBuffer.lowerBound(times, millis + 1);
        return next == 0 ? Long.MAX_VALUE : millis - times[next - 1];
    }

    /**
     * The chance that a record follows within the lag, from the rate around this time. So a shared periodicity counts
     * as chance.
     */
    double chanceAround(long millis, long startMillis, long endMillis) {
        long windowMillis = Math.max(WINDOW_LAGS_MIN * lagMillis, Math.min(WINDOW_LAGS * lagMillis, WINDOW_MILLIS_MAX));
        long from = Math.max(millis - windowMillis, Math.max(startMillis, sinceMillis) - lagMillis);
        long to = Math.min(millis + windowMillis, endMillis);
        return (double) (coveredBefore(to) - coveredBefore(from)) / (double) (to - from);
    }

    /** The same from the few lags on each side, without the time itself. So a shared burst counts as chance. */
    double chanceBeside(long millis) {
        long before = coveredBefore(millis - 2 * lagMillis) - coveredBefore(millis - WINDOW_LAGS_MIN * lagMillis);
        long after = coveredBefore(millis + WINDOW_LAGS_MIN * lagMillis) - coveredBefore(millis + 2 * lagMillis);
        return (double) (before + after) / (double) (2 * (WINDOW_LAGS_MIN - 2) * lagMillis);
    }

    private long coveredBefore(long millis) {
        int next = TimestampBuffer.lowerBound(times, millis);
        if (next == times.length) {
            return coveredMillis[next - 1];
        }
        return Math.max(next == 0 ? 0 : coveredMillis[next - 1], coveredMillis[next] - (times[next] - millis));
    }

    /** The same from the same time on other days, which knows what runs by the clock. */
    double chanceOnOtherDays(long millis, long startMillis, long endMillis) {

        return IntStream.rangeClosed(-COMPARED_DAYS, COMPARED_DAYS)
                .mapToLong(days -> millis + days * DAY_MILLIS)
                .filter(other -> other != millis
                        && other >= Math.max(startMillis, sinceMillis) - lagMillis
                        && other <= endMillis)
                .mapToDouble(other -> millisUntilNext(other) <= lagMillis ? 1 : 0)
                .average()
                .orElse(0);
    }

    /** Whether its episodes come at a fixed interval. Two such timers keep their distance without knowing of each other. */
    boolean isTimer() {
        double[] pauses = IntStream.range(1, onsets.length)
                .mapToDouble(i -> (double) (onsets[i] - onsets[i - 1]))
                .toArray();
        double median = RobustStatistics.median(pauses);
        return Arrays.stream(pauses)
                        .filter(pause -> Math.abs(pause - median) <= 0.1 * median)
                        .count()
                >= 0.8 * pauses.length;
    }
}
