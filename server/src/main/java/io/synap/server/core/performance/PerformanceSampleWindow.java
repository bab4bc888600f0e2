package io.synap.server.core.performance;

import io.synap.server.core.metrics.HistogramSnapshot;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The counter deltas between two samples. Immutable. */
record PerformanceSampleWindow(Sample from, Sample to) {
    /** The server and the custom metrics at one moment. */
    record Sample(long millis, PerformanceProbe.Reading server, List<CustomMetrics.Metric> custom) {
        static final Sample START = new Sample(0, PerformanceProbe.Reading.START, List.of());
    }

    /**
     * The durations of an operation.
     *
     * @param unitMillis the milliseconds in one unit of the histogram
     */
    record Durations(HistogramSnapshot values, double unitMillis) {
        double meanMillis() {
            return values.mean() * unitMillis;
        }

        double quantileMillis(double quantile) {
            return values.quantile(quantile) * unitMillis;
        }
    }

    /** Whether the window includes the start of the process, when the JIT compiler keeps the processors busy. */
    boolean includesStart() {
        return from.server().cpuTime().uptimeNanos() == 0;
    }

    long millis() {
        return (to.server().nanos() - from.server().nanos()) / 1_000_000;
    }

    double perSecond(long count) {
        return count * 1000.0 / Math.max(1, millis());
    }

    long requests() {
        return to.server().requests() - from.server().requests();
    }

    long faults() {
        return to.server().faults() - from.server().faults();
    }

    double errorPercent() {
        return requests() == 0 ? 0 : Math.min(100, 100.0 * faults() / requests());
    }

    /** The CPU usage of the process, in percent of all processors. */
    double cpuPercent() {
        PerformanceProbe.CpuTime cpuTime = to.server().cpuTime();
        return percent((cpuTime.processNanos() - from.server().cpuTime().processNanos()) / cpuTime.processors());
    }

    /** The CPU usage of the busiest event loop, in percent. */
    double loopPercent() {
        List<Long> before = from.server().cpuTime().loopNanos();
        List<Long> after = to.server().cpuTime().loopNanos();
        long busiestNanos = 0;
        for (int loop = 0; loop < after.size(); loop++) {
            busiestNanos = Math.max(busiestNanos, after.get(loop) - (loop < before.size() ? before.get(loop) : 0));
        }
        return percent(busiestNanos);
    }

    private double percent(long busyNanos) {
        long elapsed =
                to.server().cpuTime().uptimeNanos() - from.server().cpuTime().uptimeNanos();
        return elapsed <= 0 ? 0 : Math.clamp(100.0 * busyNanos / elapsed, 0, 100);
    }

    /**
     * The durations of the operations that ran in this window, by name. All series of a custom histogram count as one
     * operation.
     */
    SortedMap<String, Durations> operations() {
        SortedMap<String, Durations> byName = new TreeMap<>();
        deltas(from.server().operations(), to.server().operations())
                .forEach((name, values) -> byName.put(name, new Durations(values, 1000)));
        for (CustomMetrics.Metric metric : to.custom()) {
            if (metric.millisPerUnit() > 0) {
                deltas(metric).values().stream()
                        .reduce(HistogramSnapshot::plus)
                        .ifPresent(sum -> byName.put(
                                CustomMetrics.PREFIX + metric.name(), new Durations(sum, metric.millisPerUnit())));
            }
        }
        byName.values().removeIf(durations -> durations.values().count() == 0);
        return byName;
    }

    /** The delta of each series of a counter or a histogram. */
    Map<SortedMap<String, String>, HistogramSnapshot> deltas(CustomMetrics.Metric metric) {
        return deltas(
                from.custom().stream()
                        .filter(earlier -> earlier.name().equals(metric.name()))
                        .findAny()
                        .map(CustomMetrics.Metric::series)
                        .orElse(Map.of()),
                metric.series());
    }

    private static <K> Map<K, HistogramSnapshot> deltas(
            Map<K, HistogramSnapshot> before, Map<K, HistogramSnapshot> after) {
        Map<K, HistogramSnapshot> deltas = new HashMap<>();
        after.forEach((key, values) -> {
            HistogramSnapshot earlier = before.get(key);
            deltas.put(key, earlier == null ? values : values.since(earlier));
        });
        return deltas;
    }
}
