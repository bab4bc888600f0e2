package io.synap.logs.analysis.correlation;

import io.synap.logs.analysis.anomaly.RobustStatistics;
import java.util.Arrays;
import java.util.stream.IntStream;

/** A subject's times, prepared for one lag. Immutable. */
final class OccurrenceTimeline {
    private static final long DAY_MILLIS = 86_400_000;
    private static final int DAYS_REACH = 3;
    /** Chance is judged from so many lags before and after a time, and from no more than half an hour if the lag allows. */
    private static final int REACH = 50;

    private static final long REACH_MILLIS_MAX = 1_800_000;
    private static final int REACH_MIN = 6;

    final long[] times;
    final long lagMillis;
    /** The starts of its episodes. */
    final long[] onsets;
    /** It has all times from this one on. */
    final long sinceMillis;

    /** For each time: for how long before it the next record was at most a lag away. */
    private final long[] covered;

    OccurrenceTimeline(TimestampBuffer moments, long lagMillis) {
        times = moments.sorted();
        sinceMillis = moments.sinceMillis();
        this.lagMillis = lagMillis;
        onsets = TimestampBuffer.onsets(times, lagMillis);

        covered = new long[times.length];
        for (int i = 0; i < times.length; i++) {
            covered[i] = i == 0 ? lagMillis : covered[i - 1] + Math.min(lagMillis, times[i] - times[i - 1]);
        }
    }

    /** At most so many of its onsets from a time on. */
    long[] onsets(long fromMillis, int max) {
        return TimestampBuffer.sample(onsets, TimestampBuffer.indexFrom(onsets, fromMillis), max);
    }

    /** The delay until the next record; more than the lag if there is none. */
    long delay(long millis) {
        int next = TimestampBuffer.indexFrom(times, millis);
        return next == times.length ? Long.MAX_VALUE : times[next] - millis;
    }

    /** The age of the last record at this time. */
    long age(long millis) {
        int next = TimestampBuffer.indexFrom(times, millis + 1);
        return next == 0 ? Long.MAX_VALUE : millis - times[next - 1];
    }

    /**
     * The chance that a record follows within the lag, from the rate around this time. So a shared periodicity counts
     * as chance.
     */
    double chanceAround(long millis, long startMillis, long endMillis) {
        long reach = Math.max(REACH_MIN * lagMillis, Math.min(REACH * lagMillis, REACH_MILLIS_MAX));
        long from = Math.max(millis - reach, Math.max(startMillis, sinceMillis) - lagMillis);
        long to = Math.min(millis + reach, endMillis);
        return (double) (coveredBefore(to) - coveredBefore(from)) / (double) (to - from);
    }

    /** The same from the few lags on each side, without the time itself. So a shared burst counts as chance. */
    double chanceBeside(long millis) {
        long before = coveredBefore(millis - 2 * lagMillis) - coveredBefore(millis - REACH_MIN * lagMillis);
        long after = coveredBefore(millis + REACH_MIN * lagMillis) - coveredBefore(millis + 2 * lagMillis);
        return (double) (before + after) / (double) (2 * (REACH_MIN - 2) * lagMillis);
    }

    private long coveredBefore(long millis) {
        int next = TimestampBuffer.indexFrom(times, millis);
        if (next == times.length) {
            return covered[next - 1];
        }
        return Math.max(next == 0 ? 0 : covered[next - 1], covered[next] - (times[next] - millis));
    }

    /** The same from the same time on other days, which knows what runs by the clock. */
    double chanceOnOtherDays(long millis, long startMillis, long endMillis) {

        return IntStream.rangeClosed(-DAYS_REACH, DAYS_REACH)
                .mapToLong(days -> millis + days * DAY_MILLIS)
                .filter(other -> other != millis
                        && other >= Math.max(startMillis, sinceMillis) - lagMillis
                        && other <= endMillis)
                .mapToDouble(other -> delay(other) <= lagMillis ? 1 : 0)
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
                        .filter(each -> Math.abs(each - median) <= 0.1 * median)
                        .count()
                >= 0.8 * pauses.length;
    }
}
