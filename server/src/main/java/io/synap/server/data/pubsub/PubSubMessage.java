package io.synap.server.data.pubsub;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.rpc.RpcCodec;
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
    private final boolean jsonString;
    private final @Nullable Subject subject;

    /** The key or room that a server-generated notification refers to. */
    static final class Subject {
        private final PermissionDomain domain;
        private final byte[] name;
        private final boolean keyMiss;

        Subject(PermissionDomain domain, byte[] name, boolean keyMiss) {
            this.domain = domain;
            this.name = name;
            this.keyMiss = keyMiss;
        }
    }

    PubSubMessage(
            byte[] channel,
            byte[] payload,
            boolean jsonString,
            Map<String, String> headers,
            long id,
            long timeMillis,
            @Nullable Subject subject) {
        this.subject = subject;
        this.channel = channel;
        this.payload = payload;
        this.jsonString = jsonString;
        this.headers = headers;
        this.id = id;
        this.originId = id;
        this.timeMillis = timeMillis;
    }

    private PubSubMessage(PubSubMessage original, long originId, @Nullable Subject subject) {
        this.subject = subject;
        this.channel = original.channel;
        this.payload = original.payload;
        this.jsonString = original.jsonString;
        this.headers = original.headers;
        this.id = original.id;
        this.originId = originId;
        this.timeMillis = original.timeMillis;
    }

    /** Returns a copy with the ID that this node assigns to a message from another shard group. */
    PubSubMessage withId(long localId) {
        return new PubSubMessage(channel, payload, jsonString, headers, localId, timeMillis, subject);
    }

    /** Writes the origin ID and the subject, which a member needs in addition to the {@link ForwardedPubSubMessage}. */
    void writeOrigin(DataOutputStream out) throws IOException {
        out.writeLong(originId);
        out.writeBoolean(subject != null);
        if (subject != null) {
            out.writeUTF(subject.domain.name());
            RpcCodec.BYTE_ARRAY.write(out, subject.name);
            out.writeBoolean(subject.keyMiss);
        }
    }

    /** Returns a copy with the origin ID and the subject that {@link #writeOrigin} has written. */
    PubSubMessage withOrigin(DataInputStream in) throws IOException {
        return new PubSubMessage(
                this,
                in.readLong(),
                in.readBoolean()
                        ? new Subject(
                                PermissionDomain.valueOf(in.readUTF()), RpcCodec.BYTE_ARRAY.read(in), in.readBoolean())
                        : null);
    }

    /** Returns the ID that clients see, which is the message's {@link #id} on the leader. */
    long originId() {
        return originId;
    }

    /** Whether this is a notification of a write. Each member generates the same message when it applies that write. */
    boolean isWriteNotification() {
        return subject != null && !subject.keyMiss;
    }

    /** Whether the server generated this message as a notification about a key or a room. */
    boolean isServerNotification() {
        return subject != null;
    }

    /** Whether the client may receive this message. A notification requires read permission on its key or room. */
    boolean isVisibleTo(PubSubSubscriber client) {
        Subject resource = subject;
        return resource == null || client.permissions().allows(resource.domain, Permission.WATCH, resource.name);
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
        return jsonString;
    }

    /** Usually empty; immutable. */
    public Map<String, String> headers() {
        return headers;
    }

    /** Returns the node-local ID, which is greater than that of every earlier message since this node started. */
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
        for (Map.Entry<String, String> header : headers.entrySet()) {
            size += header.getKey().length() + header.getValue().length();
        }
        return size;
    }
}
