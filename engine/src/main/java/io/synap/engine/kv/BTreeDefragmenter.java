package io.synap.engine.kv;

import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.memory.RawMemory;

/**
 * Moves the pages of trees closer together after many were freed, so that memory returns to the pool. Confined to its shard's lock. Only
 * its parent knows where a page is, so this visits all keys and their trees, in small steps. Shared pages stay where they are.
 */
final class BTreeDefragmenter {
    private static final int LEAVES_PER_STEP = 32;

    private final KeySpace keys;
    private final BTreeCollection trees = new BTreeCollection(null);

    private boolean running;
    // The next place: a segment, a slot in it, and a rank that counts through both trees of its entry.
    private long position;
    private int slotAt;
    private long rank;

    BTreeDefragmenter(KeySpace keys) {
        this.keys = keys;
    }

    /** Returns true if there is more to do. */
    boolean step() {
        running = running || keys.pages.beginCompaction();
        if (!running) {
            return false;
        }
        long segment = keys.table.segment(position);
        for (; slotAt < HashTableSegment.SLOTS; slotAt++) {
            long slot = HashTableSegment.slot(segment, slotAt);
            if (slot != 0 && KeyValueEntry.has(HashTableSegment.entry(slot), KeyValueEntry.TREES)) {
                if (!compact(HashTableSegment.entry(slot))) {
                    rank = 0;
                    slotAt++;
                }
                return true;
            }
        }
        slotAt = 0;
        position = HashTableSegment.end(segment);
        running = position != 0;
        return running;
    }

    /** Returns true if the entry has more leaves. */
    private boolean compact(long entry) {
        trees.open(entry);
        long first = trees.members.count();
        long end = first + trees.order.count();
        for (int i = 0; i < LEAVES_PER_STEP && rank < end; i++) {
            BTreeCursor path = rank < first ? trees.members : trees.order;
            path.seek(rank < first ? rank : rank - first);
            rank += BTreePage.slots(path.pages[0]) - path.slots[0];
            move(path);
        }
        var _ = trees.putRoots(KeyValueEntry.value(entry));
        return rank < end;
    }

    private void move(BTreeCursor path) {
        for (int level = path.height(); level >= 0 && BTreePage.references(path.pages[level]) == 1; level--) {
            long page = path.pages[level];
            if (SlabAllocator.isInSparsePage(page)) {
                path.pages[level] = keys.pages.plainCopy(page);
                keys.pages.free(page);
                if (page == path.root) {
                    path.root = path.pages[level];
                } else {
                    RawMemory.putLong(
                            BTreePage.record(path.pages[level + 1], path.slots[level + 1]), path.pages[level]);
                }
            }
        }
    }
}
