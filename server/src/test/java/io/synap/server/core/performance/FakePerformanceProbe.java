package io.synap.server.core.performance;

import io.synap.server.core.metrics.HistogramSnapshot;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;

/** A server with two processors that does what a test says. */
public final class FakePerformanceProbe implements PerformanceProbe {
    private static final double[] BOUNDS = {0.001, 0.01, 0.1, 1};

    private final Map<String, HistogramSnapshot> operations = new HashMap<>();
    private long nanos = 1;
    private long processNanos;
    private long loopNanos;

    long requests;
    long faults;
    Usage disk = new Usage(10, 100);
    Usage data = new Usage(10, 100);
    boolean evicts;

    void run(String operation, int count, double millis) {
        double[] seconds =
                DoubleStream.generate(() -> millis / 1000).limit(count).toArray();
        operations.merge(operation, HistogramSnapshot.empty(BOUNDS).with(seconds), HistogramSnapshot::plus);
        requests += count;
    }

    /** Ten seconds pass. */
    void pass(int cpuPercent, int loopPercent) {
        nanos += 10_000_000_000L;
        processNanos += cpuPercent * 200_000_000L;
        loopNanos += loopPercent * 100_000_000L;
    }

    @Override
    public Reading read() {
        CpuTime work = new CpuTime(nanos, 2, processNanos, List.of(0L, loopNanos));
        return new Reading(
                nanos, requests, faults, Map.copyOf(operations), work, new Usage(10, 100), data, evicts, disk);
    }

    @Override
    public boolean isKnownOperation(String operation) {
        return operation.startsWith("kv.");
    }
}
