package io.synap.replication.log;

import io.synap.protocol.memory.RawMemory;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Batches write-ahead log records from the ring buffer into Raft entries of a limited size. Confined to one thread.
 *
 * <p>Each ring slot starts with a length word, which is 0 until the slot is published. Its upper half can mark the slot
 * as EMPTY (a barrier without data) or as a STUB, which points to a large <em>external</em> record in separately
 * allocated memory.
 */
final class RaftEntryBatcher {
    private static final int STUB_ADDRESS_OFFSET = 8;
    private static final int STUB_LENGTH_OFFSET = 16;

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
            long lengthWord = ring.lengthWordAt(position);
            if (lengthWord == 0) {
                break;
            }
            // STUB has all upper 32 bits set, so it also serves as the mask for the slot's kind.
            if ((lengthWord & WalRingBuffer.STUB) == WalRingBuffer.EMPTY) {
                position += WalRingBuffer.EMPTY_BYTES;
                ring.consume(position);
                continue;
            }
            boolean external = (lengthWord & WalRingBuffer.STUB) == WalRingBuffer.STUB;
            long recordAddress =
                    external ? RawMemory.getLong(ring.address(position) + STUB_ADDRESS_OFFSET) : ring.address(position);
            long length = external ? RawMemory.getLong(ring.address(position) + STUB_LENGTH_OFFSET) : lengthWord;
            int chunkBytes = (int) Math.min(length - copiedRecordBytes, entryBuffer.length - filled);
            if (chunkBytes < length - copiedRecordBytes && !external) {
                break;
            }
            RawMemory.copy(recordAddress + copiedRecordBytes, entryBuffer, filled, chunkBytes);
            filled += chunkBytes;
            copiedRecordBytes += chunkBytes;
            if (copiedRecordBytes < length) {
                break;
            }
            copiedRecordBytes = 0;
            if (external) {
                appendBuffer.free(recordAddress, length);
            }
            long next = position + (external ? WalRingBuffer.STUB_BYTES : length);
            ring.consume(next);
            position = next;
        }
        return position == start && filled == headerBytes ? null : Arrays.copyOf(entryBuffer, filled);
    }
}
