package io.synap.server.core.quota;

import io.github.bucket4j.Bucket;
import io.github.bucket4j.TimeMeter;
import io.synap.server.core.quota.RateLimitSettings.Rate;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One client's quota in one rate limit class. Thread-safe. A request needs tokens from this node's bucket and, with
 * cluster-wide limits, from the {@link ClusterBucket} too. Usage reports, or their loss, therefore never make a node
 * admit more than it would alone.
 */
final class ClientQuota {
    private final Rate rate;
    private final Bucket local;
    private final @Nullable QuotaLedger ledger;
    private final long clientId;
    private volatile @Nullable ClusterBucket cached;

    /** @param ledger null without cluster-wide limits; the client ID is then unused */
    ClientQuota(Rate rate, TimeMeter clock, @Nullable QuotaLedger ledger, long clientId) {
        this.rate = rate;
        this.ledger = ledger;
        this.clientId = clientId;
        this.local = Bucket.builder()
                .addLimit(limit -> limit.capacity(rate.burst())
                        .refillGreedy(rate.requests(), Duration.ofSeconds(rate.periodSeconds())))
                .withCustomTimePrecision(clock)
                .build();
    }

    private @Nullable ClusterBucket cluster() {
        if (ledger == null) {
            return null;
        }
        ClusterBucket bucket = cached;
        if (bucket == null || bucket.isEvicted()) {
            bucket = ledger.of(clientId);
            cached = bucket;
        }
        return bucket;
    }

    boolean tryConsume(int cost) {
        if (!local.tryConsume(cost)) {
            return false;
        }
        ClusterBucket cluster = cluster();
        if (cluster == null || cluster.tryConsume(cost)) {
            return true;
        }
        local.addTokens(cost);
        return false;
    }

    void refund(long tokens) {
        ClusterBucket cluster = tokens == 0 ? null : cluster();
        if (cluster != null) {
            local.addTokens(tokens);
            cluster.refund(tokens);
        }
    }

    /** The time until a request of this cost is admitted, unless the client spends more. */
    long waitNanos(int cost) {
        long localWaitNanos = local.estimateAbilityToConsume(cost).getNanosToWaitForRefill();
        ClusterBucket cluster = cluster();
        return cluster == null ? localWaitNanos : Math.max(localWaitNanos, cluster.waitNanos(cost));
    }

    long remaining() {
        long localTokens = local.getAvailableTokens();
        ClusterBucket cluster = cluster();
        return cluster == null ? localTokens : Math.clamp(cluster.available(), 0, localTokens);
    }

    Rate rate() {
        return rate;
    }

    boolean isClusterWide() {
        return ledger != null;
    }

    /**
     * Whether the local bucket is full, so that the quota can be evicted. The cluster bucket does not matter, because
     * the ledger keeps it.
     */
    boolean isFull() {
        return local.getAvailableTokens() == rate.burst();
    }
}
