package io.synap.server.core.node;

import io.synap.engine.memory.OutOfOffHeapMemoryError;
import io.synap.engine.memory.PagePool;
import io.synap.protocol.thread.Threads;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the page pool's spare chunks filled while data grows, so that event loops do not wait for huge page faults.
 * Thread-safe. When the growth ends, its thread releases the spare chunks, and sleeps without a timer.
 */
public final class MemoryPrefaulter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MemoryPrefaulter.class);

    /** With slower growth, the page faults delay too few requests to show in the p99.9. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

    private final PagePool pool;
    private final DataMemoryBudget budget;
    private final Duration idleTimeout;
    private final Semaphore growth = new Semaphore(0);
    private final Thread thread;
    private volatile boolean closed;

    public MemoryPrefaulter(DataNode node) {
        this(node.engine().pagePool(), node.budget(), IDLE_TIMEOUT);
    }

    MemoryPrefaulter(PagePool pool, DataMemoryBudget budget, Duration idleTimeout) {
        this.pool = pool;
        this.budget = budget;
        this.idleTimeout = idleTimeout;
        pool.onGrowth(growth::release);
        thread = Thread.ofPlatform().name("synap-prefault").daemon().start(this::run);
    }

    private void run() {
        try {
            growth.acquire();
            while (!closed) {
                fillSpareChunks();
                if (!growth.tryAcquire(idleTimeout.toNanos(), TimeUnit.NANOSECONDS)) {
                    pool.releaseSpareChunks();
                    growth.acquire();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void fillSpareChunks() {
        try {
            boolean added = true;
            while (added && !closed) {
                long maxBytes = budget.effectiveMaxBytes();
                added = pool.addSpareChunk(maxBytes == 0 ? Long.MAX_VALUE : maxBytes);
            }
        } catch (OutOfOffHeapMemoryError e) {
            // No operation needs this memory yet, so the node continues.
            LOG.warn("cannot reserve memory ahead of the data's growth: {}", e.getMessage());
        }
    }

    @Override
    public void close() {
        closed = true;
        growth.release();
        Threads.join(thread);
    }
}
