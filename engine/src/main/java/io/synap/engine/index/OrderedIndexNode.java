package io.synap.engine.index;

import io.synap.protocol.memory.RawMemory;

/**
 * A node of an {@link OrderedIndex}: up to 169 sorted items. Stateless flyweight over the node's address.
 *
 * <pre>
 *  0  i32  item count
 * 16  items: i64 major, i64 minor, i64 payload (in an inner node, the child's address)
 * </pre>
 */
final class OrderedIndexNode {
    private static final int MINOR_OFFSET = 8;
    private static final int PAYLOAD_OFFSET = 16;

    /** The number of items that fit into 4 KiB. */
    static final int ITEMS_MAX = 169;

    private static final int HEADER_BYTES = 16;
    private static final int ITEM_BYTES = 24;

    private OrderedIndexNode() {}

    /** The size of a node for this many items. */
    static int bytes(int items) {
        return HEADER_BYTES + items * ITEM_BYTES;
    }

    static int count(long node) {
        return RawMemory.getInt(node);
    }

    static void clear(long node) {
        RawMemory.putInt(node, 0);
    }

    static long major(long node, int index) {
        return RawMemory.getLong(item(node, index));
    }

    static long minor(long node, int index) {
        return RawMemory.getLong(item(node, index) + MINOR_OFFSET);
    }

    static long payload(long node, int index) {
        return RawMemory.getLong(item(node, index) + PAYLOAD_OFFSET);
    }

    static boolean hasKeyAt(long node, int index, long major, long minor) {
        return index < count(node) && major(node, index) == major && minor(node, index) == minor;
    }

    /** The first position whose item is not before this pair. */
    static int lowerBound(long node, long major, long minor) {
        return lowerBound(node, 0, major, minor);
    }

    private static int lowerBound(long node, int from, long major, long minor) {
        int low = from;
        int high = count(node);
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (isBefore(node, middle, major, minor)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /**
     * The position of the child that covers this pair. The first child has no lower bound, and its key can even be
     * above the second child's, so the search skips it.
     */
    static int childFor(long node, long major, long minor) {
        int index = lowerBound(node, 1, major, minor);
        return hasKeyAt(node, index, major, minor) ? index : index - 1;
    }

    static void insert(long node, int index, long major, long minor, long payload) {
        int count = count(node);
        long item = item(node, index);
        RawMemory.copy(item, item + ITEM_BYTES, (long) (count - index) * ITEM_BYTES);
        put(node, index, major, minor, payload);
        RawMemory.putInt(node, count + 1);
    }

    static void put(long node, int index, long major, long minor, long payload) {
        long item = item(node, index);
        RawMemory.putLong(item, major);
        RawMemory.putLong(item + MINOR_OFFSET, minor);
        RawMemory.putLong(item + PAYLOAD_OFFSET, payload);
    }

    static void delete(long node, int index) {
        int count = count(node) - 1;
        long item = item(node, index);
        RawMemory.copy(item + ITEM_BYTES, item, (long) (count - index) * ITEM_BYTES);
        RawMemory.putInt(node, count);
    }

    /** Moves the items at and after an index to the end of another node. */
    static void move(long node, int from, long target) {
        int moved = count(node) - from;
        int targetCount = count(target);
        RawMemory.copy(item(node, from), item(target, targetCount), (long) moved * ITEM_BYTES);
        RawMemory.putInt(target, targetCount + moved);
        RawMemory.putInt(node, from);
    }

    private static boolean isBefore(long node, int index, long major, long minor) {
        long itemMajor = major(node, index);
        return itemMajor < major || (itemMajor == major && minor(node, index) < minor);
    }

    private static long item(long node, int index) {
        return node + HEADER_BYTES + (long) index * ITEM_BYTES;
    }
}
