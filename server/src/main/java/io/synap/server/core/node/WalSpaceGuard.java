package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.log.WriteAheadLog;
import io.synap.server.core.limit.LimitHitCounter;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Bounds how much one accessor appends to the log between capacity checks. Confined to the thread of that accessor.
 *
 * <p>Commands check the capacity before they write. The log also reserves space for one large operation and some small
 * ones, such as evictions. An accessor that appends more must check again; without capacity, the operation is refused
 * and nothing has changed.
 */
final class WalSpaceGuard {
    /** The maximum overhead of a log record per operation. */
    private static final int RECORD_OVERHEAD_BYTES = 64;

    /**
     * The bytes that may be appended before the capacity must be checked again. Together with the record overhead this
     * is 32 KiB: a small record, which fits into the ring buffer without using the space reserved for one large
     * operation.
     */
    private static final int APPENDED_BYTES_MAX = 32 * 1024 - RECORD_OVERHEAD_BYTES;

    private static final long FAILED_RETRY_MILLIS = 25;

    private final @Nullable WriteAheadLog log;
    /** The bytes appended since the last successful check. */
    private long bytesSinceCheck;

    WalSpaceGuard(@Nullable WriteAheadLog log) {
        this.log = log;
    }

    /** Whether the log has space for operations of this total size. */
    boolean hasCapacity(long bytes) {
        if (log == null) {
            return true;
        }
        boolean fits = log.hasCapacity(bytes + RECORD_OVERHEAD_BYTES);
        bytesSinceCheck = fits ? 0 : bytesSinceCheck;
        return fits;
    }

    /**
     * Calls back when a refused write should be retried. A failed log would call back at once and refuse the write
     * again, so the callback is delayed: the caller would otherwise busy-wait until the server has stopped.
     */
    void whenCapacity(Runnable callback) {
        if (log == null) {
            callback.run();
        } else if (log.failed()) {
            CompletableFuture.delayedExecutor(FAILED_RETRY_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
                    .execute(() -> runUnlessStopped(callback));
        } else {
            log.whenCapacity(callback);
        }
    }

    private static void runUnlessStopped(Runnable callback) {
        try {
            callback.run();
        } catch (RejectedExecutionException e) {
            // The caller's event loop has stopped, and has closed its connections.
        }
    }

    void recordAppend(long bytes) {
        bytesSinceCheck += bytes + RECORD_OVERHEAD_BYTES;
    }

    /** @throws SynapException OVERLOADED if the log has no space for another operation */
    void ensureCapacity() {
        if (bytesSinceCheck > APPENDED_BYTES_MAX && !hasCapacity(APPENDED_BYTES_MAX)) {
            throw LimitHitCounter.LOG_BUFFER.recordRefusal(
                    new SynapException(ErrorCode.OVERLOADED, "the operation log is full; retry later"));
        }
    }
}
