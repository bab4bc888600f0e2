package io.synap.engine.kv;

import io.synap.engine.family.SingleWriterCounter;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.memory.PagePool;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.memory.RawMemory;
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
 * what they have not read yet. Reads hide an expired entry, but only an operation removes it. {@link #reclaimMemory}
 * moves entries, so an entry's address must not be kept after the lock is released.
 */
public final class KeySpace {
    private static final int LARGE_VALUES_PER_RECLAIM = 16;
    private static final int PIECES_ADDRESS_BYTES = 8;

    public final SingleWriterCounter keyCount = new SingleWriterCounter();
    public final SingleWriterCounter expiringKeyCount = new SingleWriterCounter();
    public final SingleWriterCounter usedBytes = new SingleWriterCounter();
    /** The part of the bytes that belongs to keys with a deadline. */
    public final SingleWriterCounter expiringBytes = new SingleWriterCounter();

    public final KeyHashTable table;
    public final OrderedIndex deadlines;
    /** The hashes that have field deadlines, ordered by their earliest deadline. */
    public final OrderedIndex fieldDeadlines;

    public final BTreePageAllocator pages;
    public final LargeValueAllocator largeValues;
    public final LruLfuClock accessClock;

    /** The shard images (point-in-time snapshots) that are still reading this key space. */
    public final OpenShardImages images = new OpenShardImages();

    private final SlabAllocator entries;
    private final SlabAllocator segments;
    private final SlabAllocator timers;
    /** Flushed content that is not freed yet. */
    private final Queue<LazyFreedKeySpace> detached = new ArrayDeque<>();

    private @Nullable CollectionOperationExecutor collections;
    /** The number of entries with trees. */
    private long treeCount;

    public KeySpace(PagePool pool, long hashSeed, LruLfuClock accessClock) {
        this.entries = new SlabAllocator(pool);
        this.segments = new SlabAllocator(pool);
        this.timers = new SlabAllocator(pool);
        this.largeValues = new LargeValueAllocator(pool);
        this.table = new KeyHashTable(segments, hashSeed);
        this.deadlines = new OrderedIndex(timers);
        this.fieldDeadlines = new OrderedIndex(timers);
        this.pages = new BTreePageAllocator(pool);
        this.accessClock = accessClock;
    }

    public CollectionOperationExecutor collections() {
        if (collections == null) {
            collections = new CollectionOperationExecutor(this);
        }
        return collections;
    }

    /** When a key or a field expires next; Long.MAX_VALUE if none does. */
    public long nextDeadline() {
        return Math.min(deadlines.firstMajor(), fieldDeadlines.firstMajor());
    }

    /** Lets the open images save the entry in a slot before its trees change. {@link #store} must follow. */
    public void beforeTreesChange(long hash, long slot) {
        images.beforeChange(table, hash, entryAt(slot));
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
        int oldAccess = KeyValueEntry.access(entry);
        int access = accessClock.afterAccess(oldAccess, now);
        if (access != oldAccess) {
            KeyValueEntry.setAccess(entry, access);
        }
    }

    public LargeValueHandle retainLarge(long entry) {
        if (!KeyValueEntry.isLarge(entry)) {
            throw new IllegalArgumentException("the entry's value is not large");
        }
        return new LargeValueHandle(largeValues, KeyValueEntry.pieces(entry));
    }

    public static long entryAt(long slot) {
        return HashTableSegment.entry(RawMemory.getLong(slot));
    }

    /** The physical bytes of blocks, without the pieces of large values. */
    public long slabBytes() {
        long bytes = entries.pageBytes()
                + segments.pageBytes()
                + timers.pageBytes()
                + largeValues.slabBytes()
                + pages.slabBytes();
        for (LazyFreedKeySpace old : detached) {
            bytes += old.slabBytes();
        }
        return bytes;
    }

    /**
     * Sets the value, the deadline (0 for none) and the version of a key, and returns its entry. {@code slot} is the
     * key's slot, or 0 if the key does not exist. The key's address may be inside its current entry.
     */
    public long store(
            long hash, long slot, long key, int keyLength, long version, long deadline, ValuePatch content, long now) {
        if (!content.changedInPlace) {
            images.beforeChange(table, hash, slot == 0 ? 0 : entryAt(slot));
        }
        if (!detached.isEmpty()) {
            // Free flushed content as new keys are stored, so that repeated filling and flushing uses bounded memory.
            var _ = freeDetached();
        }
        int access;
        if (slot == 0) {
            access = accessClock.initialAccess(now);
        } else {
            long old = entryAt(slot);
            access = accessClock.afterAccess(KeyValueEntry.access(old), now);
            untrack(old, content.base != 0 || content.changedInPlace);
            if (storeInPlace(old, keyLength, version, deadline, content, access)) {
                return track(hash, old);
            }
        }
        long entry = buildEntry(key, keyLength, version, deadline, content, access);
        if (slot == 0) {
            table.insert(hash, entry);
        } else {
            long old = entryAt(slot);
            RawMemory.putLong(slot, HashTableSegment.slotValue(hash, entry));
            if (content.keepsLarge()) {
                entries.free(old);
            } else {
                free(old);
            }
        }
        return track(hash, entry);
    }

    /** Removes the entry in a slot. */
    public void remove(long hash, long slot) {
        long entry = entryAt(slot);
        images.beforeChange(table, hash, entry);
        untrack(entry, /* keepsTrees= */ false);
        table.remove(hash, slot, images.isEmpty());
        free(entry);
    }

    /**
     * Removes all keys by detaching them. Open images continue to read them; afterwards they are freed incrementally.
     */
    public void clear() {
        List<SlabAllocator> slabs = List.of(entries.takeAll(), segments.takeAll(), timers.takeAll());
        LazyFreedKeySpace old = new LazyFreedKeySpace(table.frozenView(), largeValues, slabs, pages, treeCount);
        images.detachAll(old, usedBytes.get());
        detached.add(old);
        deadlines.clearWithoutFreeing();
        fieldDeadlines.clearWithoutFreeing();
        treeCount = 0;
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
        boolean more = freeDetached();
        more |= largeValues.freeUnused(LARGE_VALUES_PER_RECLAIM);
        more |= pages.reclaimMemory();
        more |= collections != null && collections.reclaimMemory();
        more |= entries.defragment(this::relocate);
        more |= images.isEmpty() && table.mergeSparse();
        more |= table.defragment();
        return more;
    }

    /** Frees a slice of the flushed content. Returns true if more can be freed at once. */
    private boolean freeDetached() {
        for (int i = detached.size(); i > 0; i--) {
            LazyFreedKeySpace oldest = detached.remove();
            if (oldest.hasReaders()) {
                detached.add(oldest);
            } else if (oldest.freeSlice()) {
                detached.add(oldest);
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
        int valueBytes = KeyValueEntry.isLarge(block) ? PIECES_ADDRESS_BYTES : KeyValueEntry.valueLength(block);
        int bytes = KeyValueEntry.blockBytes(keyLength, KeyValueEntry.hasDeadline(block), valueBytes);
        long entry = entries.allocate(bytes);
        RawMemory.copy(block, entry, bytes);
        RawMemory.putLong(slot, HashTableSegment.slotValue(hash, entry));
        entries.free(block);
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
                sum += slot == 0 ? 0 : digest(HashTableSegment.entry(slot), range);
            }
            position = HashTableSegment.end(segment);
        } while (position != 0 && (!isContiguous || range.containsHash(position)));
        return sum;
    }

    private static long digest(long entry, ShardDigestRange range) {
        long hash = KeyHash.hash(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry), range.seed());
        return range.containsHash(hash) ? KeyValueEntry.digest(entry, range) : 0;
    }

    /**
     * Overwrites an entry in its current block. Returns false, without a change, if the value needs another block or
     * must not be overwritten.
     */
    private boolean storeInPlace(
            long entry, int keyLength, long version, long deadline, ValuePatch content, int access) {
        int valueLength = content.totalLength();
        boolean large = KeyValueEntry.isLarge(entry);
        boolean expires = deadline != 0;
        if (expires != KeyValueEntry.hasDeadline(entry) || large != isLarge(valueLength)) {
            return false;
        }
        if (content.keepsLarge()) {
            KeyValueEntry.putHeader(entry, version, keyLength, deadline, KeyValueEntry.LARGE, valueLength, access);
            return true;
        }
        if (large) {
            long value = KeyValueEntry.pieces(entry);
            if (content.base == 0 || !largeValues.isUnshared(value)) {
                return false;
            }
            if (valueLength > content.baseLength()) {
                value = largeValues.extend(value, valueLength);
                KeyValueEntry.setPieces(entry, value);
            }
            fillGap(value, content);
            LargeValueAllocator.write(value, content.offset, content.length, content.source);
        } else {
            // Compare the lengths first, because the block size is in the page header, which is seldom in the CPU
            // cache.
            if (valueLength != KeyValueEntry.valueLength(entry)
                    && !SlabAllocator.fits(entry, KeyValueEntry.blockBytes(keyLength, expires, valueLength))) {
                return false;
            }
            long value = KeyValueEntry.value(entry);
            int gap = content.offset - content.baseLength();
            if (gap > 0) {
                RawMemory.fill(value + content.baseLength(), gap, (byte) 0);
            }
            RawMemory.copy(content.source, value + content.offset, content.length);
        }
        KeyValueEntry.putHeader(
                entry,
                version,
                keyLength,
                deadline,
                large ? KeyValueEntry.LARGE : content.encodingFlags,
                valueLength,
                access);
        return true;
    }

    private long buildEntry(long key, int keyLength, long version, long deadline, ValuePatch content, int access) {
        int valueLength = content.totalLength();
        boolean large = isLarge(valueLength);
        long entry = entries.allocate(KeyValueEntry.blockBytes(keyLength, deadline != 0, large ? 8 : valueLength));
        KeyValueEntry.putHeader(
                entry,
                version,
                keyLength,
                deadline,
                large ? KeyValueEntry.LARGE : content.encodingFlags,
                valueLength,
                access);
        RawMemory.copy(key, KeyValueEntry.key(entry), keyLength);
        if (large) {
            boolean moved = content.keepsLarge();
            KeyValueEntry.setPieces(
                    entry, moved ? KeyValueEntry.pieces(content.base) : buildPieces(valueLength, content));
            return entry;
        }
        long value = KeyValueEntry.value(entry);
        int baseLength = content.baseLength();
        if (baseLength > 0) {
            KeyValueEntry.copyValue(content.base, 0, baseLength, value);
        }
        if (content.offset > baseLength) {
            RawMemory.fill(value + baseLength, content.offset - baseLength, (byte) 0);
        }
        RawMemory.copy(content.source, value + content.offset, content.length);
        return entry;
    }

    /** Allocates a large value, which is stored in 64 KiB pieces outside its entry, and fills it from the patch. */
    private long buildPieces(int valueLength, ValuePatch content) {
        long value = largeValues.create(valueLength);
        int baseLength = content.baseLength();
        if (baseLength > 0) {
            if (KeyValueEntry.isLarge(content.base)) {
                LargeValueAllocator.copyBetween(KeyValueEntry.pieces(content.base), value, baseLength);
            } else {
                LargeValueAllocator.write(value, 0, baseLength, KeyValueEntry.value(content.base));
            }
        }
        fillGap(value, content);
        LargeValueAllocator.write(value, content.offset, content.length, content.source);
        return value;
    }

    private static void fillGap(long value, ValuePatch content) {
        int baseLength = content.baseLength();
        if (content.offset > baseLength) {
            LargeValueAllocator.zero(value, baseLength, content.offset - baseLength);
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
        if (KeyValueEntry.has(entry, KeyValueEntry.TREES | KeyValueEntry.TIMED)) {
            trackCollection(hash, entry);
        }
        return entry;
    }

    private void trackCollection(long hash, long entry) {
        treeCount += KeyValueEntry.has(entry, KeyValueEntry.TREES) ? 1 : 0;
        if (KeyValueEntry.has(entry, KeyValueEntry.TIMED)) {
            fieldDeadlines.insert(KeyValueEntry.firstFieldDeadline(entry), KeyValueEntry.version(entry), hash);
        }
    }

    private void untrackCollection(long entry, boolean keepsTrees) {
        if (KeyValueEntry.has(entry, KeyValueEntry.TREES)) {
            treeCount--;
            if (!keepsTrees) {
                pages.releaseTrees(entry);
            }
        }
        if (KeyValueEntry.has(entry, KeyValueEntry.TIMED)
                && !fieldDeadlines.remove(KeyValueEntry.firstFieldDeadline(entry), KeyValueEntry.version(entry))) {
            throw new IllegalStateException("a hash with deadlines is not among the deadlines");
        }
    }

    /** Removes an entry from the counters and the deadline indexes. Releases its trees unless they are kept. */
    private void untrack(long entry, boolean keepsTrees) {
        if (KeyValueEntry.has(entry, KeyValueEntry.TREES | KeyValueEntry.TIMED)) {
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
            largeValues.disown(KeyValueEntry.pieces(entry));
        }
        entries.free(entry);
    }
}
