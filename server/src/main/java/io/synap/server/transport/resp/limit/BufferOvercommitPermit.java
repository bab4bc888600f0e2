package io.synap.server.transport.resp.limit;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The permit to grow buffers while memory is low. One connection at a time has it, so that some connection always
 * completes. Thread-safe.
 */
public final class BufferOvercommitPermit {
    /** The ID of the client that holds the permit; 0 if it is free. */
    private final AtomicLong holder = new AtomicLong();

    public boolean tryAcquire(long clientId) {
        return isHeldBy(clientId) || holder.compareAndSet(0, clientId);
    }

    boolean isHeldBy(long clientId) {
        return holder.get() == clientId;
    }

    public void release(long clientId) {
        var _ = holder.compareAndSet(clientId, 0);
    }
}
