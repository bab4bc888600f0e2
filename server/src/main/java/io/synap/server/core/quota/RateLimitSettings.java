package io.synap.server.core.quota;

/**
 * The rate limits of each client. Immutable.
 *
 * @param expensiveCost the number of tokens that an expensive request consumes
 * @param ai the quota of requests that use an AI model
 */
public record RateLimitSettings(Rate general, int expensiveCost, Rate ai) {
    /**
     * A number of requests in each period.
     *
     * @param burst how many may be sent at once
     */
    public record Rate(long requests, long periodSeconds, long burst) {
        /** The seconds needed to refill this many tokens, rounded up. */
        long fillSeconds(long tokens) {
            return Math.ceilDiv(tokens * periodSeconds, requests);
        }

        /** The tokens that are added in this time, rounded down. */
        long refill(long millis) {
            return requests * millis / (periodSeconds * 1000);
        }
    }

    /** Caps the cost at the burst, so that a full quota always admits an expensive request. */
    public RateLimitSettings {
        expensiveCost = (int) Math.min(expensiveCost, general.burst());
    }
}
