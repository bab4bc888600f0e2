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
    /** The offset of the id's sequence number in an event's header. */
    private static final int ID_NUMBER_OFFSET = 12;

    private static final int EVENT_FLAGS_OFFSET = 6;
    private static final int FIELD_COUNT_OFFSET = 7;

    private final StreamRoom room;
    private final StreamChunkAllocator chunkAllocator;
    private final LongConsumer usedBytesListener;
    /** The chunks, keyed by their base offset. */
    private final TreeMap<Long, StreamEventChunk> byOffset = new TreeMap<>();
    /** All sealed events below this offset are isolated. This search hint is not part of the replicated state. */
    private long isolatedBelow;

    /**
     * Creates an empty set of retained events.
     *
     * @param usedBytesListener receives each change of the used bytes
     */
    RetainedDeadLetterEvents(StreamRoom room, StreamChunkAllocator chunkAllocator, LongConsumer usedBytesListener) {
        this.room = room;
        this.chunkAllocator = chunkAllocator;
        this.usedBytesListener = usedBytesListener;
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
            int index = entry.getValue().ceilingIndex(offset);
            if (index < entry.getValue().count()) {
                return StoredStreamEvent.offset(entry.getValue().event(index));
            }
        }
        entry = byOffset.higherEntry(offset);
        return entry == null ? -1 : StoredStreamEvent.offset(entry.getValue().firstEvent());
    }

    /** The highest offset below this one; -1 if there is none. */
    private long offsetBefore(long offset) {
        for (StreamEventChunk chunk :
                byOffset.headMap(offset, false).descendingMap().values()) {
            int before = chunk.ceilingIndex(offset);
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
        int headerBytes = StoredStreamEvent.headerLength(flags);
        int length = headerBytes
                + StoredStreamEvent.length(event)
                - StoredStreamEvent.headerLength(StoredStreamEvent.flags(event));
        long offset = StoredStreamEvent.offset(event);
        long idMillis = StoredStreamEvent.idMillis(event);
        StreamEventChunk chunk = writableChunkFor(offset, idMillis, length, large);
        long copy = chunk.reserve(chunkAllocator.slab(), length, offset, idMillis);
        RawMemory.putByte(copy + EVENT_FLAGS_OFFSET, (byte) flags);
        RawMemory.putByte(copy + FIELD_COUNT_OFFSET, RawMemory.getByte(event + FIELD_COUNT_OFFSET));
        // Copy the rest of the header, from the id's sequence number at byte 12 on.
        RawMemory.copy(event + ID_NUMBER_OFFSET, copy + ID_NUMBER_OFFSET, headerBytes - 12L);
        if (large) {
            RawMemory.putLong(copy + headerBytes, chunkAllocator.copyOfLarge(StoredStreamEvent.largeValue(event)));
        } else {
            RawMemory.copy(StoredStreamEvent.body(event), copy + headerBytes, length - headerBytes);
        }
        chunk.commit(copy);
        usedBytesListener.accept(chunk.bytesOf(copy));
        retainFile(copy);
    }

    /** Adds a reference to a sealed event's history file, and makes the room a candidate for a reseal. */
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
    List<Long> eventsSealedIn(HistoryFileId fileId, long aroundOffset) {
        long from = aroundOffset;
        while (refersTo(fileId, offsetBefore(from))) {
            from = offsetBefore(from);
        }
        List<Long> events = new ArrayList<>();
        for (long offset = ceiling(from); refersTo(fileId, offset); offset = ceiling(offset + 1)) {
            events.add(find(offset));
        }
        return events;
    }

    /** Whether the retained event at this offset is sealed in the given file; false for offset -1. */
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
            chunkAllocator.units.beforeChange(file);
            file.recordRemoval(files.now);
        } else {
            long neighbourOffset = refersTo(id, ceiling(offset + 1)) ? ceiling(offset + 1) : offsetBefore(offset);
            if (!refersTo(id, neighbourOffset)) {
                return;
            }
            chunkAllocator.units.beforeChange(
                    byOffset.floorEntry(neighbourOffset).getValue());
            // Only dead letters still use the file. ISOLATED is a sentinel in the index field of a file reference;
            // clearing it for one of them makes another reseal due.
            SealedEventReference.setIndex(find(neighbourOffset), 0);
            isolatedBelow = Math.min(isolatedBelow, neighbourOffset);
        }
        files.candidates.markResealable(room);
    }

    /**
     * Points sealed events to another history file.
     *
     * @param isolated whether that file contains only these events
     */
    void repointToFile(List<Long> events, HistoryFileId fileId, boolean isolated) {
        for (long event : events) {
            chunkAllocator.units.beforeChange(
                    byOffset.floorEntry(StoredStreamEvent.offset(event)).getValue());
            releaseFile(event);
            SealedEventReference.moveTo(
                    event, fileId, isolated ? SealedEventReference.ISOLATED : SealedEventReference.index(event));
            retainFile(event);
        }
    }

    private StreamEventChunk writableChunkFor(long offset, long idMillis, int length, boolean large) {
        Map.Entry<Long, StreamEventChunk> last = byOffset.lastEntry();
        if (last != null && !large && last.getValue().canHold(length, offset, idMillis)) {
            chunkAllocator.units.beforeChange(last.getValue());
            return last.getValue();
        }
        return openChunk(offset, idMillis, length);
    }

    /**
     * Restores a chunk with this base offset and base id time from the snapshot bytes between {@code item} and
     * {@code itemEnd}.
     */
    void restore(long offset, long idMillis, long item, long itemEnd) {
        StreamEventChunk chunk = openChunk(offset, idMillis, 0);
        chunk.restore(chunkAllocator.slab(), chunkAllocator.largeValues, item, itemEnd);
        usedBytesListener.accept(chunk.bytes);
        for (int index = 0; index < chunk.count(); index++) {
            retainFile(chunk.event(index));
        }
    }

    /** Adds an empty chunk, for a first event of this length. */
    private StreamEventChunk openChunk(long offset, long idMillis, int length) {
        StreamEventChunk chunk = chunkAllocator.openRetained(room, offset, idMillis, length);
        byOffset.put(offset, chunk);
        usedBytesListener.accept(StreamEventChunk.OVERHEAD_BYTES);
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
        chunkAllocator.units.beforeChange(chunk);
        int index = chunk.ceilingIndex(offset);
        usedBytesListener.accept(-chunk.bytesOf(event));
        releaseFile(event);
        chunkAllocator.releaseEvent(chunk, event, null);
        chunk.remove(chunkAllocator.slab(), index);
    }

    /** Removes all retained events. */
    void clear() {
        byOffset.values().forEach(this::drop);
        byOffset.clear();
    }

    private void drop(StreamEventChunk chunk) {
        usedBytesListener.accept(-chunk.bytes - StreamEventChunk.OVERHEAD_BYTES);
        for (int index = 0; index < chunk.count(); index++) {
            releaseFile(chunk.event(index));
        }
        chunkAllocator.drop(chunk);
    }

    /** The chunks in order. */
    Iterable<StreamEventChunk> chunks() {
        return byOffset.values();
    }
}
