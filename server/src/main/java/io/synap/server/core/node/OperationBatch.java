package io.synap.server.core.node;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.server.core.notify.KeyspaceEventType;
import java.util.Arrays;

/** A list of encoded operations that are executed atomically. Confined to its owner, which clears and reuses it. */
public final class OperationBatch {
    private static final int RETAINED_BYTES_MAX = 64 * 1024;
    private final NativeBuffer buffer = NativeBuffer.uncounted(4 * 1024);
    /** The offset of each operation in the buffer; for a borrowed operation, its negated address. */
    private long[] offsets = new long[16];

    private int count;
    private long used;
    private long borrowedBytes;

    public void clear() {
        count = 0;
        used = 0;
        borrowedBytes = 0;
        buffer.releaseIfLargerThan(RETAINED_BYTES_MAX);
    }

    /** Encodes and adds an operation; key and value are copied. */
    public void add(
            byte type, int flags, long key, int keyLength, long value, int valueLength, long deadline, long argument) {
        long target = reserve(EncodedOperation.prefixLength(flags) + keyLength + (long) valueLength);
        long keyAddress = EncodedOperation.putPrefix(target, type, flags, keyLength, valueLength, deadline, argument);
        RawMemory.copy(key, keyAddress, keyLength);
        RawMemory.copy(value, keyAddress + keyLength, valueLength);
    }

    /** Adds an encoded operation; it is copied. */
    public void add(long operation) {
        int length = EncodedOperation.length(operation);
        RawMemory.copy(operation, reserve(length), length);
    }

    /** Adds an encoded operation without copying it; its memory must stay valid until {@link #clear}. */
    public void addBorrowed(long operation) {
        var _ = reserve(0);
        offsets[count - 1] = -operation;
        borrowedBytes += EncodedOperation.length(operation);
    }

    /** Encodes and adds an operation. */
    public void add(Operation operation) {
        var _ = OperationCodec.encode(operation, reserve(OperationCodec.encodedLengthMax(operation)));
    }

    /** Replaces an operation by a copy of one that is not in this batch. Earlier addresses become invalid. */
    void replace(int index, long operation) {
        add(operation);
        offsets[index] = offsets[--count];
    }

    /** Adds an operation of this length, which the caller must write at once. Earlier addresses become invalid. */
    public long reserve(long length) {
        long base = buffer.ensureCapacity(used + length, used);
        if (count == offsets.length) {
            offsets = Arrays.copyOf(offsets, count * 2);
        }
        long target = base + used;
        offsets[count++] = used;
        used += length;
        return target;
    }

    /** Sets the keyspace event type of the last added operation. */
    public void event(KeyspaceEventType event) {
        event.writeTo(operation(count - 1));
    }

    /** The shards of all operations; bit i is shard i. */
    long shards() {
        long shards = 0;
        for (int i = 0; i < count; i++) {
            shards |= 1L << DataNode.shardIndex(operation(i));
        }
        return shards;
    }

    /** A predicate on a key in native memory. */
    interface KeyTest {
        boolean holds(long key, int keyLength);
    }

    /**
     * Whether any key violates the batch's condition.
     *
     * @param condition IF_ABSENT or IF_PRESENT if that must hold for all keys; otherwise 0
     */
    boolean violates(int condition, KeyTest exists) {
        for (int i = 0; condition != 0 && i < count; i++) {
            long operation = operation(i);
            if (exists.holds(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation))
                    == (condition == OperationFlags.IF_ABSENT)) {
                return true;
            }
        }
        return false;
    }

    public int count() {
        return count;
    }

    /** The total encoded length in bytes. */
    public long bytes() {
        return used + borrowedBytes;
    }

    public long operation(int index) {
        return offsets[index] < 0 ? -offsets[index] : buffer.address() + offsets[index];
    }
}
