package io.synap.server.data.job;

import io.synap.engine.Shard;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.NativeRange;
import io.synap.server.core.value.NativeByteString;
import java.nio.charset.StandardCharsets;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the queues of job types, and the jobs in them. Confined to one event loop.
 *
 * <p>A job is returned as a block: the address of its message, dead letter or outcome, or 0 if there is none. The caller
 * holds the shard's lock, and the block is valid until the next lookup or write.
 */
final class JobQueues {
    private final NativeByteString name = new NativeByteString();
    private final NativeByteString key = new NativeByteString();

    /** The type whose queue is in {@link #name}. */
    private String namedType = "";

    private int shard;

    /** The name of a type's queue, which is valid until another type is used. */
    NativeRange nameOf(String type) {
        if (!type.equals(namedType)) {
            name.set(JobStorageNames.queueOf(type));
            shard = HashSlots.shardOf(name.address(), name.length());
            namedType = type;
        }
        return name;
    }

    int shardOf(String type) {
        var _ = nameOf(type);
        return shard;
    }

    @Nullable
    Queue find(Shard locked, String type) {
        NativeRange queue = nameOf(type);
        return locked.queues().find(queue.address(), queue.length());
    }

    /** Visits the queues of the types whose names have this prefix, with their types. */
    static void forEachQueue(Shard locked, String prefix, BiConsumer<String, Queue> visitor) {
        for (Queue queue : locked.queues().queuesAfter(prefix.getBytes(StandardCharsets.UTF_8))) {
            String queueName = new String(queue.name(), StandardCharsets.UTF_8);
            if (!queueName.startsWith(prefix)) {
                return;
            }
            String type = JobStorageNames.typeOfQueue(queueName);
            if (type != null) {
                visitor.accept(type, queue);
            }
        }
    }

    /** Finds the newest job with an id. The id of a message finds that message, even if it has a key. */
    long findById(Queue queue, String type, String id) {
        long messageId = JobStorageNames.messageOfId(type, id);
        long block = findByMessageId(queue, messageId);
        return block != 0 ? block : findByKey(queue, id);
    }

    long findByKey(Queue queue, String id) {
        key.set(id);
        return queue.findByKey(key.address(), key.length());
    }

    /** The id of the message that runs under a job's id, even if a successor waits for it; 0 if there is none. */
    long runningMessageId(Queue queue, String id) {
        key.set(id);
        long message = queue.findLeasedByKey(key.address(), key.length());
        return message == 0 ? 0 : QueueMessageBlock.id(message);
    }

    static long findByMessageId(Queue queue, long messageId) {
        long message = messageId == 0 ? 0 : queue.find(messageId);
        return message != 0 ? message : queue.findOutcome(messageId);
    }
}
