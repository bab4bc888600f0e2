package io.synap.server.core.commandstats;

import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.tracing.RequestSpan;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The durations of key-value operations on one event loop. Written by that loop only; any thread can read it.
 *
 * <p>Reading the clock twice takes a large part of the time of a GET. So the Redis protocol measures the short
 * commands of a batch together, and the histogram has their mean for each of them.
 */
public final class KvLatencyTimer {
    private final Map<KvOperationLabel, Histogram> histograms = new EnumMap<>(KvOperationLabel.class);

    KvLatencyTimer() {
        for (KvOperationLabel label : KvOperationLabel.values()) {
            histograms.put(label, Histogram.ofOperations());
        }
    }

    /**
     * Records a batch.
     *
     * @param operations number of operations, at least 1
     * @param nanos their total duration
     * @param span null if the batch is not traced
     */
    public void record(KvOperationLabel label, long operations, long nanos, @Nullable RequestSpan span) {
        of(label).recordOwned(operations, nanos, span);
    }

    Histogram of(KvOperationLabel label) {
        Histogram histogram = histograms.get(label);
        if (histogram == null) {
            throw new IllegalStateException();
        }
        return histogram;
    }
}
