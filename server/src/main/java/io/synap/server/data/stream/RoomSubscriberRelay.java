package io.synap.server.data.stream;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.forwarding.InterestReceiver;
import io.synap.server.cluster.forwarding.InterestSender;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.MemberLink;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/**
 * Reports a member's room subscribers to the leader. The leader shows them in statistics, and does not delete an idle
 * room that has any. Thread-safe.
 */
public final class RoomSubscriberRelay extends InterestSender<Bytes> {
    private RoomSubscriberRelay(DataNode node) {
        super(node, MemberLink.Kind.ROOM_SUBSCRIBERS);
    }

    /** Must be called before the node joins its cluster. */
    public static void connect(RoomSubscriberCounts counts, DataNode node) {
        RoomSubscriberRelay relay = new RoomSubscriberRelay(node);
        counts.onChange(relay::add);
        relay.start();
        InterestReceiver.start(node, MemberLink.Kind.ROOM_SUBSCRIBERS, _ -> new MemberCounts(counts, new HashMap<>()));
    }

    /** The leader's record of one member's subscriber counts. */
    private record MemberCounts(RoomSubscriberCounts total, Map<Bytes, Integer> rooms)
            implements InterestReceiver.Interests {
        @Override
        public void set(DataInputStream key, int subscribers) throws IOException {
            Bytes room = Bytes.of(key.readNBytes(key.readInt()));
            Integer before = subscribers == 0 ? rooms.remove(room) : rooms.put(room, subscribers);
            total.addRemote(room, subscribers - (before == null ? 0 : before));
        }

        @Override
        public void close() {
            rooms.forEach((room, subscribers) -> total.addRemote(room, -subscribers));
        }
    }

    @Override
    protected void write(Bytes room, DataOutputStream out) throws IOException {
        out.writeInt(room.length());
        out.write(room.toArray());
    }

    @Override
    protected void read(DataInputStream in) throws IOException {
        throw new IOException("the leader sends only confirmations");
    }

    @Override
    protected void onElected() {
        // This node's own subscribers are already counted.
    }
}
