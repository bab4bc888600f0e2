package io.synap.server.data.kv;

import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.value.JsonObjectReader;

/** Handles the command on rate limiters, for all transports but the Redis protocol. Confined to one event loop. */
final class RateLimitHandlers {
    private static final int DEFAULT_PERIOD_MILLIS = 1000;
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final KvServiceAdapter adapter;

    RateLimitHandlers(KvServiceAdapter adapter) {
        this.adapter = adapter;
    }

    void register(CommandRegistry registry) {
        registry.add(KvValueDescriptors.LIMIT_TAKE, this::take);
    }

    private void take(CommandCall call) {
        adapter.readKey(call);
        JsonObjectReader payload = call.payload();
        long rate = payload.integer(KvFields.RATE);
        RateLimit limit = RateLimit.of(
                payload.integer(KvFields.BURST, rate),
                rate,
                payload.integer(KvFields.PERIOD_MS, DEFAULT_PERIOD_MILLIS));
        RateLimit.AcquireResult result = adapter.tryAcquire(limit, payload.integer(KvFields.QUANTITY, 1));
        call.out()
                .beginObject()
                .name("allowed")
                .flag(result.allowed())
                .name("limit")
                .number(result.limit())
                .name("remaining")
                .number(result.remaining())
                .name("retry_after_ms")
                .number(ceilMillis(result.retryAfterNanos()))
                .name("reset_after_ms")
                .number(ceilMillis(result.resetAfterNanos()))
                .endObject();
    }

    /** Rounds up, so that a client that waits this long does not retry too early. */
    private static long ceilMillis(long nanos) {
        return nanos < 0 ? nanos : Math.ceilDiv(nanos, NANOS_PER_MILLI);
    }
}
