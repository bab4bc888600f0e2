package io.synap.engine.kv;

import io.synap.protocol.memory.RawMemory;

/**
 * A tree and a position in it: a page and a slot on each level. Confined to its owner, which reuses it. After a change of the tree only
 * the root is valid.
 *
 * <p>Pages have keys of a fixed width, and no members above the leaves. Where keys are equal, a search compares with the first item of
 * the child, so it takes logarithmic time even if all are.
 */
final class BTreeCursor {
    /** Two neighbours that are nearly empty are merged, so no memory is large enough for a tree of this height. */
    private static final int LEVELS_MAX = 24;

    final long[] pages = new long[LEVELS_MAX];
    final int[] slots = new int[LEVELS_MAX];
    /** 0 for the empty tree. */
    long root;

    private final boolean byScore;
    private final BTreeDescent descent = new BTreeDescent();
    private final CollectionElement compared = new CollectionElement();

    /** @param byScore whether the items are ordered by score and member; otherwise by hash and member, or not at all */
    BTreeCursor(boolean byScore) {
        this.byScore = byScore;
    }

    /** The key of a member in a tree by hash; never negative. */
    static long keyOf(CollectionScalar member) {
        return member.hash() >>> (BTreePage.OFFSET_BITS + 1) << BTreePage.OFFSET_BITS;
    }

    /** The key in a tree by score. Both zeros have the same. */
    static long keyOf(double score) {
        long bits = Double.doubleToRawLongBits(score + 0.0);
        return (bits ^ (bits >> 63 >>> 1)) & BTreePage.KEY_MASK;
    }

    long count() {
        return BTreePage.count(root);
    }

    int height() {
        return BTreePage.level(root);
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
            long total = BTreePage.count(page);
            if (rest <= total / 2) {
                for (long count; rest >= (count = BTreePage.childCount(page, at)); at++) {
                    rest -= count;
                }
            } else {
                at = BTreePage.slots(page);
                for (rest -= total; rest < 0 || at == BTreePage.slots(page); ) {
                    rest += BTreePage.childCount(page, --at);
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
        return BTreePage.child(page, at);
    }

    /**
     * Moves to an item and returns true, or else to the place where it belongs, which may be after the last item of a leaf.
     *
     * @param tie if it is not 0, members are not compared: the wanted item is before (-1) or after (1) all with its hash or score
     */
    boolean search(long key, CollectionElement wanted, int tie) {
        if (root == 0) {
            return false;
        }
        for (descent.begin(root, key); ; ) {
            long page = descent.page;
            int level = descent.level;
            int at = byScore ? BTreePage.lowerBound(page, descent.first(), key) : descent.lowerBoundByHash();
            int found = descent.hasKeyAt(at) ? searchTies(page, at, key, wanted, tie) : ~at;
            pages[level] = page;
            if (level == 0) {
                slots[0] = found >= 0 ? found : ~found;
                return found >= 0;
            }
            slots[level] = found >= 0 ? found : ~found - 1;
            descent.descend(slots[level]);
        }
    }

    /** The slot that starts with the wanted item, or the complement of the first one after it. */
    private int searchTies(long page, int from, long key, CollectionElement wanted, int tie) {
        int low = from;
        int high = BTreePage.slots(page);
        // Usually only the first slot has the key.
        for (int middle = low; low < high; middle = (low + high) >>> 1) {
            int order = BTreePage.key(page, middle) != key ? -1 : compare(key, wanted, tie, page, middle);
            if (order == 0) {
                return middle;
            }
            low = order > 0 ? middle + 1 : low;
            high = order > 0 ? high : middle;
        }
        return ~low;
    }

    private int compare(long key, CollectionElement wanted, int tie, long page, int slot) {
        long leaf = page;
        int at = slot;
        for (; BTreePage.level(leaf) > 0; at = 0) {
            leaf = BTreePage.child(leaf, at);
        }
        if (BTreePage.key(leaf, at) != key) {
            return -1;
        }
        var _ = compared.read(BTreePage.record(leaf, at), BTreePage.hasPairs(leaf));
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
                rank += BTreePage.childCount(pages[level], at);
            }
        }
        return rank;
    }

    /** Moves to the next item (1) or the previous one (-1), which must exist. */
    void step(int direction) {
        int level = 0;
        while (Integer.compareUnsigned(slots[level] + direction, BTreePage.slots(pages[level])) >= 0) {
            level++;
        }
        slots[level] += direction;
        for (; level > 0; level--) {
            long child = BTreePage.child(pages[level], slots[level]);
            pages[level - 1] = child;
            slots[level - 1] = direction > 0 ? 0 : BTreePage.slots(child) - 1;
        }
    }

    /** Whether the position is before all items of the tree, or after all. */
    boolean isAtEnd() {
        boolean first = slots[0] == 0;
        boolean last = slots[0] == BTreePage.slots(pages[0]);
        for (int level = height(); level > 0; level--) {
            first &= slots[level] == 0;
            last &= slots[level] == BTreePage.slots(pages[level]) - 1;
        }
        return first || last;
    }

    /** The key of the item at the position. */
    long key() {
        return BTreePage.key(pages[0], slots[0]);
    }

    /** Reads the item at the position. */
    void read(CollectionElement item) {
        var _ = item.read(BTreePage.record(pages[0], slots[0]), BTreePage.hasPairs(pages[0]));
    }

    /** Adds to the totals of the pages from a level upwards. */
    void addTotals(int from, long count, long weight) {
        BTreePage.addTotals(pages[from], count, weight);
        for (int level = from + 1, height = height(); level <= height; level++) {
            BTreePage.addTotals(pages[level], count, weight);
            long childCount = BTreePage.record(pages[level], slots[level]) + 8;
            RawMemory.putLong(childCount, RawMemory.getLong(childCount) + count);
        }
    }
}
