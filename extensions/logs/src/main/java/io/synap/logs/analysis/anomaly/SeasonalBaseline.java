package io.synap.logs.analysis.anomaly;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * A series' expected record count in each window, and the tolerated deviation. The expected count is the median of the
 * window's peers: the same time in other weeks, or else on other days, or else all windows. Immutable.
 */
final class SeasonalBaseline {
    private static final int BISECTION_STEPS = 40;
    private static final int PEERS_MIN = 3;

    /** The number of periods on each side that provide peers. More distant periods are less representative. */
    private static final int PEER_PERIODS = 7;

    /** A series with a shorter lifetime also uses the empty windows around it as its baseline. */
    private static final int LIFETIME_WINDOWS_MIN = 12;

    /** Below this count, the median is too coarse an estimate. */
    private static final double SMALL_COUNT = 5;

    /** The minimum relative variation that is always tolerated. */
    private static final double OVERDISPERSION_MIN = 0.1;

    private static final double BURST_SIZE_MAX = 10;

    /** Its multiples modulo 1 are evenly distributed, which gives deterministic dithering. */
    private static final double GOLDEN_RATIO_CONJUGATE = 0.618034;

    final double[] counts;
    final double[] expected;
    /** The first and the last window that the baseline is taken from. */
    final int firstBaselineWindow;

    final int lastBaselineWindow;

    private final long[] localWindowNumbers;
    private final long windowsPerDay;
    /** The season length in windows, or 0 if there is no seasonality. */
    private final long periodWindows;
    /** A variance inflation factor for estimating the expected count from few peers. */
    private final double varianceInflation;

    /** The relative standard deviation of the counts beyond Poisson noise (overdispersion). */
    private final double overdispersion;

    /**
     * @param counts the record count of each time window
     * @param localWindowNumbers each window's index in local time, which aligns peers across daylight saving
     *     changes
     */
    SeasonalBaseline(double[] counts, long[] localWindowNumbers, long widthMillis) {
        this.counts = counts;
        this.localWindowNumbers = localWindowNumbers;
        int[] active = IntStream.range(0, counts.length)
                .filter(window -> counts[window] > 0)
                .toArray();
        windowsPerDay = AnomalyTimeWindows.DAY_MILLIS / widthMillis;
        int lifetimeWindows = active.length == 0 ? 0 : active[active.length - 1] - active[0] + 1;
        // Restrict the baseline to the series' lifetime, from its first to its last record, unless the empty windows
        // outside it are normal. They are normal for a sparse series, and for one that spans all but two days of the
        // range, such as a daytime-only message.
        boolean limitToLifetime = lifetimeWindows >= LIFETIME_WINDOWS_MIN
                && active.length >= LIFETIME_WINDOWS_MIN
                && (lifetimeWindows < windowsPerDay || lifetimeWindows < counts.length - 2 * windowsPerDay);
        firstBaselineWindow = limitToLifetime ? active[0] : 0;
        lastBaselineWindow = limitToLifetime ? active[active.length - 1] : counts.length - 1;
        int span = lastBaselineWindow - firstBaselineWindow + 1;
        // Use weekly seasonality if the span provides about PEERS_MIN other weeks, or else daily seasonality if it
        // provides that many days.
        periodWindows = span >= 7 * windowsPerDay * (PEERS_MIN + 1) - windowsPerDay
                ? 7 * windowsPerDay
                : windowsPerDay > 1 && span > windowsPerDay * PEERS_MIN ? windowsPerDay : 0;
        double[] baselineCounts = Arrays.copyOfRange(counts, firstBaselineWindow, lastBaselineWindow + 1);
        double overallMean = robustMean(baselineCounts);
        expected = new double[counts.length];
        Arrays.fill(expected, overallMean);
        if (periodWindows > 0) {
            applySeasonality(overallMean);
        }
        // The divisor is the approximate number of peers.
        varianceInflation = 1
                + 2.0 / (periodWindows == 0 ? span : Math.min(2 * PEER_PERIODS, Math.max(2, span / periodWindows - 1)));
        overdispersion = estimateOverdispersion();
    }

    private void applySeasonality(double overallMean) {
        for (int window = 0; window < counts.length; window++) {
            // Outside the series' lifetime, extrapolate from its nearest periods.
            long periodsOutsideLifetime =
                    (window - Math.clamp(window, firstBaselineWindow, lastBaselineWindow)) / periodWindows;
            double[] peers =
                    peerCounts(window, periodWindows, -periodsOutsideLifetime, firstBaselineWindow, lastBaselineWindow);
            // The few peers of a sparse series may all be zero by chance, so apply a lower bound that shrinks as the
            // number of peers grows.
            expected[window] = Math.max(robustMean(peers), Math.min(overallMean, SMALL_COUNT / peers.length));
        }
    }

    /**
     * Returns the counts at the same local time in neighbouring periods, centred {@code periodShift} periods from the
     * window.
     */
    private double[] peerCounts(int window, long season, long periodShift, int from, int to) {
        double[] peers = new double[2 * PEER_PERIODS + 1];
        int count = 0;
        for (long periodOffset = periodShift - PEER_PERIODS;
                periodOffset <= periodShift + PEER_PERIODS;
                periodOffset++) {
            long unadjusted = window + periodOffset * season;
            // Correct the index for a daylight saving change between the two windows. -1 means out of range.
            long peer = unadjusted < from || unadjusted > to
                    ? -1
                    : unadjusted
                            - (localWindowNumbers[(int) unadjusted]
                                    - localWindowNumbers[window]
                                    - periodOffset * season);
            if (periodOffset != 0 && peer >= from && peer <= to) {
                peers[count++] = counts[(int) peer];
            }
        }
        return Arrays.copyOf(peers, count);
    }

    /** Returns the median or, for small counts, a smoothed mean with outliers capped. Never returns 0. */
    private static double robustMean(double[] values) {
        double median = RobustStatistics.median(values);
        if (median >= SMALL_COUNT) {
            return median;
        }
        // A pseudo-count of 1 keeps the result positive.
        double sum = 1;
        for (double value : values) {
            // Cap each count, so that a spike cannot inflate the mean. The constant term lets small counts through when
            // the median is 0.
            sum += Math.min(value, 2 * median + 3);
        }
        return sum / (values.length + 1);
    }

    /** Estimates the relative overdispersion, ignoring windows with an expected count below 1. */
    private double estimateOverdispersion() {
        int[] busyWindows = IntStream.rangeClosed(firstBaselineWindow, lastBaselineWindow)
                .filter(window -> expected[window] >= 1)
                .toArray();
        // Dither the counts, so that the median of small integers does not jump.
        double observedSpread = RobustStatistics.spread(
                Arrays.stream(busyWindows)
                        .mapToDouble(window ->
                                logRatio(counts[window] + window * GOLDEN_RATIO_CONJUGATE % 1 - 0.5, expected[window]))
                        .toArray(),
                0);
        double poissonVariance = RobustStatistics.median(Arrays.stream(busyWindows)
                .mapToDouble(window -> 1 / (expected[window] + 0.5))
                .toArray());
        double smallSampleFactor = 1 + 2 / Math.sqrt(busyWindows.length + 1.0);
        // Subtract the variance that Poisson noise explains, and widen the result if it rests on few windows.
        return Math.sqrt(Math.max(
                        OVERDISPERSION_MIN * OVERDISPERSION_MIN,
                        observedSpread * observedSpread - poissonVariance * smallSampleFactor))
                * smallSampleFactor;
    }

    /** Returns the log ratio of a count to its mean, smoothed to stay finite for zero counts. */
    private static double logRatio(double count, double mean) {
        return Math.log(Math.max(0.25, count + 0.5) / (mean + 0.5));
    }

    /**
     * Returns a count's z-score. Computes one z-score for Poisson noise (from the deviance) and one for overdispersion,
     * and combines them as if their variances added: 1/z² = 1/z1² + 1/z2².
     */
    double zScore(double count, double mean) {
        double poissonZSquared = 2 * RobustStatistics.surprise(count, mean) / varianceInflation;
        double variationZSquared = Math.pow(logRatio(count, mean) / overdispersion, 2);
        return poissonZSquared == 0 || variationZSquared == 0
                ? 0
                : Math.signum(count - mean) / Math.sqrt(1 / poissonZSquared + 1 / variationZSquared);
    }

    /** Finds by bisection the count between {@code mean} and {@code beyond} that has the given z-score. */
    double findCountAtZScore(double mean, double targetZScore, double beyond) {
        double within = mean;
        for (int i = 0; i < BISECTION_STEPS; i++) {
            double middle = (within + beyond) / 2;
            if (Math.abs(zScore(middle, mean)) < targetZScore) {
                within = middle;
            } else {
                beyond = middle;
            }
        }
        return beyond;
    }

    /**
     * Returns the counts at the same time in the next longer season (days or weeks). They are too few for a baseline,
     * but can rule out an anomaly.
     */
    double[] longerSeasonPeerCounts(int window) {
        long season = periodWindows == 0 && windowsPerDay > 1 ? windowsPerDay : 7 * windowsPerDay;
        return periodWindows == season ? new double[0] : peerCounts(window, season, 0, 0, counts.length - 1);
    }

    /**
     * Estimates how many records arrive together, such as the lines of one request, as the variance-to-mean ratio of
     * the counts.
     */
    double estimateBurstSize() {
        return Math.min(
                BURST_SIZE_MAX,
                1
                        + RobustStatistics.median(
                                        Arrays.copyOfRange(expected, firstBaselineWindow, lastBaselineWindow + 1))
                                * overdispersion
                                * overdispersion);
    }

    String describeSeasonality() {
        return periodWindows == 0
                ? "over all windows"
                : periodWindows == windowsPerDay ? "at this time of day" : "at this time of the week";
    }
}
