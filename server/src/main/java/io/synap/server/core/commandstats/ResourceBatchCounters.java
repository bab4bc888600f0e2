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
    private final int[] done;
    private final int[] empty;
    private final int[] failed;
    /** The indexes that this batch has used, each once. */
    private int[] touched = new int[16];

    private int touchedCount;

    public ResourceBatchCounters(PerResourceCounters counters) {
        this.counters = counters;
        this.done = new int[counters.indexCount()];
        this.empty = new int[counters.indexCount()];
        this.failed = new int[counters.indexCount()];
    }

    /**
     * Counts one operation.
     *
     * @param name the address of the name of its queue or room; 0 for none
     * @param exists whether that queue or room is known to exist
     */
    public void count(int operation, ResourceStatusLabel outcome, long name, int nameLength, boolean exists) {
        int place = name == 0
                ? counters.counterIndex(operation)
                : counters.counterIndex(name, nameLength, operation, exists);
        if (done[place]++ == 0) {
            if (touchedCount == touched.length) {
                touched = Arrays.copyOf(touched, 2 * touchedCount);
            }
            touched[touchedCount++] = place;
        }
        switch (outcome) {
            case SUCCESS -> {}
            case EMPTY -> empty[place]++;
            case ERROR -> failed[place]++;
        }
    }

    /**
     * Ends a batch.
     *
     * @param commands all commands of the batch
     * @param span null if the batch is not traced
     * @return how many of the commands counted here have failed
     */
    public long batch(int commands, long nanos, @Nullable RequestSpan span) {
        long errors = 0;
        for (int i = 0; i < touchedCount; i++) {
            int place = touched[i];
            int all = done[place];
            counters.count(place, ResourceStatusLabel.SUCCESS, all - empty[place] - failed[place]);
            counters.count(place, ResourceStatusLabel.EMPTY, empty[place]);
            counters.count(place, ResourceStatusLabel.ERROR, failed[place]);
            counters.record(place, all, nanos * all / commands, span);
            errors += failed[place];
            done[place] = 0;
            empty[place] = 0;
            failed[place] = 0;
        }
        touchedCount = 0;
        return errors;
    }
}
