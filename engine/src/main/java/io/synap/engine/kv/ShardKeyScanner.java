package io.synap.engine.kv;

import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.KeyHash;

/**
 * Visits a shard's keys: scans, random samples, candidates for eviction. Confined to its shard's lock.
 *
 * <p>A scan visits the hashes in the order of segments and, within a segment, of home slots. Its cursor contains the
 * segment's start, its depth at that time, and the home slots already visited. A scan pauses only after an empty slot,
 * where every entry with an earlier home slot has been visited. Entries keep their home slot when segments split, so
 * the scan continues in a split segment from the same home slot; a merged segment is scanned again completely. So every
 * entry that exists during the whole scan is visited at least once.
 *
 * <pre>
 * cursor: bits 0-9 home slot, bits 10-14 depth, bits 15-42 highest bits of the position
 * </pre>
 */
public final class ShardKeyScanner {
    private static final int HOME_BITS = 10;
    private static final int DEPTH_BITS = 5;
    private static final int SLOTS_PER_CALL_MIN = 64;

    /** The number of slots that a scan call may examine per requested item, which bounds its time in a sparse table. */
    private static final int SLOTS_PER_ITEM = 8;

    private static final int RANDOM_SLOTS_MAX = 1 << 16;

    /** The number of eviction candidates that one visit of a database samples. */
    private static final int SAMPLES = 4;

    private final KeySpace keys;
    private final OrderedIndex.Item deadlineItem = new OrderedIndex.Item();

    public ShardKeyScanner(KeySpace keys) {
        this.keys = keys;
    }

    /**
     * Visits about as many entries as hinted and returns the next cursor. A scan starts with cursor 0 and is complete
     * when 0 is returned; cursors have at most 43 bits. Every key that exists from the first call to the last is
     * visited at least once, whatever else happens in the shard.
     */
    public long scan(long cursor, int countHint, long time, KeyScanVisitor visitor) {
        long segmentHash = cursor >>> (HOME_BITS + DEPTH_BITS) << (64 - KeyHashTable.DEPTH_MAX);
        int depth = (int) ((cursor >>> HOME_BITS) & ((1 << DEPTH_BITS) - 1));
        int startSlot = (int) (cursor & ((1 << HOME_BITS) - 1));
        long slotsLeft = Math.max(SLOTS_PER_CALL_MIN, (long) countHint * SLOTS_PER_ITEM);
        int itemsLeft = Math.max(1, countHint);
        while (true) {
            long segment = keys.table.segment(segmentHash);
            // A lower depth means that the segment may have been merged since the cursor was issued, so scan it from
            // its start.
            if (HashTableSegment.depth(segment) < depth) {
                startSlot = 0;
            }
            depth = HashTableSegment.depth(segment);
            for (int slotIndex = startSlot; slotIndex < HashTableSegment.SLOTS; slotIndex++) {
                long slot = HashTableSegment.slot(segment, slotIndex);
                slotsLeft--;
                if (slot == 0 && (itemsLeft <= 0 || slotsLeft <= 0) && slotIndex + 1 < HashTableSegment.SLOTS) {
                    return encodeCursor(HashTableSegment.start(segment), depth, slotIndex + 1);
                }
                // The home slot is where linear probing for an entry starts. Entries that wrapped around the segment's
                // end are left to visitWrapped.
                if (slot != 0 && HashTableSegment.home(slot) <= slotIndex && visitIfLive(slot, time, visitor)) {
                    itemsLeft--;
                }
            }
            visitWrapped(segment, time, visitor);
            segmentHash = HashTableSegment.end(segment);
            startSlot = 0;
            if (segmentHash == 0) {
                return 0;
            }
            if (itemsLeft <= 0 || slotsLeft <= 0) {
                return encodeCursor(segmentHash, HashTableSegment.depth(keys.table.segment(segmentHash)), 0);
            }
        }
    }

    /**
     * Like {@link #scan}, but visits no key twice. It visits the rest of one segment, so that all hashes below the
     * cursor are done. Its cursors must not be mixed with those of {@link #scan}.
     */
    public long scanDistinct(long cursor, long time, KeyScanVisitor visitor) {
        long firstHash = cursor << (64 - KeyHashTable.DEPTH_MAX);
        long segment = keys.table.segment(firstHash);
        // A segment that starts before the cursor was merged with one that is done.
        boolean isMerged = HashTableSegment.start(segment) != firstHash;
        for (int slotIndex = 0; slotIndex < HashTableSegment.SLOTS; slotIndex++) {
            long slot = HashTableSegment.slot(segment, slotIndex);
            if (slot != 0 && (!isMerged || Long.compareUnsigned(hashOf(slot), firstHash) >= 0)) {
                var _ = visitIfLive(slot, time, visitor);
            }
        }
        return HashTableSegment.end(segment) >>> (64 - KeyHashTable.DEPTH_MAX);
    }

    private long hashOf(long slot) {
        long entry = HashTableSegment.entry(slot);
        return keys.table.hashOf(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
    }

    /** Visits entries whose home slot is near the segment's end but that are stored at its start. */
    private static void visitWrapped(long segment, long time, KeyScanVisitor visitor) {
        for (int slotIndex = 0; slotIndex < HashTableSegment.SLOTS; slotIndex++) {
            long slot = HashTableSegment.slot(segment, slotIndex);
            if (slot == 0) {
                return;
            }
            if (HashTableSegment.home(slot) > slotIndex) {
                var _ = visitIfLive(slot, time, visitor);
            }
        }
    }

    private static boolean visitIfLive(long slot, long time, KeyScanVisitor visitor) {
        long entry = HashTableSegment.entry(slot);
        if (KeyValueEntry.isExpired(entry, time)) {
            return false;
        }
        visitor.entry(entry);
        return true;
    }

    private static long encodeCursor(long segmentHash, int depth, int home) {
        return segmentHash >>> (64 - KeyHashTable.DEPTH_MAX) << (HOME_BITS + DEPTH_BITS)
                | (long) depth << HOME_BITS
                | home;
    }

    /** A random entry that is not expired, or 0 if none is found after a limited search. */
    public long randomEntry(long randomBits, long time) {
        return randomEntry(randomBits, 0, time);
    }

    private long randomEntry(long randomBits, long excludedEntry, long time) {
        if (keys.keyCount.get() == 0) {
            return 0;
        }
        long segmentHash = KeyHash.mix(randomBits, 0);
        int slotIndex = randomSlotIndex(randomBits);
        long segment = keys.table.segment(segmentHash);
        for (int i = 0; i < RANDOM_SLOTS_MAX; i++) {
            long slot = HashTableSegment.slot(segment, slotIndex);
            if (slot != 0
                    && HashTableSegment.entry(slot) != excludedEntry
                    && !KeyValueEntry.isExpired(HashTableSegment.entry(slot), time)) {
                return HashTableSegment.entry(slot);
            }
            slotIndex = HashTableSegment.next(slotIndex);
            if (slotIndex == 0) {
                segment = keys.table.segment(HashTableSegment.end(segment));
            }
        }
        return 0;
    }

    /**
     * Offers a few random keys that the policy may evict to the pool, and returns how many. A random policy gets one.
     *
     * @param excludedEntry an entry that must not be evicted; 0 for none
     */
    public int sampleForEviction(
            EvictionPolicy policy, long randomBits, long excludedEntry, long time, EvictionPool pool) {
        return switch (policy) {
            case NOEVICTION -> 0;
            case ALLKEYS_LRU, ALLKEYS_LFU -> sampleNeighbours(policy, randomBits, excludedEntry, time, pool);
            case ALLKEYS_RANDOM -> offer(policy, randomEntry(randomBits, excludedEntry, time), time, pool);
            case VOLATILE_LRU, VOLATILE_LFU, VOLATILE_TTL, VOLATILE_RANDOM ->
                sampleExpiring(policy, randomBits, excludedEntry, time, pool);
        };
    }

    /**
     * Returns the entry to evict for a candidate of this database, or 0 if the candidate is outdated. For VOLATILE_TTL
     * it is the entry with the earliest deadline. It may be expired, and is never {@code excludedEntry}.
     */
    public long entryToEvict(EvictionPolicy policy, EvictionPool.Candidate candidate, long excludedEntry, long time) {
        long slot = keys.table.slotOfVersion(candidate.hash, candidate.version);
        if (slot == 0) {
            return 0;
        }
        long entry = KeySpace.entryAt(slot);
        if (entry == excludedEntry
                || (policy.isVolatile() && !KeyValueEntry.hasDeadline(entry))
                || evictionPriority(policy, entry, time) < candidate.priority) {
            return 0;
        }
        return policy == EvictionPolicy.VOLATILE_TTL ? firstToExpire(excludedEntry) : entry;
    }

    /** Samples the deadline index, because few keys in the hash table may have a TTL. */
    private int sampleExpiring(
            EvictionPolicy policy, long randomBits, long excludedEntry, long time, EvictionPool pool) {
        long samples = Math.min(policy.isRandom() ? 1 : SAMPLES, keys.expiringKeyCount.get());
        int offered = 0;
        for (int i = 0; i < samples && keys.deadlines.sample(KeyHash.mix(randomBits, i), deadlineItem); i++) {
            long entry = entryOf(deadlineItem);
            offered += offer(policy, entry == excludedEntry ? firstToExpire(excludedEntry) : entry, time, pool);
        }
        return offered;
    }

    /** Samples the entries after a random slot. */
    private int sampleNeighbours(
            EvictionPolicy policy, long randomBits, long excludedEntry, long time, EvictionPool pool) {
        long segment = keys.table.segment(KeyHash.mix(randomBits, 0));
        int slotIndex = randomSlotIndex(randomBits);
        int samples = Math.min(SAMPLES, HashTableSegment.count(segment));
        int offered = 0;
        for (int n = 0; n < HashTableSegment.SLOTS && offered < samples; n++) {
            long entry = HashTableSegment.entry(HashTableSegment.slot(segment, slotIndex));
            slotIndex = HashTableSegment.next(slotIndex);
            if (entry != 0 && entry != excludedEntry && !KeyValueEntry.isExpired(entry, time)) {
                offered += offer(policy, entry, time, pool);
            }
        }
        return offered;
    }

    /** Returns the number of offered entries: 0 if the entry is 0. */
    private int offer(EvictionPolicy policy, long entry, long time, EvictionPool pool) {
        if (entry == 0) {
            return 0;
        }
        long priority = evictionPriority(policy, entry, time);
        if (pool.accepts(priority)) {
            long hash = keys.table.hashOf(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
            pool.add(hash, KeyValueEntry.version(entry), priority);
        }
        return 1;
    }

    private long evictionPriority(EvictionPolicy policy, long entry, long time) {
        if (policy.isRandom()) {
            return 0;
        }
        return policy == EvictionPolicy.VOLATILE_TTL
                ? -KeyValueEntry.deadline(entry)
                : keys.accessClock.coldness(entry, time);
    }

    private long firstToExpire(long excludedEntry) {
        boolean found = keys.deadlines.seek(0, 0, deadlineItem);
        // The index is keyed by (deadline, version), and a version identifies one entry. The excluded entry is skipped.
        if (found && excludedEntry != 0 && deadlineItem.minor == KeyValueEntry.version(excludedEntry)) {
            found = keys.deadlines.seek(deadlineItem.major, deadlineItem.minor + 1, deadlineItem);
        }
        return found ? entryOf(deadlineItem) : 0;
    }

    /**
     * Resolves an item of the deadline index, whose payload is the key's hash and whose minor key is the entry's
     * version.
     */
    private long entryOf(OrderedIndex.Item deadline) {
        return KeySpace.entryAt(keys.table.slotOfVersion(deadline.payload, deadline.minor));
    }

    private static int randomSlotIndex(long randomBits) {
        return (int) Long.remainderUnsigned(KeyHash.mix(randomBits, 1), HashTableSegment.SLOTS);
    }
}
