package io.synap.engine.kv;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.oplog.ValueType;
import org.jspecify.annotations.Nullable;

/**
 * Holds a collection while an operation changes it, and then stores it in its entry. It offers the mutations of
 * {@link EncodedCollection}. A packed collection that outgrows its limits is converted to B-trees, and is never
 * converted back. Confined to its shard's lock.
 */
final class CollectionEditor {
    /**
     * If a sorted set has at most this many members after a long range is removed, its member tree is rebuilt instead
     * of cleaned up lazily.
     */
    private static final int REBUILD_MEMBERS_MAX = 2048;

    final SortedSetLazyDeleter lazyDeleter;

    private final KeySpace keys;
    private final PackedCollection packed = new PackedCollection();
    private final BTreeCollection trees;
    private final ValuePatch valuePatch = new ValuePatch();
    private final NativeBuffer rootsBuffer = new NativeBuffer(BTreeCollection.VALUE_BYTES_MAX);

    private EncodedCollection collection = packed;
    private long key;
    private int keyLength;
    private long hash;

    /** The address of the key's hash table slot; 0 if the key has no entry. */
    private long slot;
    /** Whether the entry's own trees are modified in place. */
    private boolean inPlace;

    private boolean changed;

    /** The journal entry that saves the items of trees that are modified in place; null if none is needed. */
    private @Nullable TreeBeforeImage beforeImage;

    CollectionEditor(KeySpace keys) {
        BTreeEditor editor = new BTreeEditor(keys.pages);
        this.keys = keys;
        this.trees = new BTreeCollection(editor);
        this.lazyDeleter = new SortedSetLazyDeleter(keys, editor);
    }

    /**
     * Starts editing the collection of a key.
     *
     * @param entry the entry in the slot, or 0 to start with an empty collection
     */
    void open(long name, int nameLength, long nameHash, long nameSlot, long entry, ValueType type) {
        key = name;
        keyLength = nameLength;
        hash = nameHash;
        slot = nameSlot;
        changed = false;
        beforeImage = null;
        inPlace = entry != 0 && KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.TREES);
        collection = entry == 0
                ? packed.create(type)
                : inPlace ? trees.open(entry, keys.pages.searchHints) : packed.open(entry);
    }

    /** Returns the collection, for reading only. */
    EncodedCollection collection() {
        return collection;
    }

    boolean isChanged() {
        return changed;
    }

    long size(long now) {
        return collection.count() - collection.countExpired(now);
    }

    /** Precedes each mutation. Before the first in-place change, open snapshots and the journal can save the entry. */
    private void prepareChange() {
        if (!changed && inPlace) {
            keys.pages.drainPendingReleases();
            beforeImage = keys.beforeTreesChange(hash, slot);
        }
        changed = true;
    }

    /** Copies the content of another entry. The edited collection must be empty. */
    void copy(long source) {
        changed = true;
        collection = KeyValueEntry.hasAnyFlag(source, KeyValueEntry.TREES)
                ? trees.open(source).retain()
                : packed.open(source).makeWritable();
        // Leftovers are removed sorted set members that await lazy deletion. The copy shares them, so it needs its own
        // cleanup.
        if (collection == trees && trees.hasLeftovers()) {
            lazyDeleter.add(key, keyLength, trees.memberTree.root, 0, trees.memberTree.count());
        }
    }

    /**
     * Shares the trees of a collection that was built in advance ({@link StagedCollection}). The edited collection must
     * be empty.
     */
    void adopt(BTreeCollection staged) {
        changed = true;
        collection = trees.open(staged.type, staged.memberTree.root, staged.orderTree.root)
                .retain();
    }

    /**
     * Adds or replaces a member at the position of the preceding {@code find}, whose result is {@code memberExists}.
     */
    void put(CollectionElement element, boolean memberExists) {
        if (collection == packed && !packed.canHold(element, memberExists)) {
            convertToTrees();
            // Repeats the search to position the tree cursor.
            var _ = trees.find(element);
        }
        prepareChange();
        if (beforeImage != null && memberExists) {
            beforeImage.saveMember(trees);
        } else if (beforeImage != null) {
            beforeImage.saveAbsenceOf(trees, element);
        }
        collection.put(element, memberExists);
    }

    void putAt(long rank, CollectionElement element, boolean replaces) {
        if (collection == packed && !packed.canHold(element, replaces)) {
            convertToTrees();
        }
        prepareChange();
        if (beforeImage != null) {
            beforeImage.saveRank(trees, rank, replaces);
        }
        collection.putAt(rank, element, replaces);
    }

    void removeFound() {
        prepareChange();
        if (beforeImage != null) {
            beforeImage.saveMember(trees);
        }
        collection.removeFound();
    }

    long removeExpired(long now, long countMax) {
        prepareChange();
        if (beforeImage != null) {
            beforeImage.retainRoots(trees);
        }
        return collection.removeExpired(now, countMax);
    }

    /**
     * Removes a range of ranks. A long range of a large sorted set is cut from the score-ordered tree only; the member
     * tree is then rebuilt or cleaned up lazily.
     */
    void removeRange(long from, long count) {
        prepareChange();
        if (beforeImage != null) {
            beforeImage.saveRange(trees, from, count);
        }
        long remaining = collection.count() - count;
        if (collection != trees || trees.type != ValueType.SORTED_SET || count < SortedSetLazyDeleter.RANGE_MIN) {
            collection.removeRange(from, count);
        } else if (remaining <= Math.min(count, REBUILD_MEMBERS_MAX)) {
            trees.removeRangeFromOrderTree(from, count);
            keys.pages.release(trees.rebuildMemberTree());
        } else {
            lazyDeleter.add(key, keyLength, trees.orderTree.root, from, count);
            trees.removeRangeFromOrderTree(from, count);
        }
    }

    /** Converts a packed collection to B-trees. */
    void convertToTrees() {
        if (collection == trees) {
            return;
        }
        collection = trees.open(packed.type, 0, 0);
        for (int rank = 0; rank < packed.count(); rank++) {
            packed.seek(rank);
            if (packed.type == ValueType.LIST) {
                trees.putAt(rank, packed.item, /* replaces= */ false);
            } else {
                trees.put(packed.item, trees.find(packed.item));
            }
        }
    }

    /** Stores the collection in its entry. If the size is 0, the key is removed. */
    void store(long size, long version, long deadline, long now) {
        if (beforeImage != null && !beforeImage.hasRoots()) {
            keys.undo.markPartlySaved(version);
        }
        if (size > 0 || collection == trees) {
            // Trees are stored even before a removal, so that the entry has the current roots to release.
            ValuePatch value = collection == trees
                    ? trees.writeValuePatch(valuePatch, rootsBuffer.address(), inPlace)
                    : packed.toValuePatch(valuePatch);
            var _ = keys.store(hash, slot, key, keyLength, version, deadline, value, now);
        }
        if (size <= 0) {
            keys.removeIfPresent(hash, key, keyLength);
        }
    }
}
