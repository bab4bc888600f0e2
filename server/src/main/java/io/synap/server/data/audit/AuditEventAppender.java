package io.synap.server.data.audit;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.StreamEventFieldFormat;
import io.synap.protocol.operation.StreamOperation.Mode;
import io.synap.protocol.operation.StreamOperation.Settings;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.stream.InternalRoomWriter;
import io.synap.server.data.stream.StreamService;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;

/** Appends events to the room of the audit log. Thread-safe; callers wait for each other. */
final class AuditEventAppender {
    private final InternalRoomWriter events;
    private final byte[] room;
    private final Settings settings;
    private boolean created;

    AuditEventAppender(ShardAccessor access, String room, long eventsMax, int eventBytesMax) {
        access.useAuditReserve();
        this.events = new InternalRoomWriter(new StreamService(access, eventBytesMax).ofServer());
        this.room = room.getBytes(StandardCharsets.UTF_8);
        this.settings = new Settings(eventsMax, null, null, null);
    }

    byte[] name() {
        return room;
    }

    /**
     * Appends an event.
     *
     * @param count how often it happened
     * @param lost how many other events could not be written before it
     * @throws SynapException OUT_OF_MEMORY, OVERLOADED, STORAGE_FAILED
     */
    synchronized void write(AuditEvent event, long count, long lost) throws InterruptedException {
        events.execute(() -> {
            if (!created) {
                // The configuration can have another size than the room.
                events.configure(room, Mode.EITHER, settings);
                created = true;
            }
            events.begin(room, event.type(), data(event, count, lost))
                    .field(StreamEventFieldFormat.USER_ID, event.user())
                    .append();
        });
    }

    private static Map<String, Object> data(AuditEvent event, long count, long lost) {
        Map<String, Object> data = new TreeMap<>(event.details());
        data.put("address", event.address());
        if (count > 1) {
            data.put("count", count);
        }
        if (lost > 0) {
            data.put("lost_events", lost);
        }
        return data;
    }
}
