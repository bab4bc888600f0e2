package io.synap.server.cluster.forwarding;

import io.synap.protocol.HashSlots;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.server.core.durability.WalSyncBarrier;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.MemberLink;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;

/** The leader's side of a {@link ReadFence}. The response is its time and a sequence for each shard, as i64. Thread-safe. */
final class ReadFenceResponder implements MemberLink.Handler {
    private final DataNode node;
    private final Executor loop;

    // Confined to the loop.
    private final ShardAccessor access;
    private final WalSyncBarrier commits;

    ReadFenceResponder(DataNode node, Executor loop) {
        this.node = node;
        this.loop = loop;
        this.access = node.newAccess();
        this.commits = new WalSyncBarrier(node, loop);
    }

    @Override
    public void received(MemberLink link, ByteBuffer request) {
        loop.execute(() -> respond(link));
    }

    private void respond(MemberLink link) {
        long time = node.time().now();
        // Not the committed sequences: a follower can apply and show an entry before this node does.
        ShardSequenceVector executed = ShardSequenceVector.applied(node.engine());
        access.observeAll();
        commits.await(access.takeAwaited(), () -> {
            if (node.isBehindLeader()) {
                // The link is about to end, and the member asks the next leader.
                return;
            }
            ByteBuffer response =
                    ByteBuffer.allocate(Long.BYTES * (1 + HashSlots.SHARDS)).putLong(time);
            // A script that still runs has executed operations which no client has seen.
            response.asLongBuffer().put(executed.min(node.sequences()).toArray());
            var _ = link.send(MemberLink.Kind.FENCE, response.array());
        });
    }
}
