package io.synap.engine.kv;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.operation.ValueType;

/**
 * A collection while an operation changes it, until it is stored in its entry again. Confined to its shard's lock. The changes are those
 * of {@link EncodedCollection}. A small collection that outgrows its limits becomes a large one, and stays so.
 */
final class CollectionEditor {
    /** A sorted set that keeps no more than this after a long range is removed gets a new first tree. */
    private static final int REBUILT_MAX = 2048;

    final SortedSetLazyDeleter leftovers;

    private final KeySpace keys;
    private final PackedCollection packed = new PackedCollection();
    private final BTreeCollection trees;
    private final ValuePatch content = new ValuePatch();
    private final NativeBuffer roots = new NativeBuffer(BTreeCollection.VALUE_BYTES_MAX);

    private EncodedCollection form = packed;
    private long key;
    private int keyLength;
    private long hash;
    private long slot;
    /** Whether the trees are those of the entry. */
    private boolean inPlace;

    private boolean changed;

    CollectionEditor(KeySpace keys) {
        BTreeEditor editor = new BTreeEditor(keys.pages);
        this.keys = keys;
        this.trees = new BTreeCollection(editor);
        this.leftovers = new SortedSetLazyDeleter(keys, editor);
    }

    /** @param entry what it starts with: the entry in the slot, or 0 for nothing */
    void open(long name, int nameLength, long nameHash, long nameSlot, long entry, ValueType type) {
        key = name;
        keyLength = nameLength;
        hash = nameHash;
        slot = nameSlot;
        changed = false;
        inPlace = entry != 0 && KeyValueEntry.has(entry, KeyValueEntry.TREES);
        form = entry == 0 ? packed.create(type) : inPlace ? trees.open(entry) : packed.open(entry);
    }

    /** To read it. */
    EncodedCollection form() {
        return form;
    }

    boolean isChanged() {
        return changed;
    }

    long size(long now) {
        return form.count() - form.countExpired(now);
    }

    private EncodedCollection changing() {
        if (!changed && inPlace) {
            keys.pages.releaseClosed();
            keys.beforeTreesChange(hash, slot);
        }
        changed = true;
        return form;
    }

    /** Takes the content of another entry, while it is empty. */
    void copy(long source) {
        changed = true;
        form = KeyValueEntry.has(source, KeyValueEntry.TREES)
                ? trees.open(source).retain()
                : packed.open(source).changeable();
        if (form == trees && trees.hasLeftovers()) {
            leftovers.add(key, keyLength, trees.members.root, 0, trees.members.count());
        }
    }

    /** Shares the trees of a {@link StagedCollection}, while it is empty. */
    void adopt(BTreeCollection staged) {
        changed = true;
        form = trees.open(staged.type, staged.members.root, staged.order.root).retain();
    }

    void put(CollectionElement given, boolean found) {
        if (form == packed && !packed.canHold(given, found)) {
            enlarge();
            var _ = trees.find(given);
        }
        changing().put(given, found);
    }

    void putAt(long rank, CollectionElement given, boolean replaces) {
        if (form == packed && !packed.canHold(given, replaces)) {
            enlarge();
        }
        changing().putAt(rank, given, replaces);
    }

    void removeFound() {
        changing().removeFound();
    }

    long removeExpired(long now, long most) {
        return changing().removeExpired(now, most);
    }

    void removeRange(long from, long count) {
        long kept = changing().count() - count;
        if (form != trees || trees.type != ValueType.SORTED_SET || count < SortedSetLazyDeleter.RANGE_MIN) {
            form.removeRange(from, count);
        } else if (kept <= Math.min(count, REBUILT_MAX)) {
            trees.cutRange(from, count);
            keys.pages.release(trees.rebuildMembers());
        } else {
            leftovers.add(key, keyLength, trees.order.root, from, count);
            trees.cutRange(from, count);
        }
    }

    /** Makes it a large one. */
    void enlarge() {
        if (form == trees) {
            return;
        }
        form = trees.open(packed.type, 0, 0);
        for (int rank = 0; rank < packed.count(); rank++) {
            packed.seek(rank);
            if (packed.type == ValueType.LIST) {
                trees.putAt(rank, packed.item, false);
            } else {
                trees.put(packed.item, trees.find(packed.item));
            }
        }
    }

    /** Ends the change. With the size 0, the key is removed. */
    void store(long size, long version, long deadline, long now) {
        if (size > 0 || form == trees) {
            // Also before a removal, so that the entry has the roots to release.
            ValuePatch value = form == trees ? trees.into(content, roots.address(), inPlace) : packed.into(content);
            var _ = keys.store(hash, slot, key, keyLength, version, deadline, value, now);
        }
        long left = size > 0 ? 0 : keys.table.slotOf(hash, key, keyLength);
        if (left != 0) {
            keys.remove(hash, left);
        }
    }
}
