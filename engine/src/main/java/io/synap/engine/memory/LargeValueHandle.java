package io.synap.engine.memory;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A large value that a reader keeps. Thread-safe. It stays unchanged until it is closed, whatever happens to its key.
 * It must be closed before the engine.
 */
public final class LargeValueHandle implements AutoCloseable {
    private final LargeValueAllocator owner;
    private final long value;
    private final AtomicBoolean closed = new AtomicBoolean();

    /** Retains a value; must be called under its shard's lock. */
    public LargeValueHandle(LargeValueAllocator owner, long value) {
        this.owner = owner;
        this.value = value;
        owner.retain(value);
    }

    /** The length in bytes. */
    public int length() {
        return LargeValueAllocator.length(value);
    }

    /** Copies a part of the value. */
    public void copy(int from, int length, long target) {
        LargeValueAllocator.copy(value, from, length, target);
    }

    /** Releases the value. Closing it again has no effect. */
    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            owner.release(value);
        }
    }
}
