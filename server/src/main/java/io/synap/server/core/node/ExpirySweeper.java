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
 * Processes expired items on a primary: it executes a limited ADVANCE on each shard where something is due. It has its own thread,
 * so that event loops have no work with it; each step holds one shard's lock for one limited operation.
 *
 * <p>Expired keys are invisible to reads and writes at once; this only frees their memory. Leases, delays and retention
 * end here, so they can be late by one interval. Without requests, the thread sleeps until the next deadline.
 */
public final class ExpirySweeper implements AutoCloseable {
    /** The maximum number of steps on one shard before the next one. */
    private static final int STEPS_PER_ROUND = 16;

    private static final long TIDY_INTERVAL_MILLIS = 1000;
    /** While work is left, such as the pages of a large collection. */
    private static final long BUSY_TIDY_INTERVAL_MILLIS = 50;

    private static final int TIDY_STEPS_MAX = 256;

    /** The longest sleep without requests. The role and the clock can change without one. */
    private static final int IDLE_INTERVALS = 25;

    private final DataNode node;
    private final long intervalNanos;
    private final int batch;
    private final LongAdder expired = new LongAdder();
    private final Thread thread;
    private volatile boolean closed;
    /**
     * The sequence of each shard when it was last examined, and its next deadline then; used only by the thread. A restored shard can
     * have the same sequence, so they are forgotten with each tidying.
     */
    private final long[] sequences = new long[HashSlots.SHARDS];

    private final long[] deadlines = new long[HashSlots.SHARDS];

    /** The earliest deadline of the current round; used only by the thread. */
    private long nextDeadline;
    /** Whether a room is the first that is due in the last shard; used only by the thread. */
    private boolean isRoomDue;

    public ExpirySweeper(DataNode node, int intervalMillis, int batch) {
        this.node = node;
        this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(intervalMillis);
        this.batch = batch;
        thread = Thread.ofPlatform().name("synap-expiry").daemon().start(this::run);
    }

    /** The number of expired items since the start. */
    public long expired() {
        return expired.sum();
    }

    private void run() {
        ShardAccessor access = node.newAccess();
        long tidiedMillis = 0;
        while (!closed && node.failure() == null) {
            node.time().watch();
            node.activity.watch();
            access.tick();
            if (node.time().steadyMillis() - tidiedMillis >= TIDY_INTERVAL_MILLIS) {
                Arrays.fill(deadlines, 0);
                long head = releaseFreeMemory() ? TIDY_INTERVAL_MILLIS - BUSY_TIDY_INTERVAL_MILLIS : 0;
                tidiedMillis = node.time().steadyMillis() - head;
            }
            nextDeadline = Long.MAX_VALUE;
            boolean more = false;
            // A replica receives what its primary has removed.
            boolean isPrimary = node.role() == ReplicationRole.PRIMARY;
            for (int index = 0; index < HashSlots.SHARDS && isPrimary && !closed; index++) {
                more |= advance(access, index);
            }
            access.endBatch();
            if (!more) {
                long untilNext = TimeUnit.MILLISECONDS.toNanos(Math.max(1, nextDeadline - access.now()));
                long untilTidy =
                        tidiedMillis + TIDY_INTERVAL_MILLIS - node.time().steadyMillis();
                sleep(untilNext, TimeUnit.MILLISECONDS.toNanos(untilTidy));
            }
        }
    }

    private void sleep(long untilNextNanos, long untilTidyNanos) {
        LockSupport.parkNanos(this, Math.min(intervalNanos, untilNextNanos));
        if (!closed) {
            long idleNanos = Math.min(IDLE_INTERVALS * intervalNanos, Math.min(untilNextNanos, untilTidyNanos));
            node.activity.await(idleNanos - intervalNanos);
        }
    }

    /** Releases free memory in short steps; returns whether more is left. */
    private boolean releaseFreeMemory() {
        int steps = 0;
        while (node.engine().reclaimMemory() && steps < TIDY_STEPS_MAX) {
            steps++;
        }
        return steps == TIDY_STEPS_MAX;
    }

    /** Returns whether the shard may have more due items. */
    private boolean advance(ShardAccessor access, int index) {
        for (int step = 0; step < STEPS_PER_ROUND; step++) {
            if (!isDue(index, access.now())) {
                return false;
            }
            if (!access.hasLogSpace(ExpiryOperationBuilder.OPERATION_BYTES_MAX) || !node.takesRemovals()) {
                return false;
            }
            long done = isRoomDue
                    ? removeRoom(access, index)
                    : access.advance(index, batch).number();
            if (done == 0) {
                return false;
            }
            expired.add(done);
            node.shard(index).locking().yieldToParked();
        }
        return true;
    }

    private static int removeRoom(ShardAccessor access, int index) {
        try {
            return access.rooms().removeExpired(index) ? 1 : 0;
        } catch (SynapException notNow) {
            // A shard is busy or has left, or the node does not write any more. The next round looks again.
            return 0;
        }
    }

    private boolean isDue(int index, long now) {
        Shard shard = node.shard(index);
        if (!shard.isServed() || !shard.locking().lockUnless(ShardLock.LONG)) {
            return false;
        }
        try {
            if (shard.sequence() != sequences[index] || deadlines[index] <= now) {
                StreamRoom room = shard.streams().tables().firstToExpire();
                long other = shard.nextDeadline();
                isRoomDue = room != null && room.isExpired(now) && room.expiresAt() <= other;
                sequences[index] = shard.sequence();
                deadlines[index] = Math.min(other, room == null ? Long.MAX_VALUE : room.expiresAt());
            }
            nextDeadline = Math.min(nextDeadline, deadlines[index]);
            return deadlines[index] <= now;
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
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
