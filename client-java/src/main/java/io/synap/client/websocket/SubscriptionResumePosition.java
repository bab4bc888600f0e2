package io.synap.client.websocket;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The position at which a subscription resumes when it is reopened. A topic subscription has one cursor per partition.
 * Not thread-safe.
 */
final class SubscriptionResumePosition {

    private final Map<String, String> partitionCursors = new HashMap<>(0);
    private Optional<String> cursor;

    /**
     * The number of change events received since the last cursor. One server operation can produce several change
     * events, and only the last has a cursor. So resuming in the middle of an operation redelivers its earlier events.
     */
    private long changesAfterCursor;

    /** The number of those changes that the server will redeliver after a resume. */
    private long duplicatesToSkip;

    SubscriptionResumePosition(Optional<String> cursor) {
        this.cursor = cursor;
    }

    void opened(Value description) {
        // If the server could not resume at the cursor, it redelivers nothing.
        if (description.get("recovered") instanceof Value.Flag recovered && !recovered.value()) {
            changesAfterCursor = 0;
        }
        duplicatesToSkip = changesAfterCursor;
        if (cursor.isEmpty()) {
            cursor = description.get("cursor").textIfAny();
        }
        if (description.get("partitions").isNull()) {
            return;
        }
        for (Value each : description.get("partitions").elements()) {
            String number = Long.toString(each.get("partition_id").integer());
            partitionCursors.put(number, each.get("cursor").text());
        }
    }

    /**
     * Advances the position past an event. Returns false for a duplicate that was already received before the resume.
     */
    boolean accept(WireEvent event) {
        if (event.cursor().isPresent()) {
            advance(event);
        } else if (event.type().equals("change")) {
            if (duplicatesToSkip > 0) {
                duplicatesToSkip--;
                return false;
            }
            changesAfterCursor++;
        }
        return true;
    }

    private void advance(WireEvent event) {
        changesAfterCursor = 0;
        duplicatesToSkip = 0;
        if (partitionCursors.isEmpty()) {
            cursor = event.cursor();
        } else {
            String room = event.get("room").text();
            partitionCursors.put(
                    room.substring(room.lastIndexOf('/') + 1), event.cursor().orElseThrow());
        }
    }

    /** A copy of the arguments with this position, which replaces the cursors that they have. */
    Arguments applyTo(Arguments original) {
        Arguments arguments =
                cursor.isEmpty() ? original.copy() : original.without("cursor").text("cursor", cursor.get());
        // A partition without a cursor was added after the subscription began, so all its events are due.
        return partitionCursors.isEmpty()
                ? arguments
                : arguments
                        .without("from")
                        .text("from", "first")
                        .without("cursors")
                        .textMap("cursors", partitionCursors);
    }
}
