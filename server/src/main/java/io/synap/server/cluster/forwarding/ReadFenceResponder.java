package io.synap.server.cluster.forwarding;

import io.synap.protocol.HashSlots;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.server.core.durability.CommitBarrier;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.MemberLink;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;

/**
 * The leader's side of a {@link ReadFence} (Raft's ReadIndex): tells a follower how far it must apply the log before it
 * serves a read. The response holds the leader's time and one sequence per shard, each as i64. Thread-safe.
 */
final class ReadFenceResponder implements MemberLink.Handler {
    private final DataNode node;
    private final Executor loop;

    // Confined to the loop.
    private final ShardAccessor shardAccessor;
    private final CommitBarrier commitBarrier;

    ReadFenceResponder(DataNode node, Executor loop) {
        this.node = node;
        this.loop = loop;
        this.shardAccessor = node.newAccessor();
        this.commitBarrier = new CommitBarrier(node, loop);
    }

    @Override
    public void onMessage(MemberLink link, ByteBuffer request) {
        loop.execute(() -> respond(link));
    }

    private void respond(MemberLink link) {
        long time = node.time().now();
        // Use the executed sequences, not the committed ones: a follower can apply an entry and expose it to clients
        // before this node does.
        ShardSequenceVector executed = ShardSequenceVector.applied(node.engine());
        // Treat the fence as a read of all shards, so that it waits until everything executed so far is committed.
        shardAccessor.holdReplyForAllShards();
        commitBarrier.await(shardAccessor.takeAwaitedPosition(), () -> {
            if (node.isNonLeaderMember()) {
                // This node has stepped down. The link is about to close, and the member retries with the next leader.
                return;
            }
            ByteBuffer response =
                    ByteBuffer.allocate(Long.BYTES * (1 + HashSlots.SHARDS)).putLong(time);
            // Exclude the operations of a script that is still running; no client has seen them.
            response.asLongBuffer().put(executed.min(node.resumableSequences()).toArray());
            var _ = link.send(MemberLink.Kind.FENCE, response.array());
        });
    }
}
