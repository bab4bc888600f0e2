package io.synap.engine.queue;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.SingleWriterCounter;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.memory.NativeBuffer;
import java.util.ArrayDeque;

/**
 * The memory that the queues of a shard share, and the data that is freed later. Confined to the shard's lock.
 *
 * <p>While the undo journal is open, the block of a message keeps its address: it is not relocated, and it is freed
 * only at the commit.
 */
final class QueueMemory {
    /** Data that was detached from its queue and is freed incrementally. */
    interface Reclaimable {
        /** Frees about this many messages; false if nothing is left. */
        boolean free(int limit);
    }

    /** The approximate size of an item in an index. */
    static final int INDEX_ITEM_BYTES = 32;

    private record Retired(Reclaimable data, long lastImage) {}

    private static final int FREED_PER_SLICE = 1024;
    private static final int CHUNKS_FREED_PER_SLICE = 64;

    private static final int SPARE_BLOCKS_MAX = 128;
    private static final int SPARE_BLOCK_BYTES_MAX = 1024;

    /** A chunk that is being filled is small beside this many messages. */
    private static final int PACKED_DEPTH_MIN = 1024;

    /** Contains only messages and chunks of packed messages, so that it can be defragmented. */
    final SlabAllocator messages;

    /** Contains nodes of indexes, pages of addresses, and deduplication ids. */
    final SlabAllocator nodes;

    final LargeValueAllocator largePayloads;
    final CopyOnWriteUnitRegistry units;
    final UndoJournal journal;
    final long hashSeed;
    final SingleWriterCounter used = new SingleWriterCounter();

    /** Stands for each index of a queue that never had an item; see {@link #ownIndex}. It is only read. */
    final OrderedIndex emptyIndex;

    /** Receives the result of a seek in any index of the shard's queues, and is read at once. */
    final OrderedIndex.Item indexItem = new OrderedIndex.Item();

    /** Holds the fields of a block while an operation writes it. */
    final QueueMessageExtensionFields extensionFields = new QueueMessageExtensionFields();

    final QueueEventDispatcher events;

    /** A message is packed if this many are ahead of it. Tests change it, because it does not affect the state. */
    long packedDepthMin = PACKED_DEPTH_MIN;

    /** The blocks of removed messages. A queue that keeps up has few blocks, so they lie in the slower mixed pages. */
    private final long[] spareBlocks = new long[SPARE_BLOCKS_MAX];

    private int spareCount;
    private final NativeBuffer scratch = new NativeBuffer(PackedMessageChunk.MESSAGE_BYTES_MAX);
    private final ArrayDeque<Retired> retired = new ArrayDeque<>();

    QueueMemory(DataTypeStore.ShardResources parts) {
        messages = new SlabAllocator(parts.pool());
        nodes = new SlabAllocator(parts.pool());
        emptyIndex = new OrderedIndex(nodes);
        largePayloads = new LargeValueAllocator(parts.pool());
        units = parts.units();
        journal = parts.journal();
        hashSeed = parts.hashSeed();
        events = new QueueEventDispatcher(journal);
    }

    /** Returns an index into which items may be inserted: this one, or a replacement for {@link #emptyIndex}. */
    @SuppressWarnings("ReferenceEquality") // Identity tells the shared index from a queue's own.
    OrderedIndex ownIndex(OrderedIndex index) {
        return index == emptyIndex ? new OrderedIndex(nodes) : index;
    }

    /** The space for the block of one packed message, while it is published or read. */
    long scratchMessage() {
        return scratch.address();
    }

    /** Allocates the block of a message. */
    long allocateMessage(int bytes) {
        return spareCount > 0 && SlabAllocator.fits(spareBlocks[spareCount - 1], bytes)
                ? spareBlocks[--spareCount]
                : messages.allocate(bytes);
    }

    /**
     * Frees a message that an operation has removed. Its block may be kept for {@link #allocateMessage} until
     * {@link #reclaimMemory}.
     */
    void recycle(long message) {
        if (journal.isOpen()) {
            journal.atCommit(() -> recycle(message));
        } else if (spareCount == spareBlocks.length
                || QueueMessageBlock.isLarge(message)
                || QueueMessageBlock.length(message) > SPARE_BLOCK_BYTES_MAX) {
            free(message);
        } else {
            spareBlocks[spareCount++] = message;
        }
    }

    /** Frees the block of a message that an operation has copied. A large payload belongs to the copy. */
    void freeReplaced(long message) {
        if (journal.isOpen()) {
            journal.atCommit(() -> messages.free(message));
        } else {
            messages.free(message);
        }
    }

    /** Frees a message's block at once, and its payload unless a reader still uses it. */
    void free(long message) {
        if (QueueMessageBlock.isLarge(message)) {
            largePayloads.disown(QueueMessageBlock.largePayload(message));
        }
        messages.free(message);
    }

    /** Removes and frees at most this many blocks of a retired index; false if nothing is left. */
    boolean freeBlocks(PagedIndex blocks, int limit) {
        long number = blocks.ceiling(0);
        for (int i = 0; i < limit && number >= 0; i++) {
            long block = blocks.get(number);
            if (block != PagedIndex.RESERVED) {
                free(block);
            }
            blocks.remove(number);
            number = blocks.ceiling(number + 1);
        }
        return number >= 0;
    }

    /** Relocates a block for defragmentation, and returns false unless the index has it under this number. */
    boolean tryRelocate(PagedIndex blocks, long number, long block) {
        if (number < 0 || blocks.get(number) != block) {
            return false;
        }
        blocks.updateAddress(number, QueueMessageBlockFactory.copyOf(this, block));
        messages.free(block);
        return true;
    }

    /**
     * Subtracts detached data from the used memory, and schedules it to be freed once no shard image reads it.
     *
     * @param byteCounter the logical bytes of the data
     * @param pages the index through which images read the data
     */
    void retire(Reclaimable data, QueueByteCounter byteCounter, PagedIndex pages) {
        long bytes = byteCounter.bytes();
        byteCounter.close();
        if (!journal.isOpen()) {
            retired.add(new Retired(data, pages.retire()));
            return;
        }
        journal.add(() -> byteCounter.add(bytes));
        journal.atCommit(() -> retired.add(new Retired(data, pages.retire())));
    }

    /** Frees a slice of the retired data, or defragments. Returns true if there is more to do. */
    boolean reclaimMemory(SlabAllocator.BlockOwner blockOwner) {
        // Defragmentation needs an owner for each block.
        while (spareCount > 0) {
            messages.free(spareBlocks[--spareCount]);
        }
        boolean more = largePayloads.freeUnreferenced(CHUNKS_FREED_PER_SLICE);
        // Defragmentation waits for retired messages to be freed, because no queue can relocate them.
        return (retired.isEmpty() ? messages.defragment(blockOwner) : freeRetired(FREED_PER_SLICE)) || more;
    }

    /** Frees about this many messages that were detached; false if there are none, or an image still reads them. */
    boolean freeRetired(int limit) {
        Retired first = retired.peek();
        if (first == null || units.hasOpenImage(first.lastImage())) {
            return false;
        }
        if (!first.data().free(limit)) {
            retired.remove();
        }
        return true;
    }

    /** The physical bytes of blocks. */
    long slabBytes() {
        return messages.pageBytes() + nodes.pageBytes() + largePayloads.slabBytes();
    }

    /** Frees everything at once. */
    void reset() {
        retired.clear();
        spareCount = 0;
        long value = largePayloads.detachOwnedValues();
        while (value != 0) {
            value = largePayloads.releaseFirst(value);
        }
        while (largePayloads.freeUnreferenced(Integer.MAX_VALUE)) {
            // Continue until nothing is left.
        }
        var _ = messages.detachAll().freePages(Integer.MAX_VALUE);
        var _ = nodes.detachAll().freePages(Integer.MAX_VALUE);
        used.reset();
    }
}
