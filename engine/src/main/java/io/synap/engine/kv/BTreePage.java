package io.synap.engine.kv;

import io.synap.protocol.memory.RawMemory;

/**
 * A node of a counted B+ tree. Stateless flyweight over the page's address. A page may be changed only while it and all pages above it
 * have one reference; so a reader that holds a reference to a root needs no lock.
 *
 * <pre>
 *  0  i32  references
 *  4  u8   level; 0 for a leaf
 *  5  u8   shape of the tree: LIST, SINGLES or PAIRS
 *  6  u8   1 if an item may refer to a large value
 *  8  u16  number of slots
 * 10  u16  offset of the lowest record; they fill the page from its end, and removed ones leave gaps
 * 12  u16  bytes of the records
 * 16  i64  number of items in the subtree; in an unused page, the next one
 * 24  i64  logical bytes of the items in the subtree
 * 32  slots of 8 bytes, in order: the key in the upper 52 bits, the offset of the record in the lower 12
 * </pre>
 *
 * <p>A record of a leaf is an {@link CollectionElement}. Its key is the start of its hash or score, or 0 in a list. A record of another page is the
 * address of a child and its number of items. No key in the child is lower than that of its slot, and none in the child before it is
 * higher; the key of the first slot has no meaning. No page is empty.
 */
final class BTreePage {
    static final int BYTES = 4080;
    static final int CHILD_BYTES = 16;
    static final int SLOT_BYTES = 8;
    static final int OFFSET_BITS = 12;
    static final long KEY_MASK = -1L << OFFSET_BITS;

    static final int LIST = 0;
    static final int SINGLES = 1;
    static final int PAIRS = 2;

    private static final int HEADER_BYTES = 32;
    static final int ROOM = BYTES - HEADER_BYTES;

    private static final int SLOTS = 8;
    private static final int HEAP = 10;
    private static final int USED = 12;
    private static final int COUNT = 16;
    private static final int WEIGHT = 24;
    private static final int SLOTS_PER_CACHE_LINE = 8;

    private BTreePage() {}

    static long format(long page, int level, int shape) {
        RawMemory.putLong(page, 1 | (long) level << 32 | (long) shape << 40);
        clear(page);
        RawMemory.putLong(page + COUNT, 0);
        RawMemory.putLong(page + WEIGHT, 0);
        return page;
    }

    /** Removes the slots and records. */
    static void clear(long page) {
        RawMemory.putLong(page + SLOTS, (long) BYTES << 16);
    }

    static int references(long page) {
        return RawMemory.getInt(page);
    }

    static void setReferences(long page, int references) {
        RawMemory.putInt(page, references);
    }

    static int level(long page) {
        return RawMemory.getByte(page + 4);
    }

    static int shape(long page) {
        return RawMemory.getByte(page + 5);
    }

    static boolean hasPairs(long page) {
        return shape(page) == PAIRS;
    }

    static boolean hasLarge(long page) {
        return RawMemory.getByte(page + 6) != 0;
    }

    static void markLarge(long page) {
        RawMemory.putByte(page + 6, (byte) 1);
    }

    static int slots(long page) {
        return RawMemory.getUnsignedShort(page + SLOTS);
    }

    /** The bytes of slots and records. */
    static int filled(long page) {
        return slots(page) * SLOT_BYTES + RawMemory.getUnsignedShort(page + USED);
    }

    /** The bytes between the slots and the records. */
    static int gap(long page) {
        return RawMemory.getUnsignedShort(page + HEAP) - HEADER_BYTES - slots(page) * SLOT_BYTES;
    }

    /** The number of items; the page 0 is the empty tree. */
    static long count(long page) {
        return page == 0 ? 0 : RawMemory.getLong(page + COUNT);
    }

    /** The logical bytes of the items; the page 0 is the empty tree. */
    static long weight(long page) {
        return page == 0 ? 0 : RawMemory.getLong(page + WEIGHT);
    }

    static void addTotals(long page, long count, long weight) {
        RawMemory.putLong(page + COUNT, RawMemory.getLong(page + COUNT) + count);
        RawMemory.putLong(page + WEIGHT, RawMemory.getLong(page + WEIGHT) + weight);
    }

    static long nextUnused(long page) {
        return RawMemory.getLong(page + COUNT);
    }

    static void setNextUnused(long page, long next) {
        RawMemory.putLong(page + COUNT, next);
    }

    static long key(long page, int at) {
        return RawMemory.getLong(slot(page, at)) & KEY_MASK;
    }

    static void setKey(long page, int at, long key) {
        RawMemory.putLong(slot(page, at), key | (record(page, at) - page));
    }

    static long record(long page, int at) {
        return page + (RawMemory.getLong(slot(page, at)) & ~KEY_MASK);
    }

    static long child(long page, int at) {
        return RawMemory.getLong(record(page, at));
    }

    static long childCount(long page, int at) {
        return RawMemory.getLong(record(page, at) + 8);
    }

    /** Writes the record for a child, with its present number of items. */
    static void putChild(long record, long child) {
        RawMemory.putLong(record, child);
        RawMemory.putLong(record + 8, count(child));
    }

    /** The first slot from one on whose key is not lower than this one. */
    static int lowerBound(long page, int from, long key) {
        int slots = slots(page);
        int at = from;
        // Unlike those of a binary search, these reads do not wait for each other when the page is not in the cache.
        for (int probe = from + SLOTS_PER_CACHE_LINE - 1; probe < slots; probe += SLOTS_PER_CACHE_LINE) {
            at += isBelow(page, probe, key) * SLOTS_PER_CACHE_LINE;
        }
        int end = Math.min(slots, at + SLOTS_PER_CACHE_LINE - 1);
        for (int probe = at; probe < end; probe++) {
            at += isBelow(page, probe, key);
        }
        return at;
    }

    /** As {@link #lowerBound}, by a linear search from an estimate between {@code from} and the number of slots. */
    static int lowerBoundNear(long page, int from, long key, int estimate) {
        long first = slot(page, from);
        long end = slot(page, slots(page));
        long at = slot(page, estimate);
        // The offset in a slot is below the lowest bit of a key, so it does not change these comparisons.
        while (at < end && RawMemory.getLong(at) < key) {
            at += SLOT_BYTES;
        }
        while (at > first && RawMemory.getLong(at - SLOT_BYTES) >= key) {
            at -= SLOT_BYTES;
        }
        return from + (int) ((at - first) >>> 3);
    }

    /** 1 or 0, without a branch. */
    private static int isBelow(long page, int at, long key) {
        return (int) (((RawMemory.getLong(slot(page, at)) >> 1) - (key >> 1)) >>> 63);
    }

    /** Copies a record into the gap, which must have capacity for it and its slot. */
    static void insert(long page, int at, long key, long record, int length) {
        int slots = slots(page);
        int offset = RawMemory.getUnsignedShort(page + HEAP) - length;
        RawMemory.copy(record, page + offset, length);
        if (at < slots) {
            RawMemory.copy(slot(page, at), slot(page, at + 1), (long) (slots - at) * SLOT_BYTES);
        }
        RawMemory.putLong(slot(page, at), key | offset);
        RawMemory.putShort(page + HEAP, (short) offset);
        resize(page, 1, length);
    }

    /** Removes slots whose records have this many bytes in all. */
    static void cut(long page, int at, int slots, int recordBytes) {
        int heap = RawMemory.getUnsignedShort(page + HEAP);
        if (slots == 1 && record(page, at) == page + heap) {
            RawMemory.putShort(page + HEAP, (short) (heap + recordBytes));
        }
        RawMemory.copy(slot(page, at + slots), slot(page, at), (long) (slots(page) - at - slots) * SLOT_BYTES);
        resize(page, -slots, -recordBytes);
    }

    private static void resize(long page, int slots, int recordBytes) {
        RawMemory.putShort(page + SLOTS, (short) (slots(page) + slots));
        RawMemory.putShort(page + USED, (short) (RawMemory.getUnsignedShort(page + USED) + recordBytes));
    }

    static long slot(long page, int at) {
        return page + HEADER_BYTES + (long) at * SLOT_BYTES;
    }
}
