package io.synap.engine.stream;

import io.synap.engine.family.UndoJournal;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/**
 * Events that retention removed from a room (a stream) while they were dead letters of consumer groups that protect
 * their events. They can still be redriven, but not read in any other way. Confined to its shard's lock.
 *
 * <p>The fields of a <em>sealed</em> event are in a history file on disk, so only its header and file reference are
 * retained. A <em>reseal</em> rewrites such a file to erase the fields of removed events. A retained event is
 * <em>isolated</em> once a reseal has left only dead letters in its file, so that no further reseal is due.
 *
 * <p>Events are passed as native memory addresses. {@code beforeChange} is the copy-on-write barrier: it lets a running
 * snapshot save a chunk or a file's metadata before that is modified.
 */
final class RetainedDeadLetterEvents {
    /** The offset of the id's sequence number in an event's header. */
    private static final int ID_NUMBER_OFFSET = 12;

    private static final int EVENT_FLAGS_OFFSET = 6;
    private static final int FIELD_COUNT_OFFSET = 7;

    private final StreamRoom room;
    private final StreamChunkAllocator chunkAllocator;
    private final UndoJournal journal;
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
        this.journal = chunkAllocator.journal;
        this.usedBytesListener = usedBytesListener;
    }

    boolean isEmpty() {
        return byOffset.isEmpty();
    }

    /** Returns the address of the event with this offset; 0 if there is none. */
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
    void retain(long eventAddress) {
        // CAUSAL (has a correlation or causation id) and KEYED (has a key field) mark an event as part of the
        // correlation and compaction indexes. Clear both, because those indexes never contain the copy.
        int flags = StoredStreamEvent.flags(eventAddress) & ~(StoredStreamEvent.CAUSAL | StoredStreamEvent.KEYED);
        boolean large = StoredStreamEvent.isLarge(eventAddress);
        int headerBytes = StoredStreamEvent.headerLength(flags);
        int length = headerBytes
                + StoredStreamEvent.length(eventAddress)
                - StoredStreamEvent.headerLength(StoredStreamEvent.flags(eventAddress));
        long offset = StoredStreamEvent.offset(eventAddress);
        long idMillis = StoredStreamEvent.idMillis(eventAddress);
        StreamEventChunk chunk = writableChunkFor(offset, idMillis, length, large);
        long copyAddress = chunk.reserve(chunkAllocator.slab(), length, offset, idMillis);
        RawMemory.putByte(copyAddress + EVENT_FLAGS_OFFSET, (byte) flags);
        RawMemory.putByte(copyAddress + FIELD_COUNT_OFFSET, RawMemory.getByte(eventAddress + FIELD_COUNT_OFFSET));
        // Copy the rest of the header, from the id's sequence number on.
        RawMemory.copy(
                eventAddress + ID_NUMBER_OFFSET, copyAddress + ID_NUMBER_OFFSET, (long) headerBytes - ID_NUMBER_OFFSET);
        if (large) {
            RawMemory.putLong(
                    copyAddress + headerBytes, chunkAllocator.copyOfLarge(StoredStreamEvent.largeValue(eventAddress)));
        } else {
            RawMemory.copy(StoredStreamEvent.body(eventAddress), copyAddress + headerBytes, length - headerBytes);
        }
        chunkAllocator.addEvent(chunk, copyAddress);
        usedBytesListener.accept(chunk.bytesOf(copyAddress));
        retainFile(copyAddress);
    }

    /** Adds a reference to a sealed event's history file, and makes the room a candidate for a reseal. */
    private void retainFile(long eventAddress) {
        if (StoredStreamEvent.isSealed(eventAddress)) {
            ShardHistoryFileTable files = room.store().historyFiles;
            files.references.retain(
                    SealedEventReference.fileId(eventAddress), SealedEventReference.contentLength(eventAddress));
            markResealableFrom(StoredStreamEvent.offset(eventAddress));
        }
    }

    private void markResealableFrom(long offset) {
        room.store().historyFiles.candidates.markResealable(room);
        isolatedBelow = Math.min(isolatedBelow, offset);
    }

    private void releaseFile(long eventAddress) {
        if (StoredStreamEvent.isSealed(eventAddress)) {
            room.store().historyFiles.references.release(SealedEventReference.fileId(eventAddress));
            if (journal.isOpen()) {
                // A reseal may be planned while the transaction is paused, and then does not see this event.
                long offset = StoredStreamEvent.offset(eventAddress);
                journal.add(() -> markResealableFrom(offset));
            }
        }
    }

    /** Returns the address of the first sealed event that is not isolated and whose file is readable, or 0. */
    long firstNotIsolated(Predicate<HistoryFileId> isReadable) {
        HistoryFileId skippedFile = null;
        for (long offset = ceiling(isolatedBelow); offset >= 0; offset = ceiling(offset + 1)) {
            long eventAddress = find(offset);
            if (StoredStreamEvent.isSealed(eventAddress)
                    && SealedEventReference.index(eventAddress) != SealedEventReference.ISOLATED) {
                HistoryFileId fileId = SealedEventReference.fileId(eventAddress);
                if (!fileId.equals(skippedFile) && isReadable.test(fileId)) {
                    return eventAddress;
                }
                skippedFile = fileId;
            } else if (skippedFile == null) {
                isolatedBelow = offset + 1;
            }
        }
        return 0;
    }

    /** Returns the sealed events, with one range for each history file. */
    List<SealedRange> sealedRanges() {
        List<SealedRange> ranges = new ArrayList<>();
        for (long first = ceiling(0); first >= 0; ) {
            long last = first;
            if (StoredStreamEvent.isSealed(find(first))) {
                HistoryFileId fileId = SealedEventReference.fileId(find(first));
                List<Long> events = eventsSealedIn(fileId, first);
                last = StoredStreamEvent.offset(events.getLast());
                ranges.add(new SealedRange(fileId, first, last, events.size(), /* isDeadLetters= */ true));
            }
            first = ceiling(last + 1);
        }
        return ranges;
    }

    /** Returns the addresses of the consecutive events around an offset that refer to this history file. */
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
        long eventAddress = offset < 0 ? 0 : find(offset);
        return eventAddress != 0
                && StoredStreamEvent.isSealed(eventAddress)
                && SealedEventReference.fileId(eventAddress).equals(fileId);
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
            if (journal.isOpen()) {
                journal.add(file.erasureBeforeImage());
            }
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
            if (journal.isOpen()) {
                int index = SealedEventReference.index(find(neighbourOffset));
                journal.add(() -> SealedEventReference.setIndex(find(neighbourOffset), index));
            }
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
        for (long eventAddress : events) {
            chunkAllocator.units.beforeChange(
                    byOffset.floorEntry(StoredStreamEvent.offset(eventAddress)).getValue());
            releaseFile(eventAddress);
            SealedEventReference.moveTo(
                    eventAddress,
                    fileId,
                    isolated ? SealedEventReference.ISOLATED : SealedEventReference.index(eventAddress));
            retainFile(eventAddress);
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
        if (journal.isOpen()) {
            journal.add(() -> {
                byOffset.remove(offset);
                chunkAllocator.discard(chunk);
            });
        }
        usedBytesListener.accept(StreamEventChunk.OVERHEAD_BYTES);
        return chunk;
    }

    /** Removes an event, which must exist. */
    void remove(long offset) {
        long eventAddress = find(offset);
        if (StoredStreamEvent.isSealed(eventAddress)) {
            scheduleErasure(offset, SealedEventReference.fileId(eventAddress));
        }
        StreamEventChunk chunk = byOffset.floorEntry(offset).getValue();
        if (chunk.count() == 1) {
            byOffset.remove(chunk.baseOffset);
            drop(chunk);
            return;
        }
        chunkAllocator.units.beforeChange(chunk);
        usedBytesListener.accept(-chunk.bytesOf(eventAddress));
        releaseFile(eventAddress);
        chunkAllocator.removeEvent(chunk, chunk.ceilingIndex(offset));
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
        if (journal.isOpen()) {
            journal.add(() -> byOffset.put(chunk.baseOffset, chunk));
        }
    }

    /** The chunks in order. */
    Iterable<StreamEventChunk> chunks() {
        return byOffset.values();
    }
}
