package io.synap.engine.kv;

import io.synap.engine.memory.CacheLineLoader;
import java.util.Arrays;

/**
 * Prefetches the cache lines that the searches for several members of large collections will read. The searches descend together, so
 * they wait for memory once on each level and not once each. Confined to one thread, which holds the locks of the collections' shards
 * from {@link #add} to {@link #load}. It changes no collection.
 */
public final class BTreePrefetcher {
    /** A smaller tree probably is in the cache if it is used often. */
    private static final long COUNT_MIN = 32 * 1024;

    /** For a longer member the second calculation of its hash costs more than the prefetch saves. */
    private static final int MEMBER_BYTES_MAX = 128;

    private static final int SLOTS_AROUND = 8;

    /** So much of an item is loaded. */
    private static final int ITEM_BYTES = 24;

    private final CollectionScalar wanted = new CollectionScalar();
    private final CacheLineLoader lines;
    private final BTreeDescent[] searches;
    private final int[] found;
    private int count;
    private int height;

    /** @param lines has capacity for four lines for each member */
    public BTreePrefetcher(int membersMax, CacheLineLoader lines) {
        this.lines = lines;
        searches = new BTreeDescent[membersMax];
        found = new int[membersMax];
        Arrays.setAll(searches, _ -> new BTreeDescent());
    }

    /** Whether an entry is a collection in trees. The entry 0 is not. It reads only the entry's header. */
    public static boolean hasTrees(long entry) {
        return entry != 0 && KeyValueEntry.has(entry, KeyValueEntry.TREES);
    }

    /** Whether an entry is a hash, set or sorted set that is large enough. The entry 0 is not. */
    public static boolean accepts(long entry) {
        if (!hasTrees(entry)) {
            return false;
        }
        long root = BTreeCollection.membersRoot(KeyValueEntry.value(entry));
        return BTreePage.count(root) >= COUNT_MIN && BTreePage.shape(root) != BTreePage.LIST;
    }

    /** Adds a search, if it {@link #accepts} the entry. */
    public void add(long entry, long member, int length) {
        if (length <= MEMBER_BYTES_MAX && accepts(entry)) {
            BTreeDescent search = searches[count++];
            search.begin(
                    BTreeCollection.membersRoot(KeyValueEntry.value(entry)),
                    BTreeCursor.keyOf(wanted.ofText(member, length)));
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
                    searches[i].descend(found[i]);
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
                lines.add(BTreePage.slot(search.page, Math.max(0, estimate - SLOTS_AROUND)));
                lines.add(BTreePage.slot(search.page, estimate));
                lines.add(BTreePage.slot(search.page, Math.min(search.slots, estimate + SLOTS_AROUND)));
            }
        }
        lines.load();
    }

    /** In a leaf it loads the item, or the place where an absent one would be inserted. */
    private void loadRecords(int level) {
        for (int i = 0; i < count; i++) {
            BTreeDescent search = searches[i];
            if (search.level != level) {
                continue;
            }
            int at = search.lowerBoundByHash();
            long page = search.page;
            if (level > 0) {
                found[i] = search.hasKeyAt(at) ? at : at - 1;
                lines.add(BTreePage.record(page, found[i]));
            } else if (search.hasKeyAt(at)) {
                lines.add(BTreePage.record(page, at));
                lines.add(Math.min(BTreePage.record(page, at) + ITEM_BYTES, page + BTreePage.BYTES - 1));
            } else {
                lines.add(BTreePage.slot(page, search.slots) - 1);
                lines.add(BTreePage.slot(page, search.slots) + BTreePage.gap(page) - 1);
            }
        }
        lines.load();
    }
}
