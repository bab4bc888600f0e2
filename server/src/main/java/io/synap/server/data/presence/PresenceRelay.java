package io.synap.server.data.presence;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.cluster.forwarding.InterestReceiver;
import io.synap.server.cluster.forwarding.InterestSender;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.core.topology.MemberLinks;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Presence between the leader and the other nodes. A node registers the joins of its clients, and mirrors the rooms that they use. The
 * leader orders the changes, and sends each to a node once. Thread-safe.
 *
 * <p>After a failover, mirrored members have the grace time to be confirmed. So watchers see a leave only for those that are gone.
 *
 * <p>If this node has no heap for a mirror, or the leader none for its watch, all subscriptions to the room on this node end.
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

    /** A subscription on this node: a connection of a member, or an observer. Guarded by the relay. */
    private final class LocalHold implements PresenceService.Hold {
        private final Bytes room;
        private final long id = ++lastId;

        /** Null for an observer. */
        private final @Nullable PresentMember member;

        /** Null unless this node has the authoritative state. */
        private PresenceService.@Nullable Hold applied;

        private @Nullable Consumer<SynapException> listener;
        private volatile boolean accepted;
        private volatile @Nullable SynapException refusal;

        private LocalHold(Bytes room, @Nullable PresentMember member) {
            this.room = room;
            this.member = member;
        }

        @Override
        public void confirm() {
            SynapException reason = refusal;
            if (reason != null) {
                throw reason;
            }
            accepted = true;
        }

        @Override
        public void onRefusal(Consumer<SynapException> only) {
            synchronized (PresenceRelay.this) {
                listener = only;
                if (refusal != null) {
                    only.accept(refusal);
                }
            }
        }

        private void refuse(SynapException reason) {
            if (refusal == null) {
                refusal = reason;
                if (listener != null) {
                    listener.accept(reason);
                }
            }
        }

        @Override
        public void close() {
            leave(this);
        }
    }

    private final PresenceService presence;
    private final MemberLinks links;

    // Guarded by this.
    private final Map<Long, LocalHold> joins = new LinkedHashMap<>();
    private final Map<Bytes, Set<LocalHold>> holdsByRoom = new HashMap<>();
    private long lastId;

    /** The rooms without a mirror. They take no subscriptions until the leader has ended the watch, so that the next one is complete. */
    private final Map<Bytes, SynapException> refusedRooms = new HashMap<>();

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

    synchronized PresenceService.Hold observe(Bytes room) {
        checkMirror(room);
        return hold(room, null);
    }

    synchronized PresenceService.Hold join(Bytes room, PresentMember member) {
        PresenceService.Hold applied = null;
        if (isFollowing()) {
            presence.checkRoom(room);
            checkMirror(room);
        } else {
            applied = presence.apply(room, member, false);
        }
        LocalHold join = hold(room, member);
        join.applied = applied;
        join.accepted = applied != null;
        joins.put(join.id, join);
        add(new Interest(room, WATCH), 1);
        add(new Interest(room, join.id), 1);
        return join;
    }

    private void checkMirror(Bytes room) {
        SynapException refusal = refusedRooms.get(room);
        if (refusal != null) {
            throw refusal;
        }
    }

    private LocalHold hold(Bytes room, @Nullable PresentMember member) {
        LocalHold hold = new LocalHold(room, member);
        holdsByRoom.computeIfAbsent(room, _ -> new HashSet<>(2)).add(hold);
        return hold;
    }

    private synchronized void leave(LocalHold hold) {
        holdsByRoom.computeIfPresent(hold.room, (_, holds) -> holds.remove(hold) && holds.isEmpty() ? null : holds);
        if (joins.remove(hold.id) != null) {
            release(hold);
            add(new Interest(hold.room, hold.id), -1);
            add(new Interest(hold.room, WATCH), -1);
        }
    }

    private static void release(LocalHold join) {
        if (join.applied != null) {
            join.applied.close();
            join.applied = null;
        }
    }

    @Override
    protected void write(Interest key, DataOutputStream out) throws IOException {
        ShardGroupRpcCodec.write(out, key.room.toArray());
        out.writeLong(key.id);
        LocalHold join = joins.get(key.id);
        if (join != null) {
            writeMember(out, Objects.requireNonNull(join.member));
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
            case PRESENT -> mirror(room, readMember(in), continued.contains(room), 0);
            case JOINED -> mirror(room, readMember(in), true, readCount(in));
            case LEFT -> presence.removeMirrored(room, readMember(in).id(), readCount(in));
            case UNWATCHED -> {
                continued.remove(room);
                refusedRooms.remove(room);
                presence.dropMirror(room);
            }
            case REFUSED -> refused(room, in.readLong(), new SynapException(ErrorCode.LIMIT_REACHED, in.readUTF()));
            default -> throw new IOException("unknown presence message " + type);
        }
    }

    /** The leader's number of members after a change; 0 from an earlier version. */
    private static int readCount(DataInputStream in) throws IOException {
        return in.available() > 0 ? in.readInt() : 0;
    }

    private void mirror(Bytes room, PresentMember member, boolean announce, int leaderCount) {
        if (refusedRooms.containsKey(room)) {
            return;
        }
        if (RetainedHeapLimit.isReserveUsedUp() && !presence.contains(room, member.id())) {
            refused(room, WATCH, RetainedHeapLimit.refusal());
        } else {
            presence.mirror(room, member, announce, leaderCount);
        }
    }

    private void refused(Bytes room, long id, SynapException reason) {
        LocalHold join = joins.get(id);
        if (join != null) {
            join.refuse(reason);
        } else if (id == WATCH) {
            refusedRooms.put(room, reason);
            presence.dropMirror(room);
            List.copyOf(holdsByRoom.getOrDefault(room, Set.of())).forEach(each -> each.refuse(reason));
        }
    }

    @Override
    protected void linked(MemberLink opened) {
        restored = false;
        refusedRooms.clear();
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
        refusedRooms.clear();
        for (LocalHold join : joins.values()) {
            if (join.applied == null && join.refusal == null) {
                join.applied = presence.apply(join.room, Objects.requireNonNull(join.member), true);
            }
        }
    }
}
