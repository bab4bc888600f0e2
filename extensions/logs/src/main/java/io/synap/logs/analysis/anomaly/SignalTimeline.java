package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.SignalSeries.Bucket;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Time-ordered buckets with prefix sums for range counts. Records are assumed to be uniformly distributed within a
 * bucket. Confined to the thread of its series.
 */
final class SignalTimeline {
    /** The maximum relative deviation of a periodic message's intervals. */
    static final double JITTER = 0.15;

    final List<Bucket> buckets;
    private final long[] startTimes;
    private final long[] prefixSums;

    SignalTimeline(Stream<Bucket> unordered) {
        buckets = unordered.sorted(Comparator.comparingLong(Bucket::first)).toList();
        startTimes = buckets.stream().mapToLong(Bucket::first).toArray();
        prefixSums = new long[startTimes.length + 1];
        for (int i = 0; i < startTimes.length; i++) {
            prefixSums[i + 1] = prefixSums[i] + buckets.get(i).count();
        }
    }

    long count() {
        return prefixSums[startTimes.length];
    }

    long first() {
        return startTimes[0];
    }

    long last() {
        return buckets.getLast().last();
    }

    /** Returns the number of buckets that start before this time. */
    private int index(long millis) {
        int searchResult = Arrays.binarySearch(startTimes, millis);
        return searchResult < 0 ? -searchResult - 1 : searchResult;
    }

    double countBefore(long millis) {
        int index = index(millis) - 1;
        if (index < 0) {
            return 0;
        }
        Bucket bucket = buckets.get(index);
        return (double) prefixSums[index]
                + (double) bucket.count()
                        * Math.min(
                                1, (double) (millis - bucket.first()) / (double) (bucket.last() + 1 - bucket.first()));
    }

    double countBetween(long fromMillis, long toMillis) {
        return countBefore(toMillis) - countBefore(fromMillis);
    }

    /** Returns the buckets that start in this range. */
    SignalTimeline slice(long fromMillis, long toMillis) {
        return new SignalTimeline(buckets.subList(index(fromMillis), index(Math.max(fromMillis, toMillis))).stream());
    }

    /** Returns the bucket that contains the record with this zero-based rank. */
    Bucket bucketAtRank(long rank) {
        int searchResult = Arrays.binarySearch(prefixSums, rank);
        return buckets.get(Math.clamp(searchResult < 0 ? -searchResult - 2 : searchResult, 0, buckets.size() - 1));
    }

    /** Returns the gaps between buckets in ascending order. */
    long[] pauses() {
        return IntStream.range(1, startTimes.length)
                .mapToLong(i -> Math.max(0, startTimes[i] - buckets.get(i - 1).last()))
                .sorted()
                .toArray();
    }

    /**
     * Returns the length-weighted mean gap. Unlike the plain mean, it does not shrink when records arrive in bursts.
     */
    double typicalPauseMillis() {
        double squares = Arrays.stream(pauses())
                .mapToDouble(pause -> (double) pause * (double) pause)
                .sum();
        for (Bucket bucket : buckets) {
            squares +=
                    Math.pow((double) (bucket.last() - bucket.first()), 2) / (double) Math.max(1, bucket.count() - 1);
        }
        return Math.max(1, squares / (double) Math.max(1, last() - first()));
    }

    /** The effective sample size: a burst counts once. */
    double bursts() {
        return 1 + (double) (last() - first()) / typicalPauseMillis();
    }

    /** Whether at least {@code pausesMin} nearly equal gaps cover most of the timeline. */
    boolean isPeriodic(int pausesMin) {
        double period = typicalPauseMillis();
        long[] regular = Arrays.stream(pauses())
                .filter(pause -> Math.abs((double) pause - period) <= JITTER * period)
                .toArray();
        return regular.length >= pausesMin
                && (double) Arrays.stream(regular).sum() >= 0.7 * (double) (last() - first());
    }
}
