package io.synap.engine.stream;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.stream.StoredStreamEvent.SealedEventReference;
import io.synap.engine.tiering.RunRangeCollector;

/** Reads slices of a room's events, see {@link StreamRoom#read}. Stateless; it runs under the shard's lock. */
final class RoomSliceReader {
    private RoomSliceReader() {}

    /** See {@link StreamRoom#withFields}. */
    static long withFields(StreamRoom room, long event) {
        if (event == 0 || !StoredStreamEvent.isSealed(event)) {
            return event;
        }
        long complete = room.space().runs.fields.read(event);
        if (complete == 0) {
            RunRangeCollector ranges = new RunRangeCollector();
            SealedEventReference.collect(event, ranges);
            throw ranges.miss();
        }
        return complete;
    }

    static long read(
            StreamRoom room, long from, long to, int most, long bytesMost, boolean fields, OperationResultSink sink) {
        int left = most;
        long bytesLeft = bytesMost;
        for (int at = Math.max(0, room.chunkOf(from)); at < room.chunkCount(); at++) {
            StreamEventChunk chunk = room.chunk(at);
            boolean loads = fields && chunk.run != null;
            int count = chunk.count();
            for (int place = chunk.ceiling(from); place < count; place++) {
                long event = chunk.event(place);
                long offset = StoredStreamEvent.offset(event);
                if (offset > to) {
                    return -1;
                }
                if (left == 0 || bytesLeft <= 0) {
                    return offset;
                }
                if (loads && (event = room.space().runs.fields.read(event)) == 0) {
                    return left < most ? offset : miss(room, offset, to, most, bytesMost, false);
                }
                left--;
                bytesLeft -= readBytes(event);
                sink.value(event);
            }
        }
        return -1;
    }

    static long readBack(
            StreamRoom room, long from, long to, int most, long bytesMost, boolean fields, OperationResultSink sink) {
        int left = most;
        long bytesLeft = bytesMost;
        for (int at = room.chunkOf(from); at >= 0; at--) {
            StreamEventChunk chunk = room.chunk(at);
            boolean loads = fields && chunk.run != null;
            int place = chunk.ceiling(from);
            if (place == chunk.count() || StoredStreamEvent.offset(chunk.event(place)) > from) {
                place--;
            }
            for (; place >= 0; place--) {
                long event = chunk.event(place);
                long offset = StoredStreamEvent.offset(event);
                if (offset < to) {
                    return -1;
                }
                if (left == 0 || bytesLeft <= 0) {
                    return offset;
                }
                if (loads && (event = room.space().runs.fields.read(event)) == 0) {
                    return left < most ? offset : miss(room, offset, to, most, bytesMost, true);
                }
                left--;
                bytesLeft -= readBytes(event);
                sink.value(event);
            }
        }
        return -1;
    }

    /** Throws the miss that asks for the start of a slice. */
    private static long miss(StreamRoom room, long from, long to, int most, long bytesMost, boolean back) {
        RunRangeCollector ranges = new RunRangeCollector();
        long bytes = Math.min(bytesMost, RunRangeCollector.BYTES_MAX);
        OperationResultSink sink = event -> {
            if (!ranges.isFull()) {
                SealedEventReference.collect(event, ranges);
            }
        };
        var _ = back
                ? readBack(room, from, to, most, bytes, false, sink)
                : read(room, from, to, most, bytes, false, sink);
        throw ranges.miss();
    }

    private static long readBytes(long event) {
        if (!StoredStreamEvent.has(event, StoredStreamEvent.LARGE)) {
            return StoredStreamEvent.bytes(event) - StreamEventChunk.SLOT_BYTES;
        }
        return StoredStreamEvent.fieldsLength(event);
    }
}
