package io.synap.server.data.pubsub;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A published message, which all receivers share. Immutable; nobody changes its arrays. */
public final class PubSubMessage {
    /** Approximate size of a message without its bytes. */
    private static final int OVERHEAD_BYTES = 96;

    private final byte[] channel;
    private final byte[] payload;
    private final Map<String, String> headers;
    private final long id;
    private final long originId;
    private final long timeMillis;
    private final boolean string;
    private final @Nullable Subject subject;

    /** The key or the room that a message of the server is about. */
    static final class Subject {
        private final PermissionDomain domain;
        private final byte[] name;
        private final boolean miss;

        Subject(PermissionDomain domain, byte[] name, boolean miss) {
            this.domain = domain;
            this.name = name;
            this.miss = miss;
        }
    }

    PubSubMessage(
            byte[] channel,
            byte[] payload,
            boolean string,
            Map<String, String> headers,
            long id,
            long timeMillis,
            @Nullable Subject subject) {
        this.subject = subject;
        this.channel = channel;
        this.payload = payload;
        this.string = string;
        this.headers = headers;
        this.id = id;
        this.originId = id;
        this.timeMillis = timeMillis;
    }

    private PubSubMessage(PubSubMessage copy, long originId, @Nullable Subject subject) {
        this.subject = subject;
        this.channel = copy.channel;
        this.payload = copy.payload;
        this.string = copy.string;
        this.headers = copy.headers;
        this.id = copy.id;
        this.originId = originId;
        this.timeMillis = copy.timeMillis;
    }

    /** Writes what a member needs in addition to a {@link ForwardedPubSubMessage}. */
    void writeOrigin(DataOutputStream out) throws IOException {
        out.writeLong(originId);
        out.writeBoolean(subject != null);
        if (subject != null) {
            out.writeUTF(subject.domain.name());
            ShardGroupRpcCodec.write(out, subject.name);
            out.writeBoolean(subject.miss);
        }
    }

    /** Reads what {@link #writeOrigin} has written. */
    PubSubMessage withOrigin(DataInputStream in) throws IOException {
        return new PubSubMessage(
                this,
                in.readLong(),
                in.readBoolean()
                        ? new Subject(
                                PermissionDomain.valueOf(in.readUTF()), ShardGroupRpcCodec.bytes(in), in.readBoolean())
                        : null);
    }

    /** The ID that clients see: its {@link #id} on the leader. */
    long originId() {
        return originId;
    }

    /** Whether it reports a write, so that each member makes the same message when it applies that write. */
    boolean isReplayed() {
        return subject != null && !subject.miss;
    }

    /** Whether the server has published it about a key or a room. */
    boolean isOfServer() {
        return subject != null;
    }

    /** Whether the client may receive it. A message about a key or a room is only for clients that may read it. */
    boolean isFor(PubSubSubscriber client) {
        Subject about = subject;
        return about == null || client.rights().allow(about.domain, Permission.READ, about.name);
    }

    /** Callers do not change the array. */
    public byte[] channel() {
        return channel;
    }

    /** Callers do not change the array. */
    public byte[] payload() {
        return payload;
    }

    /** Whether the payload was a JSON string; if not, it can be another JSON value such as 42. */
    public boolean isString() {
        return string;
    }

    /** Usually empty; immutable. */
    public Map<String, String> headers() {
        return headers;
    }

    /** Greater than the IDs of all earlier messages since the start of this node. */
    public long id() {
        return id;
    }

    /** Time of publication, milliseconds since 1970. */
    public long timeMillis() {
        return timeMillis;
    }

    /** Approximate size in a buffer, in bytes. */
    public int size() {
        int size = OVERHEAD_BYTES + channel.length + payload.length;
        for (Map.Entry<String, String> each : headers.entrySet()) {
            size += each.getKey().length() + each.getValue().length();
        }
        return size;
    }
}
