package io.synap.engine.stream;

import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.oplog.StreamEventFieldFormat;

/**
 * Finds the event with a key in a compacted room. Confined to its shard's lock. It can be rebuilt from the events, so
 * images do not contain it. It may contain removed events until their chunk is freed.
 */
final class CompactionKeyIndex {
    private static final int FREED_PER_SLICE = 256;

    /** One item per event: the hash of its key is the major key, and its offset the minor key. */
    private final OrderedIndex offsets;

    private final long seed;
    private final StreamEventFieldCursor cursor = new StreamEventFieldCursor();
    private final StreamEventFieldCursor otherCursor = new StreamEventFieldCursor();
    private final OrderedIndex.Item item = new OrderedIndex.Item();

    CompactionKeyIndex(SlabAllocator nodes, long seed) {
        this.offsets = new OrderedIndex(nodes);
        this.seed = seed;
    }

    /** The offset of another event in the room with the same key as this one; -1 if there is none. */
    long findOther(StreamRoom room, long event) {
        return find(room, keyOf(event), StoredStreamEvent.offset(event));
    }

    /**
     * Returns the offset of the event whose key equals the cursor's value, ignoring {@code excludedOffset}; -1 if there
     * is none.
     */
    long find(StreamRoom room, StreamEventFieldCursor key, long excludedOffset) {
        long hash = key.valueHash(seed);
        long from = 0;
        while (offsets.seek(hash, from, item) && item.major == hash) {
            long offset = item.minor;
            long other = offset == excludedOffset ? 0 : room.event(offset);
            if (other != 0 && otherCursor.of(other).seek(StreamEventFieldFormat.KEY) && key.sameValue(otherCursor)) {
                return offset;
            }
            from = offset + 1;
        }
        return -1;
    }

    /** The event with this key; 0 if there is none. */
    long find(StreamRoom room, long key, int length) {
        long hash = StreamEventFieldCursor.hash(key, length, seed);
        for (long from = 0; offsets.seek(hash, from, item) && item.major == hash; from = item.minor + 1) {
            long event = room.event(item.minor);
            if (event != 0 && cursor.of(event).seek(StreamEventFieldFormat.KEY) && cursor.valueIs(key, length)) {
                return event;
            }
        }
        return 0;
    }

    void add(long event) {
        offsets.insert(hashOf(event), StoredStreamEvent.offset(event), 0);
    }

    /** Removes an event; false if it was not in the index. */
    boolean remove(long event) {
        return offsets.remove(hashOf(event), StoredStreamEvent.offset(event));
    }

    /** Frees a slice of the index, and returns true if more remains. */
    boolean freeSlice() {
        for (int i = 0; i < FREED_PER_SLICE && !offsets.isEmpty(); i++) {
            var _ = offsets.remove(offsets.firstMajor(), offsets.firstMinor());
        }
        return !offsets.isEmpty();
    }

    private long hashOf(long event) {
        return keyOf(event).valueHash(seed);
    }

    private StreamEventFieldCursor keyOf(long event) {
        if (!cursor.of(event).seek(StreamEventFieldFormat.KEY)) {
            throw new IllegalStateException("an event without a key");
        }
        return cursor;
    }
}
