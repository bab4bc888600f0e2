package io.synap.engine.kv;

import io.synap.protocol.memory.Memory;

/**
 * A tree and a position in it: a page and a slot on each level. Confined to its owner, which reuses it. After a change of the tree only
 * the root is valid.
 *
 * <p>Pages have keys of a fixed width, and no members above the leaves. Where keys are equal, a search compares with the first item of
 * the child, so it takes logarithmic time even if all are.
 */
final class Path {
    /** Two neighbours that are nearly empty are merged, so no memory is large enough for a tree of this height. */
    private static final int LEVELS_MAX = 24;

    final long[] pages = new long[LEVELS_MAX];
    final int[] slots = new int[LEVELS_MAX];
    /** 0 for the empty tree. */
    long root;

    private final boolean byScore;
    private final Item compared = new Item();

    /** @param byScore whether the items are ordered by score and member; otherwise by hash and member, or not at all */
    Path(boolean byScore) {
        this.byScore = byScore;
    }

    /** The key of a member in a tree by hash; never negative. */
    static long keyOf(Cell member) {
        return member.hash() >>> (Page.OFFSET_BITS + 1) << Page.OFFSET_BITS;
    }

    /** The key in a tree by score. Both zeros have the same. */
    static long keyOf(double score) {
        long bits = Double.doubleToRawLongBits(score + 0.0);
        return (bits ^ (bits >> 63 >>> 1)) & Page.KEY_MASK;
    }

    long count() {
        return Page.count(root);
    }

    int height() {
        return Page.level(root);
    }

    /** Moves to a rank from 0 to the count, which is the place after the last item. */
    void seek(long rank) {
        if (root == 0) {
            return;
        }
        long page = root;
        long rest = rank;
        for (int level = height(); level > 0; level--) {
            int at = 0;
            long total = Page.count(page);
            if (rest <= total / 2) {
                for (long count; rest >= (count = Page.childCount(page, at)); at++) {
                    rest -= count;
                }
            } else {
                at = Page.slots(page);
                for (rest -= total; rest < 0 || at == Page.slots(page); ) {
                    rest += Page.childCount(page, --at);
                }
            }
            page = descend(level, page, at);
        }
        pages[0] = page;
        slots[0] = (int) rest;
    }

    private long descend(int level, long page, int at) {
        pages[level] = page;
        slots[level] = at;
        return Page.child(page, at);
    }

    /**
     * Moves to an item and returns true, or else to the place where it belongs, which may be after the last item of a leaf.
     *
     * @param tie if it is not 0, members are not compared: the wanted item is before (-1) or after (1) all with its hash or score
     */
    boolean search(long key, Item wanted, int tie) {
        if (root == 0) {
            return false;
        }
        long page = root;
        for (int level = height(); level > 0; level--) {
            int at = Page.lowerBound(page, 1, key);
            boolean isTie = at < Page.slots(page) && Page.key(page, at) == key;
            int found = isTie ? searchTies(page, at, key, wanted, tie) : ~at;
            page = descend(level, page, found >= 0 ? found : ~found - 1);
        }
        int at = Page.lowerBound(page, 0, key);
        boolean isTie = at < Page.slots(page) && Page.key(page, at) == key;
        int found = isTie ? searchTies(page, at, key, wanted, tie) : ~at;
        pages[0] = page;
        slots[0] = found >= 0 ? found : ~found;
        return found >= 0;
    }

    /** The slot that starts with the wanted item, or the complement of the first one after it. */
    private int searchTies(long page, int from, long key, Item wanted, int tie) {
        int low = from;
        int high = Page.slots(page);
        // Usually only the first slot has the key.
        for (int middle = low; low < high; middle = (low + high) >>> 1) {
            int order = Page.key(page, middle) != key ? -1 : compare(key, wanted, tie, page, middle);
            if (order == 0) {
                return middle;
            }
            low = order > 0 ? middle + 1 : low;
            high = order > 0 ? high : middle;
        }
        return ~low;
    }

    private int compare(long key, Item wanted, int tie, long page, int slot) {
        long leaf = page;
        int at = slot;
        for (; Page.level(leaf) > 0; at = 0) {
            leaf = Page.child(leaf, at);
        }
        if (Page.key(leaf, at) != key) {
            return -1;
        }
        var _ = compared.read(Page.record(leaf, at), Page.hasPairs(leaf));
        if (byScore) {
            return wanted.compareByScore(compared, tie);
        }
        return tie != 0 ? tie : wanted.member.compareText(compared.member);
    }

    /** The number of items before the position. */
    long rank() {
        if (root == 0) {
            return 0;
        }
        long rank = slots[0];
        for (int level = height(); level > 0; level--) {
            for (int at = slots[level] - 1; at >= 0; at--) {
                rank += Page.childCount(pages[level], at);
            }
        }
        return rank;
    }

    /** Moves to the next item (1) or the previous one (-1), which must exist. */
    void step(int direction) {
        int level = 0;
        while (Integer.compareUnsigned(slots[level] + direction, Page.slots(pages[level])) >= 0) {
            level++;
        }
        slots[level] += direction;
        for (; level > 0; level--) {
            long child = Page.child(pages[level], slots[level]);
            pages[level - 1] = child;
            slots[level - 1] = direction > 0 ? 0 : Page.slots(child) - 1;
        }
    }

    /** Whether the position is before all items of the tree, or after all. */
    boolean isAtEnd() {
        boolean first = slots[0] == 0;
        boolean last = slots[0] == Page.slots(pages[0]);
        for (int level = height(); level > 0; level--) {
            first &= slots[level] == 0;
            last &= slots[level] == Page.slots(pages[level]) - 1;
        }
        return first || last;
    }

    /** The key of the item at the position. */
    long key() {
        return Page.key(pages[0], slots[0]);
    }

    /** Reads the item at the position. */
    void read(Item item) {
        var _ = item.read(Page.record(pages[0], slots[0]), Page.hasPairs(pages[0]));
    }

    /** Adds to the totals of the pages from a level upwards. */
    void addTotals(int from, long count, long weight) {
        Page.addTotals(pages[from], count, weight);
        for (int level = from + 1, height = height(); level <= height; level++) {
            Page.addTotals(pages[level], count, weight);
            long childCount = Page.record(pages[level], slots[level]) + 8;
            Memory.putLong(childCount, Memory.getLong(childCount) + count);
        }
    }
}
