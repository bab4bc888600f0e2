package io.synap.engine.kv;

import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.memory.RawMemory;

/**
 * A segment of the index: 1014 slots with linear probing. Stateless flyweight over the segment's
 * address; confined to its shard's lock.
 *
 * <pre>
 *  0  i32  depth: the number of leading bits that all its hashes share
 *  4  i32  number of entries
 *  8  i64  start: its lowest hash
 * 16  4 × i64  marks of the images that have saved this segment
 * 64  slots of 8 bytes, 0 when empty:
 *       bits 63-54  bits 6-15 of the hash, counted from the highest
 *       bits 53-44  the lowest 10 bits of the hash, which determine the home slot
 *       bits 43-0   the entry's address / 16
 * </pre>
 *
 * <p>The home slot is calculated from bits stored in the slot, independent of the segment's depth. So deleting,
 * splitting and merging do not access entries, and the position of a scan stays valid.
 */
public final class HashTableSegment {
    private static final int COUNT_OFFSET = 4;
    private static final int START_OFFSET = 8;
    public static final int SLOTS = 1014;

    /**
     * The number of shard images (point-in-time snapshots) that can be open at once. Each has one mark in the header,
     * which it sets when it has saved the segment.
     */
    public static final int MARKS = 4;

    private static final int BYTES = 8176;
    private static final int HEADER_BYTES = 64;
    private static final int MARKS_OFFSET = 16;

    /** A segment is split at this count, which is a load factor of 87%. */
    private static final int ENTRIES_MAX = 882;

    /** Two buddy segments can be merged if each has fewer entries than this. */
    private static final int SPARSE_BELOW = 160;

    private static final int ADDRESS_BITS = 44;
    private static final long ADDRESS_MASK = (1L << ADDRESS_BITS) - 1;
    private static final int HOME_BITS = 10;
    private static final int HOME_MASK = (1 << HOME_BITS) - 1;

    /**
     * The first of the high hash bits that a slot stores, so that a split can usually choose the half without rehashing
     * the key.
     */
    private static final int PREFIX_FIRST_BIT = 6;

    private static final int PREFIX_BITS = 10;

    private HashTableSegment() {}

    static long create(SlabAllocator slab, int depth, long start) {
        long segment = slab.allocate(BYTES);
        RawMemory.fill(segment, BYTES, (byte) 0);
        RawMemory.putInt(segment, depth);
        RawMemory.putLong(segment + START_OFFSET, start);
        return segment;
    }

    static int depth(long segment) {
        return RawMemory.getInt(segment);
    }

    static int count(long segment) {
        return RawMemory.getInt(segment + COUNT_OFFSET);
    }

    public static long start(long segment) {
        return RawMemory.getLong(segment + START_OFFSET);
    }

    /** The first hash after this segment; 0 after the last segment. */
    public static long end(long segment) {
        int depth = depth(segment);
        return depth == 0 ? 0 : start(segment) + (1L << (64 - depth));
    }

    static boolean isFull(long segment) {
        return count(segment) >= ENTRIES_MAX;
    }

    static boolean isSparse(long segment) {
        return count(segment) < SPARSE_BELOW;
    }

    public static long mark(long segment, int imageSlot) {
        return RawMemory.getLong(segment + MARKS_OFFSET + 8L * imageSlot);
    }

    public static void setMark(long segment, int imageSlot, long mark) {
        RawMemory.putLong(segment + MARKS_OFFSET + 8L * imageSlot, mark);
    }

    static void copyMarks(long source, long target) {
        RawMemory.copy(source + MARKS_OFFSET, target + MARKS_OFFSET, 8L * MARKS);
    }

    /** Returns the packed content of a slot, not its address. */
    public static long slot(long segment, int index) {
        return RawMemory.getLong(slotAddress(segment, index));
    }

    static long slotValue(long hash, long entry) {
        return tag(hash) | entry >>> 4;
    }

    /** The entry that a slot refers to. */
    public static long entry(long slot) {
        return (slot & ADDRESS_MASK) << 4;
    }

    /**
     * Returns the index at which probing for a slot's key starts: its 10 low hash bits, scaled to the number of slots.
     */
    static int home(long slot) {
        return ((int) ((slot >>> ADDRESS_BITS) & HOME_MASK) * SLOTS) >>> HOME_BITS;
    }

    static boolean storesPrefixBit(int bit) {
        return bit >= PREFIX_FIRST_BIT && bit < PREFIX_FIRST_BIT + PREFIX_BITS;
    }

    /** Reads a bit of the key's hash, counted from the highest, by shifting it into the slot's sign bit. */
    static boolean prefixBit(long slot, int bit) {
        return slot << (bit - PREFIX_FIRST_BIT) < 0;
    }

    /** Returns the address of the slot for the key, or 0 if it is absent. */
    static long find(long segment, long hash, long key, int keyLength) {
        long tag = tag(hash);
        int index = home(tag);
        while (true) {
            long slot = slot(segment, index);
            if (slot == 0) {
                return 0;
            }
            if ((slot & ~ADDRESS_MASK) == tag && KeyValueEntry.keyEquals(entry(slot), key, keyLength)) {
                return slotAddress(segment, index);
            }
            index = next(index);
        }
    }

    /** The address of the slot where the search for a hash starts. */
    public static long homeAddress(long segment, long hash) {
        return slotAddress(segment, home(tag(hash)));
    }

    /**
     * Returns the first entry whose slot matches the tag bits of a hash, or 0. It is usually the key's entry. The probe
     * count is bounded, so it terminates even on freed memory.
     */
    public static long findTag(long segment, long hash) {
        long tag = tag(hash);
        int index = home(tag);
        for (int probes = 0; probes < SLOTS; probes++) {
            long slot = slot(segment, index);
            if (slot == 0) {
                return 0;
            }
            if ((slot & ~ADDRESS_MASK) == tag) {
                return entry(slot);
            }
            index = next(index);
        }
        return 0;
    }

    /** Returns the address of the slot whose entry has this hash and version, or 0. */
    static long findVersion(long segment, long hash, long version) {
        long tag = tag(hash);
        int index = home(tag);
        while (true) {
            long slot = slot(segment, index);
            if (slot == 0) {
                return 0;
            }
            if ((slot & ~ADDRESS_MASK) == tag && KeyValueEntry.version(entry(slot)) == version) {
                return slotAddress(segment, index);
            }
            index = next(index);
        }
    }

    /** The address of the slot with exactly this content, or 0. */
    static long findSlot(long segment, long slotValue) {
        int index = home(slotValue);
        while (true) {
            long slot = slot(segment, index);
            if (slot == slotValue) {
                return slotAddress(segment, index);
            }
            if (slot == 0) {
                return 0;
            }
            index = next(index);
        }
    }

    /** Copies a segment to a new block, and returns its address. */
    static long copy(SlabAllocator slab, long segment) {
        long copy = slab.allocate(BYTES);
        RawMemory.copy(segment, copy, BYTES);
        return copy;
    }

    static void insert(long segment, long slot) {
        int index = home(slot);
        while (slot(segment, index) != 0) {
            index = next(index);
        }
        RawMemory.putLong(slotAddress(segment, index), slot);
        RawMemory.putInt(segment + COUNT_OFFSET, count(segment) + 1);
    }

    static void insertAll(long source, long target) {
        for (int index = 0; index < SLOTS; index++) {
            long slot = slot(source, index);
            if (slot != 0) {
                insert(target, slot);
            }
        }
    }

    /**
     * Empties a slot with backward-shift deletion, which needs no tombstones: a later entry fills the hole if the hole
     * lies on its probe path.
     */
    static void remove(long segment, long slotAddress) {
        int hole = (int) ((slotAddress - segment - HEADER_BYTES) >>> 3);
        int index = next(hole);
        for (long slot = slot(segment, index); slot != 0; slot = slot(segment, index)) {
            if (probeDistance(home(slot), index) >= probeDistance(hole, index)) {
                RawMemory.putLong(slotAddress(segment, hole), slot);
                hole = index;
            }
            index = next(index);
        }
        RawMemory.putLong(slotAddress(segment, hole), 0);
        RawMemory.putInt(segment + COUNT_OFFSET, count(segment) - 1);
    }

    static int next(int index) {
        return index + 1 == SLOTS ? 0 : index + 1;
    }

    private static int probeDistance(int from, int to) {
        return to >= from ? to - from : to - from + SLOTS;
    }

    /** The 20 bits of a hash that a slot stores, shifted to their position in the slot. */
    private static long tag(long hash) {
        long prefix = hash << PREFIX_FIRST_BIT >>> (64 - PREFIX_BITS);
        return (prefix << HOME_BITS | (hash & HOME_MASK)) << ADDRESS_BITS;
    }

    private static long slotAddress(long segment, int index) {
        return segment + HEADER_BYTES + ((long) index << 3);
    }
}
