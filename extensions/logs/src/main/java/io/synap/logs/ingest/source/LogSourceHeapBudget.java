package io.synap.logs.ingest.source;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/** The heap budget of all sources. Thread-safe. */
final class LogSourceHeapBudget {
    static final int PARTIAL_MESSAGE_BYTES_MAX = 12 << 20;

    private static final long PENDING_BYTES_MAX = 16 << 20;
    private static final long PENDING_BYTES_PER_BUFFER_MAX = 8 << 20;

    /** Bytes for long messages that have not arrived completely. */
    final Semaphore partialMessageBytes = new Semaphore(PARTIAL_MESSAGE_BYTES_MAX);

    /** Limits how many sources hold a file chunk in memory at once. */
    final Semaphore fileReadPermits = new Semaphore(4, true);

    /** Limits how many sources await or hold an HTTP response at once. */
    final Semaphore httpRequestPermits = new Semaphore(8, true);

    /** The number of open line buffers. */
    final AtomicInteger openBuffers = new AtomicInteger();

    /**
     * Returns one line buffer's equal share of the budget for uncommitted lines, so that a project under backpressure
     * cannot use up the memory of the others.
     */
    long pendingBytesMax() {
        return Math.min(PENDING_BYTES_PER_BUFFER_MAX, PENDING_BYTES_MAX / Math.max(1, openBuffers.get()));
    }
}
