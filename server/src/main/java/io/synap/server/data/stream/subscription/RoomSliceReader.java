package io.synap.server.data.stream.subscription;

import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.stream.event.EventJsonWriter;
import io.synap.server.data.stream.event.RoomIdentity;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads a room in slices for the subscribers of one event loop. Confined to that loop. The events of a slice are valid until the
 * next slice is read.
 */
final class RoomSliceReader {
    static final int SLICE_EVENTS = 64;
    private static final int SLICE_BYTES = 64 * 1024;

    /** The approximate size of an encoded event without its fields. */
    private static final int ENVELOPE_BYTES = 200;

    private final StreamService streamService;
    private final NativeByteString name = new NativeByteString();
    private final StreamEventCopyBuffer batch;
    private final EventJsonWriter json = new EventJsonWriter();
    private RoomIdentity room = new RoomIdentity("", 0);
    /** The cached events of the current slice, with one array for each payload form. */
    private final @Nullable RoomSubscriptionEvent[] naturalEvents = new RoomSubscriptionEvent[SLICE_EVENTS];

    private final @Nullable RoomSubscriptionEvent[] octetEvents = new RoomSubscriptionEvent[SLICE_EVENTS];

    private long trimmedTo;
    private long next;
    private boolean hasMore;
    /** Incremented for each slice, to detect an event that is written after its slice was replaced. */
    private long generation;

    RoomSliceReader(StreamService streamService) {
        this.streamService = streamService;
        this.batch = new StreamEventCopyBuffer(streamService.access());
    }

    /**
     * Reads a slice that starts at the offset {@code from}.
     *
     * @param identity the room's name and expected epoch
     * @param countMax maximum number of events; 0 only updates the position
     * @return false when the room was deleted
     */
    boolean read(byte[] roomName, RoomIdentity identity, long from, int countMax) {
        clear();
        room = identity;
        name.set(roomName);
        @Nullable StreamRoom lockedRoom = streamService.lockAndFindRoom(name);
        try {
            batch.begin(streamService.access().lockedShard().streams(), SLICE_EVENTS, SLICE_BYTES);
            if (lockedRoom == null || lockedRoom.epoch() != identity.epoch()) {
                return false;
            }
            trimmedTo = lockedRoom.trimmedTo();
            long end = lockedRoom.nextOffset();
            long following = countMax == 0
                    ? from
                    : streamService
                            .access()
                            .historyReader()
                            .readSlice(lockedRoom, /* backwards= */ false, from, end - 1, countMax, SLICE_BYTES, batch);
            hasMore = following >= 0 && countMax > 0;
            next = hasMore ? following : end;
            return true;
        } finally {
            streamService.unlock();
        }
    }

    /** Writes the slice for {@link #readFrom} in another shard group. */
    void writeTo(DataOutput out) throws IOException {
        out.writeLong(trimmedTo);
        out.writeLong(next);
        out.writeBoolean(hasMore);
        batch.writeTo(out);
    }

    /** Loads a slice that another shard group has read and serialized with {@link #writeTo}. */
    void readFrom(RoomIdentity identity, Bytes slice) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(slice.toArray()));
        clear();
        room = identity;
        trimmedTo = in.readLong();
        next = in.readLong();
        hasMore = in.readBoolean();
        batch.readFrom(in);
    }

    /** Returns a copy of the slice on the heap, for {@link #restore}. */
    Bytes save() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            writeTo(new DataOutputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Bytes.of(bytes.toByteArray());
    }

    void restore(RoomIdentity identity, Bytes saved) {
        try {
            readFrom(identity, saved);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The approximate size of the slice's encoded events. */
    long estimatedBytes() {
        long bytes = 0;
        for (int i = 0; i < batch.count(); i++) {
            bytes += ENVELOPE_BYTES + batch.fieldsLength(i);
        }
        return bytes;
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
    boolean hasMore() {
        return hasMore;
    }

    int count() {
        return batch.count();
    }

    long offset(int index) {
        return batch.offset(index);
    }

    /** An event of the slice, which is encoded once for all subscribers. It must be sent before the next slice is read. */
    RoomSubscriptionEvent event(int index, EventJsonWriter.Data form) {
        @Nullable RoomSubscriptionEvent[] cache = form == EventJsonWriter.Data.NATURAL ? naturalEvents : octetEvents;
        RoomSubscriptionEvent event = cache[index];
        if (event == null) {
            event = new RoomSubscriptionEvent(this, generation, room, batch, index, form);
            cache[index] = event;
        }
        return event;
    }

    /** @throws IllegalStateException if the caller's slice is no longer the current one */
    EventJsonWriter json(long expectedGeneration) {
        if (expectedGeneration != generation) {
            throw new IllegalStateException("an event is written after its slice");
        }
        return json;
    }

    /** The log position that must be synced before the events are sent; 0 for none. */
    long takeAwaited() {
        return streamService.access().takeAwaitedPosition();
    }

    void clear() {
        generation++;
        Arrays.fill(naturalEvents, 0, batch.count(), null);
        Arrays.fill(octetEvents, 0, batch.count(), null);
        batch.clear();
    }
}
