package io.synap.server.core.quota;

import io.github.bucket4j.Bucket;
import io.github.bucket4j.local.SynchronizationStrategy;
import io.synap.server.core.quota.RateLimitSettings.Rate;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * This node's replica of a client's cluster-wide token bucket. Thread-safe; it calls its ledger without holding its own
 * lock, because the ledger locks it for eviction.
 *
 * <p>Every replica refills at the full rate, and is debited with the client's local usage and with the usage that other
 * nodes report. Three rules compensate for delayed and lost reports:
 *
 * <ul>
 *   <li><b>Headroom.</b> A report arrives as one debit, after the refill that paid for it. The capacity exceeds the
 *       burst by that refill. Otherwise a client below its rate would be refused after each report.
 *   <li><b>Debt.</b> Nodes spend the same tokens before they receive each other's reports, so the balance can be
 *       negative. The debt is bounded, because late reports arrive together.
 *   <li><b>Guaranteed share.</b> Replicas diverge, and the fullest would get the whole rate of a saturating client. An
 *       empty replica therefore still admits the rate divided by the number of nodes, and reports that usage too. No
 *       report can reduce this share.
 * </ul>
 */
final class ClusterBucket {
    /** The headroom in milliseconds of refill. It covers the report interval plus jitter. */
    private static final long HEADROOM_MILLIS = 250;

    /** The base limit of a negative balance, in milliseconds of refill. */
    private static final long DEBT_MILLIS = 1_000;

    /** Owns the buckets of all clients, and collects their usage for the reports to other nodes. */
    private final QuotaLedger ledger;

    private final long clientId;
    private final long capacity;
    private final Bucket tokens;

    /**
     * The bucket of the guaranteed share; null until the main bucket runs out. It starts empty, so that it adds nothing
     * to the burst.
     */
    private @Nullable Bucket guaranteedShare;

    /** The node count for which {@link #guaranteedShare} was created. */
    private int shareNodes;

    /** The tokens spent on this node since the last report. Negative after a refund of reported tokens. */
    private long unreported;

    private boolean awaitsReport;
    private volatile boolean evicted;

    ClusterBucket(QuotaLedger ledger, long clientId) {
        this.ledger = ledger;
        this.clientId = clientId;
        this.capacity = ledger.rate().burst() + ledger.rate().refill(HEADROOM_MILLIS);
        this.tokens = bucket(capacity, capacity, 1);
    }

    /** Creates a token bucket that refills at the rate divided by {@code nodes}. */
    private Bucket bucket(long size, long initial, int nodes) {
        Rate rate = ledger.rate();
        return Bucket.builder()
                .addLimit(limit -> limit.capacity(size)
                        .refillGreedy(rate.requests(), Duration.ofSeconds(rate.periodSeconds() * nodes))
                        .initialTokens(initial))
                .withCustomTimePrecision(ledger.clock())
                .withSynchronizationStrategy(SynchronizationStrategy.NONE)
                .build();
    }

    boolean tryConsume(int cost) {
        boolean isFirstUnreportedChange;
        synchronized (this) {
            if (!tokens.tryConsume(cost)) {
                if (!guaranteedShare().tryConsume(cost)) {
                    return false;
                }
                debit(cost);
            }
            isFirstUnreportedChange = addUnreported(cost);
        }
        if (isFirstUnreportedChange) {
            ledger.enqueue(this);
        }
        return true;
    }

    void refund(long spent) {
        boolean isFirstUnreportedChange;
        synchronized (this) {
            tokens.addTokens(spent);
            isFirstUnreportedChange = addUnreported(-spent);
        }
        if (isFirstUnreportedChange) {
            ledger.enqueue(this);
        }
    }

    /**
     * Adds tokens to the usage for the next report, and returns whether this is the first change since the last report.
     */
    private boolean addUnreported(long spent) {
        boolean isFirstUnreportedChange = !awaitsReport;
        unreported += spent;
        awaitsReport = true;
        return isFirstUnreportedChange;
    }

    /**
     * Returns the bucket of the guaranteed share, and recreates it when the node count changes. Its capacity is at
     * least the cost of the most expensive request.
     */
    private Bucket guaranteedShare() {
        int nodes = ledger.otherNodes() + 1;
        if (guaranteedShare == null || nodes != shareNodes) {
            guaranteedShare =
                    bucket(Math.max(ledger.costMax(), ledger.rate().refill(HEADROOM_MILLIS) / nodes), 0, nodes);
            shareNodes = nodes;
        }
        return guaranteedShare;
    }

    /** Debits what another node has reported, or credits its refund. */
    synchronized void applyRemoteUsage(long spent) {
        // The main bucket has recovered, so drop the guaranteed share; its saved tokens would add to the next burst.
        if (tokens.getAvailableTokens() >= ledger.rate().burst()) {
            guaranteedShare = null;
        }
        if (spent < 0) {
            tokens.addTokens(-spent);
        } else {
            debit(spent);
        }
    }

    private void debit(long spent) {
        Rate rate = ledger.rate();
        // Limit the debt to one second of refill, plus what each other node can spend between two reports: one
        // interval's refill and one request.
        long unreportedPerNode = rate.refill(QuotaLedger.REPORT_MILLIS) + ledger.costMax();
        long debtMax = rate.refill(DEBT_MILLIS) + ledger.otherNodes() * unreportedPerNode;
        long debited = Math.min(spent, tokens.getAvailableTokens() + debtMax);
        if (debited > 0) {
            var _ = tokens.consumeIgnoringRateLimits(debited);
        }
    }

    /** The tokens for the next report, which then count as reported. */
    synchronized int takeUnreported() {
        int spent = Math.clamp(unreported, Integer.MIN_VALUE, Integer.MAX_VALUE);
        unreported = 0;
        awaitsReport = false;
        return spent;
    }

    synchronized long waitNanos(int cost) {
        long wait = tokens.estimateAbilityToConsume(cost).getNanosToWaitForRefill();
        return guaranteedShare == null
                ? wait
                : Math.min(wait, guaranteedShare.estimateAbilityToConsume(cost).getNanosToWaitForRefill());
    }

    /** The available tokens; negative while in debt. */
    synchronized long available() {
        return tokens.getAvailableTokens();
    }

    /** Whether the bucket is full and has nothing to report, so that evicting it loses nothing. */
    synchronized boolean isFull() {
        return !awaitsReport && tokens.getAvailableTokens() == capacity;
    }

    long clientId() {
        return clientId;
    }

    void evict() {
        evicted = true;
    }

    boolean isEvicted() {
        return evicted;
    }
}
