package io.synap.server.data.collection;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.limit.TransactionSizeLimit;
import io.synap.server.core.node.ShardAccessor;

/**
 * Builds an encoded write operation whose items come from stored data, as for SPOP, so that it can be much larger than
 * its request. Confined to its command, which must close it.
 *
 * <p>The items are flushed in chunks from the writer to native memory, which counts towards the limit of
 * {@link OffHeapMemberBuffer}. Operations and chunks are passed as native addresses.
 */
final class LargeOperationBuilder implements AutoCloseable {

    private static final int CHUNK_BYTES = 64 * 1024;

    private final CollectionOperationWriter writer;
    private final TransactionSizeLimit limit;
    private long bufferAddress;
    private long capacity;
    private long usedBytes;

    /** @param writer the writer in which the operation has been started */
    LargeOperationBuilder(ShardAccessor accessor, CollectionOperationWriter writer) {
        this.limit = accessor.transactionLimit();
        this.writer = writer;
    }

    /**
     * The writer for one more item.
     *
     * @throws SynapException LIMIT_REACHED
     */
    CollectionOperationWriter nextItem() {
        if (writer.itemBytes() >= CHUNK_BYTES) {
            flushChunk();
        }
        return writer;
    }

    /**
     * Ends the operation and returns its address, which is valid until this builder is closed or the writer is used
     * again.
     *
     * @throws SynapException LIMIT_REACHED
     */
    long end() {
        if (usedBytes == 0) {
            return writer.end();
        }
        flushChunk();
        return build();
    }

    /** Returns the address of the operation, with the items of all appended chunks. */
    long build() {
        EncodedOperation.setValueLength(
                bufferAddress, (int) (bufferAddress + usedBytes - EncodedOperation.valueAddress(bufferAddress)));
        return bufferAddress;
    }

    private void flushChunk() {
        append(writer.end());
        // Starts the next chunk with a dummy header, because only its items are copied.
        var _ = writer.beginPut(ValueType.LIST, /* keyAddress= */ 0, /* keyLength= */ 0, /* options= */ 0);
    }

    /**
     * Appends a chunk: the first one with its header, later ones only with their items.
     *
     * @throws SynapException LIMIT_REACHED
     */
    void append(long chunk) {
        long from =
                usedBytes == 0 ? chunk : EncodedOperation.valueAddress(chunk) + CollectionOperationWriter.HEAD_BYTES;
        long length = chunk + EncodedOperation.length(chunk) - from;
        limit.check(usedBytes + length, "the members that the command stores or removes");
        if (usedBytes + length > capacity) {
            long newCapacity = Math.min(limit.bytesMax(), (usedBytes + length) * 3 / 2);
            bufferAddress = OffHeapMemberBuffer.resize(bufferAddress, capacity, newCapacity);
            capacity = newCapacity;
        }
        RawMemory.copy(from, bufferAddress + usedBytes, length);
        usedBytes += length;
    }

    @Override
    public void close() {
        OffHeapMemberBuffer.free(bufferAddress, capacity);
        capacity = 0;
    }
}
