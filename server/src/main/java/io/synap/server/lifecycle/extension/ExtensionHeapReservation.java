package io.synap.server.lifecycle.extension;

import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RequestHeapBudget;

/**
 * The heap memory that one extension request has reserved. Confined to one thread at a time.
 *
 * <p>All requests share one limit: {@code logs.heap_bytes_max} minus the memory of log patterns and jobs, but between a
 * quarter and a half of that setting. The upper bound leaves part of the server-wide {@link RequestHeapBudget} to other
 * commands.
 */
final class ExtensionHeapReservation implements ExtensionRequest.Heap {
    /** Requests up to this size may exceed the limit by a quarter, so that large ones do not starve them. */
    private static final long SMALL_BYTES = 64 << 10;

    private final LogAnalysisCounters counters;
    private final long budgetBytes;
    private long reservedBytes;

    ExtensionHeapReservation(LogAnalysisCounters counters, long budgetBytes) {
        this.counters = counters;
        this.budgetBytes = budgetBytes;
    }

    /**
     * Reserves memory for a request body before the request is queued. Bodies get half of the limit, because their
     * handlers need the rest.
     *
     * @throws SynapException TOO_MANY_REQUESTS
     */
    void admit(long bodyBytes) {
        if (!reserve(bodyBytes, sharedLimitBytes() / 2)) {
            throw new SynapException(
                    ErrorCode.TOO_MANY_REQUESTS,
                    "waiting requests fill their share of logs.heap_bytes_max; retry later");
        }
    }

    @Override
    public boolean tryReserve(long bytes) {
        if (!RequestHeapBudget.GLOBAL.tryReserve(bytes)) {
            return false;
        }
        boolean fits = reserve(bytes, sharedLimitBytes());
        if (!fits) {
            RequestHeapBudget.GLOBAL.release(bytes);
        }
        return fits;
    }

    @Override
    public void refund(long bytes) {
        RequestHeapBudget.GLOBAL.release(bytes);
        release(bytes);
    }

    /** Called when the handler has ended. */
    void close() {
        release(reservedBytes);
    }

    private long sharedLimitBytes() {
        return Math.clamp(
                budgetBytes - counters.memoryBytes.get() - counters.jobHeapBytes.get(),
                budgetBytes / 4,
                budgetBytes / 2);
    }

    /**
     * Tries to reserve memory. It succeeds in three cases: the other requests hold at most 1/8 of the limit, so that a
     * retry would find little more; the total stays within the limit; or this request is small, see
     * {@link #SMALL_BYTES}.
     */
    private boolean reserve(long bytes, long limit) {
        long totalBytes = counters.requestHeapBytes.addAndGet(bytes);
        reservedBytes += bytes;
        if (totalBytes - reservedBytes <= limit / 8
                || totalBytes <= limit
                || (reservedBytes <= SMALL_BYTES && totalBytes <= sharedLimitBytes() + sharedLimitBytes() / 4)) {
            return true;
        }
        release(bytes);
        LimitHitCounter.LOGS_HEAP.recordHit();
        return false;
    }

    private void release(long bytes) {
        reservedBytes -= bytes;
        counters.requestHeapBytes.addAndGet(-bytes);
    }
}
