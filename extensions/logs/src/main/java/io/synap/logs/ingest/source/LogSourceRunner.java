package io.synap.logs.ingest.source;

import io.synap.client.error.SynapClientException;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one source on a virtual thread until it is stopped, and retries failures with exponential backoff. Thread-safe.
 */
final class LogSourceRunner {
    private static final Logger LOG = LoggerFactory.getLogger(LogSourceRunner.class);
    private static final long BACKOFF_MILLIS_MIN = 1_000;
    private static final long BACKOFF_MILLIS_MAX = 30_000;
    /** After this time without a failure the backoff starts again from its minimum. */
    private static final long HEALTHY_NANOS = TimeUnit.SECONDS.toNanos(10);

    interface Opener {
        /** @param isStopped lets a long step end early */
        LogSourceReader open(LogSourceDefinition source, BooleanSupplier isStopped) throws IOException;
    }

    private final LogSourceDefinition source;
    private final LogProjectStore store;
    private final Opener opener;
    private final CountDownLatch stopRequested = new CountDownLatch(1);
    private final CountDownLatch ended = new CountDownLatch(1);
    private volatile LogSourceStatus status = LogSourceStatus.STOPPED;

    // Confined to the runner's thread after {@link #start}.
    private @Nullable LogSourceReader reader;
    private int retries;
    private long retryNanos;

    LogSourceRunner(LogSourceDefinition source, LogProjectStore store, Opener opener) {
        this.source = source;
        this.store = store;
        this.opener = opener;
    }

    /** Opens the reader if necessary. The runner's thread calls this if the creator has not. */
    LogSourceReader open() throws IOException {
        if (reader == null) {
            reader = opener.open(source, this::isStopped);
        }
        return reader;
    }

    void start() {
        setStatus(LogSourceStatus.RUNNING);
        Thread.ofVirtual().name("synap-source " + source).start(this::run);
    }

    LogSourceStatus status() {
        return status;
    }

    void stop() {
        stopRequested.countDown();
    }

    boolean isStopped() {
        return stopRequested.getCount() == 0;
    }

    /** Waits until the runner ends or the {@link System#nanoTime} deadline passes, and returns whether it has ended. */
    boolean awaitEnd(long deadlineNanos) {
        return await(ended, deadlineNanos - System.nanoTime());
    }

    private void run() {
        try {
            long pauseMillis = 0;
            while (!awaitStop(pauseMillis)) {
                pauseMillis = step();
            }
            if (reader != null) {
                reader.close();
            }
        } catch (RuntimeException e) {
            LOG.warn("the source {} has not stopped cleanly", source, e);
        } finally {
            setStatus(LogSourceStatus.STOPPED);
            ended.countDown();
        }
    }

    private long step() {
        try {
            LogSourceReader opened = open();
            long pauseMillis = opened.step();
            setStatus(opened.status());
            retries = System.nanoTime() - retryNanos > HEALTHY_NANOS ? 0 : retries;
            // Virtual threads are not preempted, so the others run only if this one waits.
            return Math.max(1, pauseMillis);
        } catch (IOException | UncheckedIOException | SynapException | SynapClientException e) {
            return scheduleRetry(LogSourceStatus.reasonOf(e));
        } catch (RuntimeException e) {
            LOG.error("the source {} has failed", source, e);
            return scheduleRetry("an internal error; see the server's log");
        }
    }

    private long scheduleRetry(String reason) {
        long pauseMillis = Math.min(BACKOFF_MILLIS_MAX, BACKOFF_MILLIS_MIN << Math.min(retries, Byte.SIZE));
        if (retries++ == 0) {
            LOG.warn("the source {} fails and will retry: {}", source, reason);
        }
        retryNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(pauseMillis);
        setStatus(LogSourceStatus.failing(reason, retries, store.nowMillis() + pauseMillis));
        return pauseMillis;
    }

    private void setStatus(LogSourceStatus next) {
        LogSourceStatus before = status;
        status = next;
        // Boolean.compare yields the gauge's delta: 1 on entering the state, -1 on leaving it, otherwise 0.
        store.counters().runningSources.addAndGet(Boolean.compare(next.isRunning(), before.isRunning()));
        store.counters().failingSources.addAndGet(Boolean.compare(next.isFailing(), before.isFailing()));
    }

    private boolean awaitStop(long millis) {
        return await(stopRequested, TimeUnit.MILLISECONDS.toNanos(millis))
                || Thread.currentThread().isInterrupted();
    }

    private static boolean await(CountDownLatch latch, long nanos) {
        try {
            return latch.getCount() == 0 || latch.await(nanos, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
