package io.synap.server.data.stream.event;

import io.synap.engine.stream.StreamRoom;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import java.util.function.Consumer;

/**
 * Writes a page of a room's events in slices. A page that reaches its maximum size ends early. Events that are removed while
 * the page is written are missing in it. Confined to one event loop.
 */
final class StreamPageWriter implements SlicedReplyWriter {
    private static final int SLICE_EVENTS = 64;
    private static final int SLICE_BYTES = 64 * 1024;
    /** Size after which the event loop serves other connections. */
    private static final int TURN_BYTES = 512 * 1024;

    private static final int PAGE_BYTES_MAX = 8 * 1024 * 1024;

    interface Item {
        void write(ResultEncoder out, RoomIdentity room, StreamEventCopyBuffer batch, int index);
    }

    public interface Ending {
        /**
         * Writes what follows the events.
         *
         * @param next the offset at which the next page begins
         * @param more whether the next page has events
         */
        void write(ResultEncoder out, long next, boolean more);
    }

    private final StreamServiceAdapter store;
    private final byte[] name;
    private final RoomIdentity label;
    private final boolean back;
    private final long last;
    private final Item item;
    private final Ending ending;
    private long next;
    private long left;
    private long bytes;
    private int bytesMax = PAGE_BYTES_MAX;
    private boolean unread;

    /**
     * A page of the events between two offsets, inclusive. For {@code back}, the first offset is the greater one.
     *
     * @param room a room whose shard is locked
     */
    StreamPageWriter(
            StreamServiceAdapter store,
            StreamRoom room,
            boolean back,
            long first,
            long last,
            long most,
            Item item,
            Ending ending) {
        this.store = store;
        this.name = room.name();
        this.label = RoomIdentity.of(room);
        this.back = back;
        this.next = first;
        this.last = last;
        this.left = most;
        this.item = item;
        this.ending = ending;
    }

    /** Lowers the size at which the page ends early. */
    StreamPageWriter endingAt(int size) {
        bytesMax = Math.min(bytesMax, size);
        return this;
    }

    /** @throws HistoryMissException only if this call has written nothing */
    @Override
    public boolean write(ResultEncoder out) {
        read();
        if (writeSlices(out, Math.min(TURN_BYTES, bytesMax)) && bytes < bytesMax) {
            return false;
        }
        ending.write(out, next, unread);
        return true;
    }

    /**
     * Writes the whole page. It ends early before sealed events that are not in the cache.
     *
     * @throws HistoryMissException if those are the first ones; then nothing is written
     */
    void writeAtOnce(ResultEncoder out, Consumer<ResultEncoder> beginning) {
        read();
        beginning.accept(out);
        var _ = writeSlices(out, bytesMax);
        ending.write(out, next, unread);
    }

    /** Writes the slice that was read, and further ones up to a size or a cache miss; returns false after the last event. */
    private boolean writeSlices(ResultEncoder out, int sizeMax) {
        int before = out.size();
        try {
            while (writeSlice(out) && out.size() - before < sizeMax) {
                read();
            }
        } catch (HistoryMissException miss) {
            // The next turn or page waits for these events, and what is written stays.
        }
        bytes += out.size() - before;
        return unread && left > 0;
    }

    private void read() {
        int most = (int) Math.min(left, SLICE_EVENTS);
        unread = store.read(name, label.epoch(), back, next, last, most, SLICE_BYTES) >= 0;
    }

    /** Returns false after the last event. */
    private boolean writeSlice(ResultEncoder out) {
        StreamEventCopyBuffer batch = store.batch();
        for (int i = 0; i < batch.count(); i++) {
            next = batch.offset(i) + (back ? -1 : 1);
            item.write(out, label, batch, i);
        }
        left -= batch.count();
        batch.clear();
        return unread && left > 0;
    }
}
