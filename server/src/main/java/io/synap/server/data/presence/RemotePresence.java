package io.synap.server.data.presence;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.cluster.forwarding.InterestReceiver;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.core.topology.MemberLink;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/** The joins and watches of another node on the leader, see {@link PresenceRelay}. Confined to the event loop of its link. */
final class RemotePresence implements InterestReceiver.Interests {
    private final PresenceService presence;
    private final MemberLink link;
    private final Map<PresenceRelay.Interest, PresenceService.Hold> holds = new HashMap<>();

    RemotePresence(PresenceService presence, MemberLink link) {
        this.presence = presence;
        this.link = link;
    }

    @Override
    public void set(DataInputStream key, int subscribers) throws IOException {
        Bytes room = Bytes.of(ShardGroupRpcCodec.bytes(key));
        PresenceRelay.Interest interest = new PresenceRelay.Interest(room, key.readLong());
        if (subscribers == 0) {
            end(interest);
        } else if (interest.id() == PresenceRelay.WATCH) {
            holds.computeIfAbsent(
                    interest,
                    _ -> presence.watchRemote(
                            room,
                            member -> sendMember(PresenceRelay.PRESENT, room, member),
                            change -> sendMember(
                                    change.joined() ? PresenceRelay.JOINED : PresenceRelay.LEFT,
                                    room,
                                    change.member())));
        } else {
            try {
                holds.put(interest, presence.apply(room, PresenceRelay.readMember(key), key.readBoolean()));
            } catch (SynapException limit) {
                send(PresenceRelay.REFUSED, room, out -> {
                    out.writeLong(interest.id());
                    out.writeUTF(limit.getMessage());
                });
            }
        }
    }

    private void end(PresenceRelay.Interest interest) {
        PresenceService.Hold ended = holds.remove(interest);
        if (ended != null) {
            ended.close();
        }
        if (interest.id() == PresenceRelay.WATCH) {
            send(PresenceRelay.UNWATCHED, interest.room(), _ -> {});
        }
    }

    private void sendMember(byte type, Bytes room, PresentMember member) {
        send(type, room, out -> PresenceRelay.writeMember(out, member));
    }

    /** Thread-safe. */
    private void send(byte type, Bytes room, InterestReceiver.Content rest) {
        InterestReceiver.send(link, MemberLink.Kind.PRESENCE, out -> {
            out.writeByte(type);
            ShardGroupRpcCodec.write(out, room.toArray());
            rest.writeTo(out);
        });
    }

    @Override
    public void close() {
        holds.values().forEach(PresenceService.Hold::close);
    }
}
