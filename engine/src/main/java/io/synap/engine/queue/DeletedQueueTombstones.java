package io.synap.engine.queue;

import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import java.util.Arrays;
import java.util.TreeMap;

/**
 * Tombstones of the most recently deleted queues. A queue that is re-created with the same name continues the message
 * ids, so that a late ack or nack of an old message cannot affect another message. Confined to its shard's lock.
 */
final class DeletedQueueTombstones {
    /** Beyond this limit the oldest tombstones are evicted. Tombstones are small and do not count as used memory. */
    private static final int TOMBSTONES_MAX = 256;

    private static final int BODY_BYTES = 4 + 8 + 8;

    /**
     * Stored in a shard image as a QUEUE_IMAGE with queue number 0, followed by the i64 next id and the i64 sequence of
     * the deletion.
     */
    private static final class Tombstone extends CopyOnWriteUnit {
        private final byte[] name;
        private final long nextId;
        private final long sequence;

        Tombstone(byte[] name, long nextId, long sequence) {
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
    private final UndoJournal journal;
    /** The tombstones by the sequence of the deletion. */
    private final TreeMap<Long, Tombstone> tombstones = new TreeMap<>();

    DeletedQueueTombstones(CopyOnWriteUnitRegistry units, UndoJournal journal) {
        this.units = units;
        this.journal = journal;
    }

    /** Whether the body of a QUEUE_IMAGE describes a removed queue. */
    static boolean isTombstone(OperationBodyReader body) {
        return body.getInt() == 0;
    }

    /** Restores a tombstone from the part of the body that {@link #isTombstone} has not read. */
    void restore(byte[] name, OperationBodyReader body) {
        put(new Tombstone(name, body.getLong(), body.getLong()));
    }

    void add(Queue queue, long sequence) {
        if (queue.nextId > 1) {
            put(new Tombstone(queue.name(), queue.nextId, sequence));
        }
        if (tombstones.size() > TOMBSTONES_MAX) {
            remove(tombstones.firstEntry().getValue());
        }
    }

    private void put(Tombstone tombstone) {
        tombstones.put(tombstone.sequence, tombstone);
        units.add(tombstone);
        if (journal.isOpen()) {
            journal.add(() -> remove(tombstone));
        }
    }

    /** Removes the entry of a queue that is created again; returns the id for its next message. */
    long takeNextId(byte[] name) {
        for (Tombstone tombstone : tombstones.values()) {
            if (Arrays.equals(tombstone.name, name)) {
                remove(tombstone);
                return tombstone.nextId;
            }
        }
        return 1;
    }

    private void remove(Tombstone tombstone) {
        units.beforeChange(tombstone);
        units.remove(tombstone);
        tombstones.remove(tombstone.sequence);
        if (journal.isOpen()) {
            journal.add(() -> put(tombstone));
        }
    }

    long digest(long state) {
        long digest = state;
        for (Tombstone tombstone : tombstones.values()) {
            digest = KeyHash.mix(digest, tombstone.sequence);
            digest = KeyHash.mix(digest, tombstone.nextId);
            digest = KeyHash.mix(digest, Arrays.hashCode(tombstone.name));
        }
        return digest;
    }

    void reset() {
        tombstones.clear();
    }
}
