package io.synap.server.data.completion;

import io.synap.engine.Shard;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.rpc.NoBody;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Predicate;

/** Forwards the tasks of {@link CompletionEventPublisher} to the shard group that serves their room or queue. Thread-safe. */
final class CompletionEventForwarder {

    private final ShardGroupRpcClient rpcClient;

    /** @param accept enqueues a task from another group; returns false if the queue is full */
    CompletionEventForwarder(ShardGroupRpcClient rpcClient, Predicate<CompletionEventPublisher.Task> accept) {
        this.rpcClient = rpcClient;
        DataNode node = rpcClient.node();
        rpcClient.registerHandler(CompletionRpcs.ENQUEUE, task -> {
            Bytes name = CompletionRpcs.routingName(task);
            if (!node.engine().shard(HashSlots.shardOf(name.toArray())).isServed()) {
                throw new SynapException(ErrorCode.SHARD_MOVING);
            }
            if (!accept.test(task)) {
                throw new SynapException(ErrorCode.OVERLOADED);
            }
            return NoBody.INSTANCE;
        });
    }

    /**
     * Sends a task to the group that owns its room or queue.
     *
     * @throws SynapException if that group does not accept the task in time
     * @throws UncheckedIOException if this group does not commit the operation that an event reports
     */
    void send(CompletionEventPublisher.Task task) throws InterruptedException {
        if (task instanceof CompletionEventPublisher.Task.Write) {
            awaitCommitOfOperations();
        }
        rpcClient.callOwner(CompletionRpcs.routingName(task).toArray(), CompletionRpcs.ENQUEUE, task);
    }

    /** The other group has its own log, so it would keep an event whose operation this group loses in a failover. */
    private void awaitCommitOfOperations() throws InterruptedException {
        // The end of a job is reported under the lock of its shard, and is logged before that lock is released.
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = rpcClient.node().engine().shard(index);
            shard.lockForInspection();
            shard.unlock();
        }
        try {
            rpcClient.awaitCommitted();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
