package io.synap.engine.queue;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.QueueOperationCodec;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the messages that a transaction will publish to one queue, for the capacity check of its dry run. Changes no
 * state. Confined to the shard's lock.
 */
public final class PlannedMessages {
    private final QueuePublishExecutor publisher = new QueuePublishExecutor();
    private final Queue queue;

    /** The hashes of the planned messages' deduplication ids. */
    final Set<Integer> dedupIds = new HashSet<>();

    long count;
    long bytes;

    public PlannedMessages(Queue queue) {
        this.queue = queue;
    }

    /**
     * Adds the messages of a PUBLISH or REDRIVE. Returns the error with which the queue would reject them after the
     * messages planned earlier, or null.
     */
    public @Nullable ErrorCode add(long operation, long now) {
        return EncodedOperation.type(operation) == OperationType.QUEUE_REDRIVE
                ? addDeadLetters(operation)
                : publisher.checkCapacity(queue, operation, now, this);
    }

    private @Nullable ErrorCode addDeadLetters(long operation) {
        Set<Long> redriven = new HashSet<>();
        for (int at = 0; at < EncodedOperation.valueLength(operation); at += Long.BYTES) {
            long id =
                    RawMemory.getLong(EncodedOperation.valueAddress(operation) + at) & ~QueueOperationCodec.WITHOUT_TTL;
            if (queue.deadLetters.find(id) != 0 && redriven.add(id)) {
                if (queue.isFullWith(count)) {
                    return ErrorCode.QUEUE_FULL;
                }
                count++;
            }
        }
        return null;
    }
}
