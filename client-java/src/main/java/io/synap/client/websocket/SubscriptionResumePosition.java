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

    /** The changes since the cursor. Only the last change of an operation has one, so a resume repeats the others. */
    private long changesAfterCursor;

    /** The number of those changes that the server will redeliver after a resume. */
    private long repeats;

    SubscriptionResumePosition(Optional<String> cursor) {
        this.cursor = cursor;
    }

    void opened(Value description) {
        if (description.get("recovered") instanceof Value.Flag(boolean recovered) && !recovered) {
            changesAfterCursor = 0;
        }
        repeats = changesAfterCursor;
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

    /** Returns false for a change that has arrived before the resume. */
    boolean passed(WireEvent event) {
        if (event.cursor().isPresent()) {
            advance(event);
        } else if (event.type().equals("change")) {
            if (repeats > 0) {
                repeats--;
                return false;
            }
            changesAfterCursor++;
        }
        return true;
    }

    private void advance(WireEvent event) {
        changesAfterCursor = 0;
        repeats = 0;
        String partition =
                partitions.isEmpty() ? null : partitions.get(event.get("room").text());
        if (partition == null) {
            cursor = event.cursor();
        } else {
            partitionCursors.put(partition, event.cursor().orElseThrow());
        }
    }

    /** A copy of the arguments with this position, which replaces the cursors that they have. */
    Arguments applyTo(Arguments given) {
        Arguments arguments =
                cursor.isEmpty() ? given.copy() : given.without("cursor").text("cursor", cursor.get());
        return partitionCursors.isEmpty()
                ? arguments
                : arguments.without("cursors").textMap("cursors", partitionCursors);
    }
}
