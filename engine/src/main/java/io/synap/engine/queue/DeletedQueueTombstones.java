package io.synap.engine.queue;

import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.OperationType;
import java.util.Arrays;
import java.util.TreeMap;

/**
 * The queues that were removed last. If a queue is created again with the same name, it continues the message ids, so
 * that a late answer to an old message cannot affect a new one. Confined to its shard's lock.
 */
final class DeletedQueueTombstones {
    /** When there are more, the oldest are removed. They are small, so they are not included in the used memory. */
    private static final int REMEMBERED_MAX = 256;

    private static final int BODY_BYTES = 4 + 8 + 8;

    /** In an image it is a QUEUE_IMAGE with the number 0, then i64 next id and i64 sequence of its removal. */
    private static final class Removed extends CopyOnWriteUnit {
        private final byte[] name;
        private final long nextId;
        private final long sequence;

        Removed(byte[] name, long nextId, long sequence) {
            this.name = name;
            this.nextId = nextId;
            this.sequence = sequence;
        }

        @Override
        protected long imageBytes() {
            return ShardImageBuffer.itemBytes(0, name.length, BODY_BYTES);
        }

        @Override
        protected void writeTo(ShardImageBuffer target) {
            target.end(target.begin(0, OperationType.QUEUE_IMAGE, name)
                    .putInt(0)
                    .putLong(nextId)
                    .putLong(sequence));
        }
    }

    private final CopyOnWriteUnitRegistry units;
    /** Ordered by the sequence of their removal. */
    private final TreeMap<Long, Removed> all = new TreeMap<>();

    DeletedQueueTombstones(CopyOnWriteUnitRegistry units) {
        this.units = units;
    }

    /** Whether the body of a QUEUE_IMAGE describes a removed queue. */
    static boolean isRemoved(OperationBodyReader body) {
        return body.getInt() == 0;
    }

    /** Restores a removed queue from the part of the body that {@link #isRemoved} has not read. */
    void restore(byte[] name, OperationBodyReader body) {
        put(new Removed(name, body.getLong(), body.getLong()));
    }

    void add(Queue queue, long sequence) {
        if (queue.nextId > 1) {
            put(new Removed(queue.name(), queue.nextId, sequence));
        }
        if (all.size() > REMEMBERED_MAX) {
            forget(all.firstEntry().getValue());
        }
    }

    private void put(Removed removed) {
        all.put(removed.sequence, removed);
        units.add(removed);
    }

    /** Removes the entry of a queue that is created again; returns the id for its next message. */
    long takeNextId(byte[] name) {
        for (Removed removed : all.values()) {
            if (Arrays.equals(removed.name, name)) {
                forget(removed);
                return removed.nextId;
            }
        }
        return 1;
    }

    private void forget(Removed removed) {
        units.beforeChange(removed);
        units.remove(removed);
        all.remove(removed.sequence);
    }

    long digest(long state) {
        long digest = state;
        for (Removed removed : all.values()) {
            digest = KeyHash.mix(digest, removed.sequence);
            digest = KeyHash.mix(digest, removed.nextId);
            digest = KeyHash.mix(digest, Arrays.hashCode(removed.name));
        }
        return digest;
    }

    void reset() {
        all.clear();
    }
}
