package io.synap.engine.stream;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.tiering.HistoryFileOutlineWriter;
import io.synap.engine.tiering.RoomHistoryFiles;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.oplog.StreamOperation.Merge;
import io.synap.protocol.tiering.HistoryFileRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Executes one merge of a room's history files. It builds the merged outline from the outlines of the sources, and tells
 * the store which of their ranges form the content, so it reads no file. Removed events are left out, and the
 * others fill whole chunks, because a chunk costs as much memory as eight events. Retained dead
 * letters keep their source file, as they do when that is trimmed. Confined to its shard's lock; used once.
 */
final class RoomMergeExecutor {

    /** What the outline keeps of an event. */
    private record Event(
            int flags,
            long offset,
            long idMillis,
            long idNumber,
            long time,
            long appendPosition,
            int fieldsLength,
            List<Long> causeKeys) {}

    private final StreamRoom room;
    private final ShardHistoryFileTable fileTable;
    private final HistoryFileOutlineWriter outline = new HistoryFileOutlineWriter();
    private final List<HistoryFileRange> ranges = new ArrayList<>();

    // The events of the merged file's current chunk, and their size as retention counts it.
    private final List<Event> events = new ArrayList<>();
    private long eventBytes;

    private RoomMergeExecutor(StreamRoom room, ShardHistoryFileTable fileTable) {
        this.room = room;
        this.fileTable = fileTable;
    }

    /** Returns false, and changes nothing, if the merge no longer matches the room or its file id is in use. */
    static boolean tryMerge(
            StreamRoom room, Merge merge, ShardHistoryFileTable fileTable, LargeValueAllocator largeValues) {
        RoomHistoryFiles files = room.historyFiles;
        int first = files == null ? -1 : files.fileIndexOf(merge.firstOffset());
        if (files == null || first < 0 || !matches(files, first, merge) || fileTable.references.has(merge.fileId())) {
            return false;
        }
        RoomMergeExecutor executor = new RoomMergeExecutor(room, fileTable);
        for (int at = first; at < first + merge.sources().size(); at++) {
            executor.addFile(files.get(at));
        }
        executor.endChunk();
        fileTable.references.store().addMerged(merge.fileId(), executor.ranges);
        fileTable.replace(
                room, first, merge.sources().size(), executor.outline.finish(room, merge.fileId(), largeValues));
        return true;
    }

    private static boolean matches(RoomHistoryFiles files, int first, Merge merge) {
        int count = merge.sources().size();
        if (count == 0 || first + count > files.size()) {
            return false;
        }
        long eventCount = 0;
        long chunkCount = 0;
        long bytes = 0;
        for (int i = 0; i < count; i++) {
            SealedHistoryFile file = files.get(first + i);
            if (!file.id().equals(merge.sources().get(i))) {
                return false;
            }
            eventCount += file.count();
            chunkCount += file.chunkCount();
            bytes += file.bytes();
        }
        return SealedHistoryFile.canMerge(eventCount, chunkCount) && bytes <= RoomSealExecutor.CONTENT_BYTES_MAX;
    }

    private void addFile(SealedHistoryFile file) {
        Map<Integer, List<Long>> causeKeys = file.causeKeys();
        for (int index = 0; index < file.chunkCount(); index++) {
            StreamEventChunk chunk = fileTable.decodedChunks.get(room, file, index);
            for (int at = 0; at < chunk.count(); at++) {
                long event = chunk.event(at);
                if (!events.isEmpty() && !fitsIntoChunk(event)) {
                    endChunk();
                }
                addEvent(event, causeKeys.getOrDefault(SealedEventReference.index(event), List.of()));
                addRange(new HistoryFileRange(
                        file.id(), SealedEventReference.position(event), SealedEventReference.length(event)));
            }
        }
    }

    /**
     * Applies the limits of a chunk in memory, so an approximate trim is no coarser than without sealing. A chunk stores
     * offsets and ids relative to its start, so the offsets that a recovery has skipped lie between chunks.
     */
    private boolean fitsIntoChunk(long event) {
        Event first = events.getFirst();
        return eventBytes + StoredStreamEvent.bytes(event) <= StreamEventChunk.APPENDED_BYTES_MAX
                && StoredStreamEvent.offset(event) - first.offset < StreamEventChunk.EVENTS_MAX
                && (StoredStreamEvent.idMillis(event) - first.idMillis) >>> Integer.SIZE == 0;
    }

    private void addEvent(long event, List<Long> causeKeys) {
        eventBytes += StoredStreamEvent.bytes(event);
        boolean causal = StoredStreamEvent.hasAnyFlag(event, StoredStreamEvent.CAUSAL);
        events.add(new Event(
                StoredStreamEvent.flags(event),
                StoredStreamEvent.offset(event),
                StoredStreamEvent.idMillis(event),
                StoredStreamEvent.idNumber(event),
                StoredStreamEvent.appendTimeMillis(event),
                causal ? StoredStreamEvent.appendPosition(event) : 0,
                SealedEventReference.length(event),
                causeKeys));
    }

    private void addRange(HistoryFileRange range) {
        HistoryFileRange last = ranges.isEmpty() ? null : ranges.getLast();
        if (last != null
                && last.fileId().equals(range.fileId())
                && last.position() + last.length() == range.position()) {
            ranges.set(
                    ranges.size() - 1,
                    new HistoryFileRange(last.fileId(), last.position(), last.length() + range.length()));
        } else if (range.length() > 0) {
            ranges.add(range);
        }
    }

    /** A chunk starts at its first existing event, so the dead letters of the sources lie before the merged file. */
    private void endChunk() {
        outline.addChunk(events.getFirst().offset, events.getFirst().idMillis, events.size(), eventBytes);
        for (Event event : events) {
            outline.addEvent(
                    event.flags,
                    event.offset,
                    event.idMillis,
                    event.idNumber,
                    event.time,
                    event.appendPosition,
                    event.fieldsLength);
            event.causeKeys.forEach(outline::addCause);
        }
        events.clear();
        eventBytes = 0;
    }
}
