package io.synap.engine.index;

import io.synap.engine.memory.SlabAllocator;
import java.util.function.LongConsumer;

/**
 * An off-heap B+ tree with 4 KiB nodes. It maps a key of two signed longs, (major, minor), to a long payload. Confined
 * to its shard's lock.
 *
 * <p>For timers, major is the deadline, and minor distinguishes items with the same deadline. Keys are unique. An item
 * is removed as soon as the object it refers to changes, so the tree contains no stale items.
 *
 * <p>In an inner node, a key is a lower bound of its child, except for the first child, which covers everything before
 * the second. A node that is less than a third full is merged with a neighbour if the result is at most three quarters
 * full; an empty node is freed. A single-node tree uses a block of about its size, so small trees cost little memory.
 */
public final class OrderedIndex {
    private static final int MERGE_THRESHOLD_ITEMS = OrderedIndexNode.ITEMS_MAX / 3;
    private static final int MERGED_ITEMS_MAX = OrderedIndexNode.ITEMS_MAX * 3 / 4;
    private static final int ROOT_CAPACITY_MIN = 4;

    /** The result of {@link #seek}. Confined to its owner; reused. */
    public static final class Item {
        public long major;
        public long minor;
        public long payload;
    }

    private final SlabAllocator slab;

    /** The native address of the root node; 0 if the tree is empty. All nodes are passed by address. */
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
            resizeRoot(ROOT_CAPACITY_MIN);
        } else if (height == 0
                && OrderedIndexNode.count(root) == rootCapacity
                && rootCapacity < OrderedIndexNode.ITEMS_MAX) {
            resizeRoot(2 * rootCapacity);
        }
        long right = insertIntoSubtree(root, height, major, minor, payload);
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
        if (root == 0 || !removeFromSubtree(root, height, major, minor)) {
            return false;
        }
        while (height > 0 && OrderedIndexNode.count(root) == 1) {
            long onlyChild = OrderedIndexNode.payload(root, 0);
            slab.free(root);
            root = onlyChild;
            height--;
        }
        int count = OrderedIndexNode.count(root);
        if (count == 0) {
            slab.free(root);
            root = 0;
        } else if (height == 0 && rootCapacity > ROOT_CAPACITY_MIN && count <= rootCapacity / 4) {
            resizeRoot(rootCapacity / 2);
        }
        return true;
    }

    /** Creates or reallocates the root of a single-node tree with this capacity. */
    private void resizeRoot(int capacity) {
        rootCapacity = Math.min(capacity, OrderedIndexNode.ITEMS_MAX);
        long oldRoot = root;
        root = newNode(rootCapacity);
        if (oldRoot != 0) {
            OrderedIndexNode.move(oldRoot, 0, root);
            slab.free(oldRoot);
        }
    }

    /** Finds the first item that is not before (major, minor); false if there is none. */
    public boolean seek(long major, long minor, Item result) {
        return root != 0 && seekInSubtree(root, height, major, minor, result);
    }

    private static boolean seekInSubtree(long node, int level, long major, long minor, Item result) {
        int count = OrderedIndexNode.count(node);
        if (level == 0) {
            int index = OrderedIndexNode.lowerBound(node, major, minor);
            if (index == count) {
                return false;
            }
            read(node, index, result);
            return true;
        }
        // If all items of the child are before the key, the result is the first item of the next child.
        for (int index = OrderedIndexNode.childFor(node, major, minor); index < count; index++) {
            if (seekInSubtree(OrderedIndexNode.payload(node, index), level - 1, major, minor, result)) {
                return true;
            }
        }
        return false;
    }

    /** Finds the last item that is not after (major, minor); false if there is none. */
    public boolean seekFloor(long major, long minor, Item result) {
        return root != 0 && seekFloorInSubtree(root, height, major, minor, result);
    }

    private static boolean seekFloorInSubtree(long node, int level, long major, long minor, Item result) {
        if (level == 0) {
            int index = OrderedIndexNode.lowerBound(node, major, minor);
            index -= OrderedIndexNode.hasKeyAt(node, index, major, minor) ? 0 : 1;
            if (index >= 0) {
                read(node, index, result);
            }
            return index >= 0;
        }
        // If all items of the child are after the key, the result is the last item of the previous child.
        for (int index = OrderedIndexNode.childFor(node, major, minor); index >= 0; index--) {
            if (seekFloorInSubtree(OrderedIndexNode.payload(node, index), level - 1, major, minor, result)) {
                return true;
            }
        }
        return false;
    }

    private static void read(long leaf, int index, Item result) {
        result.major = OrderedIndexNode.major(leaf, index);
        result.minor = OrderedIndexNode.minor(leaf, index);
        result.payload = OrderedIndexNode.payload(leaf, index);
    }

    /** Finds an item by random bits; false if there is none. Items in nodes with fewer siblings are somewhat more likely. */
    public boolean sample(long random, Item result) {
        long node = root;
        long bits = random;
        for (int level = height; node != 0; level--) {
            int count = OrderedIndexNode.count(node);
            int index = (int) Long.remainderUnsigned(bits, count);
            bits = Long.divideUnsigned(bits, count);
            if (level == 0) {
                read(node, index, result);
                return true;
            }
            node = OrderedIndexNode.payload(node, index);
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
        int boundaryIndex = OrderedIndexNode.childFor(node, major, Long.MIN_VALUE);
        long count = 0;
        for (int index = 0; index <= boundaryIndex; index++) {
            long child = OrderedIndexNode.payload(node, index);
            // A leaf before the boundary child lies entirely below the limit, so it is counted without a search.
            count += level == 1 && index < boundaryIndex
                    ? OrderedIndexNode.count(child)
                    : countBelow(child, level - 1, major);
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
        for (int index = 0; index < OrderedIndexNode.count(node); index++) {
            if (level == 0) {
                visitor.accept(OrderedIndexNode.minor(node, index));
            } else {
                forEachMinor(OrderedIndexNode.payload(node, index), level - 1, visitor);
            }
        }
    }

    /** Removes up to this many items from the start. Returns whether any items remain. */
    public boolean removeFirst(int countMax) {
        for (int i = 0; i < countMax && root != 0; i++) {
            var _ = remove(firstMajor(), firstMinor());
        }
        return root != 0;
    }

    /** Resets the index without freeing its nodes. Called after the whole slab was cleared. */
    public void clearWithoutFreeing() {
        root = 0;
        height = 0;
    }

    /** Returns an index that shares the present nodes, for {@link #reattach} after {@link #clearWithoutFreeing}. */
    public OrderedIndex frozenView() {
        OrderedIndex view = new OrderedIndex(slab);
        view.reattach(this);
        return view;
    }

    /** Continues with the nodes of a view. The present nodes are not freed. */
    public void reattach(OrderedIndex view) {
        root = view.root;
        height = view.height;
        rootCapacity = view.rootCapacity;
    }

    private long firstLeaf() {
        long node = root;
        for (int level = height; level > 0; level--) {
            node = OrderedIndexNode.payload(node, 0);
        }
        return node;
    }

    /** Returns the new right half if the node was split, else 0. */
    private long insertIntoSubtree(long node, int level, long major, long minor, long payload) {
        if (level == 0) {
            int index = OrderedIndexNode.lowerBound(node, major, minor);
            if (OrderedIndexNode.hasKeyAt(node, index, major, minor)) {
                throw new IllegalStateException("two items with major " + major + " and minor " + minor);
            }
            return insertItem(node, index, major, minor, payload);
        }
        int index = OrderedIndexNode.childFor(node, major, minor);
        long child = OrderedIndexNode.payload(node, index);
        long right = insertIntoSubtree(child, level - 1, major, minor, payload);
        return right == 0 ? 0 : insertChild(node, index + 1, right);
    }

    private long insertChild(long node, int index, long child) {
        return insertItem(node, index, OrderedIndexNode.major(child, 0), OrderedIndexNode.minor(child, 0), child);
    }

    /**
     * Inserts an item, splitting the node if it is full. Returns the right half after a split, otherwise 0. In an inner
     * node, the payload is a child's address.
     */
    private long insertItem(long node, int index, long major, long minor, long payload) {
        int count = OrderedIndexNode.count(node);
        if (count < OrderedIndexNode.ITEMS_MAX) {
            OrderedIndexNode.insert(node, index, major, minor, payload);
            return 0;
        }
        // Keys usually arrive in ascending order, so an append splits 90:10 and leaves the left node nearly full. Other
        // inserts split evenly.
        int splitIndex = index == count ? count - count / 10 : count / 2;
        long right = newNode(OrderedIndexNode.ITEMS_MAX);
        OrderedIndexNode.move(node, splitIndex, right);
        if (index < splitIndex) {
            OrderedIndexNode.insert(node, index, major, minor, payload);
        } else {
            OrderedIndexNode.insert(right, index - splitIndex, major, minor, payload);
        }
        return right;
    }

    private boolean removeFromSubtree(long node, int level, long major, long minor) {
        if (level == 0) {
            int index = OrderedIndexNode.lowerBound(node, major, minor);
            if (!OrderedIndexNode.hasKeyAt(node, index, major, minor)) {
                return false;
            }
            OrderedIndexNode.delete(node, index);
            return true;
        }
        int index = OrderedIndexNode.childFor(node, major, minor);
        long child = OrderedIndexNode.payload(node, index);
        if (!removeFromSubtree(child, level - 1, major, minor)) {
            return false;
        }
        if (OrderedIndexNode.count(child) < MERGE_THRESHOLD_ITEMS) {
            freeOrMergeChild(node, index, level - 1);
        }
        return true;
    }

    private void freeOrMergeChild(long parent, int index, int childLevel) {
        long child = OrderedIndexNode.payload(parent, index);
        if (OrderedIndexNode.count(child) == 0) {
            slab.free(child);
            OrderedIndexNode.delete(parent, index);
        } else if (!mergeWithNext(parent, index, childLevel) && index > 0) {
            var _ = mergeWithNext(parent, index - 1, childLevel);
        }
    }

    private boolean mergeWithNext(long parent, int index, int childLevel) {
        if (index + 1 >= OrderedIndexNode.count(parent)) {
            return false;
        }
        long left = OrderedIndexNode.payload(parent, index);
        long right = OrderedIndexNode.payload(parent, index + 1);
        if (OrderedIndexNode.count(left) + OrderedIndexNode.count(right) > MERGED_ITEMS_MAX) {
            return false;
        }
        if (childLevel > 0) {
            // The right node's first child will no longer be a first child, so it needs a valid lower bound.
            OrderedIndexNode.put(
                    right,
                    0,
                    OrderedIndexNode.major(parent, index + 1),
                    OrderedIndexNode.minor(parent, index + 1),
                    OrderedIndexNode.payload(right, 0));
        }
        OrderedIndexNode.move(right, 0, left);
        slab.free(right);
        OrderedIndexNode.delete(parent, index + 1);
        return true;
    }

    private long newNode(int items) {
        long node = slab.allocate(OrderedIndexNode.bytes(items));
        OrderedIndexNode.clear(node);
        return node;
    }
}
