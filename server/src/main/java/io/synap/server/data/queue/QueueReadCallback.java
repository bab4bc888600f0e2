package io.synap.server.data.queue;

import io.synap.engine.queue.Queue;

/**
 * Reads a queue under its shard's lock. An implementation must return quickly, and must not keep a reference to the
 * queue.
 */
@FunctionalInterface
public interface QueueReadCallback {
    void read(Queue queue);
}
