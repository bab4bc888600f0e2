package io.synap.logs.query.logql;

import io.synap.logs.query.logql.SampleAggregate.Fold;
import java.util.Arrays;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * The samples of one series of a LogQL range aggregation. Each step (evaluation timestamp) has a window, and windows
 * overlap, so a sample belongs to a span of consecutive steps. Samples with the same span share one cell, which holds
 * their {@link SampleAggregate}. Memory therefore grows with steps, not lines. Cells are in time order.
 */
final class RangeWindowSamples {
    /** One int in {@link #spans} and three doubles in {@link #cells}. */
    private static final int CELL_BYTES = 28;

    private final LogQlMetricContext evaluation;
    private final Fold fold;
    private final SampleAggregate scratch;

    /** Each cell's first step in the high 16 bits and last step in the low 16 bits. Both increase with time. */
    private int[] spans = new int[0];

    /** Three doubles per cell: count, value and sum of squared deviations. */
    private double[] cells = new double[0];

    private int size;

    RangeWindowSamples(LogQlMetricContext evaluation, Fold fold) {
        this.evaluation = evaluation;
        this.fold = fold;
        scratch = new SampleAggregate(fold);
    }

    /** Adds a sample to the windows of these steps. */
    void add(int firstStep, int lastStep, double value) {
        int span = firstStep << 16 | lastStep;
        int cell = size > 0 && spans[size - 1] == span ? size - 1 : Arrays.binarySearch(spans, 0, size, span);
        if (cell < 0) {
            insert(-cell - 1, span, value);
        } else {
            scratch.set(0, 0, 0);
            addTo(scratch, cell);
            scratch.add(1, value, 0);
            store(cell, scratch);
        }
    }

    /** Keeps a sample in a cell of its own. Samples must come in the order of time. */
    void append(int firstStep, int lastStep, double value) {
        insert(size, firstStep << 16 | lastStep, value);
    }

    /**
     * Computes every window's aggregate with the two-stacks sliding window algorithm, in amortized constant time per
     * cell and step. Each cell before {@code middle} is overwritten with its suffix aggregate up to {@code middle}, and
     * {@code back} aggregates the later cells.
     */
    void fold(LogQlSeries series, double divisor) {
        SampleAggregate back = new SampleAggregate(fold);
        int first = 0;
        int middle = 0;
        int end = 0;
        for (int step = 0; step < evaluation.steps.count(); step++) {
            for (; end < size && spans[end] >> 16 <= step; end++) {
                addTo(back, end);
            }
            first = firstCellInWindow(step, first);
            if (first == end) {
                continue;
            }
            // The front stack is empty, so move all cells of the window to it.
            if (first >= middle) {
                for (int cell = end - 2; cell >= first; cell--) {
                    scratch.set(0, 0, 0);
                    addTo(scratch, cell);
                    addTo(scratch, cell + 1);
                    store(cell, scratch);
                }
                middle = end;
                back.set(0, 0, 0);
            }
            scratch.set(0, 0, 0);
            addTo(scratch, first);
            scratch.add(back.count, back.value, back.squares);
            series.set(step, scratch.result() / divisor);
        }
    }

    /** Applies a function to the raw samples of every window. */
    void apply(LogQlSeries series, ToDoubleFunction<double[]> function) {
        int first = 0;
        int end = 0;
        for (int step = 0; step < evaluation.steps.count(); step++) {
            while (end < size && spans[end] >> 16 <= step) {
                end++;
            }
            first = firstCellInWindow(step, first);
            if (first < end) {
                evaluation.countVisits(end - first);
                series.set(
                        step,
                        function.applyAsDouble(IntStream.range(first, end)
                                .mapToDouble(cell -> cells[3 * cell + 1])
                                .toArray()));
            }
        }
    }

    private int firstCellInWindow(int step, int from) {
        int cell = from;
        while (cell < size && (spans[cell] & 0xffff) < step) {
            cell++;
        }
        return cell;
    }

    private void insert(int cell, int span, double value) {
        if (size == spans.length) {
            int growth = size / 4 + 1;
            evaluation.reserve((long) growth * CELL_BYTES);
            spans = Arrays.copyOf(spans, size + growth);
            cells = Arrays.copyOf(cells, 3 * spans.length);
        }
        System.arraycopy(spans, cell, spans, cell + 1, size - cell);
        System.arraycopy(cells, 3 * cell, cells, 3 * cell + 3, 3 * (size - cell));
        size++;
        spans[cell] = span;
        scratch.set(1, value, 0);
        store(cell, scratch);
    }

    private void addTo(SampleAggregate target, int cell) {
        target.add(cells[3 * cell], cells[3 * cell + 1], cells[3 * cell + 2]);
    }

    private void store(int cell, SampleAggregate source) {
        cells[3 * cell] = source.count;
        cells[3 * cell + 1] = source.value;
        cells[3 * cell + 2] = source.squares;
    }
}
