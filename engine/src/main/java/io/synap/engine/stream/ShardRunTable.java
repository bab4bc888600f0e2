package io.synap.engine.stream;

import io.synap.engine.family.SingleWriterCounter;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.memory.PagePool;
import io.synap.engine.stream.StoredStreamEvent.SealedEventReference;
import io.synap.engine.tiering.RoomRuns;
import io.synap.engine.tiering.RunReferences;
import io.synap.engine.tiering.SealCandidates;
import io.synap.engine.tiering.SealedCauseIndex;
import io.synap.engine.tiering.SealedRun;
import io.synap.protocol.tiering.RunId;
import java.util.ArrayDeque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Adds runs to the rooms of a shard, removes runs and their events, and keeps all counts and indexes of them. Confined to its shard's
 * lock, except the counters.
 */
final class ShardRunTable {
    private static final int FREED_PER_SLICE = 64;

    final RunReferences references;
    final SealedFieldReader fields;
    final DecodedChunkCache decoded;
    final SealedCauseIndex<StreamRoom> causes = new SealedCauseIndex<>(room -> room.database() == 0);
    final SealCandidates<StreamRoom> candidates = new SealCandidates<>(
            RoomSealExecutor::isSealable, room -> room.unsealedBytes() > room.config.memoryBytes());
    final SingleWriterCounter runCount = new SingleWriterCounter();
    final SingleWriterCounter events = new SingleWriterCounter();
    final SingleWriterCounter bytes = new SingleWriterCounter();
    final SingleWriterCounter outlineBytes = new SingleWriterCounter();

    private final ShardStreamStore space;
    private final StreamChunkAllocator chunks;
    private final CopyOnWriteUnitRegistry units;
    /** Removed runs that an image has yet to read. */
    private final ArrayDeque<SealedRun> aside = new ArrayDeque<>();

    /** The time of the current operation. */
    long now;

    ShardRunTable(ShardStreamStore space, StreamChunkAllocator chunks, PagePool pool) {
        this.space = space;
        this.chunks = chunks;
        this.units = chunks.units;
        this.references = new RunReferences(units);
        this.fields = new SealedFieldReader(references, chunks.larges);
        this.decoded = new DecodedChunkCache(pool);
    }

    /** Adds a run after the other runs of its room. */
    void add(StreamRoom room, SealedRun run) {
        references.retain(run.id(), run.contentLength());
        RoomRuns runs = room.runs == null ? new RoomRuns() : room.runs;
        room.runs = runs;
        runs.add(run);
        units.add(run);
        causes.add(room, run);
        count(room, run, 1);
        if (run.removedAt() != SealedRun.NEVER) {
            candidates.removedFrom(room);
        }
    }

    /** Removes the first run of a room with its events, or any run without events. */
    void remove(StreamRoom room, SealedRun run) {
        RoomRuns runs = Objects.requireNonNull(room.runs);
        runs.remove(run);
        room.runs = runs.size() == 0 ? null : runs;
        causes.remove(run);
        count(room, run, -1);
        references.release(run.id());
        if (references.has(run.id())) {
            candidates.removedFrom(room);
        }
        units.setAside(run);
        if (units.isNeeded(run)) {
            aside.add(run);
        } else {
            free(run);
        }
    }

    private void count(StreamRoom room, SealedRun run, int sign) {
        countEvents(room, (long) sign * run.count(), sign * run.bytes());
        room.sealedChunks += sign * run.chunkCount();
        runCount.add(sign);
        outlineBytes.add(sign * run.usedBytes());
        space.use(sign * run.usedBytes());
    }

    private void countEvents(StreamRoom room, long count, long eventBytes) {
        room.length += count;
        room.bytes += eventBytes;
        events.add(count);
        bytes.add(eventBytes);
    }

    private void free(SealedRun run) {
        units.remove(run);
        chunks.larges.disown(run.outline());
    }

    /** Removes consecutive events of a decoded chunk, and the chunk and its run with their last event. */
    void removeEvents(StreamEventChunk chunk, int place, int count) {
        StreamRoom room = chunk.room;
        SealedRun run = Objects.requireNonNull(chunk.run);
        RoomRuns runs = Objects.requireNonNull(room.runs);
        units.beforeChange(run);
        int at = run.chunkOf(chunk.baseOffset);
        long before = run.bytes();
        for (int i = 0; i < count; i++) {
            long event = chunk.event(place);
            run.remove(at, SealedEventReference.index(event), StoredStreamEvent.bytes(event), now);
            decoded.remove(chunk, place);
        }
        runs.removed(count, before - run.bytes());
        countEvents(room, -count, run.bytes() - before);
        if (chunk.count() == 0) {
            runs.chunkRemoved(run);
            room.sealedChunks--;
        }
        if (run.count() == 0) {
            remove(room, run);
        } else {
            candidates.removedFrom(room);
        }
    }

    /** The room's run with this name that an offset belongs to; null if there is none. */
    static @Nullable SealedRun find(StreamRoom room, long offset, RunId id) {
        RoomRuns runs = room.runs;
        int at = runs == null ? -1 : runs.runOf(offset);
        return runs != null && at >= 0 && runs.get(at).id().equals(id) ? runs.get(at) : null;
    }

    /** Gives a run the name of a content without its removed events. */
    void rename(SealedRun run, RunId id) {
        units.beforeChange(run);
        references.retain(id, run.contentLength());
        references.release(run.id());
        run.rename(id);
        decoded.clear();
    }

    /** Does a small part of the housekeeping; returns true if there is more to do. */
    boolean reclaimMemory() {
        fields.free();
        if (runCount.get() == 0) {
            decoded.clear();
        }
        int freed = 0;
        for (; freed < FREED_PER_SLICE && !aside.isEmpty() && !units.isNeeded(aside.element()); freed++) {
            free(aside.remove());
        }
        return references.releaseUnused() || freed == FREED_PER_SLICE;
    }

    /** Removes everything, before the large values are freed. */
    void reset() {
        fields.free();
        decoded.clear();
        references.clear();
        causes.clear();
        candidates.clear();
        aside.clear();
        runCount.reset();
        events.reset();
        bytes.reset();
        outlineBytes.reset();
    }
}
