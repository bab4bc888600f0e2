package io.synap.server.core.tiering;

import io.synap.engine.Shard;
import io.synap.engine.stream.ShardHistory;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.thread.Threads;
import io.synap.replication.tiering.FileRunStore;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.node.RoomSealer;
import io.synap.server.core.node.ShardAccessor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * On a primary or a leader, seals the events by which rooms exceed their {@code memory_bytes}, and reseals runs with removed events.
 * Thread-safe. Its thread has no state that a failover could lose, and sleeps without a timer while no room has history.
 */
public final class SealingThread implements AutoCloseable {
    /** Further removals from a run within this time share one rewrite of its file. */
    private static final long RESEAL_DELAY_MILLIS = TimeUnit.HOURS.toMillis(1);

    private static final Logger LOG = LoggerFactory.getLogger(SealingThread.class);
    private static final long RESEAL_CHECK_MILLIS = TimeUnit.MINUTES.toMillis(1);

    /** While the disk, the log or a script blocks sealing. */
    private static final long RETRY_MILLIS = 100;

    /** More than an operation needs in the log. */
    private static final int OPERATION_BYTES = 1024;

    private final DataNode node;
    private final FileRunStore store;
    private final RoomSealer sealer;
    private final ResealSourceVerifier sources;
    private final long resealDelayMillis;
    private final Semaphore signal = new Semaphore(0);
    private final Thread thread;
    private volatile boolean closed;

    /** When runs are next examined for removed events; used only by the thread. */
    private long resealAt;

    /** The shard at which the next round starts, so that a slow disk serves all in turn; used only by the thread. */
    private int next;

    public SealingThread(DataNode node, FileRunStore store) {
        this(node, store, RESEAL_DELAY_MILLIS);
    }

    SealingThread(DataNode node, FileRunStore store, long resealDelayMillis) {
        this.node = node;
        this.store = store;
        this.resealDelayMillis = resealDelayMillis;
        this.sealer = node.history().sealer();
        this.sources = new ResealSourceVerifier(store, this::wake);
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = node.engine().shard(index);
            shard.lock();
            try {
                shard.streams().history().onSealDue(this::wake);
            } finally {
                shard.unlock();
            }
            // This includes changes of the role.
            node.onServingChange(index, this::wake);
        }
        store.onWritten(this::wake);
        thread = Thread.ofPlatform().name("synap-sealer").daemon().start(this::run);
    }

    private void wake() {
        if (signal.availablePermits() == 0) {
            signal.release();
        }
    }

    private void run() {
        ShardAccessor access = node.newAccess();
        try {
            while (!closed && node.failure() == null) {
                if (node.role() != ReplicationRole.PRIMARY) {
                    signal.acquire();
                } else if (!round(access)) {
                    await();
                }
            }
        } catch (InterruptedException | RuntimeException failed) {
            // Without this thread, appends would wait forever.
            var _ = node.fault(failed);
        }
    }

    private void await() throws InterruptedException {
        boolean isDue = false;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            isDue |= node.engine().shard(index).isServed() && historyOf(index).isSealDue();
        }
        if (isDue || store.stats().files() > 0) {
            var _ = signal.tryAcquire(isDue ? RETRY_MILLIS : RESEAL_CHECK_MILLIS, TimeUnit.MILLISECONDS);
        } else {
            signal.acquire();
        }
    }

    /** Executes at most one operation on each shard; returns whether there was any. */
    private boolean round(ShardAccessor access) {
        access.tick();
        boolean reseals = access.now() >= resealAt;
        boolean done = false;
        try {
            for (int step = 0; step < HashSlots.SHARDS && !closed; step++, next = (next + 1) % HashSlots.SHARDS) {
                ShardHistory history = historyOf(next);
                if (history.isSealDue() || (reseals && history.hasResealable())) {
                    node.engine().shard(next).locking().yieldToParked();
                    if (!node.history().canSeal() || !access.hasLogSpace(OPERATION_BYTES)) {
                        return done;
                    }
                    access.ensureServing();
                    done |= (history.isSealDue() && sealer.sealDue(next, access))
                            || (reseals
                                    && sealer.reseal(
                                            next, access.now() - resealDelayMillis, sources::isIntact, access));
                }
            }
            if (reseals && !done && !sources.isPending()) {
                resealAt = access.now() + RESEAL_CHECK_MILLIS;
            }
        } catch (SynapException notNow) {
            LOG.debug("sealing pauses: {}", notNow.getMessage());
        } finally {
            access.endBatch();
            var _ = access.takeAwaited();
        }
        return done;
    }

    private ShardHistory historyOf(int index) {
        return node.engine().shard(index).streams().history();
    }

    @Override
    public void close() {
        closed = true;
        signal.release();
        Threads.join(thread);
    }
}
