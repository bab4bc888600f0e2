package io.synap.server.core.tiering;

import io.synap.engine.Shard;
import io.synap.engine.stream.ShardHistory;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.thread.Threads;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.node.RoomSealer;
import io.synap.server.core.node.ShardAccessor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background thread that moves stream events to disk on a primary or leader. To <em>seal</em> is to move the oldest
 * events of a room (a stream) that exceeds its {@code memory_bytes} into an immutable history file. To <em>reseal</em>
 * is to rewrite such a file without the events that have since been removed. It also wakes the
 * {@link MergingThread}.
 *
 * <p>Thread-safe. The thread has no state that a failover could lose, and sleeps without a timer while no room has
 * history.
 */
public final class SealingThread implements AutoCloseable {
    /** Delays a reseal, so that further removals from the same file share one rewrite. */
    private static final long RESEAL_DELAY_MILLIS = TimeUnit.HOURS.toMillis(1);

    private static final Logger LOG = LoggerFactory.getLogger(SealingThread.class);
    private static final long RESEAL_CHECK_MILLIS = TimeUnit.MINUTES.toMillis(1);

    /** The interval of the check for low disk space, and of the check for reseals while space is low. */
    private static final long DISK_CHECK_MILLIS = 1000;

    /** The retry interval while the disk, the log or a script blocks sealing. */
    private static final long RETRY_MILLIS = 100;

    /** An upper bound for the log size of a seal operation. */
    private static final int OPERATION_BYTES = 1024;

    private final DataNode node;
    private final DiskHistoryFileStore store;
    private final RoomSealer sealer;

    /** Checks in the background that a history file is intact before it is resealed. */
    private final ResealSourceVerifier verifier;

    private final MergingThread merging;
    private final long resealDelayMillis;
    private final Semaphore signal = new Semaphore(0);
    private final Thread thread;
    private volatile boolean closed;

    /** When history files were last checked for removed events; used only by the thread. */
    private long lastResealCheckMillis;

    /** The shard at which the next round starts, so that no shard starves on a slow disk; used only by the thread. */
    private int nextShard;

    public SealingThread(DataNode node, DiskHistoryFileStore store) {
        this(node, store, RESEAL_DELAY_MILLIS);
    }

    SealingThread(DataNode node, DiskHistoryFileStore store, long resealDelayMillis) {
        this.node = node;
        this.store = store;
        this.resealDelayMillis = resealDelayMillis;
        this.sealer = node.history().sealer();
        this.verifier = new ResealSourceVerifier(store, this::wake);
        this.merging = new MergingThread(node, store);
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = node.engine().shard(index);
            shard.lock();
            try {
                shard.streams().history().onSealDue(this::wake);
            } finally {
                shard.unlock();
            }
            // The listener also runs on role changes.
            node.onRoleOrPlacementChange(index, this::wake);
        }
        store.addWriteProgressListener(this::wake);
        thread = Thread.ofPlatform().name("synap-sealer").daemon().start(this::run);
    }

    private void wake() {
        if (signal.availablePermits() == 0) {
            signal.release();
        }
    }

    private void run() {
        ShardAccessor access = node.newAccessor();
        try {
            while (!closed && node.failure() == null) {
                if (node.role() != ReplicationRole.PRIMARY) {
                    signal.acquire();
                    continue;
                }
                merging.wakeIfDue();
                if (!runRound(access)) {
                    awaitWork();
                }
            }
        } catch (InterruptedException | RuntimeException e) {
            // Fail the node: without this thread, appends that wait for sealing would wait forever.
            var _ = node.failStop(e);
        }
    }

    private void awaitWork() throws InterruptedException {
        boolean isDue = false;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            isDue |= node.engine().shard(index).isServed() && historyOf(index).isSealDue();
        }
        if (isDue || store.stats().files() > 0) {
            var _ = signal.tryAcquire(isDue ? RETRY_MILLIS : DISK_CHECK_MILLIS, TimeUnit.MILLISECONDS);
        } else {
            signal.acquire();
        }
    }

    /** Executes at most one operation on each shard; returns whether there was any. */
    private boolean runRound(ShardAccessor access) {
        access.refreshClockAndBudget();
        boolean isResealDue =
                access.now() - lastResealCheckMillis >= (store.isDiskLow() ? DISK_CHECK_MILLIS : RESEAL_CHECK_MILLIS);
        boolean canUseReserve = isResealDue && store.canResealInReserve();
        boolean hadVerifiedFile = verifier.hasVerifiedFile();
        long resealsBefore = sealer.reseals();
        boolean madeProgress = false;
        try {
            for (int step = 0;
                    step < HashSlots.SHARDS && !closed;
                    step++, nextShard = (nextShard + 1) % HashSlots.SHARDS) {
                ShardHistory history = historyOf(nextShard);
                if (history.isSealDue() || (isResealDue && history.hasResealable())) {
                    // Let requests that are waiting for this shard's lock run first.
                    node.engine().shard(nextShard).shardLock().yieldToParked();
                    boolean canSeal = node.history().canSeal();
                    if (!(canSeal || canUseReserve) || !access.hasLogSpace(OPERATION_BYTES)) {
                        return madeProgress;
                    }
                    access.requireCanLogWrite();
                    // Prefer sealing. Otherwise reseal a verified file whose reseal delay has passed.
                    madeProgress |= (canSeal && history.isSealDue() && sealer.sealDue(nextShard, access))
                            || (isResealDue
                                    && sealer.reseal(
                                            nextShard,
                                            access.now() - resealDelayMillis,
                                            verifier::pollVerified,
                                            access));
                }
            }
            if (isResealDue && hadVerifiedFile && sealer.reseals() == resealsBefore) {
                verifier.discardVerifiedFile();
            } else if (isResealDue && !madeProgress && !verifier.isPending()) {
                lastResealCheckMillis = access.now();
            }
        } catch (SynapException e) {
            LOG.debug("sealing pauses: {}", e.getMessage());
        } finally {
            access.endBatch();
            // Discard the log position to wait for, because no client reply depends on these writes.
            access.discardAwaitedPosition();
        }
        return madeProgress;
    }

    private ShardHistory historyOf(int index) {
        return node.engine().shard(index).streams().history();
    }

    @Override
    public void close() {
        closed = true;
        signal.release();
        Threads.join(thread);
        merging.close();
    }
}
