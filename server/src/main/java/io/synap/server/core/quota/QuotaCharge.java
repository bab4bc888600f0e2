package io.synap.server.core.quota;

import io.synap.protocol.command.RateLimitClass;

/**
 * The tokens that one request has taken from a cluster-wide quota. A node refunds them if it forwards the request, because
 * the node that executes it counts it too. Confined to one event loop.
 */
public final class QuotaCharge {
    private final ClientRateLimiter limiter;
    private long general;
    private long ai;

    public QuotaCharge(ClientRateLimiter limiter) {
        this.limiter = limiter;
    }

    /** Records the cost of an admitted command. A batch request has several commands. */
    public void add(RateLimitClass kind) {
        if (kind == RateLimitClass.AI) {
            ai += limiter.cost(kind);
        } else {
            general += limiter.cost(kind);
        }
    }

    public void refund() {
        limiter.quota(RateLimitClass.GENERAL).refund(general);
        limiter.quota(RateLimitClass.AI).refund(ai);
        general = 0;
        ai = 0;
    }
}
