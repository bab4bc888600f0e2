package io.synap.server.data.presence;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.forwarding.InterestReceiver;
import io.synap.server.cluster.forwarding.InterestSender;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.rpc.RpcCodec;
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
 * Replicates presence (which users, called members, are in a room) between the Raft leader and the other nodes. A
 * follower sends the leader its <em>interests</em>: each join of its clients, and a watch for each room that they use.
 * The leader orders the changes and sends each once to each watching node, which keeps a <em>mirror</em>, a local copy
 * of the room's members. Thread-safe.
 *
 * <p>After a failover, the nodes send their joins again, and a member leaves only if that does not happen within a
 * grace time.
 *
 * <p>If this node lacks the heap for a mirror, or the leader lacks it for the watch, all of this node's subscriptions
 * to the room end.
 */
public final class PresenceRelay extends InterestSender<PresenceRelay.Interest> {
    // The message types that the leader sends. PRESENT is one entry of a room's initial member list.
    static final byte PRESENT = 0;
    static final byte JOINED = 1;
    static final byte LEFT = 2;
    static final byte UNWATCHED = 3;
    static final byte REFUSED = 4;

    /** The ID that marks an interest as a watch instead of a join. */
    static final long WATCH_ID = 0;

    /** A join to a room, or the {@link #WATCH_ID} of it. */
    record Interest(Bytes room, long id) {}

    /** A subscription on this node: a connection of a member, or an observer. Guarded by the relay. */
    private final class LocalRegistration implements PresenceService.Registration {
        private final Bytes room;
        private final long id = ++lastId;

        /** Null for an observer. */
        private final @Nullable PresentMember member;

        /** The join in the local service; null unless this node has the authoritative state. */
        private PresenceService.@Nullable Registration authoritativeJoin;

        private @Nullable Consumer<SynapException> listener;

        /** Whether a leader has accepted the join, so that its successor must not apply the limits again. */
        private volatile boolean accepted;

        private volatile @Nullable SynapException refusal;

        private LocalRegistration(Bytes room, @Nullable PresentMember member) {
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
        public void onRefusal(Consumer<SynapException> refusalListener) {
            synchronized (PresenceRelay.this) {
                listener = refusalListener;
                if (refusal != null) {
                    refusalListener.accept(refusal);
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
            unregister(this);
        }
    }

    private final PresenceService presence;
    private final MemberLinks links;

    // Guarded by this.
    private final Map<Long, LocalRegistration> joins = new LinkedHashMap<>();
    private final Map<Bytes, Set<LocalRegistration>> registrationsByRoom = new HashMap<>();
    private long lastId;

    /**
     * The rooms whose mirror was refused. They accept no subscriptions until the leader has ended the watch, so that
     * the next mirror is complete.
     */
    private final Map<Bytes, SynapException> refusedRooms = new HashMap<>();

    /**
     * The rooms that were already watched before the current link. Their watchers are notified of the members that
     * joined in between.
     */
    private final Set<Bytes> resumedRooms = new HashSet<>();

    /** Whether the leader has acknowledged all interests since the current link came up. */
    private volatile boolean initialSyncDone;

    private PresenceRelay(PresenceService presence, DataNode node) {
        super(node, MemberLink.Kind.PRESENCE);
        this.presence = presence;
        this.links = Objects.requireNonNull(node.leaderTracker()).links();
    }

    /** Must be called before the first join, and before the node joins its cluster. */
    public static void install(PresenceService presence, DataNode node) {
        PresenceRelay relay = new PresenceRelay(presence, node);
        presence.setRelay(relay);
        relay.start();
        InterestReceiver.start(node, MemberLink.Kind.PRESENCE, link -> new RemotePresence(presence, link));
    }

    /** Whether this follower's mirrors may be out of date, so that it must not expire members. */
    boolean mayHaveStaleMirrors() {
        return isFollowing() && (links.toLeader() == null || !initialSyncDone);
    }

    /** Mirrors a room for as long as a local watch lasts. */
    PresenceService.Registration watch(Bytes room, PresenceService.Registration local) {
        Interest interest = new Interest(room, WATCH_ID);
        // The superclass counts the references to each interest, and reports changes to the leader.
        add(interest, 1);
        return PresenceService.closingOnce(() -> {
            local.close();
            add(interest, -1);
        });
    }

    synchronized PresenceService.Registration registerObserver(Bytes room) {
        throwIfMirrorRefused(room);
        return addRegistration(room, null);
    }

    /** Registers a join. The leader applies it at once; a follower sends it to the leader as an interest. */
    synchronized PresenceService.Registration join(Bytes room, PresentMember member) {
        PresenceService.Registration authoritativeJoin = null;
        if (isFollowing()) {
            presence.checkRoomLimit(room);
            throwIfMirrorRefused(room);
        } else {
            authoritativeJoin = presence.applyJoin(room, member, /* isRejoin= */ false);
        }
        LocalRegistration join = addRegistration(room, member);
        join.authoritativeJoin = authoritativeJoin;
        join.accepted = authoritativeJoin != null;
        joins.put(join.id, join);
        add(new Interest(room, WATCH_ID), 1);
        add(new Interest(room, join.id), 1);
        return join;
    }

    /** Throws the stored error if the room's mirror was refused. */
    private void throwIfMirrorRefused(Bytes room) {
        SynapException refusal = refusedRooms.get(room);
        if (refusal != null) {
            throw refusal;
        }
    }

    private LocalRegistration addRegistration(Bytes room, @Nullable PresentMember member) {
        LocalRegistration registration = new LocalRegistration(room, member);
        registrationsByRoom.computeIfAbsent(room, _ -> new HashSet<>(2)).add(registration);
        return registration;
    }

    private synchronized void unregister(LocalRegistration registration) {
        registrationsByRoom.computeIfPresent(
                registration.room,
                (_, registrations) ->
                        registrations.remove(registration) && registrations.isEmpty() ? null : registrations);
        if (joins.remove(registration.id) != null) {
            closeAuthoritativeJoin(registration);
            add(new Interest(registration.room, registration.id), -1);
            add(new Interest(registration.room, WATCH_ID), -1);
        }
    }

    private static void closeAuthoritativeJoin(LocalRegistration join) {
        if (join.authoritativeJoin != null) {
            join.authoritativeJoin.close();
            join.authoritativeJoin = null;
        }
    }

    @Override
    protected void write(Interest key, DataOutputStream out) throws IOException {
        RpcCodec.BYTES.write(out, key.room);
        out.writeLong(key.id);
        LocalRegistration join = joins.get(key.id);
        if (join != null) {
            writeMember(out, Objects.requireNonNull(join.member));
            out.writeBoolean(join.accepted);
        }
    }

    static void writeMember(DataOutputStream out, PresentMember member) throws IOException {
        out.writeUTF(member.id());
        RpcCodec.BYTES.write(out, member.info());
        out.writeLong(member.sinceMillis());
    }

    static PresentMember readMember(DataInputStream in) throws IOException {
        return new PresentMember(in.readUTF(), RpcCodec.BYTES.read(in), 1, in.readLong());
    }

    @Override
    protected synchronized void read(DataInputStream in) throws IOException {
        if (!isFollowing()) {
            // Ignore a late message from the former leader.
            return;
        }
        byte type = in.readByte();
        Bytes room = RpcCodec.BYTES.read(in);
        switch (type) {
            case PRESENT -> mirrorMemberOrRefuse(room, readMember(in), resumedRooms.contains(room), 0);
            case JOINED -> mirrorMemberOrRefuse(room, readMember(in), /* announce= */ true, in.readInt());
            case LEFT -> presence.removeMirrored(room, readMember(in).id(), in.readInt());
            case UNWATCHED -> {
                resumedRooms.remove(room);
                refusedRooms.remove(room);
                presence.dropMirror(room);
            }
            case REFUSED -> onRefused(room, in.readLong(), new SynapException(ErrorCode.LIMIT_REACHED, in.readUTF()));
            default -> throw new IOException("unknown presence message " + type);
        }
    }

    /**
     * Adds a member to the local mirror, or refuses the mirror if the heap is exhausted.
     *
     * @param announce whether to notify watchers
     * @param leaderMemberCount the room's member count on the leader; 0 if unknown
     */
    private void mirrorMemberOrRefuse(Bytes room, PresentMember member, boolean announce, int leaderMemberCount) {
        if (refusedRooms.containsKey(room)) {
            return;
        }
        if (RetainedHeapLimit.isReserveUsedUp() && !presence.contains(room, member.id())) {
            onRefused(room, WATCH_ID, RetainedHeapLimit.refusal());
        } else {
            presence.mirrorMember(room, member, announce, leaderMemberCount);
        }
    }

    private void onRefused(Bytes room, long id, SynapException reason) {
        LocalRegistration join = joins.get(id);
        if (join != null) {
            join.refuse(reason);
        } else if (id == WATCH_ID) {
            refusedRooms.put(room, reason);
            presence.dropMirror(room);
            List.copyOf(registrationsByRoom.getOrDefault(room, Set.of()))
                    .forEach(registration -> registration.refuse(reason));
        }
    }

    @Override
    protected void onLinkUp(MemberLink openedLink) {
        initialSyncDone = false;
        refusedRooms.clear();
        resumedRooms.clear();
        keys().forEach(interest -> resumedRooms.add(interest.room));
        presence.startFailoverGracePeriod();
        joins.values().forEach(PresenceRelay::closeAuthoritativeJoin);
    }

    @Override
    protected void onInitialSyncDone() {
        initialSyncDone = true;
    }

    /** Applies the joins of this node's clients to its own state, which has become authoritative. */
    @Override
    protected synchronized void onElected() {
        presence.startFailoverGracePeriod();
        refusedRooms.clear();
        for (LocalRegistration join : joins.values()) {
            if (join.authoritativeJoin == null && join.refusal == null) {
                join.authoritativeJoin =
                        presence.applyJoin(join.room, Objects.requireNonNull(join.member), /* isRejoin= */ true);
            }
        }
    }
}
