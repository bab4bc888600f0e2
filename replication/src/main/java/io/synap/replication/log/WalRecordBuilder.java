package io.synap.replication.log;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import java.util.Objects;

/**
 * Combines operations on several shards into one record, so that after a crash either all or none of them exist.
 * Confined to one thread; reusable. The operations' memory must stay valid until the append.
 */
public final class WalRecordBuilder {
    // An entry holds the shard and sequence, the address of the operation, and its length. There can be millions of
    // entries, so they are off the heap.
    private static final int OPERATION_OFFSET = 8;
    private static final int LENGTH_OFFSET = 16;
    private static final long ENTRY_BYTES = 24;
    private static final int RETAINED_BYTES_MAX = 96 * 1024;

    private final NativeBuffer entries = NativeBuffer.uncounted(0);
    private long time;
    private int count;
    private long bytes;

    /** Removes everything and starts a record. */
    public WalRecordBuilder begin(long timeMillis) {
        time = timeMillis;
        count = 0;
        entries.releaseIfLargerThan(RETAINED_BYTES_MAX);
        bytes = WalRecordFormat.HEADER_BYTES;
        return this;
    }

    /** Adds an encoded operation with its sequence in the shard. */
    public WalRecordBuilder add(int shard, long sequence, long operation, int length) {
        long entry = entries.ensureCapacity((count + 1) * ENTRY_BYTES, count * ENTRY_BYTES) + count * ENTRY_BYTES;
        RawMemory.putLong(entry, WalRecordFormat.part(shard, sequence));
        RawMemory.putLong(entry + OPERATION_OFFSET, operation);
        RawMemory.putInt(entry + LENGTH_OFFSET, length);
        count++;
        bytes += WalRecordFormat.PART_HEADER_BYTES + length;
        return this;
    }

    public int count() {
        return count;
    }

    /** The execution time of the operations, in epoch milliseconds. */
    public long time() {
        return time;
    }

    public int shard(int index) {
        return WalRecordFormat.shard(RawMemory.getLong(entryAddress(index)));
    }

    public long sequence(int index) {
        return WalRecordFormat.sequence(RawMemory.getLong(entryAddress(index)));
    }

    /** The address of an encoded operation. */
    public long operation(int index) {
        return RawMemory.getLong(entryAddress(index) + OPERATION_OFFSET);
    }

    private long entryAddress(int index) {
        return entries.address() + Objects.checkIndex(index, count) * ENTRY_BYTES;
    }

    /** The size of the record in the log. */
    public long bytes() {
        return WalRecordFormat.align(bytes);
    }

    /** Returns {@link #bytes} after checking that the record has a valid number of operations. */
    long validatedBytes() {
        if (count == 0 || count > WalRecordFormat.PARTS_MAX) {
            throw new IllegalArgumentException("a record holds 1 to 16,777,215 operations");
        }
        return bytes();
    }

    /** Writes everything after the length word. */
    void writeTo(long record) {
        RawMemory.putLong(record + WalRecordFormat.TIME_OFFSET, time);
        RawMemory.putInt(
                record + WalRecordFormat.TYPE_AND_COUNT_OFFSET,
                WalRecordFormat.typeAndCount(WalRecordFormat.OPERATIONS, count));
        long cursor = record + WalRecordFormat.HEADER_BYTES;
        for (int i = 0; i < count; i++) {
            RawMemory.putLong(cursor, RawMemory.getLong(entryAddress(i)));
            cursor += WalRecordFormat.PART_HEADER_BYTES;
            int length = RawMemory.getInt(entryAddress(i) + LENGTH_OFFSET);
            RawMemory.copy(operation(i), cursor, length);
            cursor += length;
        }
    }
}
