package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.SignalSeries.Bucket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Finds rises: intervals in which the event rate is much higher than before. Uses a scan statistic: the Poisson
 * log-likelihood ratio (the evidence) of an interval against all earlier time, maximized over intervals. Rates are
 * measured per unit of exposure, which is elapsed time or traffic volume. Later time is not part of the baseline, so a
 * lasting change stays one interval. Confined to one thread.
 */
final class RateRiseScan {
    /** A rise must have at least this multiple of the baseline rate. */
    static final double RISE_FACTOR_MIN = 3;

    /** The minimum duration of a sustained rise. Shorter intervals are scored as if they lasted this long. */
    static final long SUSTAINED_MILLIS = 15_000;

    static final long BASELINE_MILLIS_MIN = 30_000;

    private static final int INTERVALS_MAX = 50;

    /** A pause of this length separates two outages. */
    private static final long RECOVERY_MILLIS_MIN = 300_000;

    /**
     * The margin below the evidence threshold within which an interval joins a rise. Weaker intervals stay in the
     * baseline.
     */
    private static final double JOIN_EVIDENCE_MARGIN = 3.5;

    /** The minimum baseline count for using a traffic series as exposure if the events are a subset of it. */
    private static final int REQUESTS_MIN = 8;

    /** The minimum baseline count for using any other traffic series as exposure. */
    private static final int TRAFFIC_MIN = 30;

    /**
     * @param expected the count at the earlier rate
     * @param evidence the log-likelihood ratio, in which a burst counts once
     */
    record Rise(SignalTimeline events, double expected, double evidence) {
        long from() {
            return events.first();
        }

        long to() {
            return events.last() + 1;
        }

        long millis() {
            return to() - from();
        }
    }

    /** An inclusive range of time bucket indexes, with its log-likelihood ratio. */
    private record Interval(int first, int last, double evidence) {}

    private final SignalTimeline events;
    private final long startMillis;
    private final boolean isShare;
    private final int bucketCount;
    /**
     * The cumulative exposure at the start and end of each bucket. Dimension 0 is time; the others are the traffic
     * series.
     */
    private final double[][] exposureAtStart;

    private final double[][] exposureAtEnd;

    // The cumulative exposure before each bucket, excluding detected intervals.
    private final double[][] baselineExposure;

    /** Prefix sums of the event counts, excluding detected intervals. */
    private final double[] baselineCountPrefixSums;

    /** Prefix sums of the excluded buckets. Equal values at both ends mean that a range has no excluded bucket. */
    private final int[] excludedBucketPrefixSums;

    /**
     * @param traffic the events must rise relative to each of these series
     * @param isShare whether the events are a subset of the traffic; if not, they must also rise per unit of time
     */
    RateRiseScan(SignalTimeline events, long startMillis, List<SignalTimeline> traffic, boolean isShare) {
        this.events = events;
        this.startMillis = startMillis;
        this.isShare = isShare;
        bucketCount = events.buckets.size();
        exposureAtStart = new double[traffic.size() + 1][bucketCount];
        exposureAtEnd = new double[traffic.size() + 1][bucketCount];
        baselineCountPrefixSums = new double[bucketCount + 1];
        excludedBucketPrefixSums = new int[bucketCount + 1];
        for (int i = 0; i < bucketCount; i++) {
            Bucket bucket = events.buckets.get(i);
            exposureAtStart[0][i] = (double) (bucket.first() - startMillis);
            exposureAtEnd[0][i] = (double) (bucket.last() + 1 - startMillis);
            for (int dimension = 1; dimension < exposureAtStart.length; dimension++) {
                exposureAtStart[dimension][i] = traffic.get(dimension - 1).countBetween(startMillis, bucket.first());
                exposureAtEnd[dimension][i] = traffic.get(dimension - 1).countBetween(startMillis, bucket.last() + 1);
            }
        }
        baselineExposure = new double[exposureAtStart.length][];
        resetBaseline();
    }

    private void resetBaseline() {
        Arrays.setAll(baselineExposure, dimension -> exposureAtStart[dimension].clone());
        for (int i = 0; i < bucketCount; i++) {
            baselineCountPrefixSums[i + 1] =
                    baselineCountPrefixSums[i] + (double) events.buckets.get(i).count();
        }
    }

    /** Returns the rises in chronological order, excluding recurring ones without impact. Call only once. */
    List<Rise> findRises(double evidenceMin, Predicate<Rise> hasImpact) {
        List<Interval> intervals = new ArrayList<>();
        for (Interval best = findBestInterval();
                best.evidence >= evidenceMin - JOIN_EVIDENCE_MARGIN && intervals.size() < INTERVALS_MAX;
                best = findBestInterval()) {
            intervals.add(best);
            excludeFromBaseline(best);
        }
        intervals.sort(Comparator.comparingInt(Interval::first));
        List<Interval> joined = new ArrayList<>();
        for (Interval interval : intervals) {
            // Join two intervals if the gap is no longer than the shorter one, or than SUSTAINED_MILLIS.
            boolean joinsPreviousInterval = !joined.isEmpty()
                    && exposureAtStart[0][interval.first] - exposureAtEnd[0][joined.getLast().last]
                            <= Math.max(SUSTAINED_MILLIS, Math.min(millis(interval), millis(joined.getLast())));
            joined.add(joinsPreviousInterval ? new Interval(joined.removeLast().first, interval.last, 0) : interval);
        }
        SignalTimeline baselineEvents = new SignalTimeline(IntStream.range(0, bucketCount)
                .filter(i -> excludedBucketPrefixSums[i] == excludedBucketPrefixSums[i + 1])
                .mapToObj(events.buckets::get));
        // Return weak intervals outside any rise to the baseline. Otherwise a rare, steady error would have no
        // baseline.
        resetBaseline();
        List<Rise> rises = new ArrayList<>();
        for (Interval interval : joined.stream()
                .flatMap(each -> splitIntoOutages(each, hasImpact).stream())
                .toList()) {
            rises.add(toRise(interval));
            if (evidence(interval.first, interval.last) >= evidenceMin) {
                excludeFromBaseline(interval);
            }
        }
        return rises.stream()
                .filter(rise -> hasImpact.test(rise)
                        || (!recursSinceLogStart(rise, rises)
                                && isDenserThanEarlierEvents(rise)
                                && exceedsEarlierPeaks(rise, baselineEvents)))
                .toList();
    }

    /** Splits an interval at its long pauses if each part has impact, because the scan takes a series of outages for one. */
    private List<Interval> splitIntoOutages(Interval interval, Predicate<Rise> hasImpact) {
        List<Interval> parts = new ArrayList<>();
        for (int first = interval.first, last = first; last <= interval.last; last++) {
            if (last == interval.last || exposureAtStart[0][last + 1] - exposureAtEnd[0][last] >= RECOVERY_MILLIS_MIN) {
                parts.add(new Interval(first, last, 0));
                first = last + 1;
            }
        }
        return parts.stream().allMatch(part -> millis(part) >= SUSTAINED_MILLIS && hasImpact.test(toRise(part)))
                ? parts
                : List.of(interval);
    }

    private double millis(Interval interval) {
        return exposureAtEnd[0][interval.last] - exposureAtStart[0][interval.first];
    }

    /** Tries lengths that are powers of two, and then moves each end of the best interval. */
    private Interval findBestInterval() {
        Interval best = new Interval(/* first= */ 0, /* last= */ 0, /* evidence= */ 0);
        for (int length = 1; length < 2 * bucketCount; length *= 2) {
            for (int first = 0; first < bucketCount; first += Math.max(1, length / 4)) {
                best = betterOf(best, first, Math.min(bucketCount, first + length) - 1);
            }
        }
        for (int round = 0; round < 2 && best.evidence > 0; round++) {
            for (int first = 0; first <= best.last; first++) {
                best = betterOf(best, first, best.last);
            }
            for (int last = best.first; last < bucketCount; last++) {
                best = betterOf(best, best.first, last);
            }
        }
        return best;
    }

    /**
     * Returns the candidate range if it has more evidence, overlaps no detected interval and follows enough baseline
     * time; otherwise {@code best}.
     */
    private Interval betterOf(Interval best, int first, int last) {
        if (excludedBucketPrefixSums[first] != excludedBucketPrefixSums[last + 1]
                || exposureAtStart[0][first] < BASELINE_MILLIS_MIN) {
            return best;
        }
        double evidence = evidence(first, last);
        return evidence > best.evidence ? new Interval(first, last, evidence) : best;
    }

    private double evidence(int first, int last) {
        double count = baselineCountPrefixSums[last + 1] - baselineCountPrefixSums[first];
        return logLikelihoodRatio(baselineCountPrefixSums[first], count, exposureRatio(first, last, count));
    }

    /**
     * Returns the interval's exposure divided by the baseline's, or 0 if there is no baseline. Takes the largest ratio
     * of all dimensions, which predicts the most events.
     */
    private double exposureRatio(int first, int last, double count) {
        double ratio = isShare
                ? 0
                : Math.max(SUSTAINED_MILLIS, exposureAtEnd[0][last] - exposureAtStart[0][first])
                        / baselineExposure[0][first];
        for (int dimension = 1; dimension < exposureAtStart.length; dimension++) {
            if (baselineExposure[dimension][first] >= (isShare ? REQUESTS_MIN : TRAFFIC_MIN)) {
                ratio = Math.max(
                        ratio,
                        Math.max(
                                        isShare ? count : 0,
                                        exposureAtEnd[dimension][last] - exposureAtStart[dimension][first])
                                / baselineExposure[dimension][first]);
            }
        }
        return ratio;
    }

    /**
     * Compares separate Poisson rates for baseline and interval with one pooled rate. {@code surprise} is the
     * log-likelihood ratio of one count against its mean. Returns 0 for a rise below FACTOR_MIN.
     */
    static double logLikelihoodRatio(double baselineCount, double count, double exposureRatio) {
        if (exposureRatio <= 0 || count < RISE_FACTOR_MIN * baselineCount * exposureRatio) {
            return 0;
        }
        double pooled = (baselineCount + count) / (1 + exposureRatio);
        return RobustStatistics.surprise(baselineCount, pooled)
                + RobustStatistics.surprise(count, pooled * exposureRatio);
    }

    private void excludeFromBaseline(Interval interval) {
        double[] counts = baselineCountPrefixSums.clone();
        for (int i = interval.first + 1; i <= bucketCount; i++) {
            int end = Math.min(i, interval.last + 1);
            excludedBucketPrefixSums[i] += end - interval.first;
            baselineCountPrefixSums[i] -= counts[end] - counts[interval.first];
            for (int dimension = 0; dimension < exposureAtStart.length && i < bucketCount; dimension++) {
                baselineExposure[dimension][i] -=
                        exposureAtEnd[dimension][end - 1] - exposureAtStart[dimension][interval.first];
            }
        }
    }

    private Rise toRise(Interval interval) {
        SignalTimeline inside = new SignalTimeline(events.buckets.subList(interval.first, interval.last + 1).stream());
        double count = (double) inside.count();
        double exposureRatio = exposureRatio(interval.first, interval.last, count);
        // Discount the evidence of clustered events. For independent (Poisson) arrivals, bursts() is about half the
        // count, which gives a factor of 1.
        double independenceFactor = Math.min(1, (2 * inside.bursts() - 1) / count);
        return new Rise(
                inside,
                baselineCountPrefixSums[interval.first] * exposureRatio,
                independenceFactor * evidence(interval.first, interval.last));
    }

    /** Whether similar rises recur from the start of the log: three periodically, or five at any interval. */
    private boolean recursSinceLogStart(Rise rise, List<Rise> rises) {
        SignalTimeline peers = new SignalTimeline(rises.stream()
                .filter(other -> RISE_FACTOR_MIN * (double) other.events.count() >= (double) rise.events.count())
                .map(other -> other.events.buckets.getFirst()));
        return (peers.buckets.size() >= 5 || peers.isPeriodic(2))
                && (double) (peers.first() - startMillis) <= 2 * peers.typicalPauseMillis();
    }

    /**
     * Whether the rise has at most a third of the gap length, or at least twice the rate, of all earlier events,
     * including excluded ones. This keeps a recurring job's later runs from being reported.
     */
    private boolean isDenserThanEarlierEvents(Rise rise) {
        SignalTimeline before = events.slice(startMillis, rise.from());
        if (before.count() == 0) {
            return true;
        }
        double earlierPauseMillis = Math.max(
                before.typicalPauseMillis(),
                (double) Math.max(before.first() - startMillis, rise.from() - before.last()) / 2);
        return earlierPauseMillis >= RISE_FACTOR_MIN * rise.events.typicalPauseMillis()
                || (double) rise.events.count() / (double) rise.millis()
                        >= 2.0 * (double) before.count() / (double) (rise.from() - startMillis);
    }

    /** Whether the rise has at least 1.5 times the events of every earlier baseline period of the same length. */
    private static boolean exceedsEarlierPeaks(Rise rise, SignalTimeline baselineEvents) {
        return baselineEvents.buckets.stream()
                .filter(bucket -> bucket.first() < rise.from())
                .allMatch(bucket -> 1.5
                                * baselineEvents.countBetween(
                                        bucket.first(), Math.min(rise.from(), bucket.first() + rise.millis()))
                        <= (double) rise.events.count());
    }
}
