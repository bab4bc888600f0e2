package io.synap.server.data.audit;

import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.InternalRoomWriter;
import io.synap.server.data.stream.StreamService;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Appends events to the room of the audit log. Thread-safe; callers wait for each other.
 *
 * <p>Any client can cause refusals, so a full room first loses the oldest refusal of its older half. A flood of
 * refusals then replaces only refusals, unless the other events alone fill half of the room.
 */
final class AuditEventAppender {
    /** Bounds the time for which one search holds the shard's lock. */
    private static final int SCANNED_PER_LOCK_MAX = 1024;

    private final StreamService streams;
    private final InternalRoomWriter roomWriter;
    private final NativeByteString nativeRoom = new NativeByteString();
    private final StreamEventFieldCursor fields = new StreamEventFieldCursor();
    private final long eventsMax;
    private final byte[] room;
    private final Settings settings;
    private boolean roomConfigured;

    /** The room has no refusal before this offset. */
    private long scanOffset;

    private boolean scansFurther;

    AuditEventAppender(ShardAccessor accessor, String room, long eventsMax, int eventBytesMax) {
        accessor.useAuditReserve();
        this.streams = new StreamService(accessor, eventBytesMax).allowServerWrites();
        this.roomWriter = new InternalRoomWriter(streams);
        this.eventsMax = eventsMax;
        this.room = room.getBytes(StandardCharsets.UTF_8);
        this.settings = new Settings(eventsMax, /* bytesMax= */ null, /* ageMillisMax= */ null, /* compacted= */ null);
    }

    byte[] roomName() {
        return room;
    }

    /**
     * Appends an event.
     *
     * @param count how often it happened
     * @param lostEvents how many other events could not be written before it
     * @throws SynapException OUT_OF_MEMORY, OVERLOADED, STORAGE_FAILED
     */
    synchronized void write(AuditEvent event, long count, long lostEvents) throws InterruptedException {
        roomWriter.execute(() -> {
            if (!roomConfigured) {
                // An existing room is updated too, because the configured size can have changed.
                roomWriter.configure(room, Mode.EITHER, settings);
                roomConfigured = true;
            }
            removeOldRefusalIfFull();
            roomWriter
                    .begin(room, event.type(), data(event, count, lostEvents))
                    .field(StreamEventFieldFormat.USER_ID, event.user())
                    .append();
        });
    }

    private void removeOldRefusalIfFull() throws InterruptedException {
        Optional<EventId> refusal;
        do {
            try {
                StreamRoom found = streams.lockAndFindRoom(nativeRoom.set(room));
                scansFurther = false;
                refusal = found == null || found.length() < eventsMax ? Optional.empty() : findOldRefusal(found);
            } finally {
                streams.unlock();
            }
        } while (scansFurther);
        if (refusal.isPresent()) {
            roomWriter.remove(room, refusal.get());
        }
    }

    private Optional<EventId> findOldRefusal(StreamRoom found) {
        // Reading a sealed event would block, so a room with history files loses its oldest events.
        for (int scanned = 0; found.sealedLength() == 0 && scanned < SCANNED_PER_LOCK_MAX; scanned++) {
            long offset = found.ceiling(scanOffset);
            if (offset < 0 || EpochSequenceNumbers.count(offset, found.nextOffset()) <= eventsMax / 2) {
                return Optional.empty();
            }
            long event = found.event(offset);
            if (fields.of(event).seek(StreamEventFieldFormat.EVENT)
                    && AuditEvent.isRefusal(new String(
                            RawMemory.toArray(fields.valueAddress(), fields.valueLength()), StandardCharsets.UTF_8))) {
                return Optional.of(new EventId(
                        EventId.Kind.EXPLICIT, StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event)));
            }
            scanOffset = offset + 1;
        }
        scansFurther = found.sealedLength() == 0;
        return Optional.empty();
    }

    private static Map<String, Object> data(AuditEvent event, long count, long lostEvents) {
        Map<String, Object> data = new TreeMap<>(event.details());
        data.put("address", event.address());
        if (count > 1) {
            data.put("count", count);
        }
        if (lostEvents > 0) {
            data.put("lost_events", lostEvents);
        }
        return data;
    }
}
