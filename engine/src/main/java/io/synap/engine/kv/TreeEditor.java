package io.synap.engine.kv;

import io.synap.engine.memory.LargeValues;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.memory.NativeBuffer;

/**
 * Changes trees at the position of a {@link Path}. Confined to its shard's lock. Pages on the path that are shared are copied first.
 *
 * <p>A full page is split in the middle, but at an end of the tree right there, so that lists and rising scores fill their pages. A page
 * that is less than a quarter full is merged with a neighbour if both fit well into one.
 */
final class TreeEditor {
    private static final int SPARSE_BELOW = Page.ROOM / 4;
    private static final int MERGED_MAX = Page.ROOM * 3 / 4;
    /** A fuller page is split, because it would have to be compacted again soon. */
    private static final int COMPACTED_MAX = Page.ROOM * 15 / 16;

    private final Pages pages;
    private final NativeBuffer record = new NativeBuffer(Item.TREE_BYTES_MAX);
    private final Item measured = new Item();

    TreeEditor(Pages pages) {
        this.pages = pages;
    }

    /** Inserts an item at the position, or replaces the item there. */
    void put(Path path, int shape, long key, Item item, boolean replaces) {
        long stored = record.address();
        int length = (int) (item.put(stored, shape == Page.PAIRS, pages.larges) - stored);
        long largeBytes = largeBytes(item, shape);
        if (path.root == 0) {
            path.root = pages.create(0, shape);
            path.seek(0);
        }
        own(path, 0);
        long leaf = path.pages[0];
        int at = path.slots[0];
        if (largeBytes > 0) {
            Page.markLarge(leaf);
        }
        long weight = weight(length, shape) + largeBytes;
        if (!replaces) {
            path.addTotals(0, 1, weight);
        } else {
            int before = length(leaf, at);
            if (before == length && !Page.hasLarge(leaf)) {
                Memory.copy(stored, Page.record(leaf, at), length);
                return;
            }
            path.addTotals(0, 0, weight - weight(leaf, at));
            pages.releaseRecord(leaf, at);
            Page.cut(leaf, at, 1, before);
        }
        if (hasRoom(leaf, length)) {
            Page.insert(leaf, at, key, stored, length);
        } else {
            split(path, 0, at, key, length, path.isAtEnd());
        }
    }

    /** Whether a page has a gap for a record, if necessary after it was compacted. */
    private boolean hasRoom(long page, int length) {
        if (Page.gap(page) >= length + Page.SLOT_BYTES) {
            return true;
        }
        if (Page.filled(page) + length + Page.SLOT_BYTES > COMPACTED_MAX) {
            return false;
        }
        compact(page);
        return true;
    }

    /** Inserts the record into a full page, whose totals already include it. */
    private void split(Path path, int level, int at, long key, int length, boolean atEnd) {
        long full = path.pages[level];
        long fresh = pages.create(level, Page.shape(full));
        int slots = Page.slots(full);
        int kept = atEnd ? at : middle(full);
        // Before the first item, the new page comes first and nothing has to move.
        long left = kept == 0 ? fresh : full;
        long right = kept == 0 ? full : fresh;
        int moved = kept == 0 ? 0 : slots - kept;
        append(full, slots - moved, slots, fresh);
        Page.cut(full, slots - moved, moved, Page.filled(fresh) - moved * Page.SLOT_BYTES);
        if (at <= kept && at < slots) {
            compact(left);
            Page.insert(left, at, key, record.address(), length);
        } else {
            Page.insert(right, at - kept, key, record.address(), length);
        }
        for (int i = Page.slots(fresh) - 1; i >= 0; i--) {
            Page.addTotals(fresh, count(fresh, i), weight(fresh, i));
        }
        Page.addTotals(full, -Page.count(fresh), -Page.weight(fresh));
        if (full == path.root) {
            path.root = pages.create(level + 1, Page.shape(left));
            Page.addTotals(path.root, Page.count(left) + Page.count(right), Page.weight(left) + Page.weight(right));
            Page.insert(path.root, 0, 0, record.address(), Page.CHILD_BYTES);
            path.pages[level + 1] = path.root;
            path.slots[level + 1] = 0;
        }
        long parent = path.pages[level + 1];
        int slot = path.slots[level + 1];
        Page.putChild(Page.record(parent, slot), left);
        Page.putChild(record.address(), right);
        if (hasRoom(parent, Page.CHILD_BYTES)) {
            Page.insert(parent, slot + 1, Page.key(right, 0), record.address(), Page.CHILD_BYTES);
        } else {
            split(path, level + 1, slot + 1, Page.key(right, 0), Page.CHILD_BYTES, atEnd);
        }
    }

    /** The first slot after half of a page's content. */
    private static int middle(long page) {
        int at = 0;
        for (int rest = Page.filled(page) / 2; rest > 0; at++) {
            rest -= length(page, at) + Page.SLOT_BYTES;
        }
        return at;
    }

    private void compact(long page) {
        if (Page.gap(page) + Page.filled(page) < Page.ROOM) {
            long copy = pages.plainCopy(page);
            Page.clear(page);
            append(copy, 0, Page.slots(copy), page);
            pages.free(copy);
        }
    }

    /** Copies records to the end of another page; their references go with them. */
    private static void append(long source, int from, int to, long target) {
        if (Page.hasLarge(source)) {
            Page.markLarge(target);
        }
        for (int at = from; at < to; at++) {
            Page.insert(target, Page.slots(target), Page.key(source, at), Page.record(source, at), length(source, at));
        }
    }

    /** Removes the item at the position. */
    void remove(Path path) {
        balance(path, cut(path, 0, 1));
    }

    /** Removes items that exist. Subtrees within the range are dropped as a whole. */
    void removeRange(Path path, long from, long count) {
        for (long rest = count; rest > 0; ) {
            path.seek(from);
            int level = 0;
            while (level < path.height() && path.slots[level] == 0 && Page.count(path.pages[level]) <= rest) {
                level++;
            }
            long page = path.pages[level];
            int end = path.slots[level];
            for (; end < Page.slots(page) && count(page, end) <= rest; end++) {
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
    private int cut(Path path, int level, int slots) {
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
        Page.cut(page, from, slots, bytes);
        int lowest = level;
        while (path.root != 0 && Page.slots(path.pages[lowest]) == 0) {
            long empty = path.pages[lowest++];
            if (empty == path.root) {
                path.root = 0;
            } else {
                Page.cut(path.pages[lowest], path.slots[lowest], 1, Page.CHILD_BYTES);
            }
            pages.free(empty);
        }
        return lowest;
    }

    private void balance(Path path, int lowest) {
        if (path.root == 0) {
            return;
        }
        for (int level = lowest; level < path.height(); level++) {
            long parent = path.pages[level + 1];
            int at = path.slots[level + 1];
            if (Page.filled(path.pages[level]) < SPARSE_BELOW && !merge(parent, at)) {
                var _ = merge(parent, at - 1);
            }
        }
        while (path.height() > 0 && Page.slots(path.root) == 1) {
            long only = Page.child(path.root, 0);
            Pages.retain(only);
            pages.release(path.root);
            path.root = only;
        }
    }

    /** Merges a child with the next one, if both exist and fit. */
    private boolean merge(long parent, int at) {
        if (at < 0
                || at + 1 >= Page.slots(parent)
                || Page.filled(Page.child(parent, at)) + Page.filled(Page.child(parent, at + 1)) > MERGED_MAX) {
            return false;
        }
        long left = pages.own(Page.child(parent, at));
        long right = pages.own(Page.child(parent, at + 1));
        if (Page.level(right) > 0) {
            Page.setKey(right, 0, Page.key(parent, at + 1));
        }
        compact(left);
        append(right, 0, Page.slots(right), left);
        Page.addTotals(left, Page.count(right), Page.weight(right));
        pages.free(right);
        Page.putChild(Page.record(parent, at), left);
        Page.cut(parent, at + 1, 1, Page.CHILD_BYTES);
        return true;
    }

    /** Makes the pages of the path changeable, from the root down to a level. */
    private void own(Path path, int lowest) {
        path.root = pages.own(path.root);
        int height = path.height();
        path.pages[height] = path.root;
        for (int level = height - 1; level >= lowest; level--) {
            long page = pages.own(path.pages[level]);
            if (page != path.pages[level]) {
                path.pages[level] = page;
                Page.putChild(Page.record(path.pages[level + 1], path.slots[level + 1]), page);
            }
        }
    }

    private static int length(long page, int at) {
        long stored = Page.record(page, at);
        return Page.level(page) > 0 ? Page.CHILD_BYTES : (int) (Item.skip(stored, Page.hasPairs(page)) - stored);
    }

    private static long count(long page, int at) {
        return Page.level(page) > 0 ? Page.childCount(page, at) : 1;
    }

    private long weight(long page, int at) {
        if (Page.level(page) > 0) {
            return Page.weight(Page.child(page, at));
        }
        long stored = Page.record(page, at);
        int length = (int) (measured.read(stored, Page.hasPairs(page)) - stored);
        return weight(length, Page.shape(page)) + largeBytes(measured, Page.shape(page));
    }

    /** The logical bytes of a record. They do not depend on how full its page is: that of a list usually is, others to two thirds. */
    private static long weight(int length, int shape) {
        return (length + Page.SLOT_BYTES) * (shape == Page.LIST ? 2L : 3L) / 2;
    }

    private static long largeBytes(Item item, int shape) {
        return largeBytes(item.member) + (shape == Page.PAIRS ? largeBytes(item.value) : 0);
    }

    private static long largeBytes(Cell cell) {
        return cell.large() == 0 ? 0 : LargeValues.bytes(cell.length());
    }
}
