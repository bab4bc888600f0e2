package io.synap.client.room;

import io.synap.client.wire.Value;
import java.util.AbstractMap;
import java.util.Map;
import java.util.Set;

/**
 * The unchanged metadata of an event. Its type carries {@link GroupDelivery#redelivered}, because a further record component would break
 * the record patterns of applications. Immutable.
 */
final class RedeliveredMetadata extends AbstractMap<String, String> {
    private final Map<String, String> metadata;

    private RedeliveredMetadata(Map<String, String> metadata) {
        this.metadata = metadata;
    }

    /** An equal event, which is marked if the server has flagged its delivery. */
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
