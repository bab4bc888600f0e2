package io.synap.server.core.quota;

import io.github.bucket4j.Bucket;
import io.synap.protocol.command.RateLimitClass;
import io.synap.server.core.quota.RateLimitSettings.Rate;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** The token buckets that rate-limit one client. Thread-safe: all connections of the client share it. */
public final class ClientRateLimiter {
    private final RateLimitSettings settings;
    private final Bucket general;
    private final Bucket ai;
    /** When the request that was refused last could be repeated, as {@link System#nanoTime}. */
    private volatile long retryNanos = System.nanoTime();

    private volatile boolean dropped;

    ClientRateLimiter(RateLimitSettings settings) {
        this.settings = settings;
        this.general = bucket(settings.general());
        this.ai = bucket(settings.ai());
    }

    private static Bucket bucket(Rate rate) {
        return Bucket.builder()
                .addLimit(limit -> limit.capacity(rate.burst())
                        .refillGreedy(rate.requests(), Duration.ofSeconds(rate.periodSeconds())))
                // The other clock of the library is the wall clock, which can be changed.
                .withNanosecondPrecision()
                .build();
    }

    /** Counts a request; false if too many were sent. */
    public boolean take(RateLimitClass kind) {
        return switch (kind) {
            case FREE -> true;
            case GENERAL -> take(general, 1);
            case EXPENSIVE -> take(general, settings.expensiveCost());
            case AI -> take(ai, 1);
        };
    }

    private boolean take(Bucket bucket, int cost) {
        boolean enough = bucket.tryConsume(cost);
        if (!enough) {
            retryNanos =
                    System.nanoTime() + bucket.estimateAbilityToConsume(cost).getNanosToWaitForRefill();
        }
        return enough;
    }

    /** The seconds until the request that was refused last can be repeated; at least 1. */
    public long retrySeconds() {
        return Math.max(1, Math.ceilDiv(retryNanos - System.nanoTime(), TimeUnit.SECONDS.toNanos(1)));
    }

    /** The value of the header RateLimit-Policy for a request of this class, see draft-ietf-httpapi-ratelimit-headers. */
    public String policyHeader(RateLimitClass kind) {
        Rate rate = kind == RateLimitClass.AI ? settings.ai() : settings.general();
        return name(kind) + ";q=" + rate.burst() + ";w=" + rate.fillSeconds(rate.burst());
    }

    /** The value of the header RateLimit. */
    public String stateHeader(RateLimitClass kind) {
        Rate rate = kind == RateLimitClass.AI ? settings.ai() : settings.general();
        long left = (kind == RateLimitClass.AI ? ai : general).getAvailableTokens();
        return name(kind) + ";r=" + left + ";t=" + rate.fillSeconds(rate.burst() - left);
    }

    private static String name(RateLimitClass kind) {
        return kind == RateLimitClass.AI ? "\"ai\"" : "\"default\"";
    }

    boolean isFull() {
        return general.getAvailableTokens() == settings.general().burst()
                && ai.getAvailableTokens() == settings.ai().burst();
    }

    void drop() {
        dropped = true;
    }

    /** Whether {@link RateLimiterRegistry} has forgotten it, so that the client has to get another one. */
    public boolean isDropped() {
        return dropped;
    }
}
