package io.synap.logs.analysis.correlation;

import io.synap.logs.analysis.anomaly.AnomalyTextFormat;
import io.synap.logs.analysis.anomaly.RobustStatistics;
import io.synap.logs.analysis.correlation.CorrelationFinding.Subject;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Tests whether one subject precedes another. Immutable.
 *
 * @param startMillis the time of the first record of all
 * @param logOdds the evidence that a pair needs
 */
record PairCorrelationTester(long startMillis, long endMillis, int supportMin, double logOdds) {
    private static final int SAMPLE_MAX = 200;
    private static final double LIFT_MIN = 2;
    /** The share of the cases with one order that makes it the likely one. */
    private static final double LEADS = 0.75;

    @Nullable
    CorrelationFinding test(
            Subject first, OccurrenceTimeline one, Subject second, OccurrenceTimeline other, long resolutionMillis) {
        if (one.onsets.length < supportMin || other.times.length < supportMin || !isPromising(one, other)) {
            return null;
        }
        long[] onsets = one.onsets(other.sinceMillis, Integer.MAX_VALUE);
        long[] followed = followed(onsets, other);
        // A range of whole timestamps includes both its ends, so chance has one more unit.
        double widened = (double) (other.lagMillis / resolutionMillis * resolutionMillis + resolutionMillis)
                / (double) other.lagMillis;
        double around = widened * expected(onsets, other);
        // A burst of the second after several episodes of the first is one case.
        long cases = Arrays.stream(followed)
                .map(each -> each + other.delay(each))
                .distinct()
                .count();
        if (cases < supportMin
                || evidence(followed.length, around, onsets.length) < logOdds
                || (one.isTimer() && other.isTimer())) {
            return null;
        }
        around = Math.max(
                around, Arrays.stream(onsets).mapToDouble(other::chanceBeside).sum());
        double expected = Math.max(
                around,
                Arrays.stream(onsets)
                        .mapToDouble(each -> other.chanceOnOtherDays(each, startMillis, endMillis))
                        .sum());
        double score = evidence(followed.length, expected, onsets.length) / logOdds;
        if (score < 1 || followed.length < LIFT_MIN * expected) {
            return null;
        }
        long lag = Math.round(RobustStatistics.median(Arrays.stream(followed)
                .mapToDouble(each -> (double) other.delay(each))
                .toArray()));
        boolean leads = lag >= resolutionMillis && comesFirst(onsets, followed, other, expected);
        lag = lag < resolutionMillis ? 0 : Math.round((double) lag / (double) resolutionMillis) * resolutionMillis;
        return new CorrelationFinding(
                first,
                second,
                followed.length,
                onsets.length,
                RobustStatistics.round((double) followed.length / onsets.length),
                RobustStatistics.round(expected),
                RobustStatistics.round(followed.length / expected),
                lag,
                other.lagMillis,
                leads ? "first_leads" : "unclear",
                RobustStatistics.round(score),
                followed[followed.length - 1],
                followed.length + " of " + onsets.length
                        + " episodes of the first were followed by the second within "
                        + AnomalyTextFormat.duration((double) other.lagMillis) + ", typically after "
                        + (lag == 0 ? "less than " : "")
                        + AnomalyTextFormat.duration((double) Math.max(lag, resolutionMillis))
                        + "; the rate of the second around those times would give " + AnomalyTextFormat.number(expected)
                        + ".");
    }

    private static boolean comesFirst(long[] onsets, long[] followed, OccurrenceTimeline other, double expected) {
        long earlier = Arrays.stream(onsets)
                .filter(each -> other.age(each) <= Math.min(other.lagMillis, other.delay(each)))
                .count();
        long later = Arrays.stream(followed)
                .filter(each -> other.delay(each) < other.age(each))
                .count();
        // Some of the earlier ones are there by chance.
        return (double) later >= LEADS * ((double) later + Math.max(0, (double) earlier - expected));
    }

    /** A sample rules out most pairs. */
    private boolean isPromising(OccurrenceTimeline one, OccurrenceTimeline other) {
        if (one.onsets.length > SAMPLE_MAX && other.onsets.length < one.onsets.length / 10) {
            // A sample of the first would miss a second that is much rarer.
            return Arrays.stream(other.onsets(one.sinceMillis, SAMPLE_MAX))
                            .filter(each -> one.age(each) <= one.lagMillis)
                            .count()
                    >= Math.min(supportMin, 3);
        }
        long[] sample = one.onsets(other.sinceMillis, SAMPLE_MAX);
        int hits = followed(sample, other).length;
        if (hits < Math.min(supportMin, 3)) {
            return false;
        }
        long[] fewer = TimestampBuffer.sample(sample, 0, SAMPLE_MAX / 8);
        return hits >= 1.5 * expected(fewer, other) * sample.length / fewer.length;
    }

    private static long[] followed(long[] onsets, OccurrenceTimeline other) {
        return Arrays.stream(onsets)
                .filter(each -> other.delay(each) <= other.lagMillis)
                .toArray();
    }

    private double expected(long[] onsets, OccurrenceTimeline other) {
        double sum = 0;
        for (long each : onsets) {
            sum += other.chanceAround(each, startMillis, endMillis);
        }
        return Math.max(sum, 1e-3);
    }

    /** The chance of so many hits is at most e to the minus this (the bound of Chernoff). */
    private static double evidence(int hits, double expected, int trials) {
        return hits <= expected
                ? 0
                : RobustStatistics.surprise(hits, expected)
                        + RobustStatistics.surprise(trials - hits, trials - expected);
    }
}
