package io.synap.server.data.audit;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.core.security.AuditLog;
import io.synap.server.data.stream.InternalRoomWriter;
import io.synap.server.data.stream.StreamService;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Appends events to the room of the audit log. Thread-safe; callers wait for each other.
 *
 * <p>The operations have no keyspace event. So neither keyspace notifications nor the change feed show them, and a client
 * that flushes the server sees only the flush.
 */
final class AuditEventAppender {
    private final ShardAccessor accessor;
    private final InternalRoomWriter roomWriter;
    private final AuditRoomEviction eviction;
    private final AuditActSeries series = new AuditActSeries();
    private final byte[] room;
    private final Settings settings;
    private boolean roomConfigured;

    AuditEventAppender(ShardAccessor accessor, String room, long eventsMax, int eventBytesMax) {
        accessor.useAuditReserve();
        StreamService streams = new StreamService(accessor, eventBytesMax).allowServerWrites();
        this.accessor = accessor;
        this.roomWriter = new InternalRoomWriter(streams);
        this.room = room.getBytes(StandardCharsets.UTF_8);
        this.eviction = new AuditRoomEviction(streams, this.room, eventsMax);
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
                accessor.setNextEventType(KeyspaceEventType.NONE);
                roomWriter.configure(room, Mode.EITHER, settings);
                roomConfigured = true;
            }
            Optional<EventId> evicted = eviction.select();
            if (evicted.isPresent()) {
                accessor.setNextEventType(KeyspaceEventType.NONE);
                roomWriter.remove(room, evicted.get());
            }
            accessor.setNextEventType(KeyspaceEventType.NONE);
            roomWriter
                    .begin(room, event.type(), data(event, count, lostEvents))
                    .field(StreamEventFieldFormat.USER_ID, event.user())
                    .append();
        });
    }

    private Map<String, Object> data(AuditEvent event, long count, long lostEvents) {
        Map<String, Object> data = new TreeMap<>(event.details());
        data.put(AuditEvent.ADDRESS, event.address());
        if (event.isAct()) {
            for (String name : List.of(AuditLog.TIME_MS, AuditLog.KEYS, AuditLog.SHARD_GROUP, AuditEvent.COUNT)) {
                data.computeIfPresent(name, (_, _) -> event.number(name));
            }
            data.computeIfPresent(AuditLog.DESTRUCTIVE, (_, _) -> true);
            data.put(AuditLog.RESTORE_UNTIL_MS, series.restoreUntilMillis(event));
        }
        if (count > 1) {
            data.put(AuditEvent.COUNT, count);
        }
        if (lostEvents > 0) {
            data.put("lost_events", lostEvents);
        }
        return data;
    }
}
