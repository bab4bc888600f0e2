package io.synap.engine.stream;

import io.synap.protocol.oplog.Bytes;
import java.util.HashSet;
import java.util.Set;

/**
 * All that decides whether a payload fits a room that is being loaded. A payload that was decoded for this state can be
 * applied while the room has an equal state. Immutable.
 *
 * @param acceptsEvents whether the room's last event is the last one that it ever had, and nothing indexes its keys
 * @param last the last event, which can be a retained one
 */
public record RoomLoadState(
        Bytes name,
        long epoch,
        boolean acceptsEvents,
        EventPosition last,
        long trimmedTo,
        long nextOffset,
        long lastIdMillis,
        long lastIdNumber,
        long missingEventsMax,
        Set<Bytes> groups) {

    /** The values that never decrease from one event to the next. */
    record EventPosition(long offset, long idMillis, long idNumber, long timeMillis) {
        static final EventPosition START = new EventPosition(-1, 0, 0, 1);
    }

    /** Reads the state of a room whose shard is locked. */
    public static RoomLoadState of(StreamRoom room) {
        Set<Bytes> names = new HashSet<>();
        long event = room.lastEvent();
        RoomConsumerGroups groups = room.groups;
        if (groups != null) {
            groups.all().forEach(group -> names.add(Bytes.of(group.name())));
            if (event == 0) {
                for (StreamEventChunk chunk : groups.retainedChunks()) {
                    event = chunk.lastEvent();
                }
            }
        }
        boolean hasRemovedEvents = room.maxDeletedIdMillis != 0 || room.maxDeletedIdNumber != 0;
        return new RoomLoadState(
                Bytes.of(room.name()),
                room.epoch,
                names.isEmpty() && !hasRemovedEvents && !room.config.compacted(),
                event == 0
                        ? EventPosition.START
                        : new EventPosition(
                                StoredStreamEvent.offset(event),
                                StoredStreamEvent.idMillis(event),
                                StoredStreamEvent.idNumber(event),
                                StoredStreamEvent.appendTimeMillis(event)),
                room.trimmedTo,
                room.nextOffset,
                room.lastIdMillis,
                room.lastIdNumber,
                room.entriesAdded - room.length,
                names);
    }
}
