package io.synap.server.data.queue;

import io.synap.engine.queue.Queue;

/** Reads a queue under its shard's lock. It returns soon and keeps no reference to the queue. */
@FunctionalInterface
public interface QueueReadCallback {
    void read(Queue queue);
}
