package io.synap.server.collection;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.operation.CollectionWriter;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.ValueType;

/**
 * An operation whose items come from stored data, so that no request limits its size. Confined to its command, which must close it.
 *
 * <p>The buffer of a writer is taken from the memory of sockets, which can be as small as 32 MiB. So the items move from there to the
 * memory of {@link Members}, piece by piece.
 */
public final class LongOperation implements AutoCloseable {
    private static final int BYTES_MAX = 128 << 20;
    private static final int PIECE_BYTES = 64 * 1024;

    private final CollectionWriter writer;
    private long data;
    private long capacity;
    private long used;

    /** @param writer has started the operation */
    public LongOperation(CollectionWriter writer) {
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
        if (used + length > BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "a command can store or remove at most " + (BYTES_MAX >> 20) + " MiB of members one by one");
        }
        if (used + length > capacity) {
            long grown = Math.min(BYTES_MAX, (used + length) * 3 / 2);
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
