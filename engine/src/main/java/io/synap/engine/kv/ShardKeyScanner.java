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
    private static final int SAMPLES = 8;

    /** The number of neighbouring entries sampled from each random position. */
    private static final int CONSECUTIVE_SAMPLES = 4;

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

    /** Returns the entry to evict under this policy, or 0 if there is none. Never returns {@code excludedEntry}. */
    public long evictionCandidate(EvictionPolicy policy, long randomBits, long excludedEntry, long time) {
        return switch (policy) {
            case NOEVICTION -> 0;
            case ALLKEYS_LRU, ALLKEYS_LFU -> sampleColdest(randomBits, excludedEntry, time);
            case ALLKEYS_RANDOM -> randomEntry(randomBits, excludedEntry, time);
            case VOLATILE_TTL -> firstToExpire(excludedEntry);
            case VOLATILE_LRU, VOLATILE_LFU -> sampleColdestExpiring(SAMPLES, randomBits, excludedEntry, time);
            case VOLATILE_RANDOM -> sampleColdestExpiring(1, randomBits, excludedEntry, time);
        };
    }

    /**
     * Returns the coldest of the sampled keys with a TTL. Samples the deadline index, because few keys in the hash
     * table may have a TTL.
     */
    private long sampleColdestExpiring(int samples, long randomBits, long excludedEntry, long time) {
        long coldest = 0;
        long maxColdness = -1;
        for (int i = 0; i < samples && keys.deadlines.sample(KeyHash.mix(randomBits, i), deadlineItem); i++) {
            long entry = entryOf(deadlineItem);
            long entryColdness = keys.accessClock.coldness(entry, time);
            if (entry != excludedEntry && entryColdness > maxColdness) {
                maxColdness = entryColdness;
                coldest = entry;
            }
        }
        return coldest != 0 ? coldest : firstToExpire(excludedEntry);
    }

    /** Returns the least recently or least frequently used of a few sampled entries. */
    private long sampleColdest(long randomBits, long excludedEntry, long time) {
        long coldest = 0;
        long maxColdness = -1;
        long seed = randomBits;
        for (int i = 0; i < SAMPLES; i += CONSECUTIVE_SAMPLES) {
            seed = KeyHash.mix(seed, i);
            long segment = keys.table.segment(seed);
            int slotIndex = randomSlotIndex(seed);
            int sampledCount = 0;
            for (int n = 0; n < HashTableSegment.SLOTS && sampledCount < CONSECUTIVE_SAMPLES; n++) {
                long slot = HashTableSegment.slot(segment, slotIndex);
                slotIndex = HashTableSegment.next(slotIndex);
                if (slot == 0
                        || HashTableSegment.entry(slot) == excludedEntry
                        || KeyValueEntry.isExpired(HashTableSegment.entry(slot), time)) {
                    continue;
                }
                sampledCount++;
                long entry = HashTableSegment.entry(slot);
                long entryColdness = keys.accessClock.coldness(entry, time);
                if (entryColdness > maxColdness) {
                    maxColdness = entryColdness;
                    coldest = entry;
                }
            }
        }
        return coldest != 0 ? coldest : randomEntry(randomBits, excludedEntry, time);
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
