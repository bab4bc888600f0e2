package io.synap.server.transport.resp;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The permit to grow buffers while memory is low. One connection at a time has it, so that some connection always
 * completes. Thread-safe.
 */
final class BufferOvercommitPermit {
    private final AtomicLong holder = new AtomicLong();

    boolean tryTake(long client) {
        return isHeldBy(client) || holder.compareAndSet(0, client);
    }

    boolean isHeldBy(long client) {
        return holder.get() == client;
    }

    void release(long client) {
        var _ = holder.compareAndSet(client, 0);
    }
}
