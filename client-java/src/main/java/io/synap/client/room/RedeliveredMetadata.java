package io.synap.client.room;

import io.synap.client.wire.Value;
import java.util.AbstractMap;
import java.util.Map;
import java.util.Set;

/**
 * A marker wrapper around an event's metadata map, with the same entries. {@link GroupDelivery#redelivered} tests for
 * this class to tell that the event was redelivered. The flag is not a component of that public record, because adding
 * one would break the record patterns in applications. Immutable.
 */
final class RedeliveredMetadata extends AbstractMap<String, String> {
    private final Map<String, String> metadata;

    private RedeliveredMetadata(Map<String, String> metadata) {
        this.metadata = metadata;
    }

    /**
     * Returns a copy of the event with wrapped metadata if the server reports a redelivery, and otherwise the event
     * itself.
     */
    static <T> RoomEvent<T> mark(RoomEvent<T> event, Value delivery) {
        Value redelivered = delivery.get("redelivered");
        if (redelivered.isNull() || !redelivered.flag()) {
            return event;
        }
        return new RoomEvent<>(
                event.room(),
                event.id(),
                event.offset(),
                event.streamId(),
                event.type(),
                event.key(),
                event.data(),
                event.headers(),
                event.timestamp(),
                new RedeliveredMetadata(event.metadata()),
                event.fields());
    }

    @Override
    public Set<Map.Entry<String, String>> entrySet() {
        return metadata.entrySet();
    }
}
