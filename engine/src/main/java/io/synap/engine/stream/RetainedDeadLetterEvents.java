package io.synap.engine.stream;

import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/**
 * Events that retention removed from a room (a stream) while they were dead letters of consumer groups that protect
 * their events. They can still be redriven, but not read in any other way. Confined to its shard's lock.
 *
 * <p>The fields of a <em>sealed</em> event are in a history file on disk, so only its header and file reference are
 * retained. A <em>reseal</em> rewrites such a file to erase the fields of removed events. A retained event is
 * <em>isolated</em> once a reseal has left only dead letters in its file, so that no further reseal is due.
 */
final class RetainedDeadLetterEvents {
    private static final int EVENT_FLAGS_OFFSET = 6;
    private static final int FIELD_COUNT_OFFSET = 7;

    private final StreamRoom room;
    private final StreamChunkAllocator chunks;
    private final LongConsumer usage;
    /** The chunks, keyed by their base offset. */
    private final TreeMap<Long, StreamEventChunk> byOffset = new TreeMap<>();
    /** All sealed events below this offset are isolated. This search hint is not part of the replicated state. */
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

    /** Returns the lowest retained offset that is at least {@code offset}, or -1. */
    long ceiling(long offset) {
        Map.Entry<Long, StreamEventChunk> entry = byOffset.floorEntry(offset);
        if (entry != null) {
            int index = entry.getValue().ceiling(offset);
            if (index < entry.getValue().count()) {
                return StoredStreamEvent.offset(entry.getValue().event(index));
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
    void retain(long event) {
        // Clear the flags that mark an event as indexed, because the correlation and compaction indexes never contain
        // the copy.
        int flags = StoredStreamEvent.flags(event) & ~(StoredStreamEvent.CAUSAL | StoredStreamEvent.KEYED);
        boolean large = StoredStreamEvent.isLarge(event);
        int head = StoredStreamEvent.headerLength(flags);
        int length =
                head + StoredStreamEvent.length(event) - StoredStreamEvent.headerLength(StoredStreamEvent.flags(event));
        long offset = StoredStreamEvent.offset(event);
        long millis = StoredStreamEvent.idMillis(event);
        StreamEventChunk chunk = chunkFor(offset, millis, length, large);
        long copy = chunk.reserve(chunks.slab(), length, offset, millis);
        RawMemory.putByte(copy + EVENT_FLAGS_OFFSET, (byte) flags);
        RawMemory.putByte(copy + FIELD_COUNT_OFFSET, RawMemory.getByte(event + FIELD_COUNT_OFFSET));
        // Copy the rest of the header, from the id's sequence number at byte 12 on.
        RawMemory.copy(event + 12, copy + 12, head - 12L);
        if (large) {
            RawMemory.putLong(copy + head, chunks.copyOfLarge(StoredStreamEvent.largeValue(event)));
        } else {
            RawMemory.copy(StoredStreamEvent.body(event), copy + head, length - head);
        }
        chunk.commit(copy);
        usage.accept(chunk.bytesOf(copy));
        retainFile(copy);
    }

    private void retainFile(long event) {
        if (StoredStreamEvent.isSealed(event)) {
            ShardHistoryFileTable files = room.store().historyFiles;
            files.references.retain(SealedEventReference.fileId(event), SealedEventReference.contentLength(event));
            files.candidates.markResealable(room);
            isolatedBelow = Math.min(isolatedBelow, StoredStreamEvent.offset(event));
        }
    }

    private void releaseFile(long event) {
        if (StoredStreamEvent.isSealed(event)) {
            room.store().historyFiles.references.release(SealedEventReference.fileId(event));
        }
    }

    /** Returns the first sealed event that is not isolated, or 0. */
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

    /** Returns the consecutive events around an offset that refer to this history file. */
    List<Long> sealedIn(HistoryFileId fileId, long around) {
        long from = around;
        while (refersTo(fileId, lower(from))) {
            from = lower(from);
        }
        List<Long> events = new ArrayList<>();
        for (long offset = ceiling(from); refersTo(fileId, offset); offset = ceiling(offset + 1)) {
            events.add(find(offset));
        }
        return events;
    }

    /** @param offset the offset of a retained event, or -1 */
    private boolean refersTo(HistoryFileId fileId, long offset) {
        long event = offset < 0 ? 0 : find(offset);
        return event != 0
                && StoredStreamEvent.isSealed(event)
                && SealedEventReference.fileId(event).equals(fileId);
    }

    /**
     * Schedules a reseal that erases a removed event's fields, if other events of the room or other dead letters keep
     * its history file alive.
     */
    private void scheduleErasure(long offset, HistoryFileId id) {
        ShardHistoryFileTable files = room.store().historyFiles;
        SealedHistoryFile file = ShardHistoryFileTable.find(room, offset, id);
        if (file != null) {
            chunks.units.beforeChange(file);
            file.recordRemoval(files.now);
        } else {
            long other = refersTo(id, ceiling(offset + 1)) ? ceiling(offset + 1) : lower(offset);
            if (!refersTo(id, other)) {
                return;
            }
            chunks.units.beforeChange(byOffset.floorEntry(other).getValue());
            // Only dead letters still use the file. Clearing the ISOLATED marker of one of them makes another reseal
            // due.
            SealedEventReference.setIndex(find(other), 0);
            isolatedBelow = Math.min(isolatedBelow, other);
        }
        files.candidates.markResealable(room);
    }

    /**
     * Points sealed events to another history file.
     *
     * @param isolated whether that file contains only these events
     */
    void moveTo(List<Long> events, HistoryFileId fileId, boolean isolated) {
        for (long event : events) {
            chunks.units.beforeChange(
                    byOffset.floorEntry(StoredStreamEvent.offset(event)).getValue());
            releaseFile(event);
            SealedEventReference.moveTo(
                    event, fileId, isolated ? SealedEventReference.ISOLATED : SealedEventReference.index(event));
            retainFile(event);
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
        chunk.restore(chunks.slab(), chunks.largeValues, item, itemEnd);
        usage.accept(chunk.bytes);
        for (int index = 0; index < chunk.count(); index++) {
            retainFile(chunk.event(index));
        }
    }

    /** Adds an empty chunk, for a first event of this length. */
    private StreamEventChunk open(long offset, long millis, int length) {
        StreamEventChunk chunk = chunks.openRetained(room, offset, millis, length);
        byOffset.put(offset, chunk);
        usage.accept(StreamEventChunk.OVERHEAD_BYTES);
        return chunk;
    }

    /** Removes an event, which must exist. */
    void remove(long offset) {
        long event = find(offset);
        if (StoredStreamEvent.isSealed(event)) {
            scheduleErasure(offset, SealedEventReference.fileId(event));
        }
        StreamEventChunk chunk = byOffset.floorEntry(offset).getValue();
        if (chunk.count() == 1) {
            byOffset.remove(chunk.baseOffset);
            drop(chunk);
            return;
        }
        chunks.units.beforeChange(chunk);
        int index = chunk.ceiling(offset);
        usage.accept(-chunk.bytesOf(event));
        releaseFile(event);
        chunks.releaseEvent(chunk, event, null);
        chunk.remove(chunks.slab(), index);
    }

    /** Removes all retained events. */
    void clear() {
        byOffset.values().forEach(this::drop);
        byOffset.clear();
    }

    private void drop(StreamEventChunk chunk) {
        usage.accept(-chunk.bytes - StreamEventChunk.OVERHEAD_BYTES);
        for (int index = 0; index < chunk.count(); index++) {
            releaseFile(chunk.event(index));
        }
        chunks.drop(chunk);
    }

    /** The chunks in order. */
    Iterable<StreamEventChunk> chunks() {
        return byOffset.values();
    }
}
