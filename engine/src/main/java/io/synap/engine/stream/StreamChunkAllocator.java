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
    private static final int PIECES_PER_SLICE = 32;

    final LargeValueAllocator larges;
    final CopyOnWriteUnitRegistry units;
    private final HandleTable<StreamEventChunk> chunks;
    private final ArrayDeque<StreamEventChunk> aside = new ArrayDeque<>();
    /** The number of released events in the first of them. */
    private int releasedEvents;
    /** Slabs and a chain of large values left from a reset. */
    private final ArrayDeque<SlabAllocator> retired = new ArrayDeque<>();

    private final EventCorrelationIndex causes;
    private long retiredLarges;
    private SlabAllocator slab;

    StreamChunkAllocator(
            PagePool pool,
            CopyOnWriteUnitRegistry units,
            HandleTable<StreamEventChunk> chunks,
            EventCorrelationIndex causes) {
        this.units = units;
        this.chunks = chunks;
        this.causes = causes;
        this.larges = new LargeValueAllocator(pool);
        this.slab = new SlabAllocator(pool);
    }

    SlabAllocator slab() {
        return slab;
    }

    /** Adds a chunk to a room, for a first event of this length. */
    StreamEventChunk open(StreamRoom room, long offset, long millis, int length) {
        StreamEventChunk chunk = open(new StreamEventChunk(room, offset, false), millis, length);
        room.addChunk(chunk);
        return chunk;
    }

    /** Creates a chunk for {@link RetainedDeadLetterEvents}. */
    StreamEventChunk openKept(StreamRoom room, long offset, long millis, int length) {
        return open(new StreamEventChunk(room, offset, true), millis, length);
    }

    /** Copies a large value. */
    long copyOfLarge(long pieces) {
        int length = LargeValueAllocator.length(pieces);
        long copy = larges.create(length);
        LargeValueAllocator.copyBetween(pieces, copy, length);
        return copy;
    }

    private StreamEventChunk open(StreamEventChunk chunk, long millis, int length) {
        chunk.number = chunks.next();
        chunks.put(chunk.number, chunk);
        chunk.open(slab, millis, length);
        units.add(chunk);
        return chunk;
    }

    /** Sets a chunk aside that was removed from its room. */
    void drop(StreamEventChunk chunk) {
        units.setAside(chunk);
        chunk.dropped = true;
        aside.add(chunk);
    }

    /** Frees a few chunks; called with each change. */
    void freeDropped() {
        if (!aside.isEmpty()) {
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
            StreamEventChunk chunk = aside.peek();
            if (chunk == null || units.isNeeded(chunk)) {
                return false;
            }
            CompactionKeyIndex keys = chunk.room.keys;
            for (; chunk.entangled && releasedEvents < chunk.count() && left > 0; left--) {
                forget(chunk, chunk.event(releasedEvents++), keys);
            }
            if (!chunk.entangled || releasedEvents == chunk.count()) {
                aside.remove();
                releasedEvents = 0;
                slab.free(chunk.block);
                units.remove(chunk);
                chunks.remove(chunk.number);
                left -= STEPS_PER_CHUNK;
            }
        }
        return !aside.isEmpty();
    }

    /** Releases the data that an event refers to, and removes it from the indexes. */
    void forget(StreamEventChunk chunk, long event, @Nullable CompactionKeyIndex keys) {
        if (StoredStreamEvent.has(event, StoredStreamEvent.CAUSAL)) {
            chunk.causes -= causes.remove(event);
        }
        if (keys != null && StoredStreamEvent.has(event, StoredStreamEvent.KEYED) && keys.remove(event)) {
            chunk.keyed--;
        }
        if (StoredStreamEvent.isLarge(event)) {
            larges.disown(StoredStreamEvent.pieces(event));
        }
    }

    /** Does a small part of the housekeeping; returns true if there is more to do. */
    boolean reclaimMemory() {
        boolean more = freeDropped(STEPS_PER_SLICE);
        more |= larges.freeUnused(PIECES_PER_SLICE);
        more |= slab.empty(this);
        return freeRetired() || more;
    }

    private boolean freeRetired() {
        for (int i = 0; i < RETIRED_PER_SLICE && retiredLarges != 0; i++) {
            retiredLarges = larges.releaseFirst(retiredLarges);
        }
        SlabAllocator first = retired.peek();
        if (first != null && first.freePages(RETIRED_PER_SLICE) == 0) {
            retired.remove();
        }
        return retiredLarges != 0 || !retired.isEmpty();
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
        while (retiredLarges != 0) {
            retiredLarges = larges.releaseFirst(retiredLarges);
        }
        retiredLarges = larges.takeOwned();
        chunks.clear();
        aside.clear();
        releasedEvents = 0;
    }

    /** The physical bytes, without complete pages of large values. */
    long slabBytes() {
        return slab.pageBytes() + larges.slabBytes();
    }
}
