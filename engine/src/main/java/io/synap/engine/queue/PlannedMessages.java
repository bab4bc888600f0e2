package io.synap.engine.queue;

import io.synap.protocol.error.ErrorCode;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The messages that a transaction is going to publish to one queue. It changes no state. Confined to the shard's lock. */
public final class PlannedMessages {
    private final QueuePublishExecutor publisher = new QueuePublishExecutor();
    private final Queue queue;

    /** The hashes of their deduplication ids. */
    final Set<Integer> dedupIds = new HashSet<>();

    long count;
    long bytes;

    public PlannedMessages(Queue queue) {
        this.queue = queue;
    }

    /** Adds the messages of a PUBLISH. Returns why the queue would reject them after the earlier ones; null if it would not. */
    public @Nullable ErrorCode add(long operation, long now) {
        return publisher.refuse(queue, operation, now, this);
    }
}
