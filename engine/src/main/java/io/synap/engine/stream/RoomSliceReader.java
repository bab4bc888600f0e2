package io.synap.engine.stream;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.tiering.HistoryFileRangeCollector;

/**
 * Reads bounded ranges of a room's events, see {@link StreamRoom#read}. Stateless; it runs under the shard's lock.
 *
 * <p>The fields of sealed events are in history files, and are only read from a cache. On a cache miss, a read ends
 * early and returns the offset to continue from. If it has passed no event yet, it throws an exception with the file
 * ranges to load.
 */
final class RoomSliceReader {
    private RoomSliceReader() {}

    /** See {@link StreamRoom#withFields}. */
    static long withFields(StreamRoom room, long event) {
        if (event == 0 || !StoredStreamEvent.isSealed(event)) {
            return event;
        }
        long complete = room.store().historyFiles.fieldReader.read(event);
        if (complete == 0) {
            HistoryFileRangeCollector ranges = new HistoryFileRangeCollector();
            SealedEventReference.collect(event, ranges);
            throw ranges.toCacheMiss();
        }
        return complete;
    }

    static long read(
            StreamRoom room,
            long from,
            long to,
            int countMax,
            long bytesMax,
            boolean withFields,
            OperationResultSink sink) {
        int remaining = countMax;
        long bytesLeft = bytesMax;
        for (int chunkIndex = Math.max(0, room.chunkOf(from)); chunkIndex < room.chunkCount(); chunkIndex++) {
            StreamEventChunk chunk = room.chunk(chunkIndex);
            boolean needsLoad = withFields && chunk.historyFile != null;
            int count = chunk.count();
            for (int index = chunk.ceilingIndex(from); index < count; index++) {
                long event = chunk.event(index);
                long offset = StoredStreamEvent.offset(event);
                if (offset > to) {
                    return -1;
                }
                if (remaining == 0 || bytesLeft <= 0) {
                    return offset;
                }
                if (needsLoad && (event = room.store().historyFiles.fieldReader.read(event)) == 0) {
                    return remaining < countMax
                            ? offset
                            : throwCacheMiss(room, offset, to, countMax, bytesMax, /* backwards= */ false);
                }
                remaining--;
                bytesLeft -= readBytes(event);
                sink.value(event);
            }
        }
        return -1;
    }

    static long readBack(
            StreamRoom room,
            long from,
            long to,
            int countMax,
            long bytesMax,
            boolean withFields,
            OperationResultSink sink) {
        int remaining = countMax;
        long bytesLeft = bytesMax;
        for (int chunkIndex = room.chunkOf(from); chunkIndex >= 0; chunkIndex--) {
            StreamEventChunk chunk = room.chunk(chunkIndex);
            boolean needsLoad = withFields && chunk.historyFile != null;
            int index = chunk.ceilingIndex(from);
            if (index == chunk.count() || StoredStreamEvent.offset(chunk.event(index)) > from) {
                index--;
            }
            for (; index >= 0; index--) {
                long event = chunk.event(index);
                long offset = StoredStreamEvent.offset(event);
                if (offset < to) {
                    return -1;
                }
                if (remaining == 0 || bytesLeft <= 0) {
                    return offset;
                }
                if (needsLoad && (event = room.store().historyFiles.fieldReader.read(event)) == 0) {
                    return remaining < countMax
                            ? offset
                            : throwCacheMiss(room, offset, to, countMax, bytesMax, /* backwards= */ true);
                }
                remaining--;
                bytesLeft -= readBytes(event);
                sink.value(event);
            }
        }
        return -1;
    }

    /** Throws a cache miss that requests the file ranges for the start of a slice. */
    private static long throwCacheMiss(
            StreamRoom room, long from, long to, int countMax, long bytesMax, boolean backwards) {
        HistoryFileRangeCollector ranges = new HistoryFileRangeCollector();
        long bytes = Math.min(bytesMax, HistoryFileRangeCollector.BYTES_MAX);
        OperationResultSink sink = event -> {
            if (!ranges.isFull()) {
                SealedEventReference.collect(event, ranges);
            }
        };
        var _ = backwards
                ? readBack(room, from, to, countMax, bytes, /* withFields= */ false, sink)
                : read(room, from, to, countMax, bytes, /* withFields= */ false, sink);
        throw ranges.toCacheMiss();
    }

    private static long readBytes(long event) {
        if (!StoredStreamEvent.hasAnyFlag(event, StoredStreamEvent.LARGE)) {
            return StoredStreamEvent.bytes(event) - StreamEventChunk.SLOT_BYTES;
        }
        return StoredStreamEvent.fieldsLength(event);
    }
}
