package io.synap.server.collection;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.operation.CollectionWriter;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.ValueType;
import io.synap.server.limit.TransactionLimit;

/**
 * An operation whose items come from stored data, so that no request limits its size. Confined to its command, which must close it.
 *
 * <p>The items move from the writer to the memory of {@link Members}, which has a limit, piece by piece.
 */
public final class LongOperation implements AutoCloseable {

    private static final int PIECE_BYTES = 64 * 1024;

    private final CollectionWriter writer;
    private final TransactionLimit limit;
    private long data;
    private long capacity;
    private long used;

    /** @param writer has started the operation */
    public LongOperation(Request request, CollectionWriter writer) {
        this.limit = request.access().transactionLimit();
        this.writer = writer;
    }

    /**
     * The writer for one more item.
     *
     * @throws SynapException LIMIT_REACHED
     */
    public CollectionWriter next() {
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
    public long end() {
        if (used == 0) {
            return writer.end();
        }
        movePiece();
        EncodedOperation.setValueLength(data, (int) (data + used - EncodedOperation.value(data)));
        return data;
    }

    private void movePiece() {
        long piece = writer.end();
        long from = used == 0 ? piece : EncodedOperation.value(piece) + CollectionWriter.HEAD_BYTES;
        long length = piece + EncodedOperation.length(piece) - from;
        limit.check(used + length, "the members that the command stores or removes");
        if (used + length > capacity) {
            long grown = Math.min(limit.bytesMax(), (used + length) * 3 / 2);
            data = Members.resize(data, capacity, grown);
            capacity = grown;
        }
        Memory.copy(from, data + used, length);
        used += length;
        // Only the items of the further pieces are used.
        var _ = writer.put(ValueType.LIST, 0, 0, 0);
    }

    @Override
    public void close() {
        Members.free(data, capacity);
        capacity = 0;
    }
}
