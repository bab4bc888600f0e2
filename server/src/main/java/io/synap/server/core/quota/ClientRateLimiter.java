package io.synap.server.core.quota;

import io.synap.protocol.command.RateLimitClass;
import io.synap.server.core.quota.RateLimitSettings.Rate;
import java.util.concurrent.TimeUnit;

/** The token buckets that rate-limit one client. Thread-safe: all connections of the client share it. */
public final class ClientRateLimiter {
    private final int expensiveCost;
    private final ClientQuota general;
    private final ClientQuota ai;
    /** When the last refused request can be retried, as {@link System#nanoTime}. */
    private volatile long retryNanos = System.nanoTime();

    private volatile boolean evicted;

    ClientRateLimiter(int expensiveCost, ClientQuota general, ClientQuota ai) {
        this.expensiveCost = expensiveCost;
        this.general = general;
        this.ai = ai;
    }

    /** Charges a request to its quota; returns false if the rate limit is exceeded. */
    public boolean tryAcquire(RateLimitClass limitClass) {
        int cost = cost(limitClass);
        if (cost == 0 || quota(limitClass).tryConsume(cost)) {
            return true;
        }
        retryNanos = System.nanoTime() + quota(limitClass).waitNanos(cost);
        return false;
    }

    int cost(RateLimitClass limitClass) {
        return switch (limitClass) {
            case FREE -> 0;
            case GENERAL, AI -> 1;
            case EXPENSIVE -> expensiveCost;
        };
    }

    ClientQuota quota(RateLimitClass limitClass) {
        return limitClass == RateLimitClass.AI ? ai : general;
    }

    /** Whether the client's requests on other nodes count too. */
    public boolean isClusterWide() {
        return general.isClusterWide();
    }

    /** The seconds until the last refused request can be retried; at least 1. */
    public long retrySeconds() {
        return Math.max(1, Math.ceilDiv(retryNanos - System.nanoTime(), TimeUnit.SECONDS.toNanos(1)));
    }

    /** The value of the header RateLimit-Policy for a request of this class, see draft-ietf-httpapi-ratelimit-headers. */
    public String policyHeader(RateLimitClass limitClass) {
        Rate rate = quota(limitClass).rate();
        return name(limitClass) + ";q=" + rate.burst() + ";w=" + rate.fillSeconds(rate.burst());
    }

    /** The value of the header RateLimit. */
    public String stateHeader(RateLimitClass limitClass) {
        Rate rate = quota(limitClass).rate();
        long remaining = quota(limitClass).remaining();
        return name(limitClass) + ";r=" + remaining + ";t=" + rate.fillSeconds(rate.burst() - remaining);
    }

    private static String name(RateLimitClass limitClass) {
        return limitClass == RateLimitClass.AI ? "\"ai\"" : "\"default\"";
    }

    boolean isFull() {
        return general.isFull() && ai.isFull();
    }

    void evict() {
        evicted = true;
    }

    /** Whether {@link RateLimiterRegistry} has evicted this limiter, so that the connection must look it up again. */
    public boolean isEvicted() {
        return evicted;
    }
}
