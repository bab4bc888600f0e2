package io.synap.replication.log;

import io.synap.protocol.memory.RawMemory;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Batches records from the ring buffer into Raft entries of a limited size. Confined to one thread. */
final class RaftEntryBatcher {
    private final WalAppendBuffer input;
    private final WalRingBuffer ring;
    private final byte[] piece;

    /** The consumed bytes of the next record; only one outside the ring can be larger than a piece. */
    private long taken;

    RaftEntryBatcher(WalAppendBuffer input, int pieceBytesMax) {
        this.input = input;
        this.ring = input.ring;
        this.piece = new byte[pieceBytesMax];
    }

    /** The next bytes, after a header of this size; null if nothing was appended. */
    byte @Nullable [] next(int headerBytes) {
        int filled = headerBytes;
        long start = ring.consumed();
        long position = start;
        long end = ring.publishable();
        while (position < end && filled < piece.length) {
            long word = ring.published(position);
            if (word == 0) {
                break;
            }
            if ((word & WalRingBuffer.STUB) == WalRingBuffer.EMPTY) {
                position += WalRingBuffer.EMPTY_BYTES;
                ring.consume(position);
                continue;
            }
            boolean external = (word & WalRingBuffer.STUB) == WalRingBuffer.STUB;
            long record = external ? RawMemory.getLong(ring.address(position) + 8) : ring.address(position);
            long length = external ? RawMemory.getLong(ring.address(position) + 16) : word;
            int part = (int) Math.min(length - taken, piece.length - filled);
            if (part < length - taken && !external) {
                break;
            }
            RawMemory.copy(record + taken, piece, filled, part);
            filled += part;
            taken += part;
            if (taken < length) {
                break;
            }
            taken = 0;
            if (external) {
                input.free(record, length);
            }
            long next = position + (external ? WalRingBuffer.STUB_BYTES : length);
            ring.consume(next);
            position = next;
        }
        return position == start && filled == headerBytes ? null : Arrays.copyOf(piece, filled);
    }
}
