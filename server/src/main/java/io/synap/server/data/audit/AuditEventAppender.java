package io.synap.server.data.audit;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.stream.InternalRoomWriter;
import io.synap.server.data.stream.StreamService;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;

/** Appends events to the room of the audit log. Thread-safe; callers wait for each other. */
final class AuditEventAppender {
    private final InternalRoomWriter roomWriter;
    private final byte[] room;
    private final Settings settings;
    private boolean roomConfigured;

    AuditEventAppender(ShardAccessor accessor, String room, long eventsMax, int eventBytesMax) {
        accessor.useAuditReserve();
        this.roomWriter = new InternalRoomWriter(new StreamService(accessor, eventBytesMax).allowServerWrites());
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
            roomWriter
                    .begin(room, event.type(), data(event, count, lostEvents))
                    .field(StreamEventFieldFormat.USER_ID, event.user())
                    .append();
        });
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
