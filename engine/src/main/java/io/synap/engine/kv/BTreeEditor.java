package io.synap.engine.kv;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;

/**
 * Modifies B-trees at the position of a {@link BTreeCursor}. Confined to its shard's lock. Shared pages on the path are
 * copied first (copy-on-write).
 *
 * <p>A full page is split in the middle. At either end of the tree it is split at the insertion point instead, so that
 * lists and increasing scores fill their pages. A page that is less than a quarter full is merged with a neighbour if
 * the result is at most three quarters full.
 *
 * <p>Pages are off-heap addresses, and level 0 is a leaf. Each page stores two <em>totals</em> for its subtree: the
 * item count, and the <em>weight</em>, which is the logical bytes charged to the memory budget.
 */
final class BTreeEditor {
    private static final int MERGE_THRESHOLD_BYTES = BTreePage.CAPACITY_BYTES / 4;
    private static final int MERGED_BYTES_MAX = BTreePage.CAPACITY_BYTES * 3 / 4;
    /** A page that is fuller than this is split instead of compacted, because it would soon need another compaction. */
    private static final int COMPACTED_BYTES_MAX = BTreePage.CAPACITY_BYTES * 15 / 16;

    private final BTreePageAllocator allocator;

    /** The encoded item or child pointer that is being inserted. */
    private final NativeBuffer recordBuffer = new NativeBuffer(CollectionElement.TREE_BYTES_MAX);

    private final CollectionElement scratchElement = new CollectionElement();

    BTreeEditor(BTreePageAllocator allocator) {
        this.allocator = allocator;
    }

    /**
     * Inserts an item at the position, or replaces the item there. A long text is stored outside the page, as a
     * reference-counted large value.
     *
     * @param shape the record format: LIST, SINGLES (members only) or PAIRS (members with a value or score)
     * @param key the sort key derived from the item's hash or score; 0 in a list
     */
    void put(BTreeCursor cursor, int shape, long key, CollectionElement item, boolean replaces) {
        long recordAddress = recordBuffer.address();
        int length = (int) (item.put(recordAddress, shape == BTreePage.PAIRS, allocator.largeValues) - recordAddress);
        long largeBytes = largeValueBytes(item, shape);
        if (cursor.root == 0) {
            cursor.root = allocator.create(0, shape);
            cursor.seek(0);
        }
        unsharePath(cursor, 0);
        long leaf = cursor.pages[0];
        int index = cursor.slots[0];
        if (largeBytes > 0) {
            BTreePage.setLargeValuesFlag(leaf);
        }
        long weight = recordWeight(length, shape) + largeBytes;
        if (!replaces) {
            cursor.addTotals(0, 1, weight);
        } else {
            int oldLength = recordLength(leaf, index);
            if (oldLength == length && !BTreePage.mayHaveLargeValues(leaf)) {
                RawMemory.copy(recordAddress, BTreePage.record(leaf, index), length);
                return;
            }
            cursor.addTotals(0, 0, weight - slotWeight(leaf, index));
            allocator.releaseRecord(leaf, index);
            BTreePage.removeSlots(leaf, index, 1, oldLength);
        }
        if (tryMakeSpace(leaf, length)) {
            BTreePage.insert(leaf, index, key, recordAddress, length);
        } else {
            split(cursor, 0, index, key, length, cursor.isAtEitherEnd());
        }
    }

    /** Whether a page has free space for a record. It compacts the page if that frees enough space. */
    private boolean tryMakeSpace(long page, int length) {
        if (BTreePage.contiguousFreeBytes(page) >= length + BTreePage.SLOT_BYTES) {
            return true;
        }
        if (BTreePage.usedBytes(page) + length + BTreePage.SLOT_BYTES > COMPACTED_BYTES_MAX) {
            return false;
        }
        compact(page);
        return true;
    }

    /**
     * Splits a full page, inserts the buffered record, and links the added page into the parent, which may split in
     * turn. The full page's totals must already include the record.
     */
    private void split(BTreeCursor cursor, int level, int index, long key, int length, boolean isAtTreeEdge) {
        long fullPage = cursor.pages[level];
        long newPage = allocator.create(level, BTreePage.shape(fullPage));
        int slots = BTreePage.slotCount(fullPage);
        int splitIndex = isAtTreeEdge ? index : middleSlot(fullPage);
        // For an insertion before the first item, the new page becomes the left page, and nothing has to move.
        long left = splitIndex == 0 ? newPage : fullPage;
        long right = splitIndex == 0 ? fullPage : newPage;
        int moved = splitIndex == 0 ? 0 : slots - splitIndex;
        appendRecords(fullPage, slots - moved, slots, newPage);
        BTreePage.removeSlots(
                fullPage, slots - moved, moved, BTreePage.usedBytes(newPage) - moved * BTreePage.SLOT_BYTES);
        if (index <= splitIndex && index < slots) {
            compact(left);
            BTreePage.insert(left, index, key, recordBuffer.address(), length);
        } else {
            BTreePage.insert(right, index - splitIndex, key, recordBuffer.address(), length);
        }
        for (int i = BTreePage.slotCount(newPage) - 1; i >= 0; i--) {
            BTreePage.addTotals(newPage, slotItemCount(newPage, i), slotWeight(newPage, i));
        }
        BTreePage.addTotals(fullPage, -BTreePage.itemCount(newPage), -BTreePage.weight(newPage));
        if (fullPage == cursor.root) {
            cursor.root = allocator.create(level + 1, BTreePage.shape(left));
            BTreePage.addTotals(
                    cursor.root,
                    BTreePage.itemCount(left) + BTreePage.itemCount(right),
                    BTreePage.weight(left) + BTreePage.weight(right));
            // This record is a placeholder. It is overwritten below with the pointer to the left page.
            BTreePage.insert(cursor.root, 0, 0, recordBuffer.address(), BTreePage.CHILD_BYTES);
            cursor.pages[level + 1] = cursor.root;
            cursor.slots[level + 1] = 0;
        }
        long parent = cursor.pages[level + 1];
        int slot = cursor.slots[level + 1];
        BTreePage.putChild(BTreePage.record(parent, slot), left);
        BTreePage.putChild(recordBuffer.address(), right);
        if (tryMakeSpace(parent, BTreePage.CHILD_BYTES)) {
            BTreePage.insert(parent, slot + 1, BTreePage.key(right, 0), recordBuffer.address(), BTreePage.CHILD_BYTES);
        } else {
            split(cursor, level + 1, slot + 1, BTreePage.key(right, 0), BTreePage.CHILD_BYTES, isAtTreeEdge);
        }
    }

    /** The first slot after half of a page's content. */
    private static int middleSlot(long page) {
        int index = 0;
        for (int remaining = BTreePage.usedBytes(page) / 2; remaining > 0; index++) {
            remaining -= recordLength(page, index) + BTreePage.SLOT_BYTES;
        }
        return index;
    }

    /** Rewrites a page without the gaps that removed records have left. */
    private void compact(long page) {
        if (BTreePage.contiguousFreeBytes(page) + BTreePage.usedBytes(page) < BTreePage.CAPACITY_BYTES) {
            long copy = allocator.plainCopy(page);
            BTreePage.clear(page);
            appendRecords(copy, 0, BTreePage.slotCount(copy), page);
            allocator.free(copy);
        }
    }

    /** Copies records to the end of another page, which takes over their references to child pages and large values. */
    private static void appendRecords(long source, int from, int to, long target) {
        if (BTreePage.mayHaveLargeValues(source)) {
            BTreePage.setLargeValuesFlag(target);
        }
        for (int index = from; index < to; index++) {
            BTreePage.insert(
                    target,
                    BTreePage.slotCount(target),
                    BTreePage.key(source, index),
                    BTreePage.record(source, index),
                    recordLength(source, index));
        }
    }

    /** Removes the item at the position. */
    void remove(BTreeCursor cursor) {
        mergeSparsePages(cursor, removeSlots(cursor, 0, 1));
    }

    /** Removes a range of ranks, which must exist. Subtrees within the range are dropped as a whole. */
    void removeRange(BTreeCursor cursor, long from, long count) {
        for (long remaining = count; remaining > 0; ) {
            cursor.seek(from);
            int level = 0;
            // Climbs while the whole current page lies inside the range.
            while (level < cursor.height()
                    && cursor.slots[level] == 0
                    && BTreePage.itemCount(cursor.pages[level]) <= remaining) {
                level++;
            }
            long page = cursor.pages[level];
            int end = cursor.slots[level];
            for (; end < BTreePage.slotCount(page) && slotItemCount(page, end) <= remaining; end++) {
                remaining -= slotItemCount(page, end);
            }
            int lowestLevel = removeSlots(cursor, level, end - cursor.slots[level]);
            // Rebalance only at the end. An earlier merge would pull the range into the preceding page, leaf after
            // leaf.
            if (remaining == 0) {
                mergeSparsePages(cursor, lowestLevel);
            }
        }
    }

    /** Removes slots from the position on a level, and the pages that become empty; returns the lowest level that the path still has. */
    private int removeSlots(BTreeCursor cursor, int level, int slots) {
        unsharePath(cursor, level);
        long page = cursor.pages[level];
        int from = cursor.slots[level];
        long count = 0;
        long weight = 0;
        int bytes = 0;
        for (int index = from; index < from + slots; index++) {
            count += slotItemCount(page, index);
            weight += slotWeight(page, index);
            bytes += recordLength(page, index);
            allocator.releaseRecord(page, index);
        }
        cursor.addTotals(level, -count, -weight);
        BTreePage.removeSlots(page, from, slots, bytes);
        int lowestLevel = level;
        while (cursor.root != 0 && BTreePage.slotCount(cursor.pages[lowestLevel]) == 0) {
            long empty = cursor.pages[lowestLevel++];
            if (empty == cursor.root) {
                cursor.root = 0;
            } else {
                BTreePage.removeSlots(cursor.pages[lowestLevel], cursor.slots[lowestLevel], 1, BTreePage.CHILD_BYTES);
            }
            allocator.free(empty);
        }
        return lowestLevel;
    }

    /** Merges the sparse pages on the path with a neighbour, then removes roots that have only one child. */
    private void mergeSparsePages(BTreeCursor cursor, int lowestLevel) {
        if (cursor.root == 0) {
            return;
        }
        for (int level = lowestLevel; level < cursor.height(); level++) {
            long parent = cursor.pages[level + 1];
            int index = cursor.slots[level + 1];
            if (BTreePage.usedBytes(cursor.pages[level]) < MERGE_THRESHOLD_BYTES && !tryMergeWithNext(parent, index)) {
                var _ = tryMergeWithNext(parent, index - 1);
            }
        }
        while (cursor.height() > 0 && BTreePage.slotCount(cursor.root) == 1) {
            long onlyChild = BTreePage.child(cursor.root, 0);
            BTreePageAllocator.retain(onlyChild);
            allocator.release(cursor.root);
            cursor.root = onlyChild;
        }
    }

    /** Merges a child with the next one, if both exist and fit. */
    private boolean tryMergeWithNext(long parent, int index) {
        if (index < 0
                || index + 1 >= BTreePage.slotCount(parent)
                || BTreePage.usedBytes(BTreePage.child(parent, index))
                                + BTreePage.usedBytes(BTreePage.child(parent, index + 1))
                        > MERGED_BYTES_MAX) {
            return false;
        }
        long left = allocator.unshare(BTreePage.child(parent, index));
        long right = allocator.unshare(BTreePage.child(parent, index + 1));
        if (BTreePage.level(right) > 0) {
            // The first key of an inner page is unused. That slot is about to follow others, so it takes its lower
            // bound from the parent.
            BTreePage.setKey(right, 0, BTreePage.key(parent, index + 1));
        }
        compact(left);
        appendRecords(right, 0, BTreePage.slotCount(right), left);
        BTreePage.addTotals(left, BTreePage.itemCount(right), BTreePage.weight(right));
        allocator.free(right);
        BTreePage.putChild(BTreePage.record(parent, index), left);
        BTreePage.removeSlots(parent, index + 1, 1, BTreePage.CHILD_BYTES);
        return true;
    }

    /** Copies the shared pages of the path, from the root down to a level, so that they can be modified. */
    private void unsharePath(BTreeCursor cursor, int lowestLevel) {
        cursor.root = allocator.unshare(cursor.root);
        int height = cursor.height();
        cursor.pages[height] = cursor.root;
        for (int level = height - 1; level >= lowestLevel; level--) {
            long page = allocator.unshare(cursor.pages[level]);
            if (page != cursor.pages[level]) {
                cursor.pages[level] = page;
                BTreePage.putChild(BTreePage.record(cursor.pages[level + 1], cursor.slots[level + 1]), page);
            }
        }
    }

    private static int recordLength(long page, int index) {
        long recordAddress = BTreePage.record(page, index);
        return BTreePage.level(page) > 0
                ? BTreePage.CHILD_BYTES
                : (int) (CollectionElement.skip(recordAddress, BTreePage.hasPairs(page)) - recordAddress);
    }

    private static long slotItemCount(long page, int index) {
        return BTreePage.level(page) > 0 ? BTreePage.childItemCount(page, index) : 1;
    }

    private long slotWeight(long page, int index) {
        if (BTreePage.level(page) > 0) {
            return BTreePage.weight(BTreePage.child(page, index));
        }
        long recordAddress = BTreePage.record(page, index);
        int length = (int) (scratchElement.read(recordAddress, BTreePage.hasPairs(page)) - recordAddress);
        return recordWeight(length, BTreePage.shape(page)) + largeValueBytes(scratchElement, BTreePage.shape(page));
    }

    /**
     * The logical bytes of a record. They assume a fixed fill factor: full pages for lists, and two thirds for other
     * trees.
     */
    private static long recordWeight(int length, int shape) {
        return (length + BTreePage.SLOT_BYTES) * (shape == BTreePage.LIST ? 2L : 3L) / 2;
    }

    private static long largeValueBytes(CollectionElement item, int shape) {
        return largeValueBytes(item.member) + (shape == BTreePage.PAIRS ? largeValueBytes(item.value) : 0);
    }

    private static long largeValueBytes(CollectionScalar scalar) {
        return scalar.largeValueAddress() == 0 ? 0 : LargeValueAllocator.bytes(scalar.length());
    }
}
