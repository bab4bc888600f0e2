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

    /** The durations of an operation, in units of so many milliseconds. */
    record Durations(HistogramSnapshot values, double unitMillis) {
        double meanMillis() {
            return values.mean() * unitMillis;
        }

        double quantileMillis(double share) {
            return values.quantile(share) * unitMillis;
        }
    }

    /** Whether it includes the start of the process, when the compiler keeps the processors busy. */
    boolean includesStart() {
        return from.server().work().uptimeNanos() == 0;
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

    /** Of all processors. */
    double cpuPercent() {
        PerformanceProbe.Work work = to.server().work();
        return percent((work.processNanos() - from.server().work().processNanos()) / work.processors());
    }

    /** Of the busiest event loop. */
    double loopPercent() {
        List<Long> before = from.server().work().loopNanos();
        List<Long> after = to.server().work().loopNanos();
        long most = 0;
        for (int loop = 0; loop < after.size(); loop++) {
            most = Math.max(most, after.get(loop) - (loop < before.size() ? before.get(loop) : 0));
        }
        return percent(most);
    }

    private double percent(long busyNanos) {
        long elapsed = to.server().work().uptimeNanos() - from.server().work().uptimeNanos();
        return elapsed <= 0 ? 0 : Math.clamp(100.0 * busyNanos / elapsed, 0, 100);
    }

    /** Those that have run, by name. The series of a custom histogram are one operation. */
    SortedMap<String, Durations> operations() {
        SortedMap<String, Durations> all = new TreeMap<>();
        added(from.server().operations(), to.server().operations())
                .forEach((name, values) -> all.put(name, new Durations(values, 1000)));
        for (CustomMetrics.Metric metric : to.custom()) {
            if (metric.unitMillis() > 0) {
                added(metric).values().stream()
                        .reduce(HistogramSnapshot::plus)
                        .ifPresent(sum ->
                                all.put(CustomMetrics.PREFIX + metric.name(), new Durations(sum, metric.unitMillis())));
            }
        }
        all.values().removeIf(each -> each.values().count() == 0);
        return all;
    }

    /** The delta of each series of a counter or a histogram. */
    Map<SortedMap<String, String>, HistogramSnapshot> added(CustomMetrics.Metric metric) {
        return added(
                from.custom().stream()
                        .filter(earlier -> earlier.name().equals(metric.name()))
                        .findAny()
                        .map(CustomMetrics.Metric::series)
                        .orElse(Map.of()),
                metric.series());
    }

    private static <K> Map<K, HistogramSnapshot> added(
            Map<K, HistogramSnapshot> before, Map<K, HistogramSnapshot> after) {
        Map<K, HistogramSnapshot> added = new HashMap<>();
        after.forEach((key, values) -> {
            HistogramSnapshot earlier = before.get(key);
            added.put(key, earlier == null ? values : values.since(earlier));
        });
        return added;
    }
}
