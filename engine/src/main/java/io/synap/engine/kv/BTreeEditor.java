package io.synap.engine.kv;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;

/**
 * Changes trees at the position of a {@link BTreeCursor}. Confined to its shard's lock. Pages on the path that are shared are copied first.
 *
 * <p>A full page is split in the middle, but at an end of the tree right there, so that lists and rising scores fill their pages. A page
 * that is less than a quarter full is merged with a neighbour if both fit well into one.
 */
final class BTreeEditor {
    private static final int SPARSE_BELOW = BTreePage.ROOM / 4;
    private static final int MERGED_MAX = BTreePage.ROOM * 3 / 4;
    /** A fuller page is split, because it would have to be compacted again soon. */
    private static final int COMPACTED_MAX = BTreePage.ROOM * 15 / 16;

    private final BTreePageAllocator pages;
    private final NativeBuffer record = new NativeBuffer(CollectionElement.TREE_BYTES_MAX);
    private final CollectionElement measured = new CollectionElement();

    BTreeEditor(BTreePageAllocator pages) {
        this.pages = pages;
    }

    /** Inserts an item at the position, or replaces the item there. */
    void put(BTreeCursor path, int shape, long key, CollectionElement item, boolean replaces) {
        long stored = record.address();
        int length = (int) (item.put(stored, shape == BTreePage.PAIRS, pages.larges) - stored);
        long largeBytes = largeBytes(item, shape);
        if (path.root == 0) {
            path.root = pages.create(0, shape);
            path.seek(0);
        }
        own(path, 0);
        long leaf = path.pages[0];
        int at = path.slots[0];
        if (largeBytes > 0) {
            BTreePage.markLarge(leaf);
        }
        long weight = weight(length, shape) + largeBytes;
        if (!replaces) {
            path.addTotals(0, 1, weight);
        } else {
            int before = length(leaf, at);
            if (before == length && !BTreePage.hasLarge(leaf)) {
                RawMemory.copy(stored, BTreePage.record(leaf, at), length);
                return;
            }
            path.addTotals(0, 0, weight - weight(leaf, at));
            pages.releaseRecord(leaf, at);
            BTreePage.cut(leaf, at, 1, before);
        }
        if (hasCapacity(leaf, length)) {
            BTreePage.insert(leaf, at, key, stored, length);
        } else {
            split(path, 0, at, key, length, path.isAtEnd());
        }
    }

    /** Whether a page has a gap for a record, if necessary after it was compacted. */
    private boolean hasCapacity(long page, int length) {
        if (BTreePage.gap(page) >= length + BTreePage.SLOT_BYTES) {
            return true;
        }
        if (BTreePage.filled(page) + length + BTreePage.SLOT_BYTES > COMPACTED_MAX) {
            return false;
        }
        compact(page);
        return true;
    }

    /** Inserts the record into a full page, whose totals already include it. */
    private void split(BTreeCursor path, int level, int at, long key, int length, boolean atEnd) {
        long full = path.pages[level];
        long fresh = pages.create(level, BTreePage.shape(full));
        int slots = BTreePage.slots(full);
        int kept = atEnd ? at : middle(full);
        // Before the first item, the new page comes first and nothing has to move.
        long left = kept == 0 ? fresh : full;
        long right = kept == 0 ? full : fresh;
        int moved = kept == 0 ? 0 : slots - kept;
        append(full, slots - moved, slots, fresh);
        BTreePage.cut(full, slots - moved, moved, BTreePage.filled(fresh) - moved * BTreePage.SLOT_BYTES);
        if (at <= kept && at < slots) {
            compact(left);
            BTreePage.insert(left, at, key, record.address(), length);
        } else {
            BTreePage.insert(right, at - kept, key, record.address(), length);
        }
        for (int i = BTreePage.slots(fresh) - 1; i >= 0; i--) {
            BTreePage.addTotals(fresh, count(fresh, i), weight(fresh, i));
        }
        BTreePage.addTotals(full, -BTreePage.count(fresh), -BTreePage.weight(fresh));
        if (full == path.root) {
            path.root = pages.create(level + 1, BTreePage.shape(left));
            BTreePage.addTotals(
                    path.root,
                    BTreePage.count(left) + BTreePage.count(right),
                    BTreePage.weight(left) + BTreePage.weight(right));
            BTreePage.insert(path.root, 0, 0, record.address(), BTreePage.CHILD_BYTES);
            path.pages[level + 1] = path.root;
            path.slots[level + 1] = 0;
        }
        long parent = path.pages[level + 1];
        int slot = path.slots[level + 1];
        BTreePage.putChild(BTreePage.record(parent, slot), left);
        BTreePage.putChild(record.address(), right);
        if (hasCapacity(parent, BTreePage.CHILD_BYTES)) {
            BTreePage.insert(parent, slot + 1, BTreePage.key(right, 0), record.address(), BTreePage.CHILD_BYTES);
        } else {
            split(path, level + 1, slot + 1, BTreePage.key(right, 0), BTreePage.CHILD_BYTES, atEnd);
        }
    }

    /** The first slot after half of a page's content. */
    private static int middle(long page) {
        int at = 0;
        for (int rest = BTreePage.filled(page) / 2; rest > 0; at++) {
            rest -= length(page, at) + BTreePage.SLOT_BYTES;
        }
        return at;
    }

    private void compact(long page) {
        if (BTreePage.gap(page) + BTreePage.filled(page) < BTreePage.ROOM) {
            long copy = pages.plainCopy(page);
            BTreePage.clear(page);
            append(copy, 0, BTreePage.slots(copy), page);
            pages.free(copy);
        }
    }

    /** Copies records to the end of another page; their references go with them. */
    private static void append(long source, int from, int to, long target) {
        if (BTreePage.hasLarge(source)) {
            BTreePage.markLarge(target);
        }
        for (int at = from; at < to; at++) {
            BTreePage.insert(
                    target,
                    BTreePage.slots(target),
                    BTreePage.key(source, at),
                    BTreePage.record(source, at),
                    length(source, at));
        }
    }

    /** Removes the item at the position. */
    void remove(BTreeCursor path) {
        balance(path, cut(path, 0, 1));
    }

    /** Removes items that exist. Subtrees within the range are dropped as a whole. */
    void removeRange(BTreeCursor path, long from, long count) {
        for (long rest = count; rest > 0; ) {
            path.seek(from);
            int level = 0;
            while (level < path.height() && path.slots[level] == 0 && BTreePage.count(path.pages[level]) <= rest) {
                level++;
            }
            long page = path.pages[level];
            int end = path.slots[level];
            for (; end < BTreePage.slots(page) && count(page, end) <= rest; end++) {
                rest -= count(page, end);
            }
            int lowest = cut(path, level, end - path.slots[level]);
            // An earlier merge would pull the range into the page before it, leaf after leaf.
            if (rest == 0) {
                balance(path, lowest);
            }
        }
    }

    /** Removes slots from the position on a level, and the pages that become empty; returns the lowest level that the path still has. */
    private int cut(BTreeCursor path, int level, int slots) {
        own(path, level);
        long page = path.pages[level];
        int from = path.slots[level];
        long count = 0;
        long weight = 0;
        int bytes = 0;
        for (int at = from; at < from + slots; at++) {
            count += count(page, at);
            weight += weight(page, at);
            bytes += length(page, at);
            pages.releaseRecord(page, at);
        }
        path.addTotals(level, -count, -weight);
        BTreePage.cut(page, from, slots, bytes);
        int lowest = level;
        while (path.root != 0 && BTreePage.slots(path.pages[lowest]) == 0) {
            long empty = path.pages[lowest++];
            if (empty == path.root) {
                path.root = 0;
            } else {
                BTreePage.cut(path.pages[lowest], path.slots[lowest], 1, BTreePage.CHILD_BYTES);
            }
            pages.free(empty);
        }
        return lowest;
    }

    private void balance(BTreeCursor path, int lowest) {
        if (path.root == 0) {
            return;
        }
        for (int level = lowest; level < path.height(); level++) {
            long parent = path.pages[level + 1];
            int at = path.slots[level + 1];
            if (BTreePage.filled(path.pages[level]) < SPARSE_BELOW && !merge(parent, at)) {
                var _ = merge(parent, at - 1);
            }
        }
        while (path.height() > 0 && BTreePage.slots(path.root) == 1) {
            long only = BTreePage.child(path.root, 0);
            BTreePageAllocator.retain(only);
            pages.release(path.root);
            path.root = only;
        }
    }

    /** Merges a child with the next one, if both exist and fit. */
    private boolean merge(long parent, int at) {
        if (at < 0
                || at + 1 >= BTreePage.slots(parent)
                || BTreePage.filled(BTreePage.child(parent, at)) + BTreePage.filled(BTreePage.child(parent, at + 1))
                        > MERGED_MAX) {
            return false;
        }
        long left = pages.own(BTreePage.child(parent, at));
        long right = pages.own(BTreePage.child(parent, at + 1));
        if (BTreePage.level(right) > 0) {
            BTreePage.setKey(right, 0, BTreePage.key(parent, at + 1));
        }
        compact(left);
        append(right, 0, BTreePage.slots(right), left);
        BTreePage.addTotals(left, BTreePage.count(right), BTreePage.weight(right));
        pages.free(right);
        BTreePage.putChild(BTreePage.record(parent, at), left);
        BTreePage.cut(parent, at + 1, 1, BTreePage.CHILD_BYTES);
        return true;
    }

    /** Makes the pages of the path changeable, from the root down to a level. */
    private void own(BTreeCursor path, int lowest) {
        path.root = pages.own(path.root);
        int height = path.height();
        path.pages[height] = path.root;
        for (int level = height - 1; level >= lowest; level--) {
            long page = pages.own(path.pages[level]);
            if (page != path.pages[level]) {
                path.pages[level] = page;
                BTreePage.putChild(BTreePage.record(path.pages[level + 1], path.slots[level + 1]), page);
            }
        }
    }

    private static int length(long page, int at) {
        long stored = BTreePage.record(page, at);
        return BTreePage.level(page) > 0
                ? BTreePage.CHILD_BYTES
                : (int) (CollectionElement.skip(stored, BTreePage.hasPairs(page)) - stored);
    }

    private static long count(long page, int at) {
        return BTreePage.level(page) > 0 ? BTreePage.childCount(page, at) : 1;
    }

    private long weight(long page, int at) {
        if (BTreePage.level(page) > 0) {
            return BTreePage.weight(BTreePage.child(page, at));
        }
        long stored = BTreePage.record(page, at);
        int length = (int) (measured.read(stored, BTreePage.hasPairs(page)) - stored);
        return weight(length, BTreePage.shape(page)) + largeBytes(measured, BTreePage.shape(page));
    }

    /** The logical bytes of a record. They do not depend on how full its page is: that of a list usually is, others to two thirds. */
    private static long weight(int length, int shape) {
        return (length + BTreePage.SLOT_BYTES) * (shape == BTreePage.LIST ? 2L : 3L) / 2;
    }

    private static long largeBytes(CollectionElement item, int shape) {
        return largeBytes(item.member) + (shape == BTreePage.PAIRS ? largeBytes(item.value) : 0);
    }

    private static long largeBytes(CollectionScalar cell) {
        return cell.large() == 0 ? 0 : LargeValueAllocator.bytes(cell.length());
    }
}
