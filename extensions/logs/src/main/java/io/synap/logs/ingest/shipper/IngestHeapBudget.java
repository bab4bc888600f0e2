package io.synap.logs.ingest.shipper;

import io.synap.extension.command.ExtensionRequest;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/** The heap budget shared by all ingest requests. It is part of the server's heap budget for requests. Thread-safe. */
public final class IngestHeapBudget {
    /**
     * A request of up to the budget divided by this number is always admitted, so large requests cannot starve small
     * ones. The small thread count bounds the overshoot.
     */
    private static final int SMALL_REQUEST_DIVISOR = 64;

    private final long bytesMax;
    private long usedBytes;

    IngestHeapBudget(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** One request's share. Confined to its thread. */
    public final class Reservation implements AutoCloseable {
        private final ExtensionRequest.Heap serverHeap;
        private long reservedBytes;

        /** The part of {@code reservedBytes} that is also charged to the server's budget. */
        private long serverReservedBytes;

        private Reservation(ExtensionRequest.Heap serverHeap) {
            this.serverHeap = serverHeap;
        }

        /**
         * Reserves heap before an allocation. Never blocks, because requests that hold reservations could deadlock.
         *
         * @throws SynapException BODY_TOO_LARGE if the request alone exceeds the budget; TOO_MANY_REQUESTS if other
         *     requests have exhausted it
         */
        public void reserve(long bytes) {
            if (reservedBytes + bytes > bytesMax) {
                throw new SynapException(
                        ErrorCode.BODY_TOO_LARGE,
                        "the request needs more than " + bytesMax + " bytes of heap; send fewer lines at a time");
            }
            boolean isSmall = reservedBytes + bytes <= bytesMax / SMALL_REQUEST_DIVISOR;
            if (!tryReserveLocally(bytes, isSmall) || !(isSmall || tryReserveOnServer())) {
                close();
                throw new SynapException(
                        ErrorCode.TOO_MANY_REQUESTS,
                        "too many concurrent large ingest requests (logs.heap_bytes_max); retry later");
            }
        }

        private boolean tryReserveLocally(long bytes, boolean isSmall) {
            synchronized (IngestHeapBudget.this) {
                if (usedBytes + bytes > bytesMax && !isSmall) {
                    // Release under the same lock, so that the last of several competing large requests succeeds.
                    usedBytes -= reservedBytes;
                    reservedBytes = 0;
                    return false;
                }
                usedBytes += bytes;
                reservedBytes += bytes;
                return true;
            }
        }

        private boolean tryReserveOnServer() {
            boolean isReserved = serverHeap.tryReserve(reservedBytes - serverReservedBytes);
            serverReservedBytes = isReserved ? reservedBytes : serverReservedBytes;
            return isReserved;
        }

        @Override
        public void close() {
            if (serverReservedBytes > 0) {
                serverHeap.refund(serverReservedBytes);
                serverReservedBytes = 0;
            }
            synchronized (IngestHeapBudget.this) {
                usedBytes -= reservedBytes;
                reservedBytes = 0;
            }
        }
    }

    Reservation newReservation(ExtensionRequest.Heap serverHeap) {
        return new Reservation(serverHeap);
    }
}
