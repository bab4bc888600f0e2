package io.synap.server.data.stream.subscription;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.StreamService;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates rooms (streams) on the Raft leader for subscribers that are connected to followers. The follower has already
 * checked the permission. Thread-safe.
 *
 * <p>No response is sent. The follower waits until it has caught up with the leader and then looks for the room. If it
 * is still missing, the follower forwards the subscription to the leader.
 */
public final class RoomCreationHandler implements MemberLink.Handler {
    private static final Logger LOG = LoggerFactory.getLogger(RoomCreationHandler.class);
    private static final int OPERATION_BYTES = 256;

    private final DataNode node;
    private final StreamLimits limits;
    private final RoomSubscriptionContext subscriptions;
    private final StreamService streamService;
    private final NativeByteString name = new NativeByteString();

    public RoomCreationHandler(DataNode node, StreamLimits limits, RoomSubscriptionContext subscriptions) {
        this.node = node;
        this.limits = limits;
        this.subscriptions = subscriptions;
        this.streamService = new StreamService(node.newAccessor(), limits.eventBytesMax());
        streamService.access().bindToEventLoop(Runnable::run);
    }

    @Override
    public synchronized void onMessage(MemberLink link, ByteBuffer message) {
        if (!Objects.requireNonNull(node.leaderTracker()).links().asLeader().isLatest(link)) {
            // Ignore a request from a superseded connection. The subscriber may have got its reply over the later one,
            // and deleted the room since.
            return;
        }
        byte[] room = new byte[message.remaining()];
        message.get(room);
        ShardAccessor access = streamService.access();
        access.refreshClockAndBudget();
        try {
            limits.checkCanCreateRoom(node.engine());
            if (access.hasLogSpace((long) room.length + OPERATION_BYTES)) {
                var _ = streamService.configure(
                        name.set(room), Mode.CREATE, subscriptions.newRooms().apply(Bytes.of(room)));
            }
        } catch (SynapException e) {
            LOG.debug("could not create a room for member {}", link.peer(), e);
        } finally {
            access.endBatch();
        }
    }
}
