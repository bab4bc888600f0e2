package io.synap.server.data.presence;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.cluster.forwarding.InterestReceiver;
import io.synap.server.cluster.forwarding.InterestSender;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.core.topology.MemberLinks;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Presence between the leader and the other nodes. A node registers the joins of its clients, and mirrors the rooms that they use. The
 * leader orders the changes, and sends each to a node once. Thread-safe.
 *
 * <p>After a failover, mirrored members have the grace time to be confirmed. So watchers see a leave only for those that are gone.
 */
public final class PresenceRelay extends InterestSender<PresenceRelay.Interest> {
    // The messages of the leader.
    static final byte PRESENT = 0;
    static final byte JOINED = 1;
    static final byte LEFT = 2;
    static final byte UNWATCHED = 3;
    static final byte REFUSED = 4;

    /** In place of the ID of a join. */
    static final long WATCH = 0;

    /** A join to a room, or the {@link #WATCH} of it. */
    record Interest(Bytes room, long id) {}

    /** A connection of a member on this node. Guarded by the relay. */
    private static final class LocalJoin {
        private final Bytes room;
        private final PresentMember member;

        /** Null unless this node has the authoritative state. */
        private PresenceService.@Nullable Hold applied;

        private volatile boolean accepted;
        private volatile @Nullable SynapException refusal;

        private LocalJoin(Bytes room, PresentMember member) {
            this.room = room;
            this.member = member;
        }
    }

    private final PresenceService presence;
    private final MemberLinks links;

    // Guarded by this.
    private final Map<Long, LocalJoin> joins = new LinkedHashMap<>();
    private long lastId;

    /** The rooms that were watched before the present link. Their watchers learn who has joined in between. */
    private final Set<Bytes> continued = new HashSet<>();

    private volatile boolean restored;

    private PresenceRelay(PresenceService presence, DataNode node) {
        super(node, MemberLink.Kind.PRESENCE);
        this.presence = presence;
        this.links = Objects.requireNonNull(node.leadership()).links();
    }

    /** Must be called before the first join, and before the node joins its cluster. */
    public static void connect(PresenceService presence, DataNode node) {
        PresenceRelay relay = new PresenceRelay(presence, node);
        presence.relay(relay);
        relay.start();
        InterestReceiver.start(node, MemberLink.Kind.PRESENCE, link -> new RemotePresence(presence, link));
    }

    /** Whether this node cannot know who has left. */
    boolean isStale() {
        return isFollowing() && (links.toLeader() == null || !restored);
    }

    /** Mirrors a room for as long as a local watch lasts. */
    PresenceService.Hold watch(Bytes room, PresenceService.Hold local) {
        Interest interest = new Interest(room, WATCH);
        add(interest, 1);
        return PresenceService.once(() -> {
            local.close();
            add(interest, -1);
        });
    }

    synchronized PresenceService.Hold join(Bytes room, PresentMember member) {
        LocalJoin join = new LocalJoin(room, member);
        if (isFollowing()) {
            presence.checkRoom(room);
        } else {
            join.applied = presence.apply(room, member, false);
            join.accepted = true;
        }
        long id = ++lastId;
        joins.put(id, join);
        add(new Interest(room, WATCH), 1);
        add(new Interest(room, id), 1);
        return new PresenceService.Hold() {
            @Override
            public void confirm() {
                SynapException refusal = join.refusal;
                if (refusal != null) {
                    throw refusal;
                }
                join.accepted = true;
            }

            @Override
            public void close() {
                leave(id);
            }
        };
    }

    private synchronized void leave(long id) {
        LocalJoin join = joins.remove(id);
        if (join != null) {
            release(join);
            add(new Interest(join.room, id), -1);
            add(new Interest(join.room, WATCH), -1);
        }
    }

    private static void release(LocalJoin join) {
        if (join.applied != null) {
            join.applied.close();
            join.applied = null;
        }
    }

    @Override
    protected void write(Interest key, DataOutputStream out) throws IOException {
        ShardGroupRpcCodec.write(out, key.room.toArray());
        out.writeLong(key.id);
        LocalJoin join = joins.get(key.id);
        if (join != null) {
            writeMember(out, join.member);
            out.writeBoolean(join.accepted);
        }
    }

    static void writeMember(DataOutputStream out, PresentMember member) throws IOException {
        out.writeUTF(member.id());
        ShardGroupRpcCodec.write(out, member.info().toArray());
        out.writeLong(member.sinceMillis());
    }

    static PresentMember readMember(DataInputStream in) throws IOException {
        return new PresentMember(in.readUTF(), Bytes.of(ShardGroupRpcCodec.bytes(in)), 1, in.readLong());
    }

    @Override
    protected synchronized void read(DataInputStream in) throws IOException {
        if (!isFollowing()) {
            // A late message of the former leader.
            return;
        }
        byte type = in.readByte();
        Bytes room = Bytes.of(ShardGroupRpcCodec.bytes(in));
        switch (type) {
            case PRESENT -> presence.mirror(room, readMember(in), continued.contains(room));
            case JOINED -> presence.mirror(room, readMember(in), true);
            case LEFT -> presence.removeMirrored(room, readMember(in).id());
            case UNWATCHED -> {
                continued.remove(room);
                presence.dropMirror(room);
            }
            case REFUSED -> {
                LocalJoin join = joins.get(in.readLong());
                if (join != null) {
                    join.refusal = new SynapException(ErrorCode.LIMIT_REACHED, in.readUTF());
                }
            }
            default -> throw new IOException("unknown presence message " + type);
        }
    }

    @Override
    protected void linked(MemberLink opened) {
        restored = false;
        continued.clear();
        keys().forEach(each -> continued.add(each.room));
        presence.restartGrace();
        joins.values().forEach(PresenceRelay::release);
    }

    @Override
    protected void restored() {
        restored = true;
    }

    @Override
    protected synchronized void elected() {
        presence.restartGrace();
        for (LocalJoin join : joins.values()) {
            if (join.applied == null && join.refusal == null) {
                join.applied = presence.apply(join.room, join.member, true);
            }
        }
    }
}
