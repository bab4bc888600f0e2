package io.synap.engine.kv;

import io.synap.engine.memory.CacheLineLoader;
import java.util.Arrays;

/**
 * Prefetches the cache lines that the searches for several members of large collections will read. The searches descend
 * in lockstep, so their cache misses overlap on each level. Confined to one thread, which holds the locks of the
 * collections' shards from {@link #add} to {@link #load}. It changes no collection.
 */
public final class BTreePrefetcher {
    /** The minimum item count for prefetching. A smaller tree is probably in the CPU cache if it is used often. */
    private static final long COUNT_MIN = 32 * 1024;

    /** Longer members are skipped, because hashing them twice costs more than the prefetch saves. */
    private static final int MEMBER_BYTES_MAX = 128;

    private static final int SLOTS_AROUND = 8;

    /** The number of bytes of an item that are prefetched. */
    private static final int ITEM_BYTES = 24;

    private final CollectionScalar probe = new CollectionScalar();
    private final CacheLineLoader lines;
    private final BTreeDescent[] searches;
    private final int[] childSlots;
    private int count;
    private int height;

    /**
     * Creates a prefetcher.
     *
     * @param lines a loader with capacity for four cache lines per member
     */
    public BTreePrefetcher(int membersMax, CacheLineLoader lines) {
        this.lines = lines;
        searches = new BTreeDescent[membersMax];
        childSlots = new int[membersMax];
        Arrays.setAll(searches, _ -> new BTreeDescent());
    }

    /** Whether an entry is a collection stored in B-trees; false for address 0. It reads only the entry's header. */
    public static boolean hasTrees(long entry) {
        return entry != 0 && KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.TREES);
    }

    /** Whether an entry is a hash, set or sorted set that is large enough to prefetch; false for address 0. */
    public static boolean accepts(long entry) {
        if (!hasTrees(entry)) {
            return false;
        }
        long root = BTreeCollection.membersRoot(KeyValueEntry.value(entry));
        return BTreePage.itemCount(root) >= COUNT_MIN && BTreePage.shape(root) != BTreePage.LIST;
    }

    /** Adds a search, if it {@link #accepts} the entry. */
    public void add(long entry, long member, int length) {
        if (length <= MEMBER_BYTES_MAX && accepts(entry)) {
            BTreeDescent search = searches[count++];
            search.begin(
                    BTreeCollection.membersRoot(KeyValueEntry.value(entry)),
                    BTreeCursor.keyOf(probe.setText(member, length)));
            height = Math.max(height, search.level);
        }
    }

    /** Loads the memory of the searches, and removes them. */
    public void load() {
        for (int level = height; count > 0 && level >= 0; level--) {
            loadSlots(level);
            loadRecords(level);
            for (int i = 0; level > 0 && i < count; i++) {
                if (searches[i].level == level) {
                    searches[i].descend(childSlots[i]);
                }
            }
        }
        count = 0;
        height = 0;
    }

    private void loadSlots(int level) {
        for (int i = 0; i < count; i++) {
            BTreeDescent search = searches[i];
            if (search.level == level) {
                int estimate = search.estimate();
                lines.add(search.page);
                lines.add(BTreePage.slotAddress(search.page, Math.max(0, estimate - SLOTS_AROUND)));
                lines.add(BTreePage.slotAddress(search.page, estimate));
                lines.add(BTreePage.slotAddress(search.page, Math.min(search.slots, estimate + SLOTS_AROUND)));
            }
        }
        lines.load();
    }

    /**
     * Prefetches each search's record on this level: the child pointer, the item, or the space where an absent item
     * would be inserted.
     */
    private void loadRecords(int level) {
        for (int i = 0; i < count; i++) {
            BTreeDescent search = searches[i];
            if (search.level != level) {
                continue;
            }
            int slot = search.lowerBoundByHash();
            long page = search.page;
            if (level > 0) {
                childSlots[i] = search.hasKeyAt(slot) ? slot : slot - 1;
                lines.add(BTreePage.record(page, childSlots[i]));
            } else if (search.hasKeyAt(slot)) {
                lines.add(BTreePage.record(page, slot));
                lines.add(Math.min(BTreePage.record(page, slot) + ITEM_BYTES, page + BTreePage.BYTES - 1));
            } else {
                lines.add(BTreePage.slotAddress(page, search.slots) - 1);
                lines.add(BTreePage.slotAddress(page, search.slots) + BTreePage.contiguousFreeBytes(page) - 1);
            }
        }
        lines.load();
    }
}
