package io.synap.server.core.limit;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the total buffer memory of one kind of connection: incomplete requests, and output that is being built or that
 * clients have not read. Thread-safe. Without this limit, a few hundred clients that do not read could use up the
 * direct memory.
 */
public final class ConnectionBufferBudget {
    /** The poll interval of a client that waits for memory. */
    public static final long POLL_MILLIS = 10;

    private final long bytesMax;
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicLong inputBytes = new AtomicLong();
    private final AtomicLong reservedForIdle = new AtomicLong();

    public ConnectionBufferBudget(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Adds to the bytes in use; a negative value releases them. */
    public void adjust(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    /** Tracks the bytes of incomplete requests, which must also be passed to {@link #adjust}. */
    public void adjustInput(long bytes) {
        inputBytes.addAndGet(bytes);
    }

    public long inputBytes() {
        return inputBytes.get();
    }

    /**
     * Reserves memory that a connection can keep while idle; returns false if there is not enough. Backpressure cannot
     * free such memory, so it is capped at a quarter of the budget. Its use is still counted with {@link #adjust}.
     */
    public boolean reserveForIdle(long bytes) {
        long max = bytesMax / 4;
        return reservedForIdle.getAndUpdate(reserved -> reserved + bytes <= max ? reserved + bytes : reserved) + bytes
                <= max;
    }

    public void releaseForIdle(long bytes) {
        reservedForIdle.addAndGet(-bytes);
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    public long freeBytes() {
        return Math.max(0, bytesMax - usedBytes.get());
    }

    /** Whether more than half is used, so that connections should wait instead of using more. */
    public boolean isOverHalfFull() {
        return usedBytes.get() > bytesMax / 2;
    }

    /** Whether large requests and replies must wait. The last quarter is for small ones and for published messages. */
    public boolean isNearlyFull() {
        return isNearlyFull(0);
    }

    public boolean isNearlyFull(long additionalBytes) {
        return usedBytes.get() + additionalBytes > bytesMax - bytesMax / 4;
    }

    /** The stall timeout: a quarter of the configured one under backpressure. */
    public static long stallMillis(long configuredMillis, boolean isMemoryLow) {
        return isMemoryLow ? Math.ceilDiv(configuredMillis, 4) : configuredMillis;
    }

    public boolean isExceeded() {
        return usedBytes.get() > bytesMax;
    }
}
