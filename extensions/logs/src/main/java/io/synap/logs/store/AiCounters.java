package io.synap.logs.store;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/** What this process has asked of AI providers, for the metrics. Thread-safe. */
public final class AiCounters {
    /** Those of one provider. */
    public static final class Calls {
        public final Map<String, LongAdder> byStatus = new ConcurrentHashMap<>();
        public final LongAdder inputTokens = new LongAdder();
        public final LongAdder outputTokens = new LongAdder();
        public final DoubleAdder cost = new DoubleAdder();
        public volatile Supplier<String> breakerState = () -> "closed";

        public void count(String status) {
            byStatus.computeIfAbsent(status, _ -> new LongAdder()).increment();
        }

        public void used(long input, long output, double price) {
            inputTokens.add(input);
            outputTokens.add(output);
            cost.add(price);
        }
    }

    public final Map<String, Calls> providers = new ConcurrentHashMap<>();
    public final LongAdder cacheHits = new LongAdder();
    public final LongAdder cacheMisses = new LongAdder();
    public volatile LongSupplier cacheEntries = () -> 0;

    /** Gets the provider and the milliseconds of each call. */
    public volatile ObjLongConsumer<String> durations = (_, _) -> {};

    public Calls of(String provider) {
        return providers.computeIfAbsent(provider, _ -> new Calls());
    }
}
