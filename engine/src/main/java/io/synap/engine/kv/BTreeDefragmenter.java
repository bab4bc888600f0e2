package io.synap.engine.kv;

import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.memory.RawMemory;

/**
 * Moves B-tree pages out of sparse slab pages after many were freed, so that memory returns to the pool. Confined to
 * its shard's lock. A page's address is stored only in its parent, so this class walks all keys and their trees
 * incrementally. Shared pages are not moved.
 */
final class BTreeDefragmenter {
    private static final int LEAVES_PER_STEP = 32;

    private final KeySpace keys;
    private final BTreeCollection trees = new BTreeCollection(null);

    private boolean running;
    // The resume position: a hash table segment, a slot in it, and a rank that runs through both trees of that slot's
    // entry.
    private long position;
    private int nextSlot;
    private long rank;

    BTreeDefragmenter(KeySpace keys) {
        this.keys = keys;
    }

    /** Does a bounded amount of work. Returns true if there is more to do. */
    boolean step() {
        running = running || keys.pages.beginCompaction();
        if (!running) {
            return false;
        }
        long segment = keys.table.segment(position);
        for (; nextSlot < HashTableSegment.SLOTS; nextSlot++) {
            long slot = HashTableSegment.slot(segment, nextSlot);
            if (slot != 0 && KeyValueEntry.hasAnyFlag(HashTableSegment.entry(slot), KeyValueEntry.TREES)) {
                if (!compact(HashTableSegment.entry(slot))) {
                    rank = 0;
                    nextSlot++;
                }
                return true;
            }
        }
        nextSlot = 0;
        position = HashTableSegment.end(segment);
        running = position != 0;
        return running;
    }

    /** Relocates the next leaves of an entry. Returns true if the entry has more leaves. */
    private boolean compact(long entry) {
        trees.open(entry);
        long memberCount = trees.memberTree.count();
        long end = memberCount + trees.orderTree.count();
        for (int i = 0; i < LEAVES_PER_STEP && rank < end; i++) {
            BTreeCursor cursor = rank < memberCount ? trees.memberTree : trees.orderTree;
            cursor.seek(rank < memberCount ? rank : rank - memberCount);
            rank += BTreePage.slotCount(cursor.pages[0]) - cursor.slots[0];
            relocatePages(cursor);
        }
        var _ = trees.putSizeAndRoots(KeyValueEntry.value(entry));
        return rank < end;
    }

    private void relocatePages(BTreeCursor cursor) {
        for (int level = cursor.height(); level >= 0 && BTreePage.referenceCount(cursor.pages[level]) == 1; level--) {
            long page = cursor.pages[level];
            if (SlabAllocator.isInSparsePage(page)) {
                cursor.pages[level] = keys.pages.plainCopy(page);
                keys.pages.free(page);
                if (page == cursor.root) {
                    cursor.root = cursor.pages[level];
                } else {
                    RawMemory.putLong(
                            BTreePage.record(cursor.pages[level + 1], cursor.slots[level + 1]), cursor.pages[level]);
                }
            }
        }
    }
}
