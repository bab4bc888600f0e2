package io.synap.engine.index;

import io.synap.engine.memory.SlabAllocator;
import java.util.function.LongConsumer;

/**
 * Items in the order of (major, minor), two signed numbers, each with a payload: a B+ tree of 4 KiB nodes outside the
 * heap. Confined to its shard's lock.
 *
 * <p>For timers, major is the deadline, and minor distinguishes items with the same deadline. A pair occurs at most
 * once. An item is removed as soon as the object it refers to changes, so the tree contains no outdated items.
 *
 * <p>In an inner node, (major, minor) is a lower bound of the child, except for the node's first child, which covers
 * everything before the second. A node that is less than a third full is merged with a neighbour if both fit well into
 * one; an empty node is freed. A tree of one node uses a block of about its size, so small trees cost little memory.
 */
public final class OrderedIndex {
    private static final int MERGE_BELOW = OrderedIndexNode.ITEMS_MAX / 3;
    private static final int MERGED_MAX = OrderedIndexNode.ITEMS_MAX * 3 / 4;
    private static final int ROOM_MIN = 4;

    /** The result of {@link #seek}. Confined to its owner; reused. */
    public static final class Item {
        public long major;
        public long minor;
        public long payload;
    }

    private final SlabAllocator slab;
    private long root;
    /** The number of levels above the leaves. */
    private int height;
    /** The root's capacity in items. */
    private int rootCapacity;

    public OrderedIndex(SlabAllocator slab) {
        this.slab = slab;
    }

    public boolean isEmpty() {
        return root == 0;
    }

    /** The lowest major, or Long.MAX_VALUE if the index is empty. */
    public long firstMajor() {
        return root == 0 ? Long.MAX_VALUE : OrderedIndexNode.major(firstLeaf(), 0);
    }

    /** The minor of the first item; the index must not be empty. */
    public long firstMinor() {
        return OrderedIndexNode.minor(firstLeaf(), 0);
    }

    /** The payload of the first item; the index must not be empty. */
    public long firstPayload() {
        return OrderedIndexNode.payload(firstLeaf(), 0);
    }

    /**
     * Adds an item.
     *
     * @throws IllegalStateException if the pair already exists
     */
    public void insert(long major, long minor, long payload) {
        if (root == 0) {
            resize(ROOM_MIN);
        } else if (height == 0
                && OrderedIndexNode.count(root) == rootCapacity
                && rootCapacity < OrderedIndexNode.ITEMS_MAX) {
            resize(2 * rootCapacity);
        }
        long right = insert(root, height, major, minor, payload);
        if (right != 0) {
            long left = root;
            root = newNode(OrderedIndexNode.ITEMS_MAX);
            height++;
            OrderedIndexNode.insert(root, 0, Long.MIN_VALUE, Long.MIN_VALUE, left);
            insertChild(root, 1, right);
        }
    }

    /** Removes an item; false if there was none. */
    public boolean remove(long major, long minor) {
        if (root == 0 || !remove(root, height, major, minor)) {
            return false;
        }
        while (height > 0 && OrderedIndexNode.count(root) == 1) {
            long only = OrderedIndexNode.payload(root, 0);
            slab.free(root);
            root = only;
            height--;
        }
        int count = OrderedIndexNode.count(root);
        if (count == 0) {
            slab.free(root);
            root = 0;
        } else if (height == 0 && rootCapacity > ROOM_MIN && count <= rootCapacity / 4) {
            resize(rootCapacity / 2);
        }
        return true;
    }

    /** Changes the size of the only node, if there is one. */
    private void resize(int wanted) {
        rootCapacity = Math.min(wanted, OrderedIndexNode.ITEMS_MAX);
        long before = root;
        root = newNode(rootCapacity);
        if (before != 0) {
            OrderedIndexNode.move(before, 0, root);
            slab.free(before);
        }
    }

    /** Finds the first item that is not before (major, minor); false if there is none. */
    public boolean seek(long major, long minor, Item found) {
        return root != 0 && seek(root, height, major, minor, found);
    }

    private static boolean seek(long node, int level, long major, long minor, Item found) {
        int count = OrderedIndexNode.count(node);
        if (level == 0) {
            int at = OrderedIndexNode.lowerBound(node, major, minor);
            if (at == count) {
                return false;
            }
            found.major = OrderedIndexNode.major(node, at);
            found.minor = OrderedIndexNode.minor(node, at);
            found.payload = OrderedIndexNode.payload(node, at);
            return true;
        }
        // Possibly all items of the child are before the pair; then the next child starts with the result.
        for (int at = OrderedIndexNode.childFor(node, major, minor); at < count; at++) {
            if (seek(OrderedIndexNode.payload(node, at), level - 1, major, minor, found)) {
                return true;
            }
        }
        return false;
    }

    /** Finds an item by random bits; false if there is none. Items in nodes with fewer siblings are somewhat more likely. */
    public boolean sample(long random, Item found) {
        long node = root;
        long bits = random;
        for (int level = height; node != 0; level--) {
            int count = OrderedIndexNode.count(node);
            int at = (int) Long.remainderUnsigned(bits, count);
            bits = Long.divideUnsigned(bits, count);
            if (level == 0) {
                found.major = OrderedIndexNode.major(node, at);
                found.minor = OrderedIndexNode.minor(node, at);
                found.payload = OrderedIndexNode.payload(node, at);
                return true;
            }
            node = OrderedIndexNode.payload(node, at);
        }
        return false;
    }

    /** The number of items with a lower major. It visits their leaves, not each item. */
    public long countBelow(long major) {
        return root == 0 ? 0 : countBelow(root, height, major);
    }

    private static long countBelow(long node, int level, long major) {
        if (level == 0) {
            return OrderedIndexNode.lowerBound(node, major, Long.MIN_VALUE);
        }
        int last = OrderedIndexNode.childFor(node, major, Long.MIN_VALUE);
        long count = 0;
        for (int at = 0; at <= last; at++) {
            long child = OrderedIndexNode.payload(node, at);
            count += level == 1 && at < last ? OrderedIndexNode.count(child) : countBelow(child, level - 1, major);
        }
        return count;
    }

    /** Visits the minors of all items, in order. The visitor must not change the index. */
    public void forEachMinor(LongConsumer visitor) {
        if (root != 0) {
            forEachMinor(root, height, visitor);
        }
    }

    private static void forEachMinor(long node, int level, LongConsumer visitor) {
        for (int at = 0; at < OrderedIndexNode.count(node); at++) {
            if (level == 0) {
                visitor.accept(OrderedIndexNode.minor(node, at));
            } else {
                forEachMinor(OrderedIndexNode.payload(node, at), level - 1, visitor);
            }
        }
    }

    /** Removes at most this many of the first items; false if none is left. */
    public boolean drop(int most) {
        for (int i = 0; i < most && root != 0; i++) {
            var _ = remove(firstMajor(), firstMinor());
        }
        return root != 0;
    }

    /** Removes all items, after the slab was emptied as a whole. */
    public void forget() {
        root = 0;
        height = 0;
    }

    private long firstLeaf() {
        long node = root;
        for (int level = height; level > 0; level--) {
            node = OrderedIndexNode.payload(node, 0);
        }
        return node;
    }

    /** Returns the new right half if the node was split, else 0. */
    private long insert(long node, int level, long major, long minor, long payload) {
        if (level == 0) {
            int at = OrderedIndexNode.lowerBound(node, major, minor);
            if (OrderedIndexNode.isAt(node, at, major, minor)) {
                throw new IllegalStateException("two items with major " + major + " and minor " + minor);
            }
            return insertItem(node, at, major, minor, payload);
        }
        int at = OrderedIndexNode.childFor(node, major, minor);
        long child = OrderedIndexNode.payload(node, at);
        long right = insert(child, level - 1, major, minor, payload);
        return right == 0 ? 0 : insertChild(node, at + 1, right);
    }

    private long insertChild(long node, int at, long child) {
        return insertItem(node, at, OrderedIndexNode.major(child, 0), OrderedIndexNode.minor(child, 0), child);
    }

    private long insertItem(long node, int at, long major, long minor, long payload) {
        int count = OrderedIndexNode.count(node);
        if (count < OrderedIndexNode.ITEMS_MAX) {
            OrderedIndexNode.insert(node, at, major, minor, payload);
            return 0;
        }
        // Items usually arrive in rising order, so the left node stays nearly full.
        int kept = at == count ? count - count / 10 : count / 2;
        long right = newNode(OrderedIndexNode.ITEMS_MAX);
        OrderedIndexNode.move(node, kept, right);
        if (at < kept) {
            OrderedIndexNode.insert(node, at, major, minor, payload);
        } else {
            OrderedIndexNode.insert(right, at - kept, major, minor, payload);
        }
        return right;
    }

    private boolean remove(long node, int level, long major, long minor) {
        if (level == 0) {
            int at = OrderedIndexNode.lowerBound(node, major, minor);
            if (!OrderedIndexNode.isAt(node, at, major, minor)) {
                return false;
            }
            OrderedIndexNode.delete(node, at);
            return true;
        }
        int at = OrderedIndexNode.childFor(node, major, minor);
        long child = OrderedIndexNode.payload(node, at);
        if (!remove(child, level - 1, major, minor)) {
            return false;
        }
        if (OrderedIndexNode.count(child) < MERGE_BELOW) {
            shrink(node, at, level - 1);
        }
        return true;
    }

    private void shrink(long parent, int at, int childLevel) {
        long child = OrderedIndexNode.payload(parent, at);
        if (OrderedIndexNode.count(child) == 0) {
            slab.free(child);
            OrderedIndexNode.delete(parent, at);
        } else if (!mergeWithNext(parent, at, childLevel) && at > 0) {
            var _ = mergeWithNext(parent, at - 1, childLevel);
        }
    }

    private boolean mergeWithNext(long parent, int at, int childLevel) {
        if (at + 1 >= OrderedIndexNode.count(parent)) {
            return false;
        }
        long left = OrderedIndexNode.payload(parent, at);
        long right = OrderedIndexNode.payload(parent, at + 1);
        if (OrderedIndexNode.count(left) + OrderedIndexNode.count(right) > MERGED_MAX) {
            return false;
        }
        if (childLevel > 0) {
            // The right node's first child was not the first before, so it needs its exact bound.
            OrderedIndexNode.put(
                    right,
                    0,
                    OrderedIndexNode.major(parent, at + 1),
                    OrderedIndexNode.minor(parent, at + 1),
                    OrderedIndexNode.payload(right, 0));
        }
        OrderedIndexNode.move(right, 0, left);
        slab.free(right);
        OrderedIndexNode.delete(parent, at + 1);
        return true;
    }

    private long newNode(int items) {
        long node = slab.allocate(OrderedIndexNode.bytes(items));
        OrderedIndexNode.clear(node);
        return node;
    }
}
