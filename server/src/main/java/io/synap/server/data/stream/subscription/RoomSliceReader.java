package io.synap.server.data.stream.subscription;

import io.synap.engine.stream.StreamRoom;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.stream.event.EventJsonWriter;
import io.synap.server.data.stream.event.RoomIdentity;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads a room in slices for the subscribers of one event loop. Confined to that loop. The events of a slice are valid until the
 * next slice is read.
 */
final class RoomSliceReader {
    static final int SLICE_EVENTS = 64;
    private static final int SLICE_BYTES = 64 * 1024;

    private final StreamService commands;
    private final NativeByteString name = new NativeByteString();
    private final StreamEventCopyBuffer batch;
    private final EventJsonWriter json = new EventJsonWriter();
    private RoomIdentity room = new RoomIdentity("", 0);
    /** The events of the slice that were encoded, for each form. */
    private final @Nullable RoomSubscriptionEvent[] natural = new RoomSubscriptionEvent[SLICE_EVENTS];

    private final @Nullable RoomSubscriptionEvent[] octets = new RoomSubscriptionEvent[SLICE_EVENTS];

    private long trimmedTo;
    private long next;
    private boolean more;
    /** Counts slices, to detect an event that is written after its slice. */
    private long slice;

    RoomSliceReader(StreamService commands) {
        this.commands = commands;
        this.batch = new StreamEventCopyBuffer(commands.access());
    }

    /**
     * Reads the next slice.
     *
     * @param label identifies the room
     * @param most maximum number of events; 0 only updates the position
     * @return false when the room was deleted
     */
    boolean read(byte[] of, RoomIdentity label, long from, int most) {
        clear();
        room = label;
        name.set(of);
        @Nullable StreamRoom open = commands.open(name);
        try {
            batch.begin(commands.access().openShard().streams(), SLICE_EVENTS, SLICE_BYTES);
            if (open == null || open.epoch() != label.epoch()) {
                return false;
            }
            trimmedTo = open.trimmedTo();
            long end = open.nextOffset();
            long following = most == 0
                    ? from
                    : commands.access().historyReader().readSlice(open, false, from, end - 1, most, SLICE_BYTES, batch);
            more = following >= 0 && most > 0;
            next = more ? following : end;
            return true;
        } finally {
            commands.close();
        }
    }

    /** Writes the slice for {@link #readFrom} in another shard group. */
    void writeTo(DataOutput out) throws IOException {
        out.writeLong(trimmedTo);
        out.writeLong(next);
        out.writeBoolean(more);
        batch.writeTo(out);
    }

    /** As {@link #read}, for a slice that another shard group has read. */
    void readFrom(RoomIdentity label, DataInputStream in) throws IOException {
        clear();
        room = label;
        trimmedTo = in.readLong();
        next = in.readLong();
        more = in.readBoolean();
        batch.readFrom(in);
    }

    /** The offset before which the room has removed all events. */
    long trimmedTo() {
        return trimmedTo;
    }

    /** The offset at which the next slice begins. */
    long next() {
        return next;
    }

    /** Whether the next slice has events. */
    boolean more() {
        return more;
    }

    int count() {
        return batch.count();
    }

    long offset(int index) {
        return batch.offset(index);
    }

    /** An event of the slice, which is encoded once for all subscribers. It must be sent before the next slice is read. */
    RoomSubscriptionEvent event(int index, EventJsonWriter.Data form) {
        @Nullable RoomSubscriptionEvent[] made = form == EventJsonWriter.Data.NATURAL ? natural : octets;
        RoomSubscriptionEvent event = made[index];
        if (event == null) {
            event = new RoomSubscriptionEvent(this, slice, room, batch, index, form);
            made[index] = event;
        }
        return event;
    }

    /** @throws IllegalStateException when the slice is not the last one */
    EventJsonWriter json(long ofSlice) {
        if (ofSlice != slice) {
            throw new IllegalStateException("an event is written after its slice");
        }
        return json;
    }

    /** The log position that must be synced before the events are sent; 0 for none. */
    long takeAwaited() {
        return commands.access().takeAwaited();
    }

    void clear() {
        slice++;
        Arrays.fill(natural, 0, batch.count(), null);
        Arrays.fill(octets, 0, batch.count(), null);
        batch.clear();
    }
}
