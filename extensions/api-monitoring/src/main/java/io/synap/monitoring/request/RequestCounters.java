package io.synap.monitoring.request;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/** The counts of records of requests, for the metrics. Thread-safe. */
public final class RequestCounters {
    /** By the way in which they have come. */
    public final Map<String, LongAdder> received =
            Map.of("http", new LongAdder(), "otlp", new LongAdder(), "edge", new LongAdder());

    public final LongAdder rejected = new LongAdder();

    // Requests to this server that have no record.
    public final LongAdder overflowed = new LongAdder();
    public final LongAdder notWritable = new LongAdder();
    public final LongAdder failed = new LongAdder();

    public void received(String protocol, long records) {
        Objects.requireNonNull(received.get(protocol)).add(records);
    }
}
