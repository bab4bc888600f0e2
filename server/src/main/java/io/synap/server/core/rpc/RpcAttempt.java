package io.synap.server.core.rpc;

import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Identifies one attempt of a deduplicated RPC. Immutable.
 *
 * @param requestId a random number that all attempts of a request share
 * @param number counts from 1
 */
public record RpcAttempt(long requestId, int number) {
    public static final RpcCodec<RpcAttempt> CODEC = RpcCodec.fields(RpcAttempt.class, RpcCodec.INT64, RpcCodec.INT32);

    /** Starts a request, and returns a thread-safe supplier of its attempts. */
    public static Supplier<RpcAttempt> newRequest() {
        long requestId = UUID.randomUUID().getLeastSignificantBits();
        AtomicInteger attempts = new AtomicInteger();
        return () -> new RpcAttempt(requestId, attempts.incrementAndGet());
    }
}
