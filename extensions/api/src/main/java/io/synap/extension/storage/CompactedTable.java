package io.synap.extension.storage;

import io.synap.client.SynapClient;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomSettings;
import io.synap.client.transport.Durability;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.List;

/** A key-value table backed by a compacted room, which retains the latest event per key. Immutable, thread-safe. */
public final class CompactedTable extends RoomHandle {
    public CompactedTable(SynapClient client, String name) {
        super(client, name);
    }

    /** Creates a keyed event with the value as JSON. */
    public static NewEvent<byte[]> row(String key, Object value) {
        return NewEvent.of(SnakeCaseJson.write(value)).key(key);
    }

    /** Returns the error for a write that was fenced because it is based on stale rows. */
    public static SynapException leaderChanged() {
        return new SynapException(ErrorCode.OVERLOADED, "the leader has changed; try again");
    }

    @Override
    public CompactedTable durable() {
        return new CompactedTable(client.durable(Durability.DISK), name());
    }

    /** Creates the room if it does not exist. */
    public void create() {
        getOrCreate(RoomSettings.unchanged().compactByKey(true));
    }

    /** Adds or replaces a row, and returns its offset. */
    public long put(String key, Object value) {
        return publish(row(key, value)).offset();
    }

    /** Adds or replaces a row with an event type, and returns its offset. */
    public long put(String type, String key, Object value) {
        return publish(row(key, value).type(type)).offset();
    }

    /**
     * Stores all rows or none, fenced by the last stream id that the caller has read. Returns the offset of the last row.
     *
     * @throws SynapException OVERLOADED if another leader has written since then
     */
    public long putAfter(String lastStreamId, List<NewEvent<byte[]>> rows) {
        List<NewEvent<byte[]>> events = new ArrayList<>();
        String id = lastStreamId;
        for (NewEvent<byte[]> row : rows) {
            id = StreamIds.next(id);
            events.add(row.streamId(id));
        }
        return StorageCalls.find(ErrorCode.EVENT_ID_TOO_SMALL, () -> publishAll(events))
                .orElseThrow(CompactedTable::leaderChanged)
                .getLast()
                .offset();
    }
}
