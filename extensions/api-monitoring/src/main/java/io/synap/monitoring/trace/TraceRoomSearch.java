package io.synap.monitoring.trace;

import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.util.Map;
import java.util.Optional;

/** Finds the events of all rooms that have one correlation id. Confined to one thread. */
final class TraceRoomSearch implements TraceSearchState.Scan {
    private static final int PAGE_EVENTS = 32;
    private static final int SHARDS = 64;

    private final SynapClient client;
    private final TraceSearchState searchState;
    private final String correlationId;
    /** The scan cursor, formatted as {@code shard.position}. */
    private String cursor = "0.0";

    TraceRoomSearch(SynapClient client, TraceSearchState searchState, String correlationId) {
        this.client = client;
        this.searchState = searchState;
        this.correlationId = correlationId;
    }

    @Override
    public boolean readNextPage() {
        Arguments arguments = Arguments.none()
                .text("correlation_id", correlationId)
                .integer("limit", PAGE_EVENTS)
                .text("cursor", cursor);
        Value page;
        try {
            page = Caller.await(client.command("stream.correlated", arguments));
        } catch (SynapClientException e) {
            if (!TraceSearchState.isOnOtherShardGroup(e)) {
                throw e;
            }
            searchState.markIncomplete(TraceTreeNode.Kind.EVENT, "other_group");
            int shard = Integer.parseInt(cursor, 0, cursor.indexOf('.'), 10) + 1;
            cursor = shard + ".0";
            return shard < SHARDS;
        }
        for (Value element : page.get("data").elements()) {
            Map<String, Value> event = element.members();
            if (searchState.caller.mayReadRoom(text(event, "room"))) {
                searchState.add(node(event));
            }
        }
        Optional<String> nextCursor = page.get("metadata").get("cursor").textIfAny();
        cursor = nextCursor.orElse(cursor);
        return nextCursor.isPresent();
    }

    private TraceTreeNode node(Map<String, Value> event) {
        String eventId = text(event, "id");
        String type = text(event, "event");
        Map<String, Value> metadata = object(event, "metadata");
        TraceTreeNode node = new TraceTreeNode(
                        TraceTreeNode.Kind.EVENT,
                        eventId,
                        eventId,
                        number(event, "timestamp"),
                        type.isEmpty() ? eventId : type)
                .correlation(correlationId)
                .causedBy(text(metadata, "causation_id"))
                .inSpan(text(object(event, "headers"), "traceparent"))
                .childOf("request", text(metadata, "request_id"));
        node.json.put("room", text(event, "room")).put("offset", number(event, "offset"));
        return node;
    }

    private static String text(Map<String, Value> members, String name) {
        return members.getOrDefault(name, Value.nothing()).textIfAny().orElse("");
    }

    private static long number(Map<String, Value> members, String name) {
        return members.getOrDefault(name, Value.nothing()).integer();
    }

    /** Returns an empty map if the member is not an object. Redis clients can store any value as the headers. */
    private static Map<String, Value> object(Map<String, Value> members, String name) {
        Value value = members.getOrDefault(name, Value.nothing());
        boolean isObject =
                value instanceof Value.Json json ? json.document().startsWith("{") : value instanceof Value.Structure;
        return isObject ? value.members() : Map.of();
    }
}
