package io.synap.monitoring.window;

import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.metrics.MetricScrapeSink;
import java.util.concurrent.atomic.LongAdder;

/** Counts this process's commits to the request rollups, for the metrics. Thread-safe. */
public final class RollupCounters implements ExtensionMetrics {
    public final LongAdder folded = new LongAdder();
    public final LongAdder late = new LongAdder();
    public final LongAdder future = new LongAdder();
    public final LongAdder lostBatches = new LongAdder();
    public final LongAdder errors = new LongAdder();

    @Override
    public void collect(MetricScrapeSink sink) {
        sink.counter(
                "monitor_window_records_total",
                "Records of requests that were read for windows, by result.",
                points -> {
                    points.add(folded, "result", "folded");
                    points.add(late, "result", "late");
                    points.add(future, "result", "future");
                });
        sink.counter(
                "monitor_window_lost_batches_total",
                "Batches of records that were removed before they were folded.",
                lostBatches);
        sink.counter("monitor_window_errors_total", "Attempts to fold records that have failed.", errors);
    }
}
