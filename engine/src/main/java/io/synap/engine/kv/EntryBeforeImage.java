package io.synap.engine.kv;

import io.synap.engine.family.UndoJournal;
import io.synap.protocol.memory.RawMemory;
import org.jspecify.annotations.Nullable;

/**
 * The before-image of a whole key, which is about to be replaced or removed. Confined to its shard's lock.
 *
 * <p>A small entry is copied to the heap, with a reference to its large value or its trees. The block of a bigger one
 * stays allocated until the commit.
 */
final class EntryBeforeImage implements UndoJournal.Entry {
    /** The longest inline value that is copied. Copying a longer one takes more time than allocating another block. */
    static final int COPIED_BYTES_MAX = 256;

    private final KeySpace keys;
    private final long hash;

    /** The bytes of the entry; null if its block is kept. */
    private final byte @Nullable [] copy;

    private final long block;
    private final long flushCount;

    // The retained content outside the block; 0 for none.
    private final long largeValue;
    private final long membersRoot;
    private final long orderRoot;

    EntryBeforeImage(KeySpace keys, long hash, long entry) {
        boolean isLarge = KeyValueEntry.isLarge(entry);
        boolean hasTrees = KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.TREES);
        this.keys = keys;
        this.hash = hash;
        this.copy = isLarge || KeyValueEntry.valueLength(entry) <= COPIED_BYTES_MAX
                ? RawMemory.toArray(entry, KeyValueEntry.blockBytes(entry))
                : null;
        this.block = entry;
        this.flushCount = keys.flushCount;
        this.largeValue = isLarge ? KeyValueEntry.largeValueAddress(entry) : 0;
        this.membersRoot = hasTrees ? BTreeCollection.membersRoot(KeyValueEntry.value(entry)) : 0;
        this.orderRoot = hasTrees ? BTreeCollection.orderRoot(KeyValueEntry.value(entry)) : 0;
        if (isLarge) {
            keys.largeValues.retain(largeValue);
        }
        BTreePageAllocator.retain(membersRoot);
        BTreePageAllocator.retain(orderRoot);
    }

    boolean keepsBlock() {
        return copy == null;
    }

    int copiedBytes() {
        return copy == null ? 0 : copy.length;
    }

    @Override
    public void rollBack() {
        if (largeValue != 0) {
            keys.largeValues.reown(largeValue);
        }
        keys.restore(hash, copy == null ? block : toBlock(keys, copy));
    }

    @Override
    public void commit() {
        // After a flush, the block is freed with the flushed content.
        if (copy == null && flushCount == keys.flushCount) {
            keys.entrySlab.free(block);
        }
        if (largeValue != 0) {
            keys.largeValues.release(largeValue);
        }
        keys.pages.release(membersRoot);
        keys.pages.release(orderRoot);
    }

    /** Returns a new block with the bytes of an entry. */
    static long toBlock(KeySpace keys, byte[] entry) {
        long block = keys.entrySlab.allocateExact(entry.length);
        RawMemory.copy(entry, 0, block, entry.length);
        return block;
    }
}
