package io.synap.engine.session;

import io.synap.engine.family.UndoJournal;
import io.synap.engine.memory.SizeClasses;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.memory.RawMemory;
import java.util.function.LongPredicate;

/**
 * The results of one session in order, see {@link IdempotentResult}. It is a chain of blocks: new results are added at the end
 * and old ones are removed at the start. Confined to its shard's lock.
 *
 * <pre>
 *  0  i64  address of the next block; 0 for the last one
 *  8  i32  end of the block
 * 12  i32  end of the filled part
 * 16  results, each starting with its length (i32)
 * </pre>
 */
final class IdempotentResultList {
    private static final int CAPACITY_OFFSET = 8;
    private static final int FILLED_OFFSET = 12;
    private static final int HEADER_BYTES = 16;

    /**
     * The minimum block size. Most sessions have few unacknowledged results; with many, the next block is half as large
     * as all results together.
     */
    private static final int BLOCK_BYTES_MIN = 256;

    private static final int BLOCK_BYTES_MAX = 4_080;

    private final SlabAllocator slab;
    private final UndoJournal journal;
    private long head;
    /** The offset of the first result in the first block. */
    private int firstOffset;

    private long tail;
    private int bytes;

    IdempotentResultList(SlabAllocator slab, UndoJournal journal) {
        this.slab = slab;
        this.journal = journal;
    }

    /** The size of all results in bytes. */
    int bytes() {
        return bytes;
    }

    boolean isEmpty() {
        return bytes == 0;
    }

    /** The first result; there must be one. */
    long first() {
        return head + firstOffset;
    }

    /** Adds a result of this length at the end, and writes its length. */
    long append(int length) {
        if (journal.isOpen()) {
            journal.add(() -> dropLast(length));
        }
        if (tail != 0 && isEmpty() && filled(tail) + length > capacity(tail)) {
            clear();
        }
        if (tail == 0) {
            head = newBlock(Math.max(BLOCK_BYTES_MIN, HEADER_BYTES + length));
            tail = head;
            firstOffset = HEADER_BYTES;
        } else if (filled(tail) + length > capacity(tail)) {
            int size = Math.clamp(bytes / 2, BLOCK_BYTES_MIN, BLOCK_BYTES_MAX);
            long block = newBlock(Math.max(size, HEADER_BYTES + length));
            RawMemory.putLong(tail, block);
            tail = block;
        }
        long result = tail + filled(tail);
        setFilled(tail, filled(tail) + length);
        RawMemory.putInt(result, length);
        bytes += length;
        return result;
    }

    /** Removes the first result; there must be one. */
    void dropFirst() {
        int length = RawMemory.getInt(first());
        if (journal.isOpen()) {
            byte[] result = RawMemory.toArray(first(), length);
            journal.add(() -> prepend(result), length);
        }
        bytes -= length;
        firstOffset += length;
        if (firstOffset < filled(head)) {
            return;
        }
        long next = RawMemory.getLong(head);
        // Keep the last block for reuse if it has the minimum size.
        if (next == 0 && capacity(head) <= SizeClasses.blockBytes(BLOCK_BYTES_MIN)) {
            setFilled(head, HEADER_BYTES);
        } else {
            slab.free(head);
            head = next;
            tail = next == 0 ? 0 : tail;
        }
        firstOffset = HEADER_BYTES;
    }

    /** Undoes the {@link #append} of a result of this length. */
    private void dropLast(int length) {
        bytes -= length;
        setFilled(tail, filled(tail) - length);
        if (isEmpty()) {
            clear();
        } else if (filled(tail) == HEADER_BYTES) {
            long previous = head;
            while (RawMemory.getLong(previous) != tail) {
                previous = RawMemory.getLong(previous);
            }
            slab.free(tail);
            RawMemory.putLong(previous, 0);
            tail = previous;
        }
    }

    /** Undoes the {@link #dropFirst} of this result. */
    private void prepend(byte[] result) {
        if (isEmpty()) {
            RawMemory.copy(result, 0, append(result.length), result.length);
            return;
        }
        if (firstOffset - result.length < HEADER_BYTES) {
            // Only the first block may start with a gap.
            int remainingBytes = filled(head) - firstOffset;
            RawMemory.copy(first(), head + HEADER_BYTES, remainingBytes);
            setFilled(head, HEADER_BYTES + remainingBytes);
            long block = newBlock(Math.max(BLOCK_BYTES_MIN, HEADER_BYTES + result.length));
            RawMemory.putLong(block, head);
            head = block;
            firstOffset = capacity(block);
            setFilled(block, firstOffset);
        }
        firstOffset -= result.length;
        bytes += result.length;
        RawMemory.copy(result, 0, first(), result.length);
    }

    /** The first result that matches the condition; 0 if there is none. */
    long find(LongPredicate condition) {
        int from = firstOffset;
        for (long block = head; block != 0 && bytes > 0; block = RawMemory.getLong(block)) {
            for (int at = from; at < filled(block); at += RawMemory.getInt(block + at)) {
                if (condition.test(block + at)) {
                    return block + at;
                }
            }
            from = HEADER_BYTES;
        }
        return 0;
    }

    /** Frees everything. */
    void clear() {
        for (long block = head; block != 0; ) {
            long next = RawMemory.getLong(block);
            slab.free(block);
            block = next;
        }
        head = 0;
        tail = 0;
        bytes = 0;
    }

    private long newBlock(int size) {
        long block = slab.allocate(size);
        RawMemory.putLong(block, 0);
        RawMemory.putInt(block + CAPACITY_OFFSET, SizeClasses.blockBytes(size));
        setFilled(block, HEADER_BYTES);
        return block;
    }

    private static int capacity(long block) {
        return RawMemory.getInt(block + CAPACITY_OFFSET);
    }

    private static int filled(long block) {
        return RawMemory.getInt(block + FILLED_OFFSET);
    }

    private static void setFilled(long block, int end) {
        RawMemory.putInt(block + FILLED_OFFSET, end);
    }
}
