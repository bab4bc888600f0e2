package io.synap.engine.kv;

import io.synap.engine.family.Tally;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValues;
import io.synap.engine.memory.PagePool;
import io.synap.engine.memory.Slab;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.state.Sample;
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

    public final Tally keyCount = new Tally();
    public final Tally expiringKeyCount = new Tally();
    public final Tally usedBytes = new Tally();
    /** The part of the bytes that belongs to keys with a deadline. */
    public final Tally expiringBytes = new Tally();

    public final KeyTable table;
    public final OrderedIndex deadlines;
    /** The hashes whose fields have deadlines, by the earliest one. */
    public final OrderedIndex fieldDeadlines;

    public final Pages pages;
    public final LargeValues largeValues;
    public final AccessClock accessClock;
    public final Images images = new Images();

    private final Slab entries;
    private final Slab segments;
    private final Slab timers;
    /** Content that was removed as a whole and is not freed yet. */
    private final Queue<Retired> retired = new ArrayDeque<>();

    private @Nullable CollectionChanges collections;
    /** The number of entries with trees. */
    private long treeCount;

    public KeySpace(PagePool pool, long hashSeed, AccessClock accessClock) {
        this.entries = new Slab(pool);
        this.segments = new Slab(pool);
        this.timers = new Slab(pool);
        this.largeValues = new LargeValues(pool);
        this.table = new KeyTable(segments, hashSeed);
        this.deadlines = new OrderedIndex(timers);
        this.fieldDeadlines = new OrderedIndex(timers);
        this.pages = new Pages(pool);
        this.accessClock = accessClock;
    }

    public CollectionChanges collections() {
        if (collections == null) {
            collections = new CollectionChanges(this);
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

    public static long entryAt(long slot) {
        return Segment.entry(Memory.getLong(slot));
    }

    /** The physical bytes of blocks, without the pieces of large values. */
    public long slabBytes() {
        long bytes = entries.pageBytes()
                + segments.pageBytes()
                + timers.pageBytes()
                + largeValues.slabBytes()
                + pages.slabBytes();
        for (Retired old : retired) {
            bytes += old.slabBytes();
        }
        return bytes;
    }

    /**
     * Sets the value, the deadline (0 for none) and the version of a key, and returns its entry. {@code slot} is the
     * key's slot, or 0 if the key does not exist. The key's address may be inside its current entry.
     */
    public long store(
            long hash, long slot, long key, int keyLength, long version, long deadline, Content content, long now) {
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
            access = accessClock.used(Entry.access(old), now);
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
            Memory.putLong(slot, Segment.slotValue(hash, entry));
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
        List<Slab> slabs = List.of(entries.takeAll(), segments.takeAll(), timers.takeAll());
        Retired old = new Retired(table.asItIs(), largeValues, slabs, pages, treeCount);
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
    public boolean tidy() {
        boolean more = freeRetired();
        more |= largeValues.bury(BURIALS_PER_TIDY);
        more |= pages.tidy();
        more |= collections != null && collections.tidy();
        more |= entries.empty(this::move);
        more |= images.isEmpty() && table.mergeSparse();
        more |= table.emptyPages();
        return more;
    }

    /** Frees a part; returns true if more can be freed now. */
    private boolean freeRetired() {
        for (int i = retired.size(); i > 0; i--) {
            Retired oldest = retired.remove();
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
        int keyLength = Entry.keyLength(block);
        long hash = table.hashOf(Entry.key(block), keyLength);
        long slot = table.slotOfEntry(hash, block);
        if (slot == 0) {
            return;
        }
        int content = Entry.isLarge(block) ? PIECES_ADDRESS_BYTES : Entry.valueLength(block);
        int bytes = Entry.blockBytes(keyLength, Entry.hasDeadline(block), content);
        long entry = entries.allocate(bytes);
        Memory.copy(block, entry, bytes);
        Memory.putLong(slot, Segment.slotValue(hash, entry));
        entries.free(block);
    }

    /** A 64-bit sum over the entries of the sample, independent of their order. */
    public long digest(Sample sample) {
        // In a table with another seed they can be anywhere.
        boolean together = sample.seed() == table.seed();
        long sum = 0;
        long position = together ? sample.firstHash() : 0;
        do {
            long segment = table.segment(position);
            for (int at = 0; at < Segment.SLOTS; at++) {
                long slot = Segment.slot(segment, at);
                sum += slot == 0 ? 0 : digest(Segment.entry(slot), sample);
            }
            position = Segment.end(segment);
        } while (position != 0 && (!together || sample.hasHash(position)));
        return sum;
    }

    private static long digest(long entry, Sample sample) {
        long hash = KeyHash.hash(Entry.key(entry), Entry.keyLength(entry), sample.seed());
        return sample.hasHash(hash) ? Entry.digest(entry, sample) : 0;
    }

    private boolean storeInPlace(long entry, int keyLength, long version, long deadline, Content content, int access) {
        int total = content.total();
        boolean large = Entry.isLarge(entry);
        boolean expires = deadline != 0;
        if (expires != Entry.hasDeadline(entry) || large != isLarge(total)) {
            return false;
        }
        if (content.keepsLarge()) {
            Entry.putHeader(entry, version, keyLength, deadline, Entry.LARGE, total, access);
            return true;
        }
        if (large) {
            long value = Entry.pieces(entry);
            if (content.base == 0 || !largeValues.isUnshared(value)) {
                return false;
            }
            if (total > content.baseLength()) {
                value = largeValues.lengthen(value, total);
                Entry.setPieces(entry, value);
            }
            fillGap(value, content);
            LargeValues.write(value, content.at, content.length, content.source);
        } else {
            // The size of the block is at the start of its page, which is seldom in the processor's cache.
            if (total != Entry.valueLength(entry) && !Slab.fits(entry, Entry.blockBytes(keyLength, expires, total))) {
                return false;
            }
            long value = Entry.value(entry);
            int gap = content.at - content.baseLength();
            if (gap > 0) {
                Memory.fill(value + content.baseLength(), gap, (byte) 0);
            }
            Memory.copy(content.source, value + content.at, content.length);
        }
        Entry.putHeader(entry, version, keyLength, deadline, large ? Entry.LARGE : content.form, total, access);
        return true;
    }

    private long build(long key, int keyLength, long version, long deadline, Content content, int access) {
        int total = content.total();
        boolean large = isLarge(total);
        long entry = entries.allocate(Entry.blockBytes(keyLength, deadline != 0, large ? 8 : total));
        Entry.putHeader(entry, version, keyLength, deadline, large ? Entry.LARGE : content.form, total, access);
        Memory.copy(key, Entry.key(entry), keyLength);
        if (large) {
            boolean moved = content.keepsLarge();
            Entry.setPieces(entry, moved ? Entry.pieces(content.base) : buildPieces(total, content));
            return entry;
        }
        long value = Entry.value(entry);
        int kept = content.baseLength();
        if (kept > 0) {
            Entry.copyValue(content.base, 0, kept, value);
        }
        if (content.at > kept) {
            Memory.fill(value + kept, content.at - kept, (byte) 0);
        }
        Memory.copy(content.source, value + content.at, content.length);
        return entry;
    }

    private long buildPieces(int total, Content content) {
        long value = largeValues.create(total);
        int kept = content.baseLength();
        if (kept > 0) {
            if (Entry.isLarge(content.base)) {
                LargeValues.copyBetween(Entry.pieces(content.base), value, kept);
            } else {
                LargeValues.write(value, 0, kept, Entry.value(content.base));
            }
        }
        fillGap(value, content);
        LargeValues.write(value, content.at, content.length, content.source);
        return value;
    }

    private static void fillGap(long value, Content content) {
        int kept = content.baseLength();
        if (content.at > kept) {
            LargeValues.zero(value, kept, content.at - kept);
        }
    }

    private static boolean isLarge(int valueLength) {
        return valueLength > Entry.INLINE_VALUE_BYTES_MAX;
    }

    private long remember(long hash, long entry) {
        keyCount.add(1);
        usedBytes.add(Entry.bytes(entry));
        if (Entry.hasDeadline(entry)) {
            expiringKeyCount.add(1);
            expiringBytes.add(Entry.bytes(entry));
            deadlines.insert(Entry.deadline(entry), Entry.version(entry), hash);
        }
        if (Entry.has(entry, Entry.TREES | Entry.TIMED)) {
            rememberCollection(hash, entry);
        }
        return entry;
    }

    private void rememberCollection(long hash, long entry) {
        treeCount += Entry.has(entry, Entry.TREES) ? 1 : 0;
        if (Entry.has(entry, Entry.TIMED)) {
            fieldDeadlines.insert(Entry.firstFieldDeadline(entry), Entry.version(entry), hash);
        }
    }

    private void forgetCollection(long entry, boolean keepsTrees) {
        if (Entry.has(entry, Entry.TREES)) {
            treeCount--;
            if (!keepsTrees) {
                pages.releaseTrees(entry);
            }
        }
        if (Entry.has(entry, Entry.TIMED)
                && !fieldDeadlines.remove(Entry.firstFieldDeadline(entry), Entry.version(entry))) {
            throw new IllegalStateException("a hash with deadlines is not among the deadlines");
        }
    }

    private void forget(long entry, boolean keepsTrees) {
        if (Entry.has(entry, Entry.TREES | Entry.TIMED)) {
            forgetCollection(entry, keepsTrees);
        }
        keyCount.add(-1);
        usedBytes.add(-Entry.bytes(entry));
        if (Entry.hasDeadline(entry)) {
            expiringKeyCount.add(-1);
            expiringBytes.add(-Entry.bytes(entry));
            if (!deadlines.remove(Entry.deadline(entry), Entry.version(entry))) {
                throw new IllegalStateException("a key with a deadline is not among the deadlines");
            }
        }
    }

    private void free(long entry) {
        if (Entry.isLarge(entry)) {
            largeValues.disown(Entry.pieces(entry));
        }
        entries.free(entry);
    }
}
