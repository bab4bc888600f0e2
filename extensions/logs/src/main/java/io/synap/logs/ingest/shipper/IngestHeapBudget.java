package io.synap.logs.ingest.shipper;

import io.synap.extension.command.ExtensionRequest;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/** The heap budget of all ingest requests, a part of that for all requests. Thread-safe. */
public final class IngestHeapBudget {
    /** A request may always use this part of the budget, so that large ones do not keep out small ones. Threads are few. */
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

        /** The part of it that the server knows of. */
        private long serverReservedBytes;

        private Reservation(ExtensionRequest.Heap serverHeap) {
            this.serverHeap = serverHeap;
        }

        /**
         * Call it before the bytes are allocated. It never waits, because the others may wait for this share.
         *
         * @throws SynapException BODY_TOO_LARGE if the request alone needs too much; TOO_MANY_REQUESTS if others use the heap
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
                        "too many large requests with lines at once (logs.heap_bytes_max); retry later");
            }
        }

        private boolean tryReserveLocally(long bytes, boolean isSmall) {
            synchronized (IngestHeapBudget.this) {
                if (usedBytes + bytes > bytesMax && !isSmall) {
                    // At once, so that the last of several large requests goes on.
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
