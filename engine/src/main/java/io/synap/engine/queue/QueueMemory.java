package io.synap.engine.queue;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.SingleWriterCounter;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.SlabAllocator;
import java.util.ArrayDeque;

/** The memory that the queues of a shard share, and the data that is freed later. Confined to the shard's lock. */
final class QueueMemory {
    /** Data that was detached at once and is freed in small steps. */
    interface Remains {
        /** Frees about this many messages; false if nothing is left. */
        boolean free(int most);
    }

    /** The approximate size of an item in an index. */
    static final int INDEX_ITEM_BYTES = 32;

    private record Retired(Remains remains, long lastImage) {}

    private static final int FREED_PER_SLICE = 1024;
    private static final int BURIALS_PER_SLICE = 64;

    /** Contains only messages, so that its pages can be emptied. */
    final SlabAllocator messages;

    /** Contains nodes of indexes, pages of addresses, and deduplication ids. */
    final SlabAllocator nodes;

    final LargeValueAllocator largePayloads;
    final CopyOnWriteUnitRegistry units;
    final long hashSeed;
    final SingleWriterCounter used = new SingleWriterCounter();
    private final ArrayDeque<Retired> retired = new ArrayDeque<>();

    QueueMemory(DataTypeStore.Parts parts) {
        messages = new SlabAllocator(parts.pool());
        nodes = new SlabAllocator(parts.pool());
        largePayloads = new LargeValueAllocator(parts.pool());
        units = parts.units();
        hashSeed = parts.hashSeed();
    }

    /** Frees a message's block, and its payload unless a reader still uses it. */
    void free(long message) {
        if (QueueMessageBlock.isLarge(message)) {
            largePayloads.disown(QueueMessageBlock.pieces(message));
        }
        messages.free(message);
    }

    /** Frees data that was detached as soon as no image reads it any more. */
    void retire(Remains remains) {
        retired.add(new Retired(remains, units.lastImage()));
    }

    /** Frees a part of the data detached, and empties sparse pages; returns true if there is more to do. */
    boolean reclaimMemory(SlabAllocator.BlockOwner blockOwner) {
        boolean more = largePayloads.freeUnused(BURIALS_PER_SLICE);
        // Pages cannot be emptied while they contain data detached, because it belongs to no queue.
        return (retired.isEmpty() ? messages.empty(blockOwner) : freeRetired(FREED_PER_SLICE)) || more;
    }

    /** Frees about this many messages that were detached; false if there are none, or an image still reads them. */
    boolean freeRetired(int most) {
        Retired first = retired.peek();
        if (first == null || units.isRead(first.lastImage())) {
            return false;
        }
        if (!first.remains().free(most)) {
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
        long value = largePayloads.takeOwned();
        while (value != 0) {
            value = largePayloads.releaseFirst(value);
        }
        while (largePayloads.freeUnused(Integer.MAX_VALUE)) {
            // Continue until nothing is left.
        }
        var _ = messages.takeAll().freePages(Integer.MAX_VALUE);
        var _ = nodes.takeAll().freePages(Integer.MAX_VALUE);
        used.reset();
    }
}
