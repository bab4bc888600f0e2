package io.synap.logs.analysis.anomaly;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * A series' expected record count in each window, and the tolerated deviation. The expected count is the median of the
 * window's peers: the same time in other weeks, or else on other days, or else all windows. Immutable.
 */
final class SeasonalBaseline {
    private static final int PEERS_MIN = 3;
    /** More peers add little, and the nearest know best. */
    private static final int PEERS_REACH = 7;
    /** A series that lasts fewer windows is compared with the time before and after it too. */
    private static final int LIFE_MIN = 12;
    /** Below this, a median says too little about a count. */
    private static final double SMALL = 5;
    /** Counts may always vary by this share. */
    private static final double SPREAD_MIN = 0.1;

    private static final double CLUMP_MAX = 10;
    private static final double GOLDEN = 0.618034;

    final double[] counts;
    final double[] expected;
    /** The first and the last window that the baseline is taken from. */
    final int first;

    final int last;

    private final long[] local;
    private final long perDay;
    /** In windows; 0 if the baseline has no season. */
    private final long period;
    /** Few peers make the expected count itself uncertain. */
    private final double uncertainty;

    private final double spread;

    /** @param local see {@link AnomalyTimeWindows#local} */
    SeasonalBaseline(double[] counts, long[] local, long widthMillis) {
        this.counts = counts;
        this.local = local;
        int[] active = IntStream.range(0, counts.length)
                .filter(window -> counts[window] > 0)
                .toArray();
        perDay = AnomalyTimeWindows.DAY_MILLIS / widthMillis;
        int life = active.length == 0 ? 0 : active[active.length - 1] - active[0] + 1;
        // A rare pattern starts late by chance, and a daily one in the morning.
        boolean hasOwnLife =
                life >= LIFE_MIN && active.length >= LIFE_MIN && (life < perDay || life < counts.length - 2 * perDay);
        first = hasOwnLife ? active[0] : 0;
        last = hasOwnLife ? active[active.length - 1] : counts.length - 1;
        int span = last - first + 1;
        period = span >= 7 * perDay * (PEERS_MIN + 1) - perDay
                ? 7 * perDay
                : perDay > 1 && span > perDay * PEERS_MIN ? perDay : 0;
        double[] own = Arrays.copyOfRange(counts, first, last + 1);
        double flat = centre(own);
        expected = new double[counts.length];
        Arrays.fill(expected, flat);
        if (period > 0) {
            seasonal(flat);
        }
        uncertainty = 1 + 2.0 / (period == 0 ? span : Math.min(2 * PEERS_REACH, Math.max(2, span / period - 1)));
        spread = spread();
    }

    private void seasonal(double flat) {
        for (int window = 0; window < counts.length; window++) {
            // Outside its life, a series is expected to go on as it did at that end.
            long outside = (window - Math.clamp(window, first, last)) / period;
            double[] peers = peers(window, period, -outside, first, last);
            // A few small counts are often all zero by chance.
            expected[window] = Math.max(centre(peers), Math.min(flat, SMALL / peers.length));
        }
    }

    /** The counts at the same local time in the seasons around the one that is so many later. */
    private double[] peers(int window, long season, long later, int from, int to) {
        double[] peers = new double[2 * PEERS_REACH + 1];
        int count = 0;
        for (long times = later - PEERS_REACH; times <= later + PEERS_REACH; times++) {
            long near = window + times * season;
            long peer = near < from || near > to ? -1 : near - (local[(int) near] - local[window] - times * season);
            if (times != 0 && peer >= from && peer <= to) {
                peers[count++] = counts[(int) peer];
            }
        }
        return Arrays.copyOf(peers, count);
    }

    /** The median, or for small counts the mean without its outliers. Never 0. */
    private static double centre(double[] values) {
        double median = RobustStatistics.median(values);
        if (median >= SMALL) {
            return median;
        }
        double sum = 1;
        for (double each : values) {
            sum += Math.min(each, 2 * median + 3);
        }
        return sum / (values.length + 1);
    }

    /** The relative overdispersion of the counts. Windows with small counts cannot show that. */
    private double spread() {
        int[] busy = IntStream.rangeClosed(first, last)
                .filter(window -> expected[window] >= 1)
                .toArray();
        // An even spread between the whole numbers keeps the median of small counts from jumping.
        double seen = RobustStatistics.spread(
                Arrays.stream(busy)
                        .mapToDouble(window -> ratio(counts[window] + window * GOLDEN % 1 - 0.5, expected[window]))
                        .toArray(),
                0);
        double chance = RobustStatistics.median(Arrays.stream(busy)
                .mapToDouble(window -> 1 / (expected[window] + 0.5))
                .toArray());
        double error = 1 + 2 / Math.sqrt(busy.length + 1.0);
        return Math.sqrt(Math.max(SPREAD_MIN * SPREAD_MIN, seen * seen - chance * error)) * error;
    }

    private static double ratio(double count, double mean) {
        return Math.log(Math.max(0.25, count + 0.5) / (mean + 0.5));
    }

    /** A count's z-score, with random noise and the usual variation combined. */
    double deviations(double count, double mean) {
        double chance = 2 * RobustStatistics.surprise(count, mean) / uncertainty;
        double usual = Math.pow(ratio(count, mean) / spread, 2);
        return chance == 0 || usual == 0 ? 0 : Math.signum(count - mean) / Math.sqrt(1 / chance + 1 / usual);
    }

    /** The count that is so many deviations above its mean, or below it. */
    double threshold(double mean, double deviations, double beyond) {
        double within = mean;
        for (int i = 0; i < 40; i++) {
            double middle = (within + beyond) / 2;
            if (Math.abs(deviations(middle, mean)) < deviations) {
                within = middle;
            } else {
                beyond = middle;
            }
        }
        return beyond;
    }

    /**
     * The counts at the same time in the next longer season: on other days, or in other weeks. They are too few for a baseline, but
     * they can show that a count is no exception.
     */
    double[] seasonalCounts(int window) {
        long season = period == 0 && perDay > 1 ? perDay : 7 * perDay;
        return period == season ? new double[0] : peers(window, season, 0, 0, counts.length - 1);
    }

    /** About how many records come together, as those of one request do. */
    double burstSize() {
        return Math.min(
                CLUMP_MAX,
                1 + RobustStatistics.median(Arrays.copyOfRange(expected, first, last + 1)) * spread * spread);
    }

    String describe() {
        return period == 0 ? "over all windows" : period == perDay ? "at this time of day" : "at this time of the week";
    }
}
