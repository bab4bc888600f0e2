package io.synap.server.core.commandstats;

import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.RoomAppendCursor;
import io.synap.server.core.metrics.BoundedLabelValues;
import io.synap.server.core.metrics.CounterArray;
import io.synap.server.core.metrics.MetricLabelCache;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/** The events that one event loop has appended, by room and type. Written by that loop only; any thread can read it. */
public final class StreamEventCounters {
    private final MetricLabelCache rooms;
    private final MetricLabelCache types;
    private final int typeCount;
    /** The counters of each room, by event type; a row is created on the room's first event. */
    private final AtomicReferenceArray<@Nullable CounterArray> rows;

    private final RoomAppendCursor appendCursor = new RoomAppendCursor();

    StreamEventCounters(BoundedLabelValues rooms, BoundedLabelValues types) {
        this.rooms = new MetricLabelCache(rooms);
        this.types = new MetricLabelCache(types);
        this.typeCount = types.slotCount();
        this.rows = new AtomicReferenceArray<>(rooms.slotCount());
    }

    /** Counts the events of an encoded ROOM_APPEND that was applied. */
    public void countAppended(long operation) {
        int room = rooms.slotOf(
                EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation), /* exists= */ true);
        CounterArray row = rows.getPlain(room);
        if (row == null) {
            row = new CounterArray(typeCount);
            rows.set(room, row);
        }
        appendCursor.wrap(operation);
        while (appendCursor.next()) {
            row.addOwned(types.slotOf(appendCursor.typeAddress(), appendCursor.typeLength(), /* exists= */ true), 1);
        }
    }

    long get(int room, int type) {
        CounterArray row = rows.get(room);
        return row == null ? 0 : row.get(type);
    }
}
