package io.synap.server.lifecycle.extension;

import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RequestHeapBudget;

/**
 * One request's share of {@code logs.heap_bytes_max}. Requests share what patterns and jobs leave, up to half of it,
 * so that other commands keep a part of the {@link RequestHeapBudget}. Confined to one thread at a time.
 */
final class ExtensionHeapReservation implements ExtensionRequest.Heap {
    /** Requests up to this size may exceed the limit by a quarter, so that large ones do not starve them. */
    private static final long SMALL_BYTES = 64 << 10;

    private final LogAnalysisCounters counters;
    private final long budgetBytes;
    private long taken;

    ExtensionHeapReservation(LogAnalysisCounters counters, long budgetBytes) {
        this.counters = counters;
        this.budgetBytes = budgetBytes;
    }

    /**
     * Counts a body before it waits for a thread. Bodies get half of the limit; their handlers need the rest.
     *
     * @throws SynapException TOO_MANY_REQUESTS
     */
    void admit(long bodyBytes) {
        if (!reserve(bodyBytes, limit() / 2)) {
            throw new SynapException(
                    ErrorCode.TOO_MANY_REQUESTS,
                    "waiting requests fill their share of logs.heap_bytes_max; retry later");
        }
    }

    @Override
    public boolean take(long bytes) {
        if (!RequestHeapBudget.OF_PROCESS.take(bytes)) {
            return false;
        }
        boolean fits = reserve(bytes, limit());
        if (!fits) {
            RequestHeapBudget.OF_PROCESS.release(bytes);
        }
        return fits;
    }

    @Override
    public void refund(long bytes) {
        RequestHeapBudget.OF_PROCESS.release(bytes);
        release(bytes);
    }

    /** Called when the handler has ended. */
    void close() {
        release(taken);
    }

    private long limit() {
        return Math.clamp(
                budgetBytes - counters.memoryBytes.get() - counters.jobHeapBytes.get(),
                budgetBytes / 4,
                budgetBytes / 2);
    }

    /** A request that is nearly alone may exceed the limit, because no retry would find more memory. */
    private boolean reserve(long bytes, long limit) {
        long all = counters.requestHeapBytes.addAndGet(bytes);
        taken += bytes;
        if (all - taken <= limit / 8 || all <= limit || (taken <= SMALL_BYTES && all <= limit() + limit() / 4)) {
            return true;
        }
        release(bytes);
        LimitHitCounter.LOGS_HEAP.reached();
        return false;
    }

    private void release(long bytes) {
        taken -= bytes;
        counters.requestHeapBytes.addAndGet(-bytes);
    }
}
