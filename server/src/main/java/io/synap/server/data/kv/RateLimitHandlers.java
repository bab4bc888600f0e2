package io.synap.server.data.kv;

import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.value.JsonObjectReader;

/** Handles the command on rate limiters, for all transports but the Redis protocol. Confined to one event loop. */
final class RateLimitHandlers {
    private static final int PERIOD_MILLIS = 1000;
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final KvServiceAdapter store;

    RateLimitHandlers(KvServiceAdapter store) {
        this.store = store;
    }

    void register(CommandRegistry registry) {
        registry.add(KvValueDescriptors.LIMIT_TAKE, this::take);
    }

    private void take(CommandCall call) {
        store.key(call);
        JsonObjectReader payload = call.payload();
        long rate = payload.integer(KvFields.RATE);
        RateLimit limit = RateLimit.of(
                payload.integer(KvFields.BURST, rate), rate, payload.integer(KvFields.PERIOD_MS, PERIOD_MILLIS));
        RateLimit.AcquireResult taken = store.take(limit, payload.integer(KvFields.QUANTITY, 1));
        call.out()
                .beginObject()
                .name("allowed")
                .flag(taken.allowed())
                .name("limit")
                .number(taken.limit())
                .name("remaining")
                .number(taken.remaining())
                .name("retry_after_ms")
                .number(millis(taken.retryAfterNanos()))
                .name("reset_after_ms")
                .number(millis(taken.resetAfterNanos()))
                .endObject();
    }

    /** Rounded up, so that a client that waits so long does not come too early. */
    private static long millis(long nanos) {
        return nanos < 0 ? nanos : Math.ceilDiv(nanos, NANOS_PER_MILLI);
    }
}
