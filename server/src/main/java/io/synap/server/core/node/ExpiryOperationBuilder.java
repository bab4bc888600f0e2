package io.synap.server.core.node;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;

/**
 * Builds the ADVANCE operation, which processes a shard's expired items. Confined to the thread of its accessor, which
 * reuses it.
 *
 * <p>While the engine applies the operation, this sink collects the names of the removed keys, each with a two-byte
 * length prefix. The logged form contains them, for readers of the log. Operations and entries are passed as native
 * addresses.
 */
final class ExpiryOperationBuilder implements OperationResultSink {
    /** A step ends when the names have this size, so that log records stay small. */
    private static final int NAMES_BYTES_MAX = 16 * 1024;

    private static final int PREFIX_BYTES = EncodedOperation.prefixLength(OperationFlags.HAS_ARGUMENT);
    private static final int LENGTH_BYTES = 2;

    /** The maximum size of the logged operation; the last name may have the maximum length. */
    static final int OPERATION_BYTES_MAX =
            PREFIX_BYTES + NAMES_BYTES_MAX + LENGTH_BYTES + EncodedOperation.KEY_BYTES_MAX;

    private final NativeBuffer buffer = new NativeBuffer(1024);
    private final OperationResultSink expiredFieldSink;
    private int used;
    private int database;

    /** @param expiredFieldSink receives the hashes whose fields expire */
    ExpiryOperationBuilder(OperationResultSink expiredFieldSink) {
        this.expiredFieldSink = expiredFieldSink;
    }

    /** Starts a step with a maximum number of items, whose keys are all in one database; returns the operation to apply. */
    long beginOperation(long itemsMax, int keyDatabase) {
        database = keyDatabase;
        buffer.releaseIfLargerThan(NAMES_BYTES_MAX);
        used = PREFIX_BYTES;
        return encode(itemsMax);
    }

    @Override
    public void value(long entry) {
        int length = KeyValueEntry.keyLength(entry);
        long address = buffer.ensureCapacity(used + LENGTH_BYTES + (long) length, used) + used;
        RawMemory.putShort(address, (short) length);
        RawMemory.copy(KeyValueEntry.key(entry), address + LENGTH_BYTES, length);
        used += LENGTH_BYTES + length;
    }

    @Override
    public void fieldsExpired(long entry, boolean removesKey) {
        expiredFieldSink.fieldsExpired(entry, removesKey);
    }

    @Override
    public boolean isFull() {
        return used - PREFIX_BYTES >= NAMES_BYTES_MAX;
    }

    /**
     * Returns the operation to log. If the size limit ended the step early, its item limit is the number actually
     * processed: replay has no size limit, and must expire exactly the same items.
     */
    long operationToLog(long itemsMax, long processed) {
        return encode(isFull() ? processed : itemsMax);
    }

    private long encode(long items) {
        long target = buffer.address();
        EncodedOperation.putPrefix(
                target, OperationType.ADVANCE, OperationFlags.HAS_ARGUMENT, 0, used - PREFIX_BYTES, 0, items);
        EncodedOperation.setDatabase(target, database);
        return target;
    }
}
