package io.synap.replication.segment;

import io.synap.replication.files.FileErrors;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The next segment, which is prepared while the current one is written. Confined to the log's write lock. If there
 * is no disk space, preparing is retried until there is.
 */
public final class NextWalSegment {
    private static final Logger LOG = LoggerFactory.getLogger(NextWalSegment.class);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final WalSegmentPreallocator preallocator;
    private final BooleanSupplier stopped;

    private long number;
    private long lastAttemptNanos;
    private boolean lacksSpace;
    private volatile CompletableFuture<PreparedWalSegment> segment = new CompletableFuture<>();

    public NextWalSegment(WalSegmentPreallocator preallocator, BooleanSupplier stopped) {
        this.preallocator = preallocator;
        this.stopped = stopped;
    }

    public void prepare(long segmentNumber) {
        number = segmentNumber;
        lastAttemptNanos = System.nanoTime();
        segment = preallocator.prepare(segmentNumber);
    }

    /** Returns whether the last attempt failed because the disk was full, and starts a retry if one is due. */
    public boolean lacksSpace() {
        if (segment.isDone()) {
            lacksSpace = segment.isCompletedExceptionally() && FileErrors.isFull(segment.exceptionNow());
            if (lacksSpace && System.nanoTime() - lastAttemptNanos >= RETRY_NANOS) {
                prepare(number);
            }
        }
        return lacksSpace;
    }

    /**
     * Blocks until the segment is ready, and returns it. While the disk is full, it calls {@code onDiskFull} and
     * retries until the log is stopped.
     */
    public PreparedWalSegment take(Runnable onDiskFull) throws IOException {
        boolean isRetried = false;
        while (true) {
            try {
                return segment.get(RETRY_NANOS, TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                // Check again: the disk is slow.
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted while waiting for the next segment");
            } catch (ExecutionException e) {
                if (!isRetried && !FileErrors.isFull(e)) {
                    // The failure may be old, and its cause, such as a lack of file descriptors, may be gone.
                    LOG.warn("segment {} of the log could not be prepared; trying once more", number, e.getCause());
                    isRetried = true;
                    prepare(number);
                    continue;
                }
                if (!lacksSpace() || stopped.getAsBoolean()) {
                    throw new IOException("the next segment could not be prepared", e.getCause());
                }
                onDiskFull.run();
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }

    /** Waits for the current attempt. Returns false if the disk is full, so that {@link #take} would block. Thread-safe. */
    public boolean awaitAttempt() {
        return segment.handle((_, failure) -> failure == null || !FileErrors.isFull(failure))
                .join();
    }

    /** The size of the segment; 0 if it is not ready. */
    public long bytes() {
        return segment.isDone() && !segment.isCompletedExceptionally()
                ? segment.resultNow().bytes()
                : 0;
    }

    /** Returns the prepared segment if there is one; it will not be used. */
    @Nullable
    public PreparedWalSegment abandon() {
        preallocator.cancelFill();
        return segment.handle((prepared, failure) -> prepared).join();
    }
}
