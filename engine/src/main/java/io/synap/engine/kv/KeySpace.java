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
 * The keys of a shard: entries, index, deadlines and counts, which are always consistent. Confined to its shard's lock,
 * except the counters.
 *
 * <p>Every change uses {@link #store}, {@link #remove} or {@link #clear}. Each of them first lets the open images save
 * what they have not read yet.
 */
public final class KeySpace {
    private static final int BURIALS_PER_TIDY = 16;
    private static final int PIECES_ADDRESS_BYTES = 8;

    public final SingleWriterCounter keyCount = new SingleWriterCounter();
    public final SingleWriterCounter expiringKeyCount = new SingleWriterCounter();
    public final SingleWriterCounter usedBytes = new SingleWriterCounter();
    /** The part of the bytes that belongs to keys with a deadline. */
    public final SingleWriterCounter expiringBytes = new SingleWriterCounter();

    public final KeyHashTable table;
    public final OrderedIndex deadlines;
    /** The hashes whose fields have deadlines, by the earliest one. */
    public final OrderedIndex fieldDeadlines;

    public final BTreePageAllocator pages;
    public final LargeValueAllocator largeValues;
    public final LruLfuClock accessClock;
    public final OpenShardImages images = new OpenShardImages();

    private final SlabAllocator entries;
    private final SlabAllocator segments;
    private final SlabAllocator timers;
    /** Content that was removed as a whole and is not freed yet. */
    private final Queue<LazyFreedKeySpace> retired = new ArrayDeque<>();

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

    public boolean isDue(long key, int keyLength, long now) {
        long slot = table.slotOf(table.hashOf(key, keyLength), key, keyLength);
        return slot != 0 && KeyValueEntry.isExpired(entryAt(slot), now);
    }

    /** Counts an access for the eviction policy. */
    public void touch(long entry, long now) {
        int before = KeyValueEntry.access(entry);
        int access = accessClock.used(before, now);
        if (access != before) {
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
        for (LazyFreedKeySpace old : retired) {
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
        if (!retired.isEmpty()) {
            // So that repeated filling and flushing does not use more and more memory.
            var _ = freeRetired();
        }
        int access;
        if (slot == 0) {
            access = accessClock.created(now);
        } else {
            long old = entryAt(slot);
            access = accessClock.used(KeyValueEntry.access(old), now);
            forget(old, content.base != 0 || content.changedInPlace);
            if (storeInPlace(old, keyLength, version, deadline, content, access)) {
                return remember(hash, old);
            }
        }
        long entry = build(key, keyLength, version, deadline, content, access);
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
        return remember(hash, entry);
    }

    /** Removes the entry in a slot. */
    public void remove(long hash, long slot) {
        long entry = entryAt(slot);
        images.beforeChange(table, hash, entry);
        forget(entry, false);
        table.remove(hash, slot, images.isEmpty());
        free(entry);
    }

    /** Removes everything by setting it aside: open images continue to read it, then it is freed in small steps. */
    public void clear() {
        List<SlabAllocator> slabs = List.of(entries.takeAll(), segments.takeAll(), timers.takeAll());
        LazyFreedKeySpace old = new LazyFreedKeySpace(table.asItIs(), largeValues, slabs, pages, treeCount);
        images.retire(old, usedBytes.get());
        retired.add(old);
        deadlines.forget();
        fieldDeadlines.forget();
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
        boolean more = freeRetired();
        more |= largeValues.freeUnused(BURIALS_PER_TIDY);
        more |= pages.reclaimMemory();
        more |= collections != null && collections.reclaimMemory();
        more |= entries.empty(this::move);
        more |= images.isEmpty() && table.mergeSparse();
        more |= table.emptyPages();
        return more;
    }

    /** Frees a part; returns true if more can be freed now. */
    private boolean freeRetired() {
        for (int i = retired.size(); i > 0; i--) {
            LazyFreedKeySpace oldest = retired.remove();
            if (oldest.isRead()) {
                retired.add(oldest);
            } else if (oldest.freeSlice()) {
                retired.add(oldest);
                return true;
            }
        }
        return false;
    }

    /** Moves a block. Only the index knows where entries are, and whether a block contains one. */
    private void move(long block) {
        // A free block starts with an address, whose upper 16 bits are 0, so it looks like an entry with an empty
        // key.
        int keyLength = KeyValueEntry.keyLength(block);
        long hash = table.hashOf(KeyValueEntry.key(block), keyLength);
        long slot = table.slotOfEntry(hash, block);
        if (slot == 0) {
            return;
        }
        int content = KeyValueEntry.isLarge(block) ? PIECES_ADDRESS_BYTES : KeyValueEntry.valueLength(block);
        int bytes = KeyValueEntry.blockBytes(keyLength, KeyValueEntry.hasDeadline(block), content);
        long entry = entries.allocate(bytes);
        RawMemory.copy(block, entry, bytes);
        RawMemory.putLong(slot, HashTableSegment.slotValue(hash, entry));
        entries.free(block);
    }

    /** A 64-bit sum over the entries of the sample, independent of their order. */
    public long digest(ShardDigestRange sample) {
        // In a table with another seed they can be anywhere.
        boolean together = sample.seed() == table.seed();
        long sum = 0;
        long position = together ? sample.firstHash() : 0;
        do {
            long segment = table.segment(position);
            for (int at = 0; at < HashTableSegment.SLOTS; at++) {
                long slot = HashTableSegment.slot(segment, at);
                sum += slot == 0 ? 0 : digest(HashTableSegment.entry(slot), sample);
            }
            position = HashTableSegment.end(segment);
        } while (position != 0 && (!together || sample.hasHash(position)));
        return sum;
    }

    private static long digest(long entry, ShardDigestRange sample) {
        long hash = KeyHash.hash(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry), sample.seed());
        return sample.hasHash(hash) ? KeyValueEntry.digest(entry, sample) : 0;
    }

    private boolean storeInPlace(
            long entry, int keyLength, long version, long deadline, ValuePatch content, int access) {
        int total = content.total();
        boolean large = KeyValueEntry.isLarge(entry);
        boolean expires = deadline != 0;
        if (expires != KeyValueEntry.hasDeadline(entry) || large != isLarge(total)) {
            return false;
        }
        if (content.keepsLarge()) {
            KeyValueEntry.putHeader(entry, version, keyLength, deadline, KeyValueEntry.LARGE, total, access);
            return true;
        }
        if (large) {
            long value = KeyValueEntry.pieces(entry);
            if (content.base == 0 || !largeValues.isUnshared(value)) {
                return false;
            }
            if (total > content.baseLength()) {
                value = largeValues.lengthen(value, total);
                KeyValueEntry.setPieces(entry, value);
            }
            fillGap(value, content);
            LargeValueAllocator.write(value, content.at, content.length, content.source);
        } else {
            // The size of the block is at the start of its page, which is seldom in the processor's cache.
            if (total != KeyValueEntry.valueLength(entry)
                    && !SlabAllocator.fits(entry, KeyValueEntry.blockBytes(keyLength, expires, total))) {
                return false;
            }
            long value = KeyValueEntry.value(entry);
            int gap = content.at - content.baseLength();
            if (gap > 0) {
                RawMemory.fill(value + content.baseLength(), gap, (byte) 0);
            }
            RawMemory.copy(content.source, value + content.at, content.length);
        }
        KeyValueEntry.putHeader(
                entry, version, keyLength, deadline, large ? KeyValueEntry.LARGE : content.form, total, access);
        return true;
    }

    private long build(long key, int keyLength, long version, long deadline, ValuePatch content, int access) {
        int total = content.total();
        boolean large = isLarge(total);
        long entry = entries.allocate(KeyValueEntry.blockBytes(keyLength, deadline != 0, large ? 8 : total));
        KeyValueEntry.putHeader(
                entry, version, keyLength, deadline, large ? KeyValueEntry.LARGE : content.form, total, access);
        RawMemory.copy(key, KeyValueEntry.key(entry), keyLength);
        if (large) {
            boolean moved = content.keepsLarge();
            KeyValueEntry.setPieces(entry, moved ? KeyValueEntry.pieces(content.base) : buildPieces(total, content));
            return entry;
        }
        long value = KeyValueEntry.value(entry);
        int kept = content.baseLength();
        if (kept > 0) {
            KeyValueEntry.copyValue(content.base, 0, kept, value);
        }
        if (content.at > kept) {
            RawMemory.fill(value + kept, content.at - kept, (byte) 0);
        }
        RawMemory.copy(content.source, value + content.at, content.length);
        return entry;
    }

    private long buildPieces(int total, ValuePatch content) {
        long value = largeValues.create(total);
        int kept = content.baseLength();
        if (kept > 0) {
            if (KeyValueEntry.isLarge(content.base)) {
                LargeValueAllocator.copyBetween(KeyValueEntry.pieces(content.base), value, kept);
            } else {
                LargeValueAllocator.write(value, 0, kept, KeyValueEntry.value(content.base));
            }
        }
        fillGap(value, content);
        LargeValueAllocator.write(value, content.at, content.length, content.source);
        return value;
    }

    private static void fillGap(long value, ValuePatch content) {
        int kept = content.baseLength();
        if (content.at > kept) {
            LargeValueAllocator.zero(value, kept, content.at - kept);
        }
    }

    private static boolean isLarge(int valueLength) {
        return valueLength > KeyValueEntry.INLINE_VALUE_BYTES_MAX;
    }

    private long remember(long hash, long entry) {
        keyCount.add(1);
        usedBytes.add(KeyValueEntry.bytes(entry));
        if (KeyValueEntry.hasDeadline(entry)) {
            expiringKeyCount.add(1);
            expiringBytes.add(KeyValueEntry.bytes(entry));
            deadlines.insert(KeyValueEntry.deadline(entry), KeyValueEntry.version(entry), hash);
        }
        if (KeyValueEntry.has(entry, KeyValueEntry.TREES | KeyValueEntry.TIMED)) {
            rememberCollection(hash, entry);
        }
        return entry;
    }

    private void rememberCollection(long hash, long entry) {
        treeCount += KeyValueEntry.has(entry, KeyValueEntry.TREES) ? 1 : 0;
        if (KeyValueEntry.has(entry, KeyValueEntry.TIMED)) {
            fieldDeadlines.insert(KeyValueEntry.firstFieldDeadline(entry), KeyValueEntry.version(entry), hash);
        }
    }

    private void forgetCollection(long entry, boolean keepsTrees) {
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

    private void forget(long entry, boolean keepsTrees) {
        if (KeyValueEntry.has(entry, KeyValueEntry.TREES | KeyValueEntry.TIMED)) {
            forgetCollection(entry, keepsTrees);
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
