package io.synap.server.core.limit;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The total size of the buffers of one kind of connections: incomplete requests, and output that is being collected or
 * that clients have not read. Thread-safe. Without this limit, a few hundred clients that do not read could use up the
 * direct memory.
 */
public final class ConnectionBufferBudget {
    /** The interval in which a client that waits for memory checks it. */
    public static final long POLL_MILLIS = 10;

    private final long bytesMax;
    private final AtomicLong taken = new AtomicLong();
    private final AtomicLong input = new AtomicLong();
    private final AtomicLong reservedForIdle = new AtomicLong();

    public ConnectionBufferBudget(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    public void changed(long bytes) {
        taken.addAndGet(bytes);
    }

    /** Counts incomplete requests, in addition to {@link #changed}. */
    public void inputChanged(long bytes) {
        input.addAndGet(bytes);
    }

    public long input() {
        return input.get();
    }

    /**
     * Reserves memory that a connection can keep while it is idle; false if there is not enough. Waiting does not free such memory, so
     * it is at most a quarter. Its use is still counted with {@link #changed}.
     */
    public boolean reserveForIdle(long bytes) {
        long max = bytesMax / 4;
        return reservedForIdle.getAndUpdate(now -> now + bytes <= max ? now + bytes : now) + bytes <= max;
    }

    public void releaseForIdle(long bytes) {
        reservedForIdle.addAndGet(-bytes);
    }

    public long taken() {
        return taken.get();
    }

    /** Whether more than half is used, so that connections should wait instead of using more. */
    public boolean isOverHalfFull() {
        return taken.get() > bytesMax / 2;
    }

    /** Whether large requests and replies must wait. The last quarter is for small ones and for published messages. */
    public boolean isNearlyFull() {
        return isNearlyFull(0);
    }

    public boolean isNearlyFull(long additionalBytes) {
        return taken.get() + additionalBytes > bytesMax - bytesMax / 4;
    }

    /** The stall timeout: a quarter of the configured one under backpressure. */
    public static long stallMillis(long usualMillis, boolean isShort) {
        return isShort ? Math.ceilDiv(usualMillis, 4) : usualMillis;
    }

    public boolean isExceeded() {
        return taken.get() > bytesMax;
    }
}
