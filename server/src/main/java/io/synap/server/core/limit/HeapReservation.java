package io.synap.server.core.limit;

import io.synap.protocol.error.SynapException;

/**
 * One owner's part of the {@link RequestHeapBudget}. The reservation tracks its own size, so the owner cannot release
 * more than it has reserved. Confined to one thread at a time.
 */
public final class HeapReservation {
    private final RequestHeapBudget budget;
    private long bytes;

    /** Creates an empty reservation in the budget of the process. */
    public HeapReservation() {
        this(RequestHeapBudget.GLOBAL);
    }

    HeapReservation(RequestHeapBudget budget) {
        this.budget = budget;
    }

    public long bytes() {
        return bytes;
    }

    /** Grows or shrinks the reservation. Returns false and keeps its size if the budget is exhausted. */
    public boolean tryResize(long targetBytes) {
        if (targetBytes > bytes && !budget.tryReserveMore(targetBytes - bytes)) {
            return false;
        }
        if (targetBytes < bytes) {
            budget.release(bytes - targetBytes);
        }
        bytes = targetBytes;
        return true;
    }

    /**
     * Grows or shrinks the reservation.
     *
     * @throws SynapException OVERLOADED if the budget is exhausted
     */
    public void resize(long targetBytes) {
        if (!tryResize(targetBytes)) {
            throw budget.overloadedError();
        }
    }

    /** Returns all bytes to the budget. It is idempotent, and the reservation can grow again afterwards. */
    public void release() {
        resize(0);
    }
}
