package io.synap.engine.stream;

import io.synap.protocol.memory.RawMemory;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/**
 * Events that retention removed from a room while they were dead letters of groups that protect their events. They can
 * still be redriven, but not read in any other way. Confined to its shard's lock.
 */
final class RetainedDeadLetterEvents {
    private final StreamRoom room;
    private final StreamChunkAllocator chunks;
    private final LongConsumer usage;
    /** By the offset of the first event that was added. */
    private final TreeMap<Long, StreamEventChunk> byOffset = new TreeMap<>();

    /**
     * @param usage receives the change of the logical size
     */
    RetainedDeadLetterEvents(StreamRoom room, StreamChunkAllocator chunks, LongConsumer usage) {
        this.room = room;
        this.chunks = chunks;
        this.usage = usage;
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

    /** Copies an event that the room is about to remove. The calls must be in the order of offsets. */
    void keep(long event) {
        // Indexes refer to the room's event, not to the copy.
        int flags = StoredStreamEvent.flags(event)
                & (StoredStreamEvent.LARGE | StoredStreamEvent.WIDE_NUMBER | StoredStreamEvent.OWN_TIME);
        boolean large = StoredStreamEvent.isLarge(event);
        int head = StoredStreamEvent.headLength(flags);
        int length = head + (large ? 8 : StoredStreamEvent.fieldsLength(event));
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
            RawMemory.copy(StoredStreamEvent.fields(event), copy + head, length - head);
        }
        chunk.added(copy);
        usage.accept(StoredStreamEvent.bytes(copy));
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
        StreamEventChunk chunk = byOffset.floorEntry(offset).getValue();
        if (chunk.count() == 1) {
            byOffset.remove(chunk.baseOffset);
            drop(chunk);
            return;
        }
        chunks.units.beforeChange(chunk);
        int place = chunk.ceiling(offset);
        long event = chunk.event(place);
        usage.accept(-StoredStreamEvent.bytes(event));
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
        chunks.drop(chunk);
    }

    /** The chunks in order. */
    Iterable<StreamEventChunk> chunks() {
        return byOffset.values();
    }
}
