package io.synap.engine.stream;

import io.synap.engine.family.DataTypeStore.ShardResources;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.HandleTable;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.SlabAllocator;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Allocates and frees the off-heap chunks that hold a shard's stream events. Confined to its shard's lock.
 *
 * <p>A dropped chunk no longer belongs to the state. It is freed in small steps, during later writes and background
 * reclamation, but only after all open snapshots that contain it have read it.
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
    final UndoJournal journal;
    private final HandleTable<StreamEventChunk> chunksByNumber;
    private final ArrayDeque<StreamEventChunk> droppedChunks = new ArrayDeque<>();
    /** The number of events already released in the first dropped chunk. */
    private int releasedEvents;
    /** The slabs that a reset left to be freed. */
    private final ArrayDeque<SlabAllocator> retiredSlabs = new ArrayDeque<>();

    private final EventCorrelationIndex correlationIndex;

    /** The head of the linked list of large values that a reset left to be freed; 0 if there are none. */
    private long retiredLargeValues;

    private SlabAllocator slab;

    StreamChunkAllocator(
            ShardResources resources,
            HandleTable<StreamEventChunk> chunksByNumber,
            EventCorrelationIndex correlationIndex) {
        this.units = resources.units();
        this.journal = resources.journal();
        this.chunksByNumber = chunksByNumber;
        this.correlationIndex = correlationIndex;
        this.largeValues = new LargeValueAllocator(resources.pool());
        this.slab = new SlabAllocator(resources.pool());
    }

    SlabAllocator slab() {
        return slab;
    }

    /** Adds a chunk to a room, for a first event of this length. */
    StreamEventChunk open(StreamRoom room, long offset, long millis, int length) {
        StreamEventChunk chunk = registerAndAllocate(
                new StreamEventChunk(room, offset, /* holdsRetainedDeadLetters= */ false), millis, length);
        room.addChunk(chunk);
        if (journal.isOpen()) {
            journal.add(() -> {
                room.removeChunk(room.chunkCount() - 1);
                discard(chunk);
            });
        }
        return chunk;
    }

    /** Creates a chunk for {@link RetainedDeadLetterEvents}. */
    StreamEventChunk openRetained(StreamRoom room, long offset, long millis, int length) {
        return registerAndAllocate(
                new StreamEventChunk(room, offset, /* holdsRetainedDeadLetters= */ true), millis, length);
    }

    /** Copies a large value. */
    long copyOfLarge(long largeValue) {
        int length = LargeValueAllocator.length(largeValue);
        long copy = largeValues.create(length);
        LargeValueAllocator.copyPrefix(largeValue, copy, length);
        return copy;
    }

    private StreamEventChunk registerAndAllocate(StreamEventChunk chunk, long millis, int length) {
        chunk.number = chunksByNumber.allocate();
        chunksByNumber.put(chunk.number, chunk);
        chunk.open(slab, millis, length);
        units.add(chunk);
        return chunk;
    }

    /** Adds an event from {@link StreamEventChunk#reserve} to its chunk. The caller then adds it to the indexes. */
    void addEvent(StreamEventChunk chunk, long event) {
        chunk.commit(event);
        if (journal.isOpen()) {
            journal.add(() -> {
                releaseEvent(chunk, chunk.lastEvent(), chunk.room.compactionIndex);
                chunk.removeAppended();
            });
        }
    }

    /** Removes an event from the indexes, and from a chunk that has other events. Such an event is never large. */
    void removeEvent(StreamEventChunk chunk, int index) {
        long event = chunk.event(index);
        CompactionKeyIndex keys = chunk.room.compactionIndex;
        int keyItemsBefore = chunk.keyItems;
        releaseEvent(chunk, event, keys);
        if (journal.isOpen()) {
            journal.add(new RemovedEvent(
                    chunk, index, (int) (event - chunk.block), chunk.keyItems < keyItemsBefore ? keys : null));
            chunk.unlink(index);
        } else {
            chunk.remove(slab, index);
        }
    }

    /**
     * Frees a chunk whose creation is rolled back. No image contains it. Its index items are removed at once, because later
     * events reuse their offsets and append positions.
     */
    void discard(StreamEventChunk chunk) {
        for (int index = 0; index < chunk.count(); index++) {
            releaseEvent(chunk, chunk.event(index), chunk.room.compactionIndex);
        }
        free(chunk);
    }

    private void free(StreamEventChunk chunk) {
        slab.free(chunk.block);
        units.remove(chunk);
        chunksByNumber.remove(chunk.number);
    }

    /** Schedules a chunk that was removed from its room to be freed. */
    void drop(StreamEventChunk chunk) {
        chunk.dropped = true;
        if (journal.isOpen()) {
            journal.add(new DroppedChunk(chunk));
        } else {
            units.detach(chunk);
            droppedChunks.add(chunk);
        }
    }

    /** Frees a few chunks; called with each change. A transaction does that at its commit. */
    void freeDropped() {
        if (!droppedChunks.isEmpty() && !journal.isOpen()) {
            var _ = freeDroppedWithinBudget(STEPS_PER_CHANGE);
        }
    }

    /** Frees about this many chunks and events at once. */
    void freeDropped(int chunkCount, int events) {
        var _ = freeDroppedWithinBudget(chunkCount * STEPS_PER_CHUNK + events);
    }

    /** Frees chunks in this many steps; returns true if more can be freed. */
    private boolean freeDroppedWithinBudget(int steps) {
        int remainingSteps = steps;
        while (remainingSteps > 0) {
            StreamEventChunk chunk = droppedChunks.peek();
            if (chunk == null || units.isNeeded(chunk)) {
                return false;
            }
            CompactionKeyIndex keys = chunk.room.compactionIndex;
            // Events need to be released one by one only if they are indexed or own a large value.
            for (;
                    chunk.hasExternalReferences && releasedEvents < chunk.count() && remainingSteps > 0;
                    remainingSteps--) {
                releaseEvent(chunk, chunk.event(releasedEvents++), keys);
            }
            if (!chunk.hasExternalReferences || releasedEvents == chunk.count()) {
                droppedChunks.remove();
                releasedEvents = 0;
                free(chunk);
                remainingSteps -= STEPS_PER_CHUNK;
            }
        }
        return !droppedChunks.isEmpty();
    }

    /** Releases the data that an event refers to, and removes it from the indexes. */
    void releaseEvent(StreamEventChunk chunk, long event, @Nullable CompactionKeyIndex keys) {
        if (StoredStreamEvent.hasAnyFlag(event, StoredStreamEvent.CAUSAL)) {
            // CAUSAL marks an event with a correlation_id or causation_id.
            chunk.correlationItems -= correlationIndex.remove(event);
        }
        if (keys != null && StoredStreamEvent.hasAnyFlag(event, StoredStreamEvent.KEYED) && keys.remove(event)) {
            chunk.keyItems--;
        }
        if (StoredStreamEvent.isLarge(event)) {
            largeValues.disown(StoredStreamEvent.largeValue(event));
        }
    }

    /** Does a small part of the housekeeping; returns true if there is more to do. */
    boolean reclaimMemory() {
        boolean more = freeDroppedWithinBudget(STEPS_PER_SLICE);
        more |= largeValues.freeUnreferenced(LARGE_CHUNKS_PER_SLICE);
        more |= slab.defragment(this);
        return freeRetired() || more;
    }

    private boolean freeRetired() {
        for (int i = 0; i < RETIRED_PER_SLICE && retiredLargeValues != 0; i++) {
            retiredLargeValues = largeValues.releaseFirst(retiredLargeValues);
        }
        SlabAllocator first = retiredSlabs.peek();
        if (first != null && first.freePages(RETIRED_PER_SLICE) == 0) {
            retiredSlabs.remove();
        }
        return retiredLargeValues != 0 || !retiredSlabs.isEmpty();
    }

    @Override
    public void move(long block) {
        StreamEventChunk chunk = chunksByNumber.get(StreamEventChunk.numberOf(block));
        if (chunk != null && chunk.block == block) {
            chunk.relocate(slab);
        }
    }

    /** Removes everything, and frees it later. */
    void reset(SlabAllocator nodes) {
        retiredSlabs.add(slab.detachAll());
        retiredSlabs.add(nodes.detachAll());
        while (retiredLargeValues != 0) {
            retiredLargeValues = largeValues.releaseFirst(retiredLargeValues);
        }
        retiredLargeValues = largeValues.detachOwnedValues();
        chunksByNumber.clear();
        droppedChunks.clear();
        releasedEvents = 0;
    }

    /** The physical bytes, without complete pages of large values. */
    long slabBytes() {
        return slab.pageBytes() + largeValues.slabBytes();
    }

    /** An event that a transaction has removed. Its bytes stay in the block until the commit. */
    private final class RemovedEvent implements UndoJournal.Entry {
        private final StreamEventChunk chunk;
        private final int index;
        private final int position;

        /** The compaction index that contained the event; null if none did. */
        private final @Nullable CompactionKeyIndex keys;

        RemovedEvent(StreamEventChunk chunk, int index, int position, @Nullable CompactionKeyIndex keys) {
            this.chunk = chunk;
            this.index = index;
            this.position = position;
            this.keys = keys;
        }

        @Override
        public void rollBack() {
            long event = chunk.relink(slab, index, position);
            if (StoredStreamEvent.hasAnyFlag(event, StoredStreamEvent.CAUSAL)) {
                chunk.correlationItems += correlationIndex.add(chunk, event);
            }
            if (keys != null) {
                keys.add(event);
                chunk.keyItems++;
            }
        }

        @Override
        public void commit() {
            if (!chunk.dropped) {
                chunk.compactIfSparse(slab);
            }
        }
    }

    /** A chunk that a transaction has dropped. It keeps its block and its index items until the commit. */
    private final class DroppedChunk implements UndoJournal.Entry {
        private final StreamEventChunk chunk;

        DroppedChunk(StreamEventChunk chunk) {
            this.chunk = chunk;
        }

        @Override
        public void rollBack() {
            chunk.dropped = false;
        }

        @Override
        public void commit() {
            drop(chunk);
            freeDropped();
        }
    }
}
