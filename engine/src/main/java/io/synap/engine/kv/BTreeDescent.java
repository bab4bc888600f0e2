package io.synap.engine.kv;

/**
 * A search on its way from the root of a tree to a leaf. Confined to its owner, which reuses it.
 *
 * <p>Hashes are uniformly distributed. So in a tree by hash, the bounds of a page's keys give an estimate of the slot, and a search reads
 * two or three cache lines of the page.
 */
final class BTreeDescent {
    long key;
    long page;
    int level;
    /** The number of slots of the page. */
    int slots;

    private long low;
    private long high;
    /** The slots for each value of a key. */
    private float density;

    /** Starts at the root of a tree that is not empty. */
    void begin(long root, long wanted) {
        key = wanted;
        page = root;
        level = BTreePage.level(root);
        slots = BTreePage.slots(root);
        low = 0;
        high = Long.MAX_VALUE;
        density = slots / (float) Long.MAX_VALUE;
    }

    /** The first slot whose key has a meaning. */
    int first() {
        return level == 0 ? 0 : 1;
    }

    /** About the result of {@link #lowerBoundByHash}. It does not read the page. */
    int estimate() {
        return interpolate(0, low);
    }

    /** The slot of the key if the keys were evenly spaced, from a slot that has this key. */
    private int interpolate(int slot, long keyOfSlot) {
        return Math.max(first(), Math.min((int) (slot + (key - keyOfSlot) * density), slots - 1));
    }

    /** See {@link BTreePage#lowerBound}. */
    int lowerBoundByHash() {
        int estimate = estimate();
        int corrected = estimate < slots ? interpolate(estimate, BTreePage.key(page, estimate)) : estimate;
        return BTreePage.lowerBoundNear(page, first(), key, corrected);
    }

    /** Whether a result of a search for the lower bound has the key. */
    boolean hasKeyAt(int slot) {
        return slot < slots && BTreePage.key(page, slot) == key;
    }

    /** Moves to a child. */
    void descend(int slot) {
        low = slot > 0 ? BTreePage.key(page, slot) : low;
        high = slot + 1 < slots ? BTreePage.key(page, slot + 1) : high;
        long child = BTreePage.child(page, slot);
        // The parent has the count of a leaf, so the estimate does not wait for the leaf's header.
        slots = --level == 0 ? (int) BTreePage.childCount(page, slot) : BTreePage.slots(child);
        density = slots / ((float) (high - low) + 1);
        page = child;
    }
}
