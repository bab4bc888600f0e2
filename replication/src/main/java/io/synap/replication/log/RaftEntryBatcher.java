package io.synap.replication.log;

import io.synap.protocol.memory.RawMemory;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Batches records from the ring buffer into Raft entries of a limited size. Confined to one thread. */
final class RaftEntryBatcher {
    private final WalAppendBuffer appendBuffer;
    private final WalRingBuffer ring;
    private final byte[] entryBuffer;

    /**
     * The bytes of the next record that earlier entries contain. Only a record outside the ring can be split across
     * entries.
     */
    private long copiedRecordBytes;

    RaftEntryBatcher(WalAppendBuffer appendBuffer, int entryBytesMax) {
        this.appendBuffer = appendBuffer;
        this.ring = appendBuffer.ring;
        this.entryBuffer = new byte[entryBytesMax];
    }

    /** Returns the next entry, with space for a header of this size at its start; null if nothing was appended. */
    byte @Nullable [] next(int headerBytes) {
        int filled = headerBytes;
        long start = ring.consumed();
        long position = start;
        long end = ring.publishable();
        while (position < end && filled < entryBuffer.length) {
            long lengthWord = ring.published(position);
            if (lengthWord == 0) {
                break;
            }
            if ((lengthWord & WalRingBuffer.STUB) == WalRingBuffer.EMPTY) {
                position += WalRingBuffer.EMPTY_BYTES;
                ring.consume(position);
                continue;
            }
            boolean external = (lengthWord & WalRingBuffer.STUB) == WalRingBuffer.STUB;
            long record = external ? RawMemory.getLong(ring.address(position) + 8) : ring.address(position);
            long length = external ? RawMemory.getLong(ring.address(position) + 16) : lengthWord;
            int chunkBytes = (int) Math.min(length - copiedRecordBytes, entryBuffer.length - filled);
            if (chunkBytes < length - copiedRecordBytes && !external) {
                break;
            }
            RawMemory.copy(record + copiedRecordBytes, entryBuffer, filled, chunkBytes);
            filled += chunkBytes;
            copiedRecordBytes += chunkBytes;
            if (copiedRecordBytes < length) {
                break;
            }
            copiedRecordBytes = 0;
            if (external) {
                appendBuffer.free(record, length);
            }
            long next = position + (external ? WalRingBuffer.STUB_BYTES : length);
            ring.consume(next);
            position = next;
        }
        return position == start && filled == headerBytes ? null : Arrays.copyOf(entryBuffer, filled);
    }
}
