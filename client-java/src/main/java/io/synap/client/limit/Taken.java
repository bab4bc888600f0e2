package io.synap.client.limit;

import io.synap.client.wire.Value;
import java.time.Duration;

/**
 * The decision of a rate limiter. Immutable.
 *
 * @param limit the burst size
 * @param remaining the number of tokens still available
 * @param retryAfter the time until the requested quantity is available; zero if it was allowed, negative if it
 *     exceeds the limit
 * @param resetAfter the time until {@code remaining} is {@code limit} again
 */
public record Taken(boolean allowed, long limit, long remaining, Duration retryAfter, Duration resetAfter) {
    static Taken read(Value response) {
        return new Taken(
                response.get("allowed").flag(),
                response.get("limit").integer(),
                response.get("remaining").integer(),
                Duration.ofMillis(response.get("retry_after_ms").integer()),
                Duration.ofMillis(response.get("reset_after_ms").integer()));
    }
}
