package io.synap.analysis.correlation;

import io.synap.analysis.anomaly.Robust;
import io.synap.analysis.anomaly.Words;
import io.synap.analysis.correlation.Correlation.Party;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Tests whether one party is followed by another. Immutable.
 *
 * @param startMillis the time of the first record of all
 * @param logOdds the evidence that a pair needs
 */
record Pairs(long startMillis, long endMillis, int supportMin, double logOdds) {
    private static final double LIFT_MIN = 2;
    /** The share of the cases with one order that makes it the likely one. */
    private static final double LEADS = 0.75;

    @Nullable
    Correlation test(Party first, Track one, Party second, Track other) {
        if (one.onsets.length < supportMin || other.times.length < supportMin || !isPromising(one, other)) {
            return null;
        }
        long[] followed = followed(one.onsets, other);
        double around = expected(one.onsets, other);
        // A burst of the second after several episodes of the first is one case.
        long cases = Arrays.stream(followed)
                .map(each -> each + other.delay(each))
                .distinct()
                .count();
        if (cases < supportMin
                || evidence(followed.length, around, one.onsets.length) < logOdds
                || (one.isTimer() && other.isTimer())) {
            return null;
        }
        double expected = Math.max(
                around,
                Arrays.stream(one.onsets)
                        .mapToDouble(each -> other.chanceOnOtherDays(each, startMillis, endMillis))
                        .sum());
        double score = evidence(followed.length, expected, one.onsets.length) / logOdds;
        if (score < 1 || followed.length < LIFT_MIN * expected) {
            return null;
        }
        long lag = Math.round(Robust.median(Arrays.stream(followed)
                .mapToDouble(each -> (double) other.delay(each))
                .toArray()));
        long earlier = Arrays.stream(one.onsets)
                .filter(each -> other.age(each) <= Math.min(other.lagMillis, other.delay(each)))
                .count();
        long later = Arrays.stream(followed)
                .filter(each -> other.delay(each) < other.age(each))
                .count();
        // Some of the earlier ones are there by chance.
        boolean leads =
                lag > 0 && (double) later >= LEADS * ((double) later + Math.max(0, (double) earlier - expected));
        return new Correlation(
                first,
                second,
                followed.length,
                one.onsets.length,
                Robust.round((double) followed.length / one.onsets.length),
                Robust.round(expected),
                Robust.round(followed.length / expected),
                lag,
                other.lagMillis,
                leads ? "first_leads" : "unclear",
                Robust.round(score),
                followed[followed.length - 1],
                followed.length + " of " + one.onsets.length
                        + " episodes of the first were followed by the second within "
                        + Words.duration((double) other.lagMillis) + ", typically after " + Words.duration((double) lag)
                        + "; the rate of the second around those times would give " + Words.number(expected) + ".");
    }

    private boolean isPromising(Track one, Track other) {
        if (one.sample.length < one.onsets.length && other.onsets.length < one.onsets.length / 10) {
            // A sample of the first would miss a second that is much rarer.
            return Arrays.stream(other.sample)
                            .filter(each -> one.age(each) <= one.lagMillis)
                            .count()
                    >= Math.min(supportMin, 3);
        }
        int hits = followed(one.sample, other).length;
        return hits >= Math.min(supportMin, 3) && hits >= 1.5 * expected(one.sample, other);
    }

    private static long[] followed(long[] onsets, Track other) {
        return Arrays.stream(onsets)
                .filter(each -> other.delay(each) <= other.lagMillis)
                .toArray();
    }

    private double expected(long[] onsets, Track other) {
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
                : Robust.surprise(hits, expected) + Robust.surprise(trials - hits, trials - expected);
    }
}
