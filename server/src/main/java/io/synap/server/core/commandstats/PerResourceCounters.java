package io.synap.server.core.commandstats;

import io.synap.server.core.metrics.BoundedLabelValues;
import io.synap.server.core.metrics.CounterArray;
import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.metrics.MetricLabelCache;
import io.synap.server.core.tracing.RequestSpan;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Counts and times one event loop's operations on the resources of a {@link ResourceMetricFamily}, by name, operation
 * and outcome. Written by that loop only; any thread can read it.
 */
public final class PerResourceCounters {
    private static final int OUTCOMES = ResourceStatusLabel.values().length;

    private final MetricLabelCache slots;
    private final int operationCount;
    private final CounterArray cells;
    /** Created when first needed, since most names only have a few operations. */
    private final AtomicReferenceArray<@Nullable Histogram> durations;

    PerResourceCounters(BoundedLabelValues names, int operationCount) {
        this.slots = new MetricLabelCache(names);
        this.operationCount = operationCount;
        int indexCount = names.slotCount() * operationCount;
        this.cells = new CounterArray(indexCount * OUTCOMES);
        this.durations = new AtomicReferenceArray<>(indexCount);
    }

    /** The number of counter indexes, see {@link #counterIndex(long, int, int, boolean)}. */
    public int indexCount() {
        return durations.length();
    }

    /**
     * The counter index of an operation on a named resource.
     *
     * @param operation number of the operation, see {@link ResourceMetricFamily#operation(String)}
     * @param exists whether the object exists; unknown names are counted together
     */
    public int counterIndex(long name, int length, int operation, boolean exists) {
        return slots.slotOf(name, length, exists) * operationCount + operation;
    }

    /** As {@link #counterIndex(long, int, int, boolean)}. */
    public int counterIndex(byte[] name, int operation, boolean exists) {
        return slots.slotOf(name, exists) * operationCount + operation;
    }

    /** The counter index of an operation that targets no resource, or several. */
    public int counterIndex(int operation) {
        return BoundedLabelValues.OTHER * operationCount + operation;
    }

    /** Counts several operations at once. */
    @SuppressWarnings("EnumOrdinal") // The order of constants only matters within this process.
    public void count(int index, ResourceStatusLabel outcome, long operations) {
        cells.addOwned(index * OUTCOMES + outcome.ordinal(), operations);
    }

    /**
     * Records the duration of operations.
     *
     * @param operations number of operations, at least 1
     * @param nanos their total duration
     * @param span null if the operations are not traced
     */
    public void record(int index, long operations, long nanos, @Nullable RequestSpan span) {
        Histogram histogram = durations.get(index);
        if (histogram == null) {
            histogram = Histogram.ofOperations();
            durations.set(index, histogram);
        }
        histogram.recordOwned(operations, nanos, span);
    }

    @SuppressWarnings("EnumOrdinal")
    long get(int index, ResourceStatusLabel outcome) {
        return cells.get(index * OUTCOMES + outcome.ordinal());
    }

    @Nullable
    Histogram durations(int index) {
        return durations.get(index);
    }
}
