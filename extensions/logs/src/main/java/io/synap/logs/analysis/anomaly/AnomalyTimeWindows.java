package io.synap.logs.analysis.anomaly;

import java.time.Instant;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The time windows in which counts are compared. Immutable.
 *
 * @param endMillis the end of what is known, in the last window or later
 */
record AnomalyTimeWindows(long startMillis, long widthMillis, int count, long endMillis, ZoneId zone) {
    static final long DAY_MILLIS = 86_400_000;
    /** Each divides the next. */
    static final List<Long> WIDTHS_MILLIS = LongStream.of(
                    1, 5, 10, 30, 60, 300, 600, 1800, 3600, 10_800, 21_600, 86_400)
            .mapToObj(seconds -> seconds * 1000)
            .toList();

    private static final int COUNT_MAX = 4100;
    private static final int COUNT_WANTED = 400;
    /** So many of the records at each end can have a wrong time. */
    private static final double STRAY = 0.01;

    /**
     * Covers the records, without those few that are far from all others. There must be one.
     *
     * @param completeFromMillis earlier counts lack the records of a source
     */
    static AnomalyTimeWindows of(
            TimeBucketCounts counts,
            AnomalyDetector.Options options,
            long resolutionMillis,
            long completeFromMillis,
            Set<String> limits) {
        List<LogCountBucket> cells = counts.total.values().stream()
                .sorted(Comparator.comparingLong(each -> each.firstMillis))
                .toList();
        long stray = (long)
                (STRAY * (double) cells.stream().mapToLong(each -> each.count).sum());
        long low = skip(cells, stray).firstMillis;
        long high = skip(cells.reversed(), stray).lastMillis;
        long reach = Math.max(high - low, 3_600_000);
        List<LogCountBucket> near = cells.stream()
                .filter(each -> each.lastMillis >= low - reach && each.firstMillis <= high + reach)
                .toList();
        if (near.size() < cells.size()) {
            limits.add(
                    "A few records are far from all others in time, and were not examined for frequency and silence.");
        }
        long first = near.getFirst().firstMillis;
        long end = near.getLast().lastMillis + 1;
        // If the records were received in the order of their times, only a few are earlier.
        if (completeFromMillis > first + (end - first) / 20) {
            limits.add("A source was read only in part, so earlier times were not examined for frequency and silence.");
            first = Math.min(completeFromMillis, end - 1);
        }
        long known = options.toMillis() == Long.MAX_VALUE ? end : Math.max(end, options.toMillis());
        // A long silence at the end must not make the windows too wide for the records.
        end = Math.min(known, end + reach);
        long judged = end - Math.clamp(options.fromMillis(), first, end);
        long wanted = options.windowMillis() > 0
                ? options.windowMillis()
                : Math.max(Math.min(judged / COUNT_WANTED, 3_600_000), (end - first) / (COUNT_MAX - 2));
        long least = Math.max(Math.max(wanted, resolutionMillis), counts.stepMillis);
        long width =
                WIDTHS_MILLIS.stream().filter(each -> each >= least).findFirst().orElse(DAY_MILLIS);
        long last = Math.floorDiv(end - 1, width);
        long count = last - Math.floorDiv(first, width) + 1;
        if (count > COUNT_MAX) {
            limits.add("Only the last " + COUNT_MAX + " windows were examined for frequency and silence.");
            count = COUNT_MAX;
        }
        return new AnomalyTimeWindows((last - count + 1) * width, width, (int) count, known, options.zone());
    }

    private static LogCountBucket skip(List<LogCountBucket> cells, long records) {
        int next = 0;
        for (long passed = cells.getFirst().count; passed <= records; passed += cells.get(next).count) {
            next++;
        }
        return cells.get(next);
    }

    /** About ten times as wide, or a day. */
    AnomalyTimeWindows wider() {
        long width = WIDTHS_MILLIS.stream()
                .filter(each -> each >= 8 * widthMillis)
                .findFirst()
                .orElse(DAY_MILLIS);
        long first = Math.floorDiv(startMillis, width);
        return new AnomalyTimeWindows(
                first * width, width, (int) (Math.floorDiv(start(count) - 1, width) - first + 1), endMillis, zone);
    }

    long start(int window) {
        return startMillis + window * widthMillis;
    }

    /** The number of each window in local time, so that a day has the same ones also after the clocks were changed. */
    long[] local() {
        return LongStream.range(0, count)
                .map(window -> start((int) window))
                .map(start -> Math.floorDiv(
                        start
                                + 1000L
                                        * zone.getRules()
                                                .getOffset(Instant.ofEpochMilli(start))
                                                .getTotalSeconds(),
                        widthMillis))
                .toArray();
    }

    /** The records in each window. */
    LogCountBucket[] cells(@Nullable Map<Long, LogCountBucket> steps) {
        LogCountBucket[] cells = new LogCountBucket[count];
        Arrays.setAll(cells, window -> new LogCountBucket());
        for (LogCountBucket each : steps == null ? List.<LogCountBucket>of() : steps.values()) {
            long window = Math.floorDiv(each.firstMillis - startMillis, widthMillis);
            if (window >= 0 && window < count) {
                cells[(int) window].addAll(each);
            }
        }
        return cells;
    }
}
