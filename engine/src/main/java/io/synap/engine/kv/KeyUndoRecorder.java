package io.synap.engine.kv;

import io.synap.engine.family.UndoJournal;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import java.lang.foreign.Arena;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides what the open undo journal saves before a key changes. Confined to its shard's lock.
 *
 * <p>A key is <em>completely saved</em> once the journal has its absence or an {@link EntryBeforeImage}. Either
 * restores the key from any later state, so further changes of the key in that transaction cost nothing.
 *
 * <p>A small change of a big value is <em>partly saved</em> instead, as a {@link RangeBeforeImage} or a
 * {@link TreeBeforeImage}. These need the state that followed their change, so the next change is saved too. When the
 * journal has grown, keys are saved completely, which bounds the journal of a script that changes one key in a loop.
 *
 * <p>The entry's version tells the cases apart: a version from before the transaction means that nothing is saved yet.
 */
final class KeyUndoRecorder {
    /** The journal size from which big values are saved completely. */
    static final long PARTIAL_IMAGES_BYTES_MAX = 1 << 20;

    private final KeySpace keys;
    private final UndoJournal journal;

    /** The versions of the entries that are partly saved, counted from the first sequence of the transaction. */
    private final BitSet partlySavedVersions = new BitSet();

    /** The serial number of the transaction that {@link #partlySavedVersions} belongs to. */
    private long serial;

    // Created on first use, because most databases have no B-tree collection.
    private @Nullable NativeBuffer itemBuffer;
    private @Nullable BTreeCollection trees;

    KeyUndoRecorder(KeySpace keys, UndoJournal journal) {
        this.keys = keys;
        this.journal = journal;
    }

    /**
     * Saves a key before {@link KeySpace#store}.
     *
     * @param entry the key's entry; 0 if it has none
     * @return whether the journal keeps the entry's block, which then must be neither overwritten nor freed
     */
    boolean beforeStore(long hash, long entry, long key, int keyLength, long version, ValuePatch patch) {
        if (entry == 0) {
            saveAbsence(hash, RawMemory.toArray(key, keyLength));
            return false;
        }
        if (isCompletelySaved(entry)) {
            return false;
        }
        if (patch.base == 0 || !prefersRange(entry, patch)) {
            return saveEntry(hash, entry);
        }
        RangeBeforeImage image = new RangeBeforeImage(keys, hash, entry, patch);
        journal.add(image, image.copiedBytes());
        markPartlySaved(version);
        return false;
    }

    /** Saves a key before {@link KeySpace#remove}. The result is that of {@link #beforeStore}. */
    boolean beforeRemove(long hash, long entry) {
        return !isCompletelySaved(entry) && saveEntry(hash, entry);
    }

    /** Saves an entry whose trees are about to change in place. Returns null if their items need not be saved. */
    @Nullable
    TreeBeforeImage beforeTreesChange(long hash, long entry) {
        if (isCompletelySaved(entry)) {
            return null;
        }
        TreeBeforeImage image = new TreeBeforeImage(keys, hash, entry);
        journal.add(image, KeyValueEntry.blockBytes(entry));
        return image;
    }

    /** The address of a buffer for one encoded item of a tree. */
    long itemBuffer() {
        if (itemBuffer == null) {
            itemBuffer = new NativeBuffer(CollectionElement.TREE_BYTES_MAX);
        }
        return itemBuffer.address();
    }

    BTreeCollection treesForRollback() {
        if (trees == null) {
            trees = new BTreeCollection(new BTreeEditor(keys.pages));
        }
        return trees;
    }

    /** Records that the entry which gets this version is only partly saved. */
    void markPartlySaved(long version) {
        if (serial != journal.serial()) {
            serial = journal.serial();
            partlySavedVersions.clear();
        }
        partlySavedVersions.set(indexOf(version));
    }

    private boolean isCompletelySaved(long entry) {
        long version = KeyValueEntry.version(entry);
        return version > journal.sequenceAtOpen()
                && (serial != journal.serial() || !partlySavedVersions.get(indexOf(version)));
    }

    private int indexOf(long version) {
        return Math.toIntExact(version - journal.sequenceAtOpen());
    }

    /** Whether a patch of the entry's own value is saved as a range. */
    private boolean prefersRange(long entry, ValuePatch patch) {
        // Without new bytes, the large value or the trees pass to the next entry, so the journal cannot take them.
        if (patch.keepsLarge() || KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.TREES)) {
            return true;
        }
        // After a complete save, the patch copies the whole value. That pays once the ranges have cost as much.
        int valueLength = KeyValueEntry.valueLength(entry);
        return valueLength > EntryBeforeImage.COPIED_BYTES_MAX
                && journal.bytes() < Math.max(PARTIAL_IMAGES_BYTES_MAX, valueLength);
    }

    private boolean saveEntry(long hash, long entry) {
        EntryBeforeImage image = new EntryBeforeImage(keys, hash, entry);
        journal.add(image, image.copiedBytes());
        return image.keepsBlock();
    }

    private void saveAbsence(long hash, byte[] name) {
        journal.add(
                () -> {
                    try (Arena arena = Arena.ofConfined()) {
                        keys.removeIfPresent(hash, toNative(name, arena), name.length);
                    }
                },
                name.length);
    }

    /** Copies bytes into an arena, and returns their address. */
    static long toNative(byte[] bytes, Arena arena) {
        long address = arena.allocate(Math.max(1, bytes.length)).address();
        RawMemory.copy(bytes, 0, address, bytes.length);
        return address;
    }
}
