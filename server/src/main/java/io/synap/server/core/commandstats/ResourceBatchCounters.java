package io.synap.server.core.commandstats;

import io.synap.server.core.tracing.RequestSpan;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Counts the operations of one batch on queues or rooms. At the end of the batch it adds them to the counters, each
 * with its share of the batch's time. Confined to one event loop.
 */
public final class ResourceBatchCounters {
    private final PerResourceCounters counters;
    private final int[] totals;
    private final int[] empty;
    private final int[] failed;
    /** The indexes that this batch has used, each once. */
    private int[] touched = new int[16];

    private int touchedCount;

    public ResourceBatchCounters(PerResourceCounters counters) {
        this.counters = counters;
        this.totals = new int[counters.indexCount()];
        this.empty = new int[counters.indexCount()];
        this.failed = new int[counters.indexCount()];
    }

    /** The counters to which each batch is added. */
    public PerResourceCounters counters() {
        return counters;
    }

    /** Counts one operation by its index in the {@link #counters}. */
    public void count(int index, ResourceStatusLabel outcome) {
        if (totals[index]++ == 0) {
            if (touchedCount == touched.length) {
                touched = Arrays.copyOf(touched, 2 * touchedCount);
            }
            touched[touchedCount++] = index;
        }
        switch (outcome) {
            case SUCCESS -> {}
            case EMPTY -> empty[index]++;
            case ERROR -> failed[index]++;
        }
    }

    /**
     * Ends a batch.
     *
     * @param commands the number of commands that share the time
     * @param span null if the batch is not traced
     * @return how many of the commands counted here have failed
     */
    public long endBatch(int commands, long nanos, @Nullable RequestSpan span) {
        long errors = 0;
        for (int i = 0; i < touchedCount; i++) {
            int index = touched[i];
            int total = totals[index];
            counters.count(index, ResourceStatusLabel.SUCCESS, total - empty[index] - failed[index]);
            counters.count(index, ResourceStatusLabel.EMPTY, empty[index]);
            counters.count(index, ResourceStatusLabel.ERROR, failed[index]);
            counters.record(index, total, nanos * total / commands, span);
            errors += failed[index];
            totals[index] = 0;
            empty[index] = 0;
            failed[index] = 0;
        }
        touchedCount = 0;
        return errors;
    }
}
