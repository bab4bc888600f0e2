package io.synap.server.data.pubsub;

import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A message that is forwarded to the other shard groups, with the queue groups that have got it. Thread-safe. */
final class ForwardedPubSubMessage {
    private final PubSubMessage message;
    private final boolean sharded;
    private final long sinceNanos = System.nanoTime();

    /** As {@link PubSubQueueGroup#key}. Guarded by this. */
    private List<String> served = List.of();

    /** @param sharded whether it is for a shard channel */
    ForwardedPubSubMessage(PubSubMessage message, boolean sharded) {
        this.message = message;
        this.sharded = sharded;
    }

    PubSubMessage message() {
        return message;
    }

    boolean isSharded() {
        return sharded;
    }

    long sinceNanos() {
        return sinceNanos;
    }

    /** Whether the caller may deliver it to a queue group, which is true only once. */
    synchronized boolean claim(String queueGroup) {
        if (served.contains(queueGroup)) {
            return false;
        }
        served = served.isEmpty() ? new ArrayList<>(2) : served;
        return served.add(queueGroup);
    }

    void writeTo(DataOutputStream out) throws IOException {
        ShardGroupRpcCodec.write(out, message.channel());
        ShardGroupRpcCodec.write(out, message.payload());
        out.writeBoolean(message.isString());
        ShardGroupRpcCodec.write(out, message.headers());
        out.writeLong(message.timeMillis());
        out.writeBoolean(sharded);
    }

    /** @param id the one that it has on this node */
    static ForwardedPubSubMessage read(DataInputStream in, long id) throws IOException {
        return new ForwardedPubSubMessage(
                new PubSubMessage(
                        ShardGroupRpcCodec.bytes(in),
                        ShardGroupRpcCodec.bytes(in),
                        in.readBoolean(),
                        ShardGroupRpcCodec.texts(in),
                        id,
                        in.readLong(),
                        null),
                in.readBoolean());
    }
}
