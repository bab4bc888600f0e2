package io.synap.engine.record;

import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.index.NameTableEntry;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import java.util.Arrays;

/** A system record, stored on the heap. Confined to its shard's lock. */
final class StoredSystemRecord extends CopyOnWriteUnit implements NameTableEntry {
    private static final int OVERHEAD_BYTES = 176;

    private final byte[] name;
    private byte[] value;
    private long version;

    StoredSystemRecord(byte[] name, byte[] value, long version) {
        this.name = name;
        this.value = value;
        this.version = version;
    }

    /** Reads a record from an item of an image. */
    static StoredSystemRecord read(byte[] name, OperationBodyReader body) {
        long version = body.getLong();
        return new StoredSystemRecord(name, body.getByteArray(), version);
    }

    @Override
    public byte[] name() {
        return name;
    }

    long version() {
        return version;
    }

    void set(byte[] newValue, long newVersion) {
        value = newValue;
        version = newVersion;
    }

    SystemRecordState state() {
        return new SystemRecordState(Bytes.of(name), Bytes.of(value), version);
    }

    long usedBytes() {
        return usedBytes(name.length, value.length);
    }

    static long usedBytes(int nameLength, int valueLength) {
        return (long) OVERHEAD_BYTES + nameLength + valueLength;
    }

    long digest(long seed) {
        long digest = KeyHash.mix(seed, Arrays.hashCode(name));
        digest = KeyHash.mix(digest, Arrays.hashCode(value));
        return KeyHash.mix(digest, version);
    }

    @Override
    protected long imageBytes() {
        return ShardImageBuffer.itemBytes(0, name.length, Long.BYTES + Integer.BYTES + (long) value.length);
    }

    @Override
    protected void writeTo(ShardImageBuffer target) {
        target.end(target.begin(0, OperationType.RECORD_ITEM, name)
                .putLong(version)
                .putBytes(value));
    }
}
