package io.synap.replication.tiering;

import io.synap.protocol.memory.MallocAllocator;
import java.util.ArrayList;
import java.util.List;

/**
 * Native memory for the content of unwritten runs. Thread-safe. A few buffers are reused, because the page faults of a fresh one take
 * longer than filling it, and that happens under a shard's lock.
 */
final class RunBufferPool {
    record Buffer(long address, long bytes) {}

    private static final long POOLED_BYTES_MAX = 20 << 20;
    private static final int POOLED_MAX = 8;

    private final List<Buffer> pooled = new ArrayList<>();
    private long pooledBytes;
    private boolean closed;

    Buffer take(int length) {
        synchronized (this) {
            for (int i = 0; i < pooled.size(); i++) {
                long bytes = pooled.get(i).bytes();
                if (bytes >= length && bytes <= 2L * length) {
                    pooledBytes -= bytes;
                    return pooled.remove(i);
                }
            }
        }
        // The next run is about as long, but can be longer.
        long bytes = length + length / 8L + 1;
        return new Buffer(MallocAllocator.resize(0, bytes), bytes);
    }

    synchronized void give(Buffer buffer) {
        pooled.add(buffer);
        pooledBytes += buffer.bytes();
        while (!pooled.isEmpty() && (closed || pooledBytes > POOLED_BYTES_MAX || pooled.size() > POOLED_MAX)) {
            freeOldest();
        }
    }

    synchronized void clear() {
        while (!pooled.isEmpty()) {
            freeOldest();
        }
    }

    synchronized void close() {
        closed = true;
        clear();
    }

    private void freeOldest() {
        Buffer oldest = pooled.removeFirst();
        pooledBytes -= oldest.bytes();
        MallocAllocator.free(oldest.address());
    }
}
