package io.synap.logs.store;

import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.metrics.MetricScrapeSink;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/** This process's metrics of AI provider calls. No label names a model: projects can choose any. Thread-safe. */
public final class AiCounters implements ExtensionMetrics {
    /** The metrics of one provider. */
    public static final class Calls {
        public final Map<String, LongAdder> byStatus = new ConcurrentHashMap<>();
        public final LongAdder inputTokens = new LongAdder();
        public final LongAdder outputTokens = new LongAdder();
        public final DoubleAdder cost = new DoubleAdder();
        public volatile Supplier<String> breakerState = () -> "closed";

        public void count(String status) {
            byStatus.computeIfAbsent(status, _ -> new LongAdder()).increment();
        }

        public void recordUsage(long input, long output, double price) {
            inputTokens.add(input);
            outputTokens.add(output);
            cost.add(price);
        }
    }

    public final Map<String, Calls> providers = new ConcurrentHashMap<>();
    public final LongAdder cacheHits = new LongAdder();
    public final LongAdder cacheMisses = new LongAdder();
    public volatile LongSupplier cacheEntries = () -> 0;

    /** Records each call's provider and latency in milliseconds. */
    public volatile ObjLongConsumer<String> durations = (_, _) -> {};

    public Calls of(String provider) {
        return providers.computeIfAbsent(provider, _ -> new Calls());
    }

    @Override
    public void declare(Timers timers) {
        durations = timers.create(
                "ai_request_duration_seconds",
                "Time from a request to an AI provider to the end of its response.",
                "provider",
                providers.keySet());
    }

    @Override
    public void collect(MetricScrapeSink sink) {
        sink.counter(
                "ai_requests_total",
                "Attempts to call an AI provider, by outcome.",
                points -> providers.forEach((name, calls) -> {
                    points.add(0, "provider", name, "status", "ok");
                    calls.byStatus.forEach((status, count) -> points.add(count, "provider", name, "status", status));
                }));
        sink.counter(
                "ai_tokens_used_total",
                "Tokens as the providers count them.",
                points -> providers.forEach((name, calls) -> {
                    points.add(calls.inputTokens, "provider", name, "type", "input");
                    points.add(calls.outputTokens, "provider", name, "type", "output");
                }));
        sink.counter(
                "ai_cost_total",
                "Token cost at the configured prices.",
                points -> providers.forEach((name, calls) -> points.add(calls.cost, "provider", name)));
        sink.gauge(
                "ai_circuit_breaker_state",
                "1 for the current state of a provider's circuit breaker.",
                points -> providers.forEach((name, calls) -> {
                    String currentState = calls.breakerState.get();
                    for (String state : List.of("closed", "open", "half_open")) {
                        points.add(state.equals(currentState) ? 1 : 0, "provider", name, "state", state);
                    }
                }));
        sink.counter("ai_cache_requests_total", "AI response cache lookups, by hit or miss.", points -> {
            points.add(cacheHits, "result", "hit");
            points.add(cacheMisses, "result", "miss");
        });
        sink.gauge("ai_cache_entries", "Cached AI responses.", cacheEntries.getAsLong());
    }
}
