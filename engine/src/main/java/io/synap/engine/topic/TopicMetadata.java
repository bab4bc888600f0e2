package io.synap.engine.topic;

import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.index.NameTableEntry;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;

/** The metadata of a topic. Confined to its shard's lock. */
final class TopicMetadata extends CopyOnWriteUnit implements NameTableEntry {
    private static final int BODY_BYTES = 4 + 8;
    private static final int OVERHEAD_BYTES = 176;

    final byte[] name;
    int partitions;
    final long createdMillis;

    TopicMetadata(byte[] name, int partitions, long createdMillis) {
        this.name = name;
        this.partitions = partitions;
        this.createdMillis = createdMillis;
    }

    /** Reads a topic from an item of an image. */
    static TopicMetadata read(byte[] name, OperationBodyReader body) {
        int partitions = body.getInt();
        if (partitions < 1) {
            throw new IllegalStateException("a topic has " + partitions + " partitions");
        }
        return new TopicMetadata(name, partitions, body.getLong());
    }

    @Override
    public byte[] name() {
        return name;
    }

    TopicState state() {
        return new TopicState(Bytes.of(name), partitions, createdMillis);
    }

    long usedBytes() {
        return OVERHEAD_BYTES + (long) name.length;
    }

    long digest(long seed) {
        long digest = KeyHash.mix(seed, name);
        digest = KeyHash.mix(digest, partitions);
        return KeyHash.mix(digest, createdMillis);
    }

    @Override
    protected long imageBytes() {
        return ShardImageBuffer.itemBytes(0, name.length, BODY_BYTES);
    }

    @Override
    protected void writeTo(ShardImageBuffer target) {
        target.end(target.begin(0, OperationType.TOPIC_ITEM, name)
                .putInt(partitions)
                .putLong(createdMillis));
    }
}
