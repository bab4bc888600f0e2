package io.synap.server.core.hook;

import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntSupplier;

/** The metrics of the calls to the backend of an application. Thread-safe. */
public final class HookMetrics implements MetricSource {
    private record Outcome(HookType hook, String result) {}

    private final Map<Outcome, LongAdder> calls = new ConcurrentHashMap<>();
    private final Map<HookType, Histogram> durations = new ConcurrentHashMap<>();
    private final IntSupplier waiting;

    public HookMetrics(IntSupplier waiting) {
        this.waiting = waiting;
    }

    /** @param result allowed, refused, failed or overloaded */
    void recordCall(HookType hook, String result, long nanos) {
        calls.computeIfAbsent(new Outcome(hook, result), _ -> new LongAdder()).increment();
        if (nanos > 0) {
            durations.computeIfAbsent(hook, _ -> Histogram.ofRequests()).record(nanos);
        }
    }

    @Override
    public void collect(MetricFamilies families) {
        families.counter(
                "hook_calls_total",
                "Calls to the backend of the application, by result.",
                points -> calls.forEach((outcome, count) ->
                        points.add(count.sum(), "hook", outcome.hook().text(), "result", outcome.result())));
        families.sparseHistogram(
                "hook_duration_seconds",
                "Time from the start of a call to the backend to its end.",
                points -> durations.forEach((hook, histogram) -> points.add(histogram, "hook", hook.text())));
        families.gauge(
                "hook_calls_waiting",
                "Commands and connections that wait for the backend.",
                points -> points.add(waiting.getAsInt()));
    }
}
