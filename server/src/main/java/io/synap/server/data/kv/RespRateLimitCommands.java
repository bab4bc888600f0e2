package io.synap.server.data.kv;

import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.codec.RespReplyEncoder;

/** CL.THROTTLE, with the arguments and replies of the module redis-cell. Confined to one event loop. */
final class RespRateLimitCommands {
    private static final int QUANTITY = 5;
    private static final long NANOS_PER_SECOND = 1_000_000_000;
    private static final int MILLIS_PER_SECOND = 1000;

    private final KvService kv;

    RespRateLimitCommands(KvService kv) {
        this.kv = kv;
    }

    void register(RespCommandTable table) {
        table.add(KvValueDescriptors.LIMIT_TAKE, this::take);
    }

    private void take(RespCommandContext call) {
        if (call.count() > QUANTITY + 1) {
            throw call.arity();
        }
        long quantity = call.count() > QUANTITY ? call.integer(QUANTITY) : 1;
        long periodSeconds = Math.min(call.integer(4), Long.MAX_VALUE / MILLIS_PER_SECOND);
        // The first one does not count as a part of the burst.
        long limit = Math.min(call.integer(2), Long.MAX_VALUE - 1) + 1;
        RateLimit rate = RateLimit.of(limit, call.integer(3), periodSeconds * MILLIS_PER_SECOND);
        RateLimit.AcquireResult taken = kv.take(call.nameAt(1), rate, quantity);
        RespReplyEncoder reply = call.reply();
        reply.array(5);
        reply.integer(taken.allowed() ? 0 : 1);
        reply.integer(taken.limit());
        reply.integer(taken.remaining());
        reply.integer(taken.allowed() ? -1 : seconds(taken.retryAfterNanos()));
        reply.integer(seconds(taken.resetAfterNanos()));
    }

    /** Rounded up, so that a client that waits so long does not come too early. */
    private static long seconds(long nanos) {
        return nanos < 0 ? nanos : Math.ceilDiv(nanos, NANOS_PER_SECOND);
    }
}
