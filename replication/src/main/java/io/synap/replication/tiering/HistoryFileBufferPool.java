package io.synap.replication.tiering;

import io.synap.protocol.memory.MallocAllocator;
import java.util.ArrayList;
import java.util.List;

/**
 * A pool of native buffers for the content of unwritten history files. Thread-safe. A few buffers are reused, because
 * the page faults of a new buffer take longer than filling it, and happen under a shard's lock.
 */
final class HistoryFileBufferPool {
    record Buffer(long address, long bytes) {}

    private static final long POOLED_BYTES_MAX = 20 << 20;
    private static final int POOLED_MAX = 8;

    private final List<Buffer> pooled = new ArrayList<>();
    private long pooledBytes;
    private boolean closed;

    Buffer acquire(int length) {
        synchronized (this) {
            for (int i = 0; i < pooled.size(); i++) {
                long bytes = pooled.get(i).bytes();
                if (bytes >= length && bytes <= 2L * length) {
                    pooledBytes -= bytes;
                    return pooled.remove(i);
                }
            }
        }
        // Add headroom, so that the buffer can be reused for a slightly larger file.
        long bytes = length + length / 8L + 1;
        return new Buffer(MallocAllocator.resize(0, bytes), bytes);
    }

    synchronized void release(Buffer buffer) {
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
