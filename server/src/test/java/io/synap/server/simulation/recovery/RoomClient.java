package io.synap.server.simulation.recovery;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.simulation.client.HttpConnection;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks the epoch and the offsets of a room, and two subscribers that resume from their cursors. Confined to one simulated thread at a time. */
final class RoomClient implements NumberClient {
    private static final Duration EVENT_TIMEOUT = Duration.ofSeconds(1);
    private static final String ACTIVE = "the active subscriber";
    private static final String SLEEPING = "the sleeping subscriber";

    private final String room;
    private final String roomField;
    private final NumberSeries epochs;
    private final EventHistory history;
    private final Map<String, String> cursors = new HashMap<>();
    private boolean wasMissing;

    RoomClient(String room) {
        this.room = room;
        roomField = "'room':'" + room + "'";
        epochs = new NumberSeries("the epoch of " + room);
        history = new EventHistory(room, List.of(ACTIVE, SLEEPING));
    }

    @Override
    public void write(CommandConnection connection) throws IOException {
        Optional<JsonNode> info = connection.callUnless(ErrorCode.ROOM_NOT_FOUND, "stream.info", roomField);
        if (info.isEmpty()) {
            wasMissing = true;
            var _ = connection.call("stream.get_or_create", roomField);
            info = Optional.of(connection.call("stream.info", roomField));
        }
        long epoch = info.get().required("epoch").asLong();
        if (wasMissing) {
            epochs.requireHigher(epoch);
        } else {
            epochs.requireAtLeast(epoch);
        }
        wasMissing = false;
        EventHistory.Event event = history.nextEvent();
        JsonNode published = connection.call("stream.publish", roomField + ",'data':0,'event':'" + event.name() + "'");
        history.onAcknowledged(event, published.required("offset").asLong());
    }

    @Override
    public void consume(CommandConnection connection, boolean all) throws IOException {
        for (String subscriber : all ? List.of(ACTIVE, SLEEPING) : List.of(ACTIVE)) {
            if (history.hasDueEvents(subscriber)) {
                resume(connection, subscriber);
            }
        }
    }

    /** A subscription that cannot be recovered starts at the oldest event, so it must deliver all due events too. */
    private void resume(CommandConnection connection, String subscriber) throws IOException {
        String start = cursors.containsKey(subscriber) ? "cursor=" + cursors.get(subscriber) : "from=first";
        try (HttpConnection events = connection.open(EVENT_TIMEOUT)) {
            HttpConnection.Response response =
                    events.openEventStream("/api/v1/streams/" + room + "/events/live?" + start);
            if (response.status() != 200) {
                throw new IOException(response.body());
            }
            while (history.hasDueEvents(subscriber)) {
                JsonNode message = events.nextEvent();
                connection.trace(subscriber + " with " + start + " receives " + message);
                onMessage(subscriber, message);
            }
        }
    }

    private void onMessage(String subscriber, JsonNode message) {
        if (message.path("type").asText().equals("gap")) {
            history.onGapReported(
                    subscriber,
                    message.required("from").asLong(),
                    message.required("to").asLong());
        } else if (message.has("event")) {
            history.onReceived(
                    subscriber,
                    message.required("offset").asLong(),
                    message.required("event").asText());
        }
        if (message.has("cursor")) {
            cursors.put(subscriber, message.required("cursor").asText());
        }
    }

    @Override
    public List<String> missingEvents() {
        return history.missingEvents();
    }

    @Override
    public void onGroupLost() {
        history.onGroupLost();
    }
}
