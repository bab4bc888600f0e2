package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.SignalSeries.Cell;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Finds the intervals in which events are much more frequent than before. It is a scan statistic: the likelihood ratio of two Poisson
 * samples, the interval and all earlier time, maximized over intervals. Later time is no baseline, so a change stays one interval
 * however long it lasts. Confined to one thread.
 */
final class RateRiseScan {
    static final double FACTOR_MIN = 3;
    static final long SUSTAINED_MILLIS = 15_000;
    static final long BASELINE_MILLIS_MIN = 30_000;

    private static final int INTERVALS_MAX = 12;

    /** An interval with so much less evidence can still be a part of a rise. Weaker ones stay in the baseline. */
    private static final double PART_ALLOWANCE = 3.5;

    private static final int REQUESTS_MIN = 8;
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

    private record Interval(int first, int last, double evidence) {}

    private final SignalTimeline events;
    private final long startMillis;
    private final boolean isShare;
    private final int size;
    /** For time and each kind of traffic: the exposure before each cell, and up to its end. */
    private final double[][] starts;

    private final double[][] ends;

    // Before each cell, without the intervals that were found.
    private final double[][] baselines;
    private final double[] earlier;

    private final int[] taken;

    /**
     * @param traffic the events must rise against each of these
     * @param isShare whether the events are a part of the traffic. Otherwise they must rise against time too
     */
    RateRiseScan(SignalTimeline events, long startMillis, List<SignalTimeline> traffic, boolean isShare) {
        this.events = events;
        this.startMillis = startMillis;
        this.isShare = isShare;
        size = events.cells.size();
        starts = new double[traffic.size() + 1][size];
        ends = new double[traffic.size() + 1][size];
        earlier = new double[size + 1];
        taken = new int[size + 1];
        for (int i = 0; i < size; i++) {
            Cell cell = events.cells.get(i);
            starts[0][i] = (double) (cell.first() - startMillis);
            ends[0][i] = (double) (cell.last() + 1 - startMillis);
            for (int kind = 1; kind < starts.length; kind++) {
                starts[kind][i] = traffic.get(kind - 1).between(startMillis, cell.first());
                ends[kind][i] = traffic.get(kind - 1).between(startMillis, cell.last() + 1);
            }
        }
        baselines = new double[starts.length][];
        resetBaseline();
    }

    private void resetBaseline() {
        Arrays.setAll(baselines, kind -> starts[kind].clone());
        for (int i = 0; i < size; i++) {
            earlier[i + 1] = earlier[i] + (double) events.cells.get(i).count();
        }
    }

    /** In the order of time, without those that the series has regularly. Call it once. */
    List<Rise> rises(double evidenceMin) {
        List<Interval> found = new ArrayList<>();
        for (Interval best = best();
                best.evidence >= evidenceMin - PART_ALLOWANCE && found.size() < INTERVALS_MAX;
                best = best()) {
            found.add(best);
            take(best);
        }
        found.sort(Comparator.comparingInt(Interval::first));
        List<Interval> joined = new ArrayList<>();
        for (Interval each : found) {
            boolean continues = !joined.isEmpty()
                    && starts[0][each.first] - ends[0][joined.getLast().last]
                            <= Math.max(SUSTAINED_MILLIS, Math.min(millis(each), millis(joined.getLast())));
            joined.add(continues ? new Interval(joined.removeLast().first, each.last, 0) : each);
        }
        SignalTimeline usual = new SignalTimeline(
                IntStream.range(0, size).filter(i -> taken[i] == taken[i + 1]).mapToObj(events.cells::get));
        // A weak interval that is no part of a rise returns to the baseline. Otherwise a rare, steady error would have
        // none.
        resetBaseline();
        List<Rise> all = new ArrayList<>();
        for (Interval each : joined) {
            all.add(rise(each));
            if (evidence(each.first, each.last) >= evidenceMin) {
                take(each);
            }
        }
        return all.stream()
                .filter(each -> !recurs(each, all) && differsFromAllEarlier(each) && exceedsEarlierPeaks(each, usual))
                .toList();
    }

    private double millis(Interval interval) {
        return ends[0][interval.last] - starts[0][interval.first];
    }

    /** Tries lengths that are powers of two, and then moves each end of the best interval. */
    private Interval best() {
        Interval best = new Interval(0, 0, 0);
        for (int length = 1; length < 2 * size; length *= 2) {
            for (int first = 0; first < size; first += Math.max(1, length / 4)) {
                best = better(best, first, Math.min(size, first + length) - 1);
            }
        }
        for (int round = 0; round < 2 && best.evidence > 0; round++) {
            for (int first = 0; first <= best.last; first++) {
                best = better(best, first, best.last);
            }
            for (int last = best.first; last < size; last++) {
                best = better(best, best.first, last);
            }
        }
        return best;
    }

    private Interval better(Interval best, int first, int last) {
        if (taken[first] != taken[last + 1] || starts[0][first] < BASELINE_MILLIS_MIN) {
            return best;
        }
        double evidence = evidence(first, last);
        return evidence > best.evidence ? new Interval(first, last, evidence) : best;
    }

    private double evidence(int first, int last) {
        double count = earlier[last + 1] - earlier[first];
        return logLikelihoodRatio(earlier[first], count, exposure(first, last, count));
    }

    /** As a multiple of the baseline's; 0 if there is no baseline. */
    private double exposure(int first, int last, double count) {
        double ratio = isShare ? 0 : Math.max(SUSTAINED_MILLIS, ends[0][last] - starts[0][first]) / baselines[0][first];
        for (int kind = 1; kind < starts.length; kind++) {
            if (baselines[kind][first] >= (isShare ? REQUESTS_MIN : TRAFFIC_MIN)) {
                ratio = Math.max(
                        ratio,
                        Math.max(isShare ? count : 0, ends[kind][last] - starts[kind][first]) / baselines[kind][first]);
            }
        }
        return ratio;
    }

    private static double logLikelihoodRatio(double before, double count, double exposure) {
        if (exposure <= 0 || count < FACTOR_MIN * before * exposure) {
            return 0;
        }
        double pooled = (before + count) / (1 + exposure);
        return RobustStatistics.surprise(before, pooled) + RobustStatistics.surprise(count, pooled * exposure);
    }

    private void take(Interval interval) {
        double[] counts = earlier.clone();
        for (int i = interval.first + 1; i <= size; i++) {
            int end = Math.min(i, interval.last + 1);
            taken[i] += end - interval.first;
            earlier[i] -= counts[end] - counts[interval.first];
            for (int kind = 0; kind < starts.length && i < size; kind++) {
                baselines[kind][i] -= ends[kind][end - 1] - starts[kind][interval.first];
            }
        }
    }

    private Rise rise(Interval interval) {
        SignalTimeline inside = new SignalTimeline(events.cells.subList(interval.first, interval.last + 1).stream());
        double count = (double) inside.count();
        double exposure = exposure(interval.first, interval.last, count);
        // Independent events have half as many bursts as records.
        double independent = Math.min(1, (2 * inside.bursts() - 1) / count);
        return new Rise(
                inside, earlier[interval.first] * exposure, independent * evidence(interval.first, interval.last));
    }

    /** Whether rises of its size have come from the start on: three at a fixed interval, or five at any. */
    private boolean recurs(Rise rise, List<Rise> all) {
        SignalTimeline peers = new SignalTimeline(all.stream()
                .filter(each -> FACTOR_MIN * (double) each.events.count() >= (double) rise.events.count())
                .map(each -> each.events.cells.getFirst()));
        return (peers.cells.size() >= 5 || peers.isPeriodic(2))
                && (double) (peers.first() - startMillis) <= 2 * peers.typicalPauseMillis();
    }

    /** The later runs of a job are no rise, although its first runs have left the baseline as intervals of their own. */
    private boolean differsFromAllEarlier(Rise rise) {
        SignalTimeline before = events.slice(startMillis, rise.from());
        if (before.count() == 0) {
            return true;
        }
        double calm = Math.max(
                before.typicalPauseMillis(),
                (double) Math.max(before.first() - startMillis, rise.from() - before.last()) / 2);
        return calm >= FACTOR_MIN * rise.events.typicalPauseMillis()
                || (double) rise.events.count() / (double) rise.millis()
                        >= 2.0 * (double) before.count() / (double) (rise.from() - startMillis);
    }

    private static boolean exceedsEarlierPeaks(Rise rise, SignalTimeline usual) {
        return usual.cells.stream()
                .filter(each -> each.first() < rise.from())
                .allMatch(each -> 1.5 * usual.between(each.first(), Math.min(rise.from(), each.first() + rise.millis()))
                        <= (double) rise.events.count());
    }
}
