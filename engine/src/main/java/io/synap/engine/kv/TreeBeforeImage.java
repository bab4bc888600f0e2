package io.synap.engine.kv;

import io.synap.engine.family.UndoJournal;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.ValueType;
import org.jspecify.annotations.Nullable;

/**
 * The before-image of a B-tree collection that one operation changes in place. Confined to its shard's lock.
 *
 * <p>It has a copy of the entry, and the old state of each changed item. Retaining the roots would be simpler, but then
 * each write would copy the pages on its path. So the roots are retained only for a long range, or when the journal has
 * grown. No items are saved after that.
 *
 * <p>A rollback restores the items and their logical bytes, but not the shape of the trees, which is not state.
 */
final class TreeBeforeImage implements UndoJournal.Entry {
    /** The longest removed range that is saved item by item. */
    private static final int RANGE_ITEMS_MAX = 32;

    /** The approximate heap size of a {@link Change} and of its array's header. */
    private static final int CHANGE_BYTES = 64;

    /** The approximate size of the pages that a write copies once the roots are retained. */
    private static final int COPIED_PATH_BYTES = 16 * 1024;

    private static final byte[] NO_ITEM = {};

    /** The action that undoes a change. */
    private enum Inverse {
        PUT_MEMBER,
        REMOVE_MEMBER,
        INSERT_AT_RANK,
        REPLACE_AT_RANK,
        REMOVE_AT_RANK
    }

    /** One changed item. It has a reference to each of the two large values that is not 0. */
    @SuppressWarnings("ArrayRecordComponent") // The record's equals and hashCode are never used.
    private record Change(
            Inverse inverse,
            long rank,
            byte[] item,
            long largeMember,
            long largeValue,
            @Nullable Change previous) {}

    private final KeySpace keys;
    private final long hash;
    private final byte[] entry;

    private @Nullable Change lastChange;

    // The roots that were retained after the last saved change.
    private boolean hasRoots;
    private long membersRoot;
    private long orderRoot;

    TreeBeforeImage(KeySpace keys, long hash, long entry) {
        this.keys = keys;
        this.hash = hash;
        this.entry = RawMemory.toArray(entry, KeyValueEntry.blockBytes(entry));
    }

    /** Whether the roots are retained, so that this image restores the key from any later state. */
    boolean hasRoots() {
        return hasRoots;
    }

    void retainRoots(BTreeCollection trees) {
        if (!hasRoots) {
            hasRoots = true;
            membersRoot = trees.memberTree.root;
            orderRoot = trees.orderTree.root;
            var _ = trees.retain();
        }
    }

    /** Saves the member at the cursor, before it is replaced or removed. */
    void saveMember(BTreeCollection trees) {
        if (savesItems(trees)) {
            save(Inverse.PUT_MEMBER, 0, trees.item, trees.hasPairs());
        }
    }

    /** Saves that the element's member is absent, before it is added. */
    void saveAbsenceOf(BTreeCollection trees, CollectionElement element) {
        if (savesItems(trees)) {
            save(Inverse.REMOVE_MEMBER, 0, element, /* isPair= */ false);
        }
    }

    /** Saves a rank of a list, before an item is inserted or replaced there. It moves the cursor. */
    void saveRank(BTreeCollection trees, long rank, boolean replaces) {
        if (!savesItems(trees)) {
            return;
        }
        if (replaces) {
            trees.seek(rank);
            save(Inverse.REPLACE_AT_RANK, rank, trees.item, /* isPair= */ false);
        } else {
            add(new Change(Inverse.REMOVE_AT_RANK, rank, NO_ITEM, 0, 0, lastChange));
        }
    }

    /** Saves a range of a list or sorted set, before it is removed. It moves the cursor. */
    void saveRange(BTreeCollection trees, long from, long count) {
        if (count > RANGE_ITEMS_MAX) {
            retainRoots(trees);
        } else if (savesItems(trees)) {
            Inverse inverse = trees.type == ValueType.LIST ? Inverse.INSERT_AT_RANK : Inverse.PUT_MEMBER;
            for (long rank = from; rank < from + count; rank++) {
                trees.seek(rank);
                save(inverse, from, trees.item, trees.hasPairs());
            }
        }
    }

    /** Whether the next change must be saved. Otherwise the roots are retained when this returns. */
    private boolean savesItems(BTreeCollection trees) {
        if (!hasRoots && keys.undo.tryReserveDuplicate(COPIED_PATH_BYTES)) {
            retainRoots(trees);
        }
        return !hasRoots;
    }

    /** Saves a pair, or only the member of an item. Encoding it retains its large values. */
    private void save(Inverse inverse, long rank, CollectionElement item, boolean isPair) {
        long start = keys.undo.itemBuffer();
        long end = isPair
                ? item.put(start, /* isPair= */ true, keys.pages.largeValues)
                : item.member.put(start, keys.pages.largeValues);
        byte[] encoded = RawMemory.toArray(start, (int) (end - start));
        long largeValue = isPair ? item.value.largeValueAddress() : 0;
        add(new Change(inverse, rank, encoded, item.member.largeValueAddress(), largeValue, lastChange));
    }

    private void add(Change change) {
        lastChange = change;
        keys.journal.countCopy((long) CHANGE_BYTES + change.item.length);
    }

    @Override
    public void rollBack() {
        long block = EntryBeforeImage.toBlock(keys, entry);
        long key = KeyValueEntry.key(block);
        int keyLength = KeyValueEntry.keyLength(block);
        BTreeCollection trees = keys.undo.treesForRollback();
        if (hasRoots) {
            var _ = trees.open(KeyValueEntry.type(block), membersRoot, orderRoot);
        } else {
            var _ = trees.open(KeySpace.entryAt(keys.table.slotOf(hash, key, keyLength)))
                    .retain();
        }
        // The present entry gives up its references first, so that the trees need not be copied.
        keys.removeIfPresent(hash, key, keyLength);
        CollectionElement item = new CollectionElement();
        for (Change change = lastChange; change != null; change = change.previous) {
            undo(change, trees, item);
            releaseLargeValues(change);
        }
        var _ = trees.putSizeAndRoots(KeyValueEntry.value(block));
        keys.restore(hash, block);
    }

    private void undo(Change change, BTreeCollection trees, CollectionElement item) {
        if (change.item.length > 0) {
            long encoded = keys.undo.itemBuffer();
            RawMemory.copy(change.item, 0, encoded, change.item.length);
            var _ = item.read(encoded, change.inverse == Inverse.PUT_MEMBER && trees.hasPairs());
        }
        switch (change.inverse) {
            case PUT_MEMBER -> trees.put(item, trees.find(item));
            case REMOVE_MEMBER -> {
                if (!trees.find(item)) {
                    throw new IllegalStateException("a member that a transaction has added is missing");
                }
                trees.removeFound();
            }
            case INSERT_AT_RANK -> trees.putAt(change.rank, item, /* replaces= */ false);
            case REPLACE_AT_RANK -> trees.putAt(change.rank, item, /* replaces= */ true);
            case REMOVE_AT_RANK -> trees.removeRange(change.rank, 1);
        }
    }

    @Override
    public void commit() {
        for (Change change = lastChange; change != null; change = change.previous) {
            releaseLargeValues(change);
        }
        keys.pages.release(membersRoot);
        keys.pages.release(orderRoot);
    }

    private void releaseLargeValues(Change change) {
        keys.pages.releaseLarge(change.largeMember);
        keys.pages.releaseLarge(change.largeValue);
    }
}
