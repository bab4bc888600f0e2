package io.synap.server.data.stream.subscription;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.StreamOperation.Mode;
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
 * Creates rooms on the leader for the subscribers of other members, which have checked the permission. Thread-safe. There is no
 * response: the member looks for the room after a fence, and forwards the subscription if it is missing.
 */
public final class RoomCreationHandler implements MemberLink.Handler {
    private static final Logger LOG = LoggerFactory.getLogger(RoomCreationHandler.class);
    private static final int OPERATION_BYTES = 256;

    private final DataNode node;
    private final StreamLimits limits;
    private final RoomSubscriptionContext subscriptions;
    private final StreamService rooms;
    private final NativeByteString name = new NativeByteString();

    public RoomCreationHandler(DataNode node, StreamLimits limits, RoomSubscriptionContext subscriptions) {
        this.node = node;
        this.limits = limits;
        this.subscriptions = subscriptions;
        this.rooms = new StreamService(node.newAccess(), limits.eventBytesMax());
        rooms.access().coalesceWakeUpsOn(Runnable::run);
    }

    @Override
    public synchronized void received(MemberLink link, ByteBuffer message) {
        if (!Objects.requireNonNull(node.leadership()).links().asLeader().isLatest(link)) {
            // The subscriber can have got its reply through the later link, and can have deleted the room since.
            return;
        }
        byte[] room = new byte[message.remaining()];
        message.get(room);
        ShardAccessor access = rooms.access();
        access.tick();
        try {
            limits.ensureRoom(node.engine());
            if (access.hasLogSpace((long) room.length + OPERATION_BYTES)) {
                var _ = rooms.configure(
                        name.set(room), Mode.CREATE, subscriptions.newRooms().apply(Bytes.of(room)));
            }
        } catch (SynapException refused) {
            LOG.debug("no room is created for {}", link.peer(), refused);
        } finally {
            access.endBatch();
        }
    }
}
