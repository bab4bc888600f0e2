package io.synap.server.data.pubsub;

import io.synap.server.core.rpc.RpcCodec;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message that is forwarded to the other shard groups. It tracks which queue groups have already received it.
 * Thread-safe.
 */
final class ForwardedPubSubMessage {
    private final PubSubMessage message;
    private final boolean sharded;
    private final @Nullable RemoteReceiverCount receivers;
    private final long createdNanos = System.nanoTime();

    /** The {@link PubSubQueueGroup#key} of each queue group that has a receiver for the message. Guarded by this. */
    private List<String> claimedQueueGroups = List.of();

    /** @param sharded whether the message is for a shard channel ({@code SPUBLISH}) */
    ForwardedPubSubMessage(PubSubMessage message, boolean sharded) {
        this(message, sharded, null);
    }

    /** @param receivers null unless the publisher waits for the number of receivers */
    ForwardedPubSubMessage(PubSubMessage message, boolean sharded, @Nullable RemoteReceiverCount receivers) {
        this.receivers = receivers;
        this.message = message;
        this.sharded = sharded;
    }

    PubSubMessage message() {
        return message;
    }

    boolean isSharded() {
        return sharded;
    }

    boolean isAwaited(int group) {
        return receivers != null && receivers.awaits(group);
    }

    /** See {@link RemoteReceiverCount#report}. */
    void reportReceivers(int group, int count) {
        if (receivers != null) {
            receivers.report(group, count);
        }
    }

    long createdNanos() {
        return createdNanos;
    }

    /** Claims the delivery of this message to a queue group. Only the first claim for each group returns true. */
    synchronized boolean claim(String queueGroup) {
        if (claimedQueueGroups.contains(queueGroup)) {
            return false;
        }
        claimedQueueGroups = claimedQueueGroups.isEmpty() ? new ArrayList<>(2) : claimedQueueGroups;
        return claimedQueueGroups.add(queueGroup);
    }

    void writeTo(DataOutputStream out) throws IOException {
        RpcCodec.BYTE_ARRAY.write(out, message.channel());
        RpcCodec.BYTE_ARRAY.write(out, message.payload());
        out.writeBoolean(message.isString());
        RpcCodec.STRING_MAP.write(out, message.headers());
        out.writeLong(message.timeMillis());
        out.writeBoolean(sharded);
    }

    /** @param id the message ID to assign on this node */
    static ForwardedPubSubMessage read(DataInputStream in, long id) throws IOException {
        return new ForwardedPubSubMessage(
                new PubSubMessage(
                        RpcCodec.BYTE_ARRAY.read(in),
                        RpcCodec.BYTE_ARRAY.read(in),
                        in.readBoolean(),
                        RpcCodec.STRING_MAP.read(in),
                        id,
                        in.readLong(),
                        null),
                in.readBoolean());
    }
}
