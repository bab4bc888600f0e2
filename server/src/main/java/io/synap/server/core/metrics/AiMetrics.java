package io.synap.server.core.metrics;

import io.synap.logs.store.AiCounters;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The metrics of AI providers. No label names a model, because projects can choose any. Thread-safe. */
final class AiMetrics {
    private final AiCounters counters;
    private final Map<String, Histogram> durations = new ConcurrentHashMap<>();

    AiMetrics(AiCounters counters) {
        this.counters = counters;
        counters.durations = (provider, millis) ->
                durations.computeIfAbsent(provider, _ -> Histogram.ofWork()).record(millis);
    }

    void collect(MetricFamilies to) {
        Map<String, AiCounters.Calls> all = counters.providers;
        to.counter(
                "ai_requests_total",
                "Attempts to call an AI provider, by how they have ended.",
                points -> all.forEach((name, calls) -> {
                    points.add(0, "provider", name, "status", "ok");
                    calls.byStatus.forEach((status, count) -> points.add(count, "provider", name, "status", status));
                }));
        to.histogram(
                "ai_request_duration_seconds",
                "Time from a request to an AI provider to the end of its answer.",
                points -> durations.forEach((name, times) -> points.add(times, "provider", name)));
        to.counter(
                "ai_tokens_used_total",
                "Tokens as the providers count them.",
                points -> all.forEach((name, calls) -> {
                    points.add(calls.inputTokens, "provider", name, "type", "input");
                    points.add(calls.outputTokens, "provider", name, "type", "output");
                }));
        to.counter(
                "ai_cost_total",
                "Cost of those tokens, by the prices in the settings.",
                points -> all.forEach((name, calls) -> points.add(calls.cost, "provider", name)));
        to.gauge(
                "ai_circuit_breaker_state",
                "1 for the state of a provider's breaker.",
                points -> all.forEach((name, calls) -> {
                    String present = calls.breakerState.get();
                    for (String state : List.of("closed", "open", "half_open")) {
                        points.add(state.equals(present) ? 1 : 0, "provider", name, "state", state);
                    }
                }));
        to.counter("ai_cache_requests_total", "Questions, by whether a provider had to be asked.", points -> {
            points.add(counters.cacheHits, "result", "hit");
            points.add(counters.cacheMisses, "result", "miss");
        });
        to.gauge("ai_cache_entries", "Answers in the cache.", points -> points.add(counters.cacheEntries.getAsLong()));
    }
}
