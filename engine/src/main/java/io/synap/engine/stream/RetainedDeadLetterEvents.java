package io.synap.engine.stream;

import io.synap.engine.stream.StoredStreamEvent.SealedEventReference;
import io.synap.engine.tiering.SealedRun;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.RunId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/**
 * Events that retention removed from a room while they were dead letters of groups that protect their events. They can
 * still be redriven, but not read in any other way. Confined to its shard's lock. A sealed event stays an outline, and refers to its run.
 */
final class RetainedDeadLetterEvents {
    private final StreamRoom room;
    private final StreamChunkAllocator chunks;
    private final LongConsumer usage;
    /** By the offset of the first event that was added. */
    private final TreeMap<Long, StreamEventChunk> byOffset = new TreeMap<>();
    /** No sealed event before this offset has a run that contains other events than dead letters. It is not a part of the state. */
    private long isolatedBelow;

    /**
     * @param usage receives the change of the logical size
     */
    RetainedDeadLetterEvents(StreamRoom room, StreamChunkAllocator chunks, LongConsumer usage) {
        this.room = room;
        this.chunks = chunks;
        this.usage = usage;
    }

    boolean isEmpty() {
        return byOffset.isEmpty();
    }

    /** The event with this offset; 0 if there is none. */
    long find(long offset) {
        Map.Entry<Long, StreamEventChunk> entry = byOffset.floorEntry(offset);
        return entry == null ? 0 : entry.getValue().find(offset);
    }

    /** The lowest offset from this one on; -1 if there is none. */
    long ceiling(long offset) {
        Map.Entry<Long, StreamEventChunk> entry = byOffset.floorEntry(offset);
        if (entry != null) {
            int place = entry.getValue().ceiling(offset);
            if (place < entry.getValue().count()) {
                return StoredStreamEvent.offset(entry.getValue().event(place));
            }
        }
        entry = byOffset.higherEntry(offset);
        return entry == null ? -1 : StoredStreamEvent.offset(entry.getValue().firstEvent());
    }

    /** The highest offset below this one; -1 if there is none. */
    private long lower(long offset) {
        for (StreamEventChunk chunk :
                byOffset.headMap(offset, false).descendingMap().values()) {
            int before = chunk.ceiling(offset);
            if (before > 0) {
                return StoredStreamEvent.offset(chunk.event(before - 1));
            }
        }
        return -1;
    }

    /** Copies an event that the room is about to remove. The calls must be in the order of offsets. */
    void keep(long event) {
        // Indexes refer to the room's event, not to the copy.
        int flags = StoredStreamEvent.flags(event) & ~(StoredStreamEvent.CAUSAL | StoredStreamEvent.KEYED);
        boolean large = StoredStreamEvent.isLarge(event);
        int head = StoredStreamEvent.headLength(flags);
        int length =
                head + StoredStreamEvent.length(event) - StoredStreamEvent.headLength(StoredStreamEvent.flags(event));
        long offset = StoredStreamEvent.offset(event);
        long millis = StoredStreamEvent.idMillis(event);
        StreamEventChunk chunk = chunkFor(offset, millis, length, large);
        long copy = chunk.reserve(chunks.slab(), length, offset, millis);
        RawMemory.putByte(copy + 6, (byte) flags);
        RawMemory.putByte(copy + 7, RawMemory.getByte(event + 7));
        RawMemory.copy(event + 12, copy + 12, head - 12L);
        if (large) {
            RawMemory.putLong(copy + head, chunks.copyOfLarge(StoredStreamEvent.pieces(event)));
        } else {
            RawMemory.copy(StoredStreamEvent.body(event), copy + head, length - head);
        }
        chunk.added(copy);
        usage.accept(chunk.bytesOf(copy));
        retainRun(copy);
    }

    private void retainRun(long event) {
        if (StoredStreamEvent.isSealed(event)) {
            ShardRunTable runs = room.space().runs;
            runs.references.retain(SealedEventReference.run(event), SealedEventReference.contentLength(event));
            runs.candidates.removedFrom(room);
            isolatedBelow = Math.min(isolatedBelow, StoredStreamEvent.offset(event));
        }
    }

    private void releaseRun(long event) {
        if (StoredStreamEvent.isSealed(event)) {
            room.space().runs.references.release(SealedEventReference.run(event));
        }
    }

    /** The first sealed event whose run contains other events than dead letters; 0 if there is none. */
    long firstNotIsolated() {
        for (long offset = ceiling(isolatedBelow); offset >= 0; offset = ceiling(isolatedBelow)) {
            long event = find(offset);
            if (StoredStreamEvent.isSealed(event)
                    && SealedEventReference.index(event) != SealedEventReference.ISOLATED) {
                return event;
            }
            isolatedBelow = offset + 1;
        }
        return 0;
    }

    /** The consecutive events around an offset that refer to a run. */
    List<Long> sealedIn(RunId run, long around) {
        long from = around;
        while (refersTo(run, lower(from))) {
            from = lower(from);
        }
        List<Long> events = new ArrayList<>();
        for (long offset = ceiling(from); refersTo(run, offset); offset = ceiling(offset + 1)) {
            events.add(find(offset));
        }
        return events;
    }

    /** @param offset of an event, or -1 */
    private boolean refersTo(RunId run, long offset) {
        long event = offset < 0 ? 0 : find(offset);
        return event != 0
                && StoredStreamEvent.isSealed(event)
                && SealedEventReference.run(event).equals(run);
    }

    /** Makes a reseal due if the run of a sealed event outlasts it: for the room's other events, or for other dead letters. */
    private void scheduleErasure(long offset, RunId id) {
        ShardRunTable runs = room.space().runs;
        SealedRun run = ShardRunTable.find(room, offset, id);
        if (run != null) {
            chunks.units.beforeChange(run);
            run.noteRemoval(runs.now);
        } else {
            long other = refersTo(id, ceiling(offset + 1)) ? ceiling(offset + 1) : lower(offset);
            if (!refersTo(id, other)) {
                return;
            }
            chunks.units.beforeChange(byOffset.floorEntry(other).getValue());
            SealedEventReference.setIndex(find(other), 0);
            isolatedBelow = Math.min(isolatedBelow, other);
        }
        runs.candidates.removedFrom(room);
    }

    /**
     * Makes sealed events refer to another run.
     *
     * @param isolated whether it contains only them
     */
    void moveTo(List<Long> events, RunId run, boolean isolated) {
        for (long event : events) {
            chunks.units.beforeChange(
                    byOffset.floorEntry(StoredStreamEvent.offset(event)).getValue());
            releaseRun(event);
            SealedEventReference.moveTo(
                    event, run, isolated ? SealedEventReference.ISOLATED : SealedEventReference.index(event));
            retainRun(event);
        }
    }

    private StreamEventChunk chunkFor(long offset, long millis, int length, boolean large) {
        Map.Entry<Long, StreamEventChunk> last = byOffset.lastEntry();
        if (last != null && !large && last.getValue().canHold(length, offset, millis)) {
            chunks.units.beforeChange(last.getValue());
            return last.getValue();
        }
        return open(offset, millis, length);
    }

    /** Restores a chunk from an image, starting after its base. */
    void restore(long offset, long millis, long item, long itemEnd) {
        StreamEventChunk chunk = open(offset, millis, 0);
        chunk.restore(chunks.slab(), chunks.larges, item, itemEnd);
        usage.accept(chunk.bytes);
        for (int at = 0; at < chunk.count(); at++) {
            retainRun(chunk.event(at));
        }
    }

    /** Adds an empty chunk, for a first event of this length. */
    private StreamEventChunk open(long offset, long millis, int length) {
        StreamEventChunk chunk = chunks.openKept(room, offset, millis, length);
        byOffset.put(offset, chunk);
        usage.accept(StreamEventChunk.OVERHEAD_BYTES);
        return chunk;
    }

    /** Removes an event, which must exist. */
    void remove(long offset) {
        long event = find(offset);
        if (StoredStreamEvent.isSealed(event)) {
            scheduleErasure(offset, SealedEventReference.run(event));
        }
        StreamEventChunk chunk = byOffset.floorEntry(offset).getValue();
        if (chunk.count() == 1) {
            byOffset.remove(chunk.baseOffset);
            drop(chunk);
            return;
        }
        chunks.units.beforeChange(chunk);
        int place = chunk.ceiling(offset);
        usage.accept(-chunk.bytesOf(event));
        releaseRun(event);
        chunks.forget(chunk, event, null);
        chunk.remove(chunks.slab(), place);
    }

    /** Removes all. */
    void clear() {
        byOffset.values().forEach(this::drop);
        byOffset.clear();
    }

    private void drop(StreamEventChunk chunk) {
        usage.accept(-chunk.bytes - StreamEventChunk.OVERHEAD_BYTES);
        for (int at = 0; at < chunk.count(); at++) {
            releaseRun(chunk.event(at));
        }
        chunks.drop(chunk);
    }

    /** The chunks in order. */
    Iterable<StreamEventChunk> chunks() {
        return byOffset.values();
    }
}
