package io.synap.server.data.kv;

import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.codec.RespReplyEncoder;

/** CL.THROTTLE, with the arguments and replies of the module redis-cell. Confined to one event loop. */
final class RespRateLimitCommands {
    private static final int QUANTITY_INDEX = 5;
    private static final long NANOS_PER_SECOND = 1_000_000_000;
    private static final int MILLIS_PER_SECOND = 1000;

    private final KvService kv;

    RespRateLimitCommands(KvService kv) {
        this.kv = kv;
    }

    void register(RespCommandTable table) {
        table.add(KvValueDescriptors.LIMIT_TAKE, this::throttle);
    }

    /**
     * Executes {@code CL.THROTTLE key max_burst count period [quantity]}. The reply is: limited, limit, remaining,
     * retry after, reset after.
     */
    private void throttle(RespCommandContext call) {
        if (call.count() > QUANTITY_INDEX + 1) {
            throw call.arityError();
        }
        long quantity = call.count() > QUANTITY_INDEX ? call.integer(QUANTITY_INDEX) : 1;
        long periodSeconds = Math.clamp(call.integer(4), 0, Long.MAX_VALUE / MILLIS_PER_SECOND);
        // In redis-cell, max_burst excludes the first request.
        long limit = Math.min(call.integer(2), Long.MAX_VALUE - 1) + 1;
        RateLimit rate = RateLimit.of(limit, call.integer(3), periodSeconds * MILLIS_PER_SECOND);
        RateLimit.AcquireResult result = kv.tryAcquire(call.checkedName(1), rate, quantity);
        RespReplyEncoder reply = call.reply();
        reply.array(5);
        reply.integer(result.allowed() ? 0 : 1);
        reply.integer(result.limit());
        reply.integer(result.remaining());
        reply.integer(result.allowed() ? -1 : ceilSeconds(result.retryAfterNanos()));
        reply.integer(ceilSeconds(result.resetAfterNanos()));
    }

    /** Rounds up, so that a client that waits this long does not retry too early. */
    private static long ceilSeconds(long nanos) {
        return nanos < 0 ? nanos : Math.ceilDiv(nanos, NANOS_PER_SECOND);
    }
}
