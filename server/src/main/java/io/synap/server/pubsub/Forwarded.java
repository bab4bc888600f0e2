package io.synap.server.pubsub;

import io.synap.server.shards.Wire;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A message that is forwarded to the other shard groups, with the queue groups that have got it. Thread-safe. */
final class Forwarded {
    private final Message message;
    private final boolean sharded;
    private final long sinceNanos = System.nanoTime();

    /** As {@link QueueGroup#key}. Guarded by this. */
    private List<String> served = List.of();

    /** @param sharded whether it is for a shard channel */
    Forwarded(Message message, boolean sharded) {
        this.message = message;
        this.sharded = sharded;
    }

    Message message() {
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
        Wire.write(out, message.channel());
        Wire.write(out, message.payload());
        out.writeBoolean(message.isString());
        Wire.write(out, message.headers());
        out.writeLong(message.timeMillis());
        out.writeBoolean(sharded);
    }

    /** @param id the one that it has on this node */
    static Forwarded read(DataInputStream in, long id) throws IOException {
        return new Forwarded(
                new Message(Wire.bytes(in), Wire.bytes(in), in.readBoolean(), Wire.texts(in), id, in.readLong(), null),
                in.readBoolean());
    }
}
