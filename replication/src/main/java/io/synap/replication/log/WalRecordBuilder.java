package io.synap.replication.log;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import java.util.Objects;

/**
 * Combines operations on several shards into one record, so that after a crash either all or none of them exist.
 * Confined to one thread; reusable. The operations' memory must stay valid until the append.
 */
public final class WalRecordBuilder {
    // An entry has the part, the address of the operation, and its length. There can be millions, so they are off the
    // heap.
    private static final int OPERATION = 8;
    private static final int LENGTH = 16;
    private static final long ENTRY_BYTES = 24;
    private static final int KEPT_BYTES_MAX = 96 * 1024;

    private final NativeBuffer entries = NativeBuffer.uncounted(0);
    private long time;
    private int count;
    private long bytes;

    /** Removes everything and starts a record. */
    public WalRecordBuilder begin(long timeMillis) {
        time = timeMillis;
        count = 0;
        entries.shrinkTo(KEPT_BYTES_MAX);
        bytes = WalRecordFormat.HEADER_BYTES;
        return this;
    }

    /** Adds an encoded operation with its sequence in the shard. */
    public WalRecordBuilder add(int shard, long sequence, long operation, int length) {
        long entry = entries.ensure((count + 1) * ENTRY_BYTES, count * ENTRY_BYTES) + count * ENTRY_BYTES;
        RawMemory.putLong(entry, WalRecordFormat.part(shard, sequence));
        RawMemory.putLong(entry + OPERATION, operation);
        RawMemory.putInt(entry + LENGTH, length);
        count++;
        bytes += WalRecordFormat.PART_BYTES + length;
        return this;
    }

    public int count() {
        return count;
    }

    /** When the operations were executed. */
    public long time() {
        return time;
    }

    public int shard(int index) {
        return WalRecordFormat.shard(RawMemory.getLong(entry(index)));
    }

    public long sequence(int index) {
        return WalRecordFormat.sequence(RawMemory.getLong(entry(index)));
    }

    /** The address of an encoded operation. */
    public long operation(int index) {
        return RawMemory.getLong(entry(index) + OPERATION);
    }

    private long entry(int index) {
        return entries.address() + Objects.checkIndex(index, count) * ENTRY_BYTES;
    }

    /** The size of the record in the log. */
    public long bytes() {
        return WalRecordFormat.align(bytes);
    }

    /** As {@link #bytes}, for a record that is complete. */
    long completeBytes() {
        if (count == 0 || count > WalRecordFormat.PARTS_MAX) {
            throw new IllegalArgumentException("a record holds 1 to 16,777,215 operations");
        }
        return bytes();
    }

    /** Writes everything after the length word. */
    void writeTo(long record) {
        RawMemory.putLong(record + WalRecordFormat.TIME, time);
        RawMemory.putInt(
                record + WalRecordFormat.TYPE_AND_COUNT,
                WalRecordFormat.typeAndCount(WalRecordFormat.OPERATIONS, count));
        long at = record + WalRecordFormat.HEADER_BYTES;
        for (int i = 0; i < count; i++) {
            RawMemory.putLong(at, RawMemory.getLong(entry(i)));
            at += WalRecordFormat.PART_BYTES;
            int length = RawMemory.getInt(entry(i) + LENGTH);
            RawMemory.copy(operation(i), at, length);
            at += length;
        }
    }
}
