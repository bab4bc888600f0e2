package io.synap.server.data.presence;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.forwarding.InterestReceiver;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.topology.MemberLink;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds, on the Raft leader, the presence joins and room watches of one follower, and sends that follower the members
 * and changes of the rooms it watches. The follower's side is {@link PresenceRelay}. Confined to the event loop of
 * their connection.
 */
final class RemotePresence implements InterestReceiver.Interests {
    /** The members of a room are sent in pages, because all of them can exceed the queue of the link. */
    private static final int PAGE_MEMBERS = 256;

    private final PresenceService presence;
    private final MemberLink link;
    private final Map<PresenceRelay.Interest, PresenceService.Registration> registrations = new HashMap<>();

    /** The room whose members are being sent, and the last one that was sent. */
    private @Nullable Bytes listedRoom;

    private @Nullable String lastListedMember;

    RemotePresence(PresenceService presence, MemberLink link) {
        this.presence = presence;
        this.link = link;
    }

    /** Applies a join or watch that the follower has reported, or ends it if {@code subscribers} is 0. */
    @Override
    public void set(DataInputStream key, int subscribers) throws IOException {
        Bytes room = RpcCodec.BYTES.read(key);
        PresenceRelay.Interest interest = new PresenceRelay.Interest(room, key.readLong());
        if (subscribers == 0) {
            end(interest);
        } else if (interest.id() == PresenceRelay.WATCH_ID) {
            watch(interest);
        } else {
            join(interest, PresenceRelay.readMember(key), key.readBoolean());
        }
    }

    private void watch(PresenceRelay.Interest interest) {
        if (registrations.containsKey(interest)) {
            return;
        }
        if (RetainedHeapLimit.isReserveUsedUp()) {
            refuse(interest, RetainedHeapLimit.refusal());
            return;
        }
        Bytes room = interest.room();
        registrations.put(interest, presence.watchForFollower(room, change -> sendChange(room, change)));
        listedRoom = room;
        lastListedMember = null;
    }

    private void join(PresenceRelay.Interest interest, PresentMember member, boolean isRejoin) {
        if (RetainedHeapLimit.isReserveUsedUp()) {
            refuse(interest, RetainedHeapLimit.refusal());
            return;
        }
        try {
            registrations.put(interest, presence.applyJoin(interest.room(), member, isRejoin));
        } catch (SynapException e) {
            refuse(interest, e);
        }
    }

    private void refuse(PresenceRelay.Interest interest, SynapException reason) {
        send(PresenceRelay.REFUSED, interest.room(), out -> {
            out.writeLong(interest.id());
            out.writeUTF(reason.getMessage());
        });
    }

    /**
     * Sends the initial member list of the room that was just watched. Returns true when it is complete, and false if
     * the link must drain first. Pages and changes are both sent under the room's lock, so the last message about a
     * member is always current.
     */
    @Override
    public boolean respond() {
        while (link.isWritable()) {
            Bytes room = listedRoom;
            if (room == null) {
                return true;
            }
            lastListedMember =
                    presence.visit(room, lastListedMember, PAGE_MEMBERS, member -> sendPresent(room, member));
            listedRoom = lastListedMember == null ? null : room;
        }
        return false;
    }

    private void end(PresenceRelay.Interest interest) {
        PresenceService.Registration registration = registrations.remove(interest);
        if (registration != null) {
            registration.close();
        }
        if (interest.id() == PresenceRelay.WATCH_ID) {
            send(PresenceRelay.UNWATCHED, interest.room(), _ -> {});
        }
    }

    private void sendPresent(Bytes room, PresentMember member) {
        send(PresenceRelay.PRESENT, room, out -> PresenceRelay.writeMember(out, member));
    }

    /** Sends a change with the member count, because the other node may not have all pages yet. */
    private void sendChange(Bytes room, PresenceChange change) {
        send(change.joined() ? PresenceRelay.JOINED : PresenceRelay.LEFT, room, out -> {
            PresenceRelay.writeMember(out, change.member());
            out.writeInt(change.members());
        });
    }

    /** Thread-safe. */
    private void send(byte type, Bytes room, InterestReceiver.Content body) {
        InterestReceiver.send(link, MemberLink.Kind.PRESENCE, out -> {
            out.writeByte(type);
            RpcCodec.BYTES.write(out, room);
            body.writeTo(out);
        });
    }

    @Override
    public void close() {
        registrations.values().forEach(PresenceService.Registration::close);
    }
}
