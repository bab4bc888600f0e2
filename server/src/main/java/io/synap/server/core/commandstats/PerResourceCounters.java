package io.synap.server.core.commandstats;

import io.synap.server.core.metrics.BoundedLabelValues;
import io.synap.server.core.metrics.CounterArray;
import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.metrics.MetricLabelCache;
import io.synap.server.core.tracing.RequestSpan;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The operations of one event loop on the members of a {@link ResourceMetricFamily}, by name, operation and outcome, with their
 * durations. Written by that loop only; any thread can read it.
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
        int places = names.slotCount() * operationCount;
        this.cells = new CounterArray(places * OUTCOMES);
        this.durations = new AtomicReferenceArray<>(places);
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

    /** The counter index of operations on no object or on several. */
    public int counterIndex(int operation) {
        return BoundedLabelValues.OTHER * operationCount + operation;
    }

    /** Counts several operations at once. */
    @SuppressWarnings("EnumOrdinal") // The order of constants only matters within this process.
    public void count(int place, ResourceStatusLabel outcome, long operations) {
        cells.addOwned(place * OUTCOMES + outcome.ordinal(), operations);
    }

    /**
     * Records the duration of operations.
     *
     * @param operations number of operations, at least 1
     * @param nanos their total duration
     * @param span null if the operations are not traced
     */
    public void record(int place, long operations, long nanos, @Nullable RequestSpan span) {
        Histogram histogram = durations.get(place);
        if (histogram == null) {
            histogram = Histogram.ofOperations();
            durations.set(place, histogram);
        }
        histogram.recordOwned(operations, nanos, span);
    }

    @SuppressWarnings("EnumOrdinal")
    long get(int place, ResourceStatusLabel outcome) {
        return cells.get(place * OUTCOMES + outcome.ordinal());
    }

    @Nullable
    Histogram durations(int place) {
        return durations.get(place);
    }
}
