package io.synap.server.transport.resp.limit;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The permit to grow buffers while memory is low. One connection at a time has it, so that some connection always
 * completes. Thread-safe.
 */
public final class BufferOvercommitPermit {
    private final AtomicLong holder = new AtomicLong();

    public boolean tryTake(long client) {
        return isHeldBy(client) || holder.compareAndSet(0, client);
    }

    boolean isHeldBy(long client) {
        return holder.get() == client;
    }

    public void release(long client) {
        var _ = holder.compareAndSet(client, 0);
    }
}
