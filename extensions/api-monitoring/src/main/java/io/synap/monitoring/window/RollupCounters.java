package io.synap.monitoring.window;

import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.metrics.MetricScrapeSink;
import java.util.concurrent.atomic.LongAdder;

/** The request rollup metrics of this process. Thread-safe. */
public final class RollupCounters implements ExtensionMetrics {
    public final LongAdder aggregated = new LongAdder();
    public final LongAdder late = new LongAdder();
    public final LongAdder future = new LongAdder();
    public final LongAdder lostBatches = new LongAdder();
    public final LongAdder errors = new LongAdder();

    @Override
    public void collect(MetricScrapeSink sink) {
        sink.counter("monitor_window_records_total", "Request records read by the rollup, by result.", points -> {
            points.add(aggregated, "result", "folded");
            points.add(late, "result", "late");
            points.add(future, "result", "future");
        });
        sink.counter(
                "monitor_window_lost_batches_total",
                "Batches of records that were removed before they were aggregated.",
                lostBatches);
        sink.counter("monitor_window_errors_total", "Failed rollup attempts.", errors);
    }
}
