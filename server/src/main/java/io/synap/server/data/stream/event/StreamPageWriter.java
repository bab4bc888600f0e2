package io.synap.server.data.stream.event;

import io.synap.engine.stream.StreamRoom;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import java.util.function.Consumer;

/**
 * Writes a page of a room's events in slices. A page ends early with the event that reaches its maximum size. Events that are
 * removed while the page is written are missing in it. Confined to one event loop.
 */
final class StreamPageWriter implements SlicedReplyWriter {
    private static final int SLICE_EVENTS = 64;
    private static final int SLICE_BYTES = 64 * 1024;
    /** Size after which the event loop serves other connections. */
    private static final int BYTES_PER_ITERATION = 512 * 1024;

    private static final int PAGE_BYTES_MAX = 8 * 1024 * 1024;

    interface EventWriter {
        void write(ResultEncoder out, RoomIdentity room, StreamEventCopyBuffer batch, int index);
    }

    public interface FooterWriter {
        /**
         * Writes what follows the events.
         *
         * @param next the offset at which the next page begins
         * @param more whether the next page has events
         */
        void write(ResultEncoder out, long next, boolean more);
    }

    private final StreamServiceAdapter adapter;
    private final byte[] name;
    private final RoomIdentity identity;
    private final boolean reverse;
    private final long last;
    private final EventWriter eventWriter;
    private final FooterWriter footer;
    private long next;
    private long remaining;
    private long bytes;
    private int bytesMax = PAGE_BYTES_MAX;
    private boolean hasMore;

    /**
     * Creates a page of the events between two offsets, inclusive. With {@code reverse}, the first offset is the
     * greater one.
     *
     * @param room a room whose shard is locked
     */
    StreamPageWriter(
            StreamServiceAdapter adapter,
            StreamRoom room,
            boolean reverse,
            long first,
            long last,
            long countMax,
            EventWriter eventWriter,
            FooterWriter footer) {
        this.adapter = adapter;
        this.name = room.name();
        this.identity = RoomIdentity.of(room);
        this.reverse = reverse;
        this.next = first;
        this.last = last;
        this.remaining = countMax;
        this.eventWriter = eventWriter;
        this.footer = footer;
    }

    /** Lowers the size at which the page ends early. */
    StreamPageWriter withBytesMax(int size) {
        bytesMax = Math.min(bytesMax, size);
        return this;
    }

    /** @throws HistoryMissException only if this call has written nothing */
    @Override
    public boolean write(ResultEncoder out) {
        readNextSlice();
        if (writeSlices(out, BYTES_PER_ITERATION)) {
            return false;
        }
        footer.write(out, next, hasMore);
        return true;
    }

    /**
     * Writes the whole page in one call. The page ends early at events that would have to be loaded from disk.
     *
     * @throws HistoryMissException if that applies to the first events; nothing is written then
     */
    void writeAtOnce(ResultEncoder out, Consumer<ResultEncoder> header) {
        readNextSlice();
        header.accept(out);
        var _ = writeSlices(out, bytesMax);
        footer.write(out, next, hasMore);
    }

    /** Writes the slice that was read, and further ones up to a size or a cache miss; returns false at the page's end. */
    private boolean writeSlices(ResultEncoder out, int sizeMax) {
        long before = bytes;
        try {
            writeSlice(out);
            while (!isComplete() && bytes - before < sizeMax) {
                readNextSlice();
                writeSlice(out);
            }
        } catch (HistoryMissException e) {
            // Keep the output so far. The next iteration or page waits for the missing events.
        }
        return !isComplete();
    }

    private void readNextSlice() {
        int countMax = (int) Math.min(remaining, SLICE_EVENTS);
        hasMore = adapter.readRangeIntoBatch(name, identity.epoch(), reverse, next, last, countMax, SLICE_BYTES) >= 0;
    }

    /** Writes the events in the adapter's batch, as far as they fit into the page. */
    private void writeSlice(ResultEncoder out) {
        StreamEventCopyBuffer batch = adapter.batch();
        int written = 0;
        for (; written < batch.count() && bytes < bytesMax; written++) {
            int before = out.size();
            next = batch.offset(written) + (reverse ? -1 : 1);
            eventWriter.write(out, identity, batch, written);
            bytes += out.size() - before;
        }
        hasMore |= written < batch.count();
        remaining -= written;
        batch.clear();
    }

    private boolean isComplete() {
        return !hasMore || remaining == 0 || bytes >= bytesMax;
    }
}
