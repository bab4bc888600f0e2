package io.synap.client.websocket;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Where a subscription resumes when it is reopened. One to a topic has a cursor for each partition. Not thread-safe.
 */
final class SubscriptionResumePosition {

    /** The numbers of the partitions, by the names of their rooms. */
    private final Map<String, String> partitions = new HashMap<>(0);

    private final Map<String, String> partitionCursors = new HashMap<>(0);
    private Optional<String> cursor;

    SubscriptionResumePosition(Optional<String> cursor) {
        this.cursor = cursor;
    }

    void opened(Value description) {
        if (cursor.isEmpty()) {
            cursor = description.get("cursor").textIfAny();
        }
        if (description.get("partitions").isNull()) {
            return;
        }
        for (Value each : description.get("partitions").elements()) {
            String number = Long.toString(each.get("partition_id").integer());
            partitions.put(each.get("room").text(), number);
            partitionCursors.put(number, each.get("cursor").text());
        }
    }

    void passed(WireEvent event) {
        if (event.cursor().isEmpty()) {
            return;
        }
        String partition =
                partitions.isEmpty() ? null : partitions.get(event.get("room").text());
        if (partition == null) {
            cursor = event.cursor();
        } else {
            partitionCursors.put(partition, event.cursor().get());
        }
    }

    void addTo(Arguments arguments) {
        cursor.ifPresent(behind -> arguments.text("cursor", behind));
        if (!partitionCursors.isEmpty()) {
            arguments.textMap("cursors", partitionCursors);
        }
    }
}
