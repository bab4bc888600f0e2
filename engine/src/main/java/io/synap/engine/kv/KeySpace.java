package io.synap.engine.kv;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.SingleWriterCounter;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.memory.MixedPageHeap;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.ValueType;
import io.synap.protocol.state.ShardDigestRange;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one database in a shard. Confined to the shard's lock, except the counters.
 *
 * <p>It keeps these structures consistent with each other:
 *
 * <ul>
 *   <li>The {@link KeyValueEntry} blocks, off the heap. Large strings and B-tree pages have their own allocators.
 *   <li>The {@link KeyHashTable}, which finds an entry by its key.
 *   <li>Two {@link OrderedIndex}es, which order the deadlines of keys and of hash fields.
 *   <li>The counters of keys and logical bytes.
 * </ul>
 *
 * <p>Every change goes through {@link #store}, {@link #remove} or {@link #clear}. Each first lets the open images save
 * what they have not read yet, and lets the {@link KeyUndoRecorder} save the key if the undo journal is open. Reads
 * hide an expired entry, but only an operation removes it. {@link #reclaimMemory} moves entries, so an entry's address
 * must not be kept after the lock is released.
 */
public final class KeySpace {
    /** A listener for the keys that a rollback restores and that clients may wait for. */
    @FunctionalInterface
    public interface RestoreListener {
        void restored(KeySpace keys, DataTypeStore.Kind kind, byte[] name);
    }

    private static final int LARGE_VALUES_PER_RECLAIM = 16;
    private static final int PIECES_ADDRESS_BYTES = 8;

    public final SingleWriterCounter keyCount = new SingleWriterCounter();
    public final SingleWriterCounter expiringKeyCount = new SingleWriterCounter();
    public final SingleWriterCounter usedBytes = new SingleWriterCounter();
    /** The part of the bytes that belongs to keys with a deadline. */
    public final SingleWriterCounter expiringBytes = new SingleWriterCounter();

    public final KeyHashTable table;

    /** The keys with a TTL. Maps (deadline, entry version) to the key's hash. */
    public final OrderedIndex deadlines;
    /** The hashes that have field deadlines, ordered by their earliest deadline. */
    public final OrderedIndex fieldDeadlines;

    public final BTreePageAllocator pages;
    public final LargeValueAllocator largeValues;
    public final LruLfuClock accessClock;

    /** The shard images (point-in-time snapshots) that are still reading this key space. */
    public final OpenShardImages images = new OpenShardImages();

    final UndoJournal journal;
    final KeyUndoRecorder undo;
    final SlabAllocator entrySlab;

    private final RestoreListener restoreListener;
    private final SlabAllocator segmentSlab;
    private final SlabAllocator deadlineSlab;
    /** Flushed content that is not freed yet. */
    private final Queue<LazyFreedKeySpace> flushedKeySpaces = new ArrayDeque<>();

    private @Nullable CollectionOperationExecutor collectionExecutor;
    /** The number of collections that are stored in B-trees. */
    private long treeCollectionCount;

    /** The number of flushes that were not rolled back. A flush takes all blocks of {@link #entrySlab} with it. */
    long flushCount;

    public KeySpace(
            MixedPageHeap heap,
            long hashSeed,
            LruLfuClock accessClock,
            UndoJournal journal,
            RestoreListener restoreListener) {
        this.entrySlab = new SlabAllocator(heap);
        this.segmentSlab = new SlabAllocator(heap);
        this.deadlineSlab = new SlabAllocator(heap);
        this.largeValues = new LargeValueAllocator(heap);
        this.table = new KeyHashTable(segmentSlab, hashSeed);
        this.deadlines = new OrderedIndex(deadlineSlab);
        this.fieldDeadlines = new OrderedIndex(deadlineSlab);
        this.pages = new BTreePageAllocator(heap);
        this.accessClock = accessClock;
        this.journal = journal;
        this.restoreListener = restoreListener;
        this.undo = new KeyUndoRecorder(this, journal);
    }

    public CollectionOperationExecutor collectionExecutor() {
        if (collectionExecutor == null) {
            collectionExecutor = new CollectionOperationExecutor(this);
        }
        return collectionExecutor;
    }

    /** When a key or a field expires next; Long.MAX_VALUE if none does. */
    public long nextDeadline() {
        return Math.min(deadlines.firstMajor(), fieldDeadlines.firstMajor());
    }

    /**
     * Lets the open images save the entry in a slot before its trees change. {@link #store} must follow.
     *
     * @return the journal entry that must save the changed items; null if none is needed
     */
    @Nullable
    TreeBeforeImage beforeTreesChange(long hash, long slot) {
        images.beforeChange(table, hash, entryAt(slot));
        return journal.isOpen() ? undo.beforeTreesChange(hash, entryAt(slot)) : null;
    }

    /** The entry of a key, or 0 if it is absent or expired. */
    public long peek(long key, int keyLength, long now) {
        long slot = table.slotOf(table.hashOf(key, keyLength), key, keyLength);
        if (slot == 0) {
            return 0;
        }
        long entry = entryAt(slot);
        return KeyValueEntry.isExpired(entry, now) ? 0 : entry;
    }

    public boolean isExpired(long key, int keyLength, long now) {
        long slot = table.slotOf(table.hashOf(key, keyLength), key, keyLength);
        return slot != 0 && KeyValueEntry.isExpired(entryAt(slot), now);
    }

    /** Counts an access for the eviction policy. */
    public void touch(long entry, long now) {
        int oldAccessStats = KeyValueEntry.accessStats(entry);
        int accessStats = accessClock.afterAccess(oldAccessStats, now);
        if (accessStats != oldAccessStats) {
            KeyValueEntry.setAccessStats(entry, accessStats);
        }
    }

    public LargeValueHandle retainLarge(long entry) {
        if (!KeyValueEntry.isLarge(entry)) {
            throw new IllegalArgumentException("the entry's value is not large");
        }
        return new LargeValueHandle(largeValues, KeyValueEntry.largeValueAddress(entry));
    }

    public static long entryAt(long slot) {
        return HashTableSegment.entry(RawMemory.getLong(slot));
    }

    /** The part of {@link #slabBytes} that does not belong to indexes or to flushed content. */
    public long entryAndValueSlabBytes() {
        return entrySlab.pageBytes() + largeValues.slabBytes() + pages.slabBytes();
    }

    /** The physical bytes of blocks, without the pieces of large values. */
    public long slabBytes() {
        long bytes = entryAndValueSlabBytes() + segmentSlab.pageBytes() + deadlineSlab.pageBytes();
        for (LazyFreedKeySpace old : flushedKeySpaces) {
            bytes += old.slabBytes();
        }
        return bytes;
    }

    /**
     * Sets the value, the deadline (0 for none) and the version of a key, and returns its entry. Keys, slots and
     * entries are native addresses; the key may lie inside its current entry.
     *
     * @param slot the key's hash table slot, or 0 if the key does not exist
     * @param patch describes the value as {@code length} bytes from {@code source}, written at {@code offset} over
     *     the value of the entry {@code base}, or over an empty value if that is 0
     */
    public long store(
            long hash, long slot, long key, int keyLength, long version, long deadline, ValuePatch patch, long now) {
        // For B-trees that were edited in place, beforeTreesChange() has notified the snapshots and the journal.
        boolean journalKeepsBlock = false;
        if (!patch.changedInPlace) {
            long old = slot == 0 ? 0 : entryAt(slot);
            images.beforeChange(table, hash, old);
            journalKeepsBlock = journal.isOpen() && undo.beforeStore(hash, old, key, keyLength, version, patch);
        }
        if (!flushedKeySpaces.isEmpty()) {
            // Free flushed content as new keys are stored, so that repeated filling and flushing uses bounded memory.
            var _ = freeFlushedSlice();
        }
        int accessStats;
        if (slot == 0) {
            accessStats = accessClock.initialAccess(now);
        } else {
            long old = entryAt(slot);
            accessStats = accessClock.afterAccess(KeyValueEntry.accessStats(old), now);
            untrack(old, patch.base != 0 || patch.changedInPlace);
            if (!journalKeepsBlock && tryStoreInPlace(old, keyLength, version, deadline, patch, accessStats)) {
                return track(hash, old);
            }
        }
        long entry = allocateEntry(slot, keyLength, deadline, patch.totalLength());
        buildEntry(entry, key, keyLength, version, deadline, patch, accessStats);
        if (slot == 0) {
            table.insert(hash, entry);
        } else {
            long old = entryAt(slot);
            RawMemory.putLong(slot, HashTableSegment.slotValue(hash, entry));
            if (patch.keepsLarge()) {
                // The large value is unchanged and has passed to the replacement entry, so only the block is freed.
                entrySlab.free(old);
            } else if (!journalKeepsBlock) {
                free(old);
            }
        }
        return track(hash, entry);
    }

    /** Removes the entry in a slot. */
    public void remove(long hash, long slot) {
        long entry = entryAt(slot);
        images.beforeChange(table, hash, entry);
        boolean journalKeepsBlock = journal.isOpen() && undo.beforeRemove(hash, entry);
        untrack(entry, /* keepsTrees= */ false);
        // Segments may be merged only while no snapshot scans them.
        table.remove(hash, slot, images.isEmpty());
        if (!journalKeepsBlock) {
            free(entry);
        }
    }

    /** Removes the entry of a key, if it has one. */
    void removeIfPresent(long hash, long key, int keyLength) {
        long slot = table.slotOf(hash, key, keyLength);
        if (slot != 0) {
            remove(hash, slot);
        }
    }

    /** Makes a block of {@link #entrySlab} the entry of its key again, in a rollback. */
    void restore(long hash, long entry) {
        removeIfPresent(hash, KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
        table.insert(hash, track(hash, entry));
        onRestored(hash, entry);
    }

    /** Tells the open images and the waiting clients that a rollback has restored an entry. */
    void onRestored(long hash, long entry) {
        images.onRestored(table, hash, entry);
        ValueType type = KeyValueEntry.type(entry);
        if (type == ValueType.LIST || type == ValueType.SORTED_SET) {
            byte[] name = RawMemory.toArray(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
            restoreListener.restored(this, DataTypeStore.Kind.KEY, name);
        }
    }

    /**
     * Removes all keys by detaching them. Open images continue to read them; afterwards they are freed incrementally.
     */
    public void clear() {
        List<SlabAllocator> slabs = List.of(entrySlab.detachAll(), segmentSlab.detachAll(), deadlineSlab.detachAll());
        LazyFreedKeySpace old =
                new LazyFreedKeySpace(table.frozenView(), largeValues, slabs, pages, treeCollectionCount);
        @Nullable KeyCopyOnWriteListener[] readers = images.detachAll(old, usedBytes.get());
        if (journal.isOpen()) {
            journal.add(new FlushedContent(old, readers));
        } else {
            flushedKeySpaces.add(old);
        }
        flushCount++;
        deadlines.clearWithoutFreeing();
        fieldDeadlines.clearWithoutFreeing();
        treeCollectionCount = 0;
        table.reset();
        keyCount.reset();
        expiringKeyCount.reset();
        expiringBytes.reset();
        usedBytes.reset();
    }

    /**
     * Does a small part of the housekeeping: frees unused values, and moves some entries out of sparse pages. Only the
     * location of entries changes, not the state. Returns true if there is more to do.
     */
    public boolean reclaimMemory() {
        boolean more = freeFlushedSlice();
        more |= largeValues.freeUnreferenced(LARGE_VALUES_PER_RECLAIM);
        more |= pages.reclaimMemory();
        more |= collectionExecutor != null && collectionExecutor.reclaimMemory();
        more |= entrySlab.defragment(this::relocate);
        more |= images.isEmpty() && table.mergeSparse();
        more |= table.defragment();
        return more;
    }

    /** Frees a slice of the flushed content. Returns true if more can be freed at once. */
    private boolean freeFlushedSlice() {
        for (int i = flushedKeySpaces.size(); i > 0; i--) {
            LazyFreedKeySpace oldest = flushedKeySpaces.remove();
            if (oldest.hasReaders()) {
                flushedKeySpaces.add(oldest);
            } else if (oldest.freeSlice()) {
                flushedKeySpaces.add(oldest);
                return true;
            }
        }
        return false;
    }

    /** Moves an entry to a new block. The block may be free, which only a lookup in the hash table reveals. */
    private void relocate(long block) {
        // Reading a free block is safe. It starts with a free-list pointer, whose zero upper 16 bits overlay the key
        // length, so it looks like an entry with an empty key.
        int keyLength = KeyValueEntry.keyLength(block);
        long hash = table.hashOf(KeyValueEntry.key(block), keyLength);
        long slot = table.slotOfEntry(hash, block);
        if (slot == 0) {
            return;
        }
        int bytes = KeyValueEntry.blockBytes(block);
        long entry = entrySlab.allocateExact(bytes);
        RawMemory.copy(block, entry, bytes);
        RawMemory.putLong(slot, HashTableSegment.slotValue(hash, entry));
        entrySlab.free(block);
    }

    /** A 64-bit sum over the entries in the range, independent of their order. */
    public long digest(ShardDigestRange range) {
        // The range's entries are contiguous only if the table has the same hash seed.
        boolean isContiguous = range.seed() == table.seed();
        long sum = 0;
        long position = isContiguous ? range.firstHash() : 0;
        do {
            long segment = table.segment(position);
            for (int index = 0; index < HashTableSegment.SLOTS; index++) {
                long slot = HashTableSegment.slot(segment, index);
                sum += slot == 0 ? 0 : entryDigest(HashTableSegment.entry(slot), range);
            }
            position = HashTableSegment.end(segment);
        } while (position != 0 && (!isContiguous || range.containsHash(position)));
        return sum;
    }

    private static long entryDigest(long entry, ShardDigestRange range) {
        long hash = KeyHash.hash(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry), range.seed());
        return range.containsHash(hash) ? KeyValueEntry.digest(entry, range) : 0;
    }

    /**
     * Overwrites an entry in its current block. Returns false, without a change, if the value needs another block or
     * must not be overwritten.
     */
    private boolean tryStoreInPlace(
            long entry, int keyLength, long version, long deadline, ValuePatch patch, int accessStats) {
        int valueLength = patch.totalLength();
        boolean large = KeyValueEntry.isLarge(entry);
        boolean hasDeadline = deadline != 0;
        if (hasDeadline != KeyValueEntry.hasDeadline(entry) || large != isLarge(valueLength)) {
            return false;
        }
        if (patch.keepsLarge()) {
            KeyValueEntry.putHeader(entry, version, keyLength, deadline, KeyValueEntry.LARGE, valueLength, accessStats);
            return true;
        }
        if (large) {
            long value = KeyValueEntry.largeValueAddress(entry);
            if (patch.base == 0 || !largeValues.isUnshared(value)) {
                return false;
            }
            if (valueLength > patch.baseLength()) {
                value = largeValues.extend(value, valueLength);
                KeyValueEntry.setLargeValueAddress(entry, value);
            } else if (valueLength < KeyValueEntry.valueLength(entry)) {
                largeValues.truncate(value, valueLength);
            }
            zeroGap(value, patch);
            LargeValueAllocator.write(value, patch.offset, patch.length, patch.source);
        } else {
            // Compare the lengths first, because the block size is in the page header, which is seldom in the CPU
            // cache.
            if (valueLength != KeyValueEntry.valueLength(entry)
                    && !SlabAllocator.fits(entry, KeyValueEntry.blockBytes(keyLength, hasDeadline, valueLength))) {
                return false;
            }
            long value = KeyValueEntry.value(entry);
            int gap = patch.offset - patch.baseLength();
            if (gap > 0) {
                RawMemory.fill(value + patch.baseLength(), gap, (byte) 0);
            }
            RawMemory.copy(patch.source, value + patch.offset, patch.length);
        }
        KeyValueEntry.putHeader(
                entry,
                version,
                keyLength,
                deadline,
                large ? KeyValueEntry.LARGE : patch.encodingFlags,
                valueLength,
                accessStats);
        return true;
    }

    private long allocateEntry(long slot, int keyLength, long deadline, int valueLength) {
        int bytes = KeyValueEntry.blockBytes(
                keyLength, deadline != 0, isLarge(valueLength) ? PIECES_ADDRESS_BYTES : valueLength);
        // An entry that grows in small steps gets the whole size of its class, so that it is seldom copied.
        return slot != 0 && SlabAllocator.hasSameSizeClass(entryAt(slot), bytes)
                ? entrySlab.allocate(bytes)
                : entrySlab.allocateExact(bytes);
    }

    private void buildEntry(
            long entry, long key, int keyLength, long version, long deadline, ValuePatch patch, int accessStats) {
        int valueLength = patch.totalLength();
        boolean large = isLarge(valueLength);
        KeyValueEntry.putHeader(
                entry,
                version,
                keyLength,
                deadline,
                large ? KeyValueEntry.LARGE : patch.encodingFlags,
                valueLength,
                accessStats);
        RawMemory.copy(key, KeyValueEntry.key(entry), keyLength);
        if (large) {
            boolean reusesLargeValue = patch.keepsLarge();
            KeyValueEntry.setLargeValueAddress(
                    entry,
                    reusesLargeValue
                            ? KeyValueEntry.largeValueAddress(patch.base)
                            : buildLargeValue(valueLength, patch));
            return;
        }
        long value = KeyValueEntry.value(entry);
        int baseLength = patch.baseLength();
        if (baseLength > 0) {
            KeyValueEntry.copyValue(patch.base, 0, baseLength, value);
        }
        if (patch.offset > baseLength) {
            RawMemory.fill(value + baseLength, patch.offset - baseLength, (byte) 0);
        }
        RawMemory.copy(patch.source, value + patch.offset, patch.length);
    }

    /** Allocates a large value, which is stored in 64 KiB pieces outside its entry, and fills it from the patch. */
    private long buildLargeValue(int valueLength, ValuePatch patch) {
        long value = largeValues.create(valueLength);
        int baseLength = patch.baseLength();
        if (baseLength > 0) {
            if (KeyValueEntry.isLarge(patch.base)) {
                LargeValueAllocator.copyPrefix(KeyValueEntry.largeValueAddress(patch.base), value, baseLength);
            } else {
                LargeValueAllocator.write(value, 0, baseLength, KeyValueEntry.value(patch.base));
            }
        }
        zeroGap(value, patch);
        LargeValueAllocator.write(value, patch.offset, patch.length, patch.source);
        return value;
    }

    /** Zeroes the bytes between the end of the old value and the patch's offset, as SETRANGE requires. */
    private static void zeroGap(long value, ValuePatch patch) {
        int baseLength = patch.baseLength();
        if (patch.offset > baseLength) {
            LargeValueAllocator.zero(value, baseLength, patch.offset - baseLength);
        }
    }

    private static boolean isLarge(int valueLength) {
        return valueLength > KeyValueEntry.INLINE_VALUE_BYTES_MAX;
    }

    /** Adds an entry to the counters and the deadline indexes, and returns it. */
    private long track(long hash, long entry) {
        keyCount.add(1);
        usedBytes.add(KeyValueEntry.bytes(entry));
        if (KeyValueEntry.hasDeadline(entry)) {
            expiringKeyCount.add(1);
            expiringBytes.add(KeyValueEntry.bytes(entry));
            deadlines.insert(KeyValueEntry.deadline(entry), KeyValueEntry.version(entry), hash);
        }
        if (KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.TREES | KeyValueEntry.HAS_FIELD_TTLS)) {
            trackCollection(hash, entry);
        }
        return entry;
    }

    /** Counts a B-tree collection, and indexes a hash with field TTLs. */
    private void trackCollection(long hash, long entry) {
        treeCollectionCount += KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.TREES) ? 1 : 0;
        if (KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.HAS_FIELD_TTLS)) {
            fieldDeadlines.insert(KeyValueEntry.firstFieldDeadline(entry), KeyValueEntry.version(entry), hash);
        }
    }

    private void untrackCollection(long entry, boolean keepsTrees) {
        if (KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.TREES)) {
            treeCollectionCount--;
            if (!keepsTrees) {
                pages.releaseTrees(entry);
            }
        }
        if (KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.HAS_FIELD_TTLS)
                && !fieldDeadlines.remove(KeyValueEntry.firstFieldDeadline(entry), KeyValueEntry.version(entry))) {
            throw new IllegalStateException("a hash with deadlines is not among the deadlines");
        }
    }

    /** Removes an entry from the counters and the deadline indexes. Releases its trees unless they are kept. */
    private void untrack(long entry, boolean keepsTrees) {
        if (KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.TREES | KeyValueEntry.HAS_FIELD_TTLS)) {
            untrackCollection(entry, keepsTrees);
        }
        keyCount.add(-1);
        usedBytes.add(-KeyValueEntry.bytes(entry));
        if (KeyValueEntry.hasDeadline(entry)) {
            expiringKeyCount.add(-1);
            expiringBytes.add(-KeyValueEntry.bytes(entry));
            if (!deadlines.remove(KeyValueEntry.deadline(entry), KeyValueEntry.version(entry))) {
                throw new IllegalStateException("a key with a deadline is not among the deadlines");
            }
        }
    }

    private void free(long entry) {
        if (KeyValueEntry.isLarge(entry)) {
            largeValues.disown(KeyValueEntry.largeValueAddress(entry));
        }
        entrySlab.free(entry);
    }

    /** The before-image of a flush: the detached content, which is not freed before the commit. */
    private final class FlushedContent implements UndoJournal.Entry {
        private final LazyFreedKeySpace content;
        private final @Nullable KeyCopyOnWriteListener[] readers;
        private final OrderedIndex oldDeadlines = deadlines.frozenView();
        private final OrderedIndex oldFieldDeadlines = fieldDeadlines.frozenView();
        private final long oldTreeCollectionCount = treeCollectionCount;
        private final long oldKeyCount = keyCount.get();
        private final long oldExpiringKeyCount = expiringKeyCount.get();
        private final long oldUsedBytes = usedBytes.get();
        private final long oldExpiringBytes = expiringBytes.get();

        FlushedContent(LazyFreedKeySpace content, @Nullable KeyCopyOnWriteListener[] readers) {
            this.content = content;
            this.readers = readers;
        }

        /** The key space is empty, because the later entries of the journal have removed all new keys. */
        @Override
        public void rollBack() {
            content.reattachTo(List.of(entrySlab, segmentSlab, deadlineSlab));
            table.reattach(content.table);
            deadlines.reattach(oldDeadlines);
            fieldDeadlines.reattach(oldFieldDeadlines);
            images.reattachAll(readers);
            treeCollectionCount = oldTreeCollectionCount;
            keyCount.add(oldKeyCount);
            expiringKeyCount.add(oldExpiringKeyCount);
            usedBytes.add(oldUsedBytes);
            expiringBytes.add(oldExpiringBytes);
            flushCount--;
            restoreListener.restored(KeySpace.this, DataTypeStore.Kind.DATABASES, new byte[0]);
        }

        @Override
        public void commit() {
            flushedKeySpaces.add(content);
        }
    }
}
