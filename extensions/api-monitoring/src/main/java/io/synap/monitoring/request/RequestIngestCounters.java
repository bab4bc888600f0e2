package io.synap.monitoring.request;

import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.metrics.MetricScrapeSink;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/** The metrics of request record ingestion. Thread-safe. */
public final class RequestIngestCounters implements ExtensionMetrics {
    /** Stored records by ingest protocol. */
    public final Map<String, LongAdder> received =
            Map.of("http", new LongAdder(), "otlp", new LongAdder(), "edge", new LongAdder());

    public final LongAdder rejected = new LongAdder();

    // This and the next two counters count dropped records of the server's own requests, by reason.
    public final LongAdder overflowed = new LongAdder();
    public final LongAdder notWritable = new LongAdder();
    public final LongAdder failed = new LongAdder();

    public void addReceived(String protocol, long records) {
        Objects.requireNonNull(received.get(protocol)).add(records);
    }

    @Override
    public void collect(MetricScrapeSink sink) {
        sink.counter(
                "monitor_received_records_total",
                "Stored request records, by protocol.",
                points -> received.forEach((protocol, records) -> points.add(records, "protocol", protocol)));
        sink.counter("monitor_rejected_records_total", "Request records rejected as invalid.", rejected);
        sink.counter(
                "monitor_dropped_records_total",
                "Requests to monitor.paths that have no record, by reason.",
                points -> {
                    points.add(overflowed, "reason", "overflow");
                    points.add(notWritable, "reason", "not_writable");
                    points.add(failed, "reason", "failed");
                });
    }
}
