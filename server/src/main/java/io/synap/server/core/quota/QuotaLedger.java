package io.synap.server.core.quota;

import io.github.bucket4j.TimeMeter;
import io.synap.server.core.quota.RateLimitSettings.Rate;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.function.IntSupplier;

/**
 * The {@link ClusterBucket}s of one rate limit class, and the usage reports that synchronize them between nodes.
 * Thread-safe.
 *
 * <p>A report is a sequence of entries: a client's ID as i64, and as i32 the tokens that it has spent on the sender
 * since the last report, less refunds. It has no timestamp, so clock skew does not matter. A lost report is not resent.
 */
public final class QuotaLedger {
    /** The interval in which a node calls {@link #report}. */
    public static final long REPORT_MILLIS = 100;

    /** The maximum number of clients across all nodes, at about 400 bytes each. */
    static final int CLIENTS_MAX = 2 * RateLimiterRegistry.CLIENTS_MAX;

    static final int ENTRY_BYTES = Long.BYTES + Integer.BYTES;
    /**
     * The maximum number of entries per report. Full reports of both rate limit classes then use half of the bandwidth
     * that a node may publish on the cluster's event bus.
     */
    static final int REPORT_ENTRIES_MAX = 2_048;

    private final Rate rate;
    private final int costMax;
    private final IntSupplier otherNodes;
    private final TimeMeter clock;

    /** Guarded by this. */
    private final LimiterTable<Long, ClusterBucket> buckets;

    /** The buckets that have something to report, oldest first. Guarded by this. */
    private final LinkedHashSet<ClusterBucket> unreported = new LinkedHashSet<>();

    /** @param costMax the cost of the most expensive request */
    QuotaLedger(Rate rate, int costMax, IntSupplier otherNodes, TimeMeter clock) {
        this.rate = rate;
        this.costMax = costMax;
        this.otherNodes = otherNodes;
        this.clock = clock;
        this.buckets =
                new LimiterTable<>(CLIENTS_MAX, id -> new ClusterBucket(this, id), ClusterBucket::isFull, this::evict);
    }

    synchronized ClusterBucket of(long clientId) {
        return buckets.getOrCreate(clientId);
    }

    private void evict(ClusterBucket bucket) {
        bucket.evict();
        unreported.remove(bucket);
    }

    /** Also takes an evicted bucket: another thread can evict a full one between a request's lookup and its charge. */
    synchronized void enqueue(ClusterBucket bucket) {
        unreported.add(bucket);
    }

    /** The tokens spent on this node since the last call; empty if none. Clients that do not fit are first in the next report. */
    public byte[] report() {
        ClusterBucket[] due;
        synchronized (this) {
            due = new ClusterBucket[Math.min(unreported.size(), REPORT_ENTRIES_MAX)];
            Arrays.setAll(due, _ -> unreported.removeFirst());
        }
        ByteBuffer report = ByteBuffer.allocate(due.length * ENTRY_BYTES);
        for (ClusterBucket bucket : due) {
            int spent = bucket.takeUnreported();
            if (spent != 0) {
                report.putLong(bucket.clientId()).putInt(spent);
            }
        }
        return Arrays.copyOf(report.array(), report.position());
    }

    /** Debits the report of another node. Returns false, and changes nothing, if it is malformed. */
    public boolean settle(byte[] report) {
        if (report.length % ENTRY_BYTES != 0) {
            return false;
        }
        ByteBuffer entries = ByteBuffer.wrap(report);
        while (entries.hasRemaining()) {
            of(entries.getLong()).applyRemoteUsage(entries.getInt());
        }
        return true;
    }

    /** The number of clients that have a bucket. */
    public synchronized int size() {
        return buckets.size();
    }

    Rate rate() {
        return rate;
    }

    int costMax() {
        return costMax;
    }

    int otherNodes() {
        return otherNodes.getAsInt();
    }

    TimeMeter clock() {
        return clock;
    }
}
