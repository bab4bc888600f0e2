package io.synap.server.data.completion;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.rpc.NoBody;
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
     */
    void send(CompletionEventPublisher.Task task) throws InterruptedException {
        rpcClient.callOwner(CompletionRpcs.routingName(task).toArray(), CompletionRpcs.ENQUEUE, task);
    }
}
