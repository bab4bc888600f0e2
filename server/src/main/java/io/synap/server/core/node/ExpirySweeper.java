package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.ShardLock;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/**
 * Active expiry on a primary: executes a bounded ADVANCE operation on each shard that has due items. It runs on its own
 * thread to keep that work off the event loops; each step holds one shard's lock for one operation.
 *
 * <p>Expired keys are invisible to reads and writes immediately; the sweeper only frees their memory. Leases, delays
 * and retention are enforced here, so they can be late by one interval. While the server is idle, the thread sleeps
 * until the next deadline.
 *
 * <p>The thread also seals and evicts while the data exceeds {@code memory.max}, so that a lowered limit takes effect
 * without writes, and it runs the {@link JobHistoryLimiter}.
 */
public final class ExpirySweeper implements AutoCloseable {
    /** The maximum number of steps on one shard before the sweeper moves to the next shard. */
    private static final int STEPS_PER_ROUND = 16;

    /** The interval between reclaims, in which the engine releases memory that it no longer uses. */
    private static final long RECLAIM_INTERVAL_MILLIS = 1000;
    /** The reclaim interval while memory is left to release, such as the pages of a large collection. */
    private static final long BUSY_RECLAIM_INTERVAL_MILLIS = 50;

    private static final int RECLAIM_STEPS_MAX = 256;

    /**
     * The longest idle sleep, in intervals. It is bounded because the role and the clock can change without a request.
     */
    private static final int IDLE_INTERVALS = 25;

    private final DataNode node;
    private final long intervalNanos;
    private final int batchSize;
    private final LongAdder expired = new LongAdder();
    private final Thread thread;
    private volatile boolean closed;
    /**
     * Each shard's write sequence number at the time its next deadline was stored in {@link #cachedDeadlines}; an
     * unchanged number means that the cache is valid. A restored shard can repeat a number, so the cache is also
     * cleared at each reclaim. Used only by the sweeper thread.
     */
    private final long[] cachedAtSequences = new long[HashSlots.SHARDS];

    private final long[] cachedDeadlines = new long[HashSlots.SHARDS];

    /** The earliest deadline of the current round; used only by the thread. */
    private long nextDeadline;
    /** Whether the first due item of the last checked shard is a room; used only by the sweeper thread. */
    private boolean isRoomDue;

    public ExpirySweeper(DataNode node, int intervalMillis, int batchSize) {
        this.node = node;
        this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(intervalMillis);
        this.batchSize = batchSize;
        thread = Thread.ofPlatform().name("synap-expiry").daemon().start(this::run);
    }

    /** The number of expired items since the start. */
    public long expired() {
        return expired.sum();
    }

    private void run() {
        ShardAccessor access = node.newAccessor();
        JobHistoryLimiter jobHistoryLimiter = new JobHistoryLimiter(node);
        long lastReclaimMillis = 0;
        while (!closed && node.failure() == null) {
            node.time().checkAndPersist();
            node.idleDetector.beginRound();
            access.refreshClockAndBudget();
            if (node.time().steadyMillis() - lastReclaimMillis >= RECLAIM_INTERVAL_MILLIS) {
                Arrays.fill(cachedDeadlines, 0);
                // If more memory is left to release, backdate the timestamp so that the next reclaim is due after the
                // short interval.
                long backdateMillis = releaseFreeMemory() ? RECLAIM_INTERVAL_MILLIS - BUSY_RECLAIM_INTERVAL_MILLIS : 0;
                lastReclaimMillis = node.time().steadyMillis() - backdateMillis;
            }
            nextDeadline = Long.MAX_VALUE;
            boolean hasMore = false;
            // A replica expires nothing itself; it replays the removals of its primary.
            boolean isPrimary = node.role() == ReplicationRole.PRIMARY;
            if (isPrimary) {
                jobHistoryLimiter.adjustIfDue(access);
            }
            for (int index = 0; index < HashSlots.SHARDS && isPrimary && !closed; index++) {
                hasMore |= expireDueItems(access, index);
            }
            // Expired keys go first, so that no live key is evicted in their place.
            hasMore = hasMore || (isPrimary && freeExcessMemory(access));
            access.endBatch();
            if (!hasMore) {
                long untilNext = TimeUnit.MILLISECONDS.toNanos(Math.max(1, nextDeadline - access.now()));
                long untilReclaimMillis = lastReclaimMillis
                        + RECLAIM_INTERVAL_MILLIS
                        - node.time().steadyMillis();
                sleep(untilNext, TimeUnit.MILLISECONDS.toNanos(untilReclaimMillis));
            }
        }
    }

    /**
     * Sleeps for up to one interval. If no request has run in this round, sleeps on until the next request, deadline or
     * reclaim.
     */
    private void sleep(long untilNextNanos, long untilReclaimNanos) {
        LockSupport.parkNanos(this, Math.min(intervalNanos, untilNextNanos));
        if (!closed) {
            long idleNanos = Math.min(IDLE_INTERVALS * intervalNanos, Math.min(untilNextNanos, untilReclaimNanos));
            node.idleDetector.awaitActivity(idleNanos - intervalNanos);
        }
    }

    /** Releases free memory in short steps; returns whether more is left. */
    private boolean releaseFreeMemory() {
        int steps = 0;
        while (node.engine().reclaimMemory() && steps < RECLAIM_STEPS_MAX) {
            steps++;
        }
        return steps == RECLAIM_STEPS_MAX;
    }

    /** Returns whether it has freed memory. */
    private static boolean freeExcessMemory(ShardAccessor access) {
        try {
            return access.freeExcessMemory();
        } catch (SynapException e) {
            // The log is full, a shard is busy, or the node no longer accepts writes. The next round retries.
            return false;
        }
    }

    /** Processes a shard's due items; returns whether more may be due. */
    private boolean expireDueItems(ShardAccessor access, int index) {
        for (int step = 0; step < STEPS_PER_ROUND; step++) {
            if (!isDue(index, access.now())) {
                return false;
            }
            if (!access.hasLogSpace(ExpiryOperationBuilder.OPERATION_BYTES_MAX) || !node.canLogRemovals()) {
                return false;
            }
            // ADVANCE is the engine operation that expires up to batchSize items. An expired room (stream) is removed
            // in a transaction of its own.
            long processed = isRoomDue
                    ? removeRoom(access, index)
                    : access.expireDueItems(index, batchSize).number();
            if (processed == 0) {
                return false;
            }
            expired.add(processed);
            // Let threads that wait for the shard's lock run before the next step.
            node.shard(index).shardLock().yieldToParked();
        }
        return true;
    }

    private static int removeRoom(ShardAccessor access, int index) {
        try {
            return access.rooms().removeFirstExpiredRoom(index) ? 1 : 0;
        } catch (SynapException e) {
            // A shard is busy or has migrated, or the node no longer accepts writes. The next round retries.
            return 0;
        }
    }

    /**
     * Whether the shard has an expired item; false if a long script holds it. Also updates {@link #nextDeadline} and
     * {@link #isRoomDue}.
     */
    private boolean isDue(int index, long now) {
        Shard shard = node.shard(index);
        if (!shard.isServed() || !shard.shardLock().lockUnless(ShardLock.LONG)) {
            return false;
        }
        try {
            if (shard.sequence() != cachedAtSequences[index] || cachedDeadlines[index] <= now) {
                StreamRoom room = shard.streams().roomIndex().firstToExpire();
                long otherDeadline = shard.nextDeadline();
                isRoomDue = room != null && room.isExpired(now) && room.expiresAt() <= otherDeadline;
                cachedAtSequences[index] = shard.sequence();
                cachedDeadlines[index] = Math.min(otherDeadline, room == null ? Long.MAX_VALUE : room.expiresAt());
            }
            nextDeadline = Math.min(nextDeadline, cachedDeadlines[index]);
            return cachedDeadlines[index] <= now;
        } finally {
            shard.unlock();
        }
    }

    @Override
    public void close() {
        closed = true;
        LockSupport.unpark(thread);
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
