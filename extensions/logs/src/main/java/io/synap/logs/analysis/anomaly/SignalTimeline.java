package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.SignalSeries.Cell;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Cells in the order of time. Within a cell, records count as evenly spread. Confined to the thread of its series. */
final class SignalTimeline {
    /** The pauses of a timer differ by at most this share. */
    static final double JITTER = 0.15;

    final List<Cell> cells;
    private final long[] firsts;
    private final long[] sums;

    SignalTimeline(Stream<Cell> unordered) {
        cells = unordered.sorted(Comparator.comparingLong(Cell::first)).toList();
        firsts = cells.stream().mapToLong(Cell::first).toArray();
        sums = new long[firsts.length + 1];
        for (int i = 0; i < firsts.length; i++) {
            sums[i + 1] = sums[i] + cells.get(i).count();
        }
    }

    long count() {
        return sums[firsts.length];
    }

    long first() {
        return firsts[0];
    }

    long last() {
        return cells.getLast().last();
    }

    /** The number of cells that start before this time. */
    private int index(long millis) {
        int found = Arrays.binarySearch(firsts, millis);
        return found < 0 ? -found - 1 : found;
    }

    double before(long millis) {
        int index = index(millis) - 1;
        if (index < 0) {
            return 0;
        }
        Cell cell = cells.get(index);
        return (double) sums[index]
                + (double) cell.count()
                        * Math.min(1, (double) (millis - cell.first()) / (double) (cell.last() + 1 - cell.first()));
    }

    double between(long fromMillis, long toMillis) {
        return before(toMillis) - before(fromMillis);
    }

    /** The cells that start in this range. */
    SignalTimeline slice(long fromMillis, long toMillis) {
        return new SignalTimeline(cells.subList(index(fromMillis), index(Math.max(fromMillis, toMillis))).stream());
    }

    /** The cell of the record that so many precede. */
    Cell cellOf(long rank) {
        int found = Arrays.binarySearch(sums, rank);
        return cells.get(Math.clamp(found < 0 ? -found - 2 : found, 0, cells.size() - 1));
    }

    /** The pauses between cells, the shortest first. */
    long[] pauses() {
        return IntStream.range(1, firsts.length)
                .mapToLong(i -> Math.max(0, firsts[i] - cells.get(i - 1).last()))
                .sorted()
                .toArray();
    }

    /** The mean length of the pause around a random moment. Unlike the mean pause, it does not shrink if records come in bursts. */
    double typicalPauseMillis() {
        double squares = Arrays.stream(pauses())
                .mapToDouble(each -> (double) each * (double) each)
                .sum();
        for (Cell each : cells) {
            squares += Math.pow((double) (each.last() - each.first()), 2) / (double) Math.max(1, each.count() - 1);
        }
        return Math.max(1, squares / (double) Math.max(1, last() - first()));
    }

    /** The effective sample size: a burst counts once. */
    double bursts() {
        return 1 + (double) (last() - first()) / typicalPauseMillis();
    }

    /** Whether at least so many nearly equal pauses fill most of its time. */
    boolean isPeriodic(int pausesMin) {
        double period = typicalPauseMillis();
        long[] regular = Arrays.stream(pauses())
                .filter(each -> Math.abs((double) each - period) <= JITTER * period)
                .toArray();
        return regular.length >= pausesMin
                && (double) Arrays.stream(regular).sum() >= 0.7 * (double) (last() - first());
    }
}
