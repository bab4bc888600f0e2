package io.synap.engine.stream;

import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.HandleTable;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.PagePool;
import io.synap.engine.memory.SlabAllocator;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The memory of all chunks of a shard. Confined to its shard's lock.
 *
 * <p>A dropped chunk no longer belongs to the state. It is detached and freed later in small steps, with each change
 * and in housekeeping, but not before all images that need it have read it.
 */
final class StreamChunkAllocator implements SlabAllocator.BlockOwner {
    /** Releasing one event is a step; freeing a chunk counts as this many. */
    private static final int STEPS_PER_CHUNK = 32;

    private static final int STEPS_PER_CHANGE = 2 * STEPS_PER_CHUNK;
    private static final int STEPS_PER_SLICE = 8 * STEPS_PER_CHUNK;
    private static final int RETIRED_PER_SLICE = 8;
    private static final int LARGE_CHUNKS_PER_SLICE = 32;

    final LargeValueAllocator largeValues;
    final CopyOnWriteUnitRegistry units;
    private final HandleTable<StreamEventChunk> chunks;
    private final ArrayDeque<StreamEventChunk> droppedChunks = new ArrayDeque<>();
    /** The number of events already released in the first dropped chunk. */
    private int releasedEvents;
    /** The slabs that a reset left to be freed. */
    private final ArrayDeque<SlabAllocator> retired = new ArrayDeque<>();

    private final EventCorrelationIndex correlationIndex;
    private long retiredLargeValues;
    private SlabAllocator slab;

    StreamChunkAllocator(
            PagePool pool,
            CopyOnWriteUnitRegistry units,
            HandleTable<StreamEventChunk> chunks,
            EventCorrelationIndex correlationIndex) {
        this.units = units;
        this.chunks = chunks;
        this.correlationIndex = correlationIndex;
        this.largeValues = new LargeValueAllocator(pool);
        this.slab = new SlabAllocator(pool);
    }

    SlabAllocator slab() {
        return slab;
    }

    /** Adds a chunk to a room, for a first event of this length. */
    StreamEventChunk open(StreamRoom room, long offset, long millis, int length) {
        StreamEventChunk chunk = open(new StreamEventChunk(room, offset, /* retained= */ false), millis, length);
        room.addChunk(chunk);
        return chunk;
    }

    /** Creates a chunk for {@link RetainedDeadLetterEvents}. */
    StreamEventChunk openRetained(StreamRoom room, long offset, long millis, int length) {
        return open(new StreamEventChunk(room, offset, /* retained= */ true), millis, length);
    }

    /** Copies a large value. */
    long copyOfLarge(long largeValue) {
        int length = LargeValueAllocator.length(largeValue);
        long copy = largeValues.create(length);
        LargeValueAllocator.copyBetween(largeValue, copy, length);
        return copy;
    }

    private StreamEventChunk open(StreamEventChunk chunk, long millis, int length) {
        chunk.number = chunks.allocate();
        chunks.put(chunk.number, chunk);
        chunk.open(slab, millis, length);
        units.add(chunk);
        return chunk;
    }

    /** Schedules a chunk that was removed from its room to be freed. */
    void drop(StreamEventChunk chunk) {
        units.detach(chunk);
        chunk.dropped = true;
        droppedChunks.add(chunk);
    }

    /** Frees a few chunks; called with each change. */
    void freeDropped() {
        if (!droppedChunks.isEmpty()) {
            var _ = freeDropped(STEPS_PER_CHANGE);
        }
    }

    /** Frees about this many chunks and events at once. */
    void freeDropped(int chunkCount, int events) {
        var _ = freeDropped(chunkCount * STEPS_PER_CHUNK + events);
    }

    /** Frees chunks in this many steps; returns true if more can be freed. */
    private boolean freeDropped(int steps) {
        int left = steps;
        while (left > 0) {
            StreamEventChunk chunk = droppedChunks.peek();
            if (chunk == null || units.isNeeded(chunk)) {
                return false;
            }
            CompactionKeyIndex keys = chunk.room.compactionIndex;
            for (; chunk.hasExternalReferences && releasedEvents < chunk.count() && left > 0; left--) {
                releaseEvent(chunk, chunk.event(releasedEvents++), keys);
            }
            if (!chunk.hasExternalReferences || releasedEvents == chunk.count()) {
                droppedChunks.remove();
                releasedEvents = 0;
                slab.free(chunk.block);
                units.remove(chunk);
                chunks.remove(chunk.number);
                left -= STEPS_PER_CHUNK;
            }
        }
        return !droppedChunks.isEmpty();
    }

    /** Releases the data that an event refers to, and removes it from the indexes. */
    void releaseEvent(StreamEventChunk chunk, long event, @Nullable CompactionKeyIndex keys) {
        if (StoredStreamEvent.has(event, StoredStreamEvent.CAUSAL)) {
            chunk.correlationItems -= correlationIndex.remove(event);
        }
        if (keys != null && StoredStreamEvent.has(event, StoredStreamEvent.KEYED) && keys.remove(event)) {
            chunk.keyItems--;
        }
        if (StoredStreamEvent.isLarge(event)) {
            largeValues.disown(StoredStreamEvent.largeValue(event));
        }
    }

    /** Does a small part of the housekeeping; returns true if there is more to do. */
    boolean reclaimMemory() {
        boolean more = freeDropped(STEPS_PER_SLICE);
        more |= largeValues.freeUnused(LARGE_CHUNKS_PER_SLICE);
        more |= slab.defragment(this);
        return freeRetired() || more;
    }

    private boolean freeRetired() {
        for (int i = 0; i < RETIRED_PER_SLICE && retiredLargeValues != 0; i++) {
            retiredLargeValues = largeValues.releaseFirst(retiredLargeValues);
        }
        SlabAllocator first = retired.peek();
        if (first != null && first.freePages(RETIRED_PER_SLICE) == 0) {
            retired.remove();
        }
        return retiredLargeValues != 0 || !retired.isEmpty();
    }

    @Override
    public void move(long block) {
        StreamEventChunk chunk = chunks.get(StreamEventChunk.numberOf(block));
        if (chunk != null && chunk.block == block) {
            chunk.move(slab);
        }
    }

    /** Removes everything, and frees it later. */
    void reset(SlabAllocator nodes) {
        retired.add(slab.takeAll());
        retired.add(nodes.takeAll());
        while (retiredLargeValues != 0) {
            retiredLargeValues = largeValues.releaseFirst(retiredLargeValues);
        }
        retiredLargeValues = largeValues.takeOwned();
        chunks.clear();
        droppedChunks.clear();
        releasedEvents = 0;
    }

    /** The physical bytes, without complete pages of large values. */
    long slabBytes() {
        return slab.pageBytes() + largeValues.slabBytes();
    }
}
