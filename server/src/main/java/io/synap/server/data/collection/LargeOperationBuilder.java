package io.synap.server.data.collection;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.CollectionOperationWriter;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.limit.TransactionSizeLimit;
import io.synap.server.core.node.ShardAccessor;

/**
 * An operation whose items come from stored data, so that no request limits its size. Confined to its command, which must close it.
 *
 * <p>The items move from the writer to the memory of {@link OffHeapMemberBuffer}, which has a limit, piece by piece.
 */
final class LargeOperationBuilder implements AutoCloseable {

    private static final int PIECE_BYTES = 64 * 1024;

    private final CollectionOperationWriter writer;
    private final TransactionSizeLimit limit;
    private long data;
    private long capacity;
    private long used;

    /** @param writer has started the operation */
    LargeOperationBuilder(ShardAccessor access, CollectionOperationWriter writer) {
        this.limit = access.transactionLimit();
        this.writer = writer;
    }

    /**
     * The writer for one more item.
     *
     * @throws SynapException LIMIT_REACHED
     */
    CollectionOperationWriter next() {
        if (writer.itemBytes() >= PIECE_BYTES) {
            movePiece();
        }
        return writer;
    }

    /**
     * The whole operation; valid until this is closed or the writer is used again.
     *
     * @throws SynapException LIMIT_REACHED
     */
    long end() {
        if (used == 0) {
            return writer.end();
        }
        movePiece();
        return whole();
    }

    /** The operation with the items of all pieces that were appended. */
    long whole() {
        EncodedOperation.setValueLength(data, (int) (data + used - EncodedOperation.value(data)));
        return data;
    }

    private void movePiece() {
        append(writer.end());
        // Only the items of the further pieces are used.
        var _ = writer.put(ValueType.LIST, 0, 0, 0);
    }

    /**
     * Copies the first operation, or the items of a further one.
     *
     * @throws SynapException LIMIT_REACHED
     */
    void append(long piece) {
        long from = used == 0 ? piece : EncodedOperation.value(piece) + CollectionOperationWriter.HEAD_BYTES;
        long length = piece + EncodedOperation.length(piece) - from;
        limit.check(used + length, "the members that the command stores or removes");
        if (used + length > capacity) {
            long grown = Math.min(limit.bytesMax(), (used + length) * 3 / 2);
            data = OffHeapMemberBuffer.resize(data, capacity, grown);
            capacity = grown;
        }
        RawMemory.copy(from, data + used, length);
        used += length;
    }

    @Override
    public void close() {
        OffHeapMemberBuffer.free(data, capacity);
        capacity = 0;
    }
}
