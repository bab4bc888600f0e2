package io.synap.logs.ingest.shipper;

import io.synap.extension.command.ExtensionRequest;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/** The heap budget of all ingest requests, a part of that for all requests. Thread-safe. */
public final class IngestHeapBudget {
    /** A request may always use this part of the budget, so that large ones do not keep out small ones. Threads are few. */
    private static final int SMALL_PARTS = 64;

    private final long bytesMax;
    private long used;

    IngestHeapBudget(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** One request's share. Confined to its thread. */
    public final class Reservation implements AutoCloseable {
        private final ExtensionRequest.Heap server;
        private long taken;

        /** The part of it that the server knows of. */
        private long lent;

        private Reservation(ExtensionRequest.Heap server) {
            this.server = server;
        }

        /**
         * Call it before the bytes are allocated. It never waits, because the others may wait for this share.
         *
         * @throws SynapException BODY_TOO_LARGE if the request alone needs too much; TOO_MANY_REQUESTS if others use the heap
         */
        public void take(long bytes) {
            if (taken + bytes > bytesMax) {
                throw new SynapException(
                        ErrorCode.BODY_TOO_LARGE,
                        "the request needs more than " + bytesMax + " bytes of heap; send fewer lines at a time");
            }
            boolean isSmall = taken + bytes <= bytesMax / SMALL_PARTS;
            if (!reserve(bytes, isSmall) || !(isSmall || borrow())) {
                close();
                throw new SynapException(
                        ErrorCode.TOO_MANY_REQUESTS,
                        "too many large requests with lines at once (logs.heap_bytes_max); retry later");
            }
        }

        private boolean reserve(long bytes, boolean isSmall) {
            synchronized (IngestHeapBudget.this) {
                if (used + bytes > bytesMax && !isSmall) {
                    // At once, so that the last of several large requests goes on.
                    used -= taken;
                    taken = 0;
                    return false;
                }
                used += bytes;
                taken += bytes;
                return true;
            }
        }

        private boolean borrow() {
            boolean isLent = server.take(taken - lent);
            lent = isLent ? taken : lent;
            return isLent;
        }

        @Override
        public void close() {
            if (lent > 0) {
                server.refund(lent);
                lent = 0;
            }
            synchronized (IngestHeapBudget.this) {
                used -= taken;
                taken = 0;
            }
        }
    }

    Reservation share(ExtensionRequest.Heap server) {
        return new Reservation(server);
    }
}
