package io.synap.server.core.tiering;

import io.synap.engine.stream.ShardHistory.PlannedMerge;
import io.synap.protocol.error.SynapException;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.node.RoomMerger;
import io.synap.server.core.node.ShardAccessor;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background thread that merges small history files on a primary or leader. It starts with the first merge, and has
 * no state that a failover could lose. Thread-safe.
 *
 * <p>It verifies the sources first. A merge gives events a file ID that no backup contains, so a damaged or missing file
 * must keep its ID until it is restored. That read can hang, so this is not the work of the {@link SealingThread}.
 */
final class MergingThread implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MergingThread.class);

    /** An upper bound for the log size of a merge operation. */
    private static final int OPERATION_BYTES = 2048;

    /** A thread whose disk hangs must not delay the shutdown. */
    private static final Duration STOP_TIME_MAX = Duration.ofSeconds(2);

    private final DataNode node;
    private final DiskHistoryFileStore store;
    private final RoomMerger merger;
    private final Semaphore signal = new Semaphore(0);
    private final Thread thread;

    /** Set under this object's lock, which the thread holds while it uses the engine. */
    private volatile boolean closed;

    /** Used only by the thread. */
    private long lastReclaimProgress;

    MergingThread(DataNode node, DiskHistoryFileStore store) {
        this.node = node;
        this.store = store;
        this.merger = node.history().merger();
        this.thread = Thread.ofPlatform().name("synap-merger").daemon().unstarted(this::run);
    }

    /** Starts or wakes the thread if a merge may be due. Only one thread may call it. */
    void wakeIfDue() {
        if (signal.availablePermits() == 0
                && (merger.dueShards() != 0 || store.needsDeletions() || merger.blockedNanos() != 0)) {
            signal.release();
            if (thread.getState() == Thread.State.NEW) {
                thread.start();
            }
        }
    }

    private void run() {
        try {
            ShardAccessor access = node.newAccessor();
            while (!closed && node.failure() == null) {
                if (!runRound(access)) {
                    signal.acquire();
                }
            }
        } catch (InterruptedException | RuntimeException e) {
            // Fail the node: without this thread, writes that wait for merges would wait forever.
            var _ = node.failStop(e);
        }
    }

    /** Merges the files of a few rooms in each shard; returns whether there was any progress. */
    private boolean runRound(ShardAccessor access) {
        long shards = node.role() == ReplicationRole.PRIMARY && !store.awaitsDeletions() ? merger.dueShards() : 0;
        if (shards == 0) {
            recordDeletionProgress();
        }
        boolean madeProgress = false;
        for (; shards != 0 && !closed; shards &= shards - 1) {
            merger.onAttempt();
            if (mergeInShard(Long.numberOfTrailingZeros(shards), access)) {
                madeProgress = true;
                merger.onProgress();
            }
        }
        return madeProgress;
    }

    /** Keeps writes waiting for deletions as long as snapshots advance, however long these take. */
    private void recordDeletionProgress() {
        boolean isSnapshotAdvancing = store.isSnapshotAdvancing();
        long reclaimProgress = store.reclaimProgress();
        if (isSnapshotAdvancing || reclaimProgress != lastReclaimProgress || !store.needsDeletions()) {
            merger.onProgress();
        } else {
            merger.onAttempt();
        }
        lastReclaimProgress = reclaimProgress;
    }

    private boolean mergeInShard(int index, ShardAccessor access) {
        Optional<List<PlannedMerge>> plans =
                withEngine(index, access, () -> merger.plan(index, access), Optional.empty());
        if (plans.isEmpty()) {
            return false;
        }
        // Without a plan, the examined rooms are no longer candidates.
        boolean madeProgress = plans.get().isEmpty();
        for (PlannedMerge plan : plans.get()) {
            if (closed || !node.history().canMerge()) {
                break;
            }
            plan.operation().sources().forEach(store::verify);
            madeProgress |= withEngine(index, access, () -> merger.execute(index, plan, access), false);
        }
        return madeProgress;
    }

    /** Runs a step on a shard, or returns {@code skipped} if no merge can be logged at present. */
    private synchronized <T> T withEngine(int index, ShardAccessor access, Supplier<T> step, T skipped) {
        if (closed) {
            return skipped;
        }
        try {
            access.refreshClockAndBudget();
            // Let requests that are waiting for this shard's lock run first.
            node.engine().shard(index).shardLock().yieldToParked();
            if (!node.history().canMerge() || !access.hasLogSpace(OPERATION_BYTES)) {
                return skipped;
            }
            access.requireCanLogWrite();
            return step.get();
        } catch (SynapException e) {
            LOG.debug("merging pauses: {}", e.getMessage());
            return skipped;
        } finally {
            access.endBatch();
            // Discard the log position to wait for, because no client reply depends on these writes.
            access.discardAwaitedPosition();
        }
    }

    /** Must not be called concurrently with {@link #wakeIfDue}. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        signal.release();
        try {
            if (thread.isAlive() && !thread.join(STOP_TIME_MAX)) {
                LOG.warn("the disk does not respond to the verification of a history file");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
