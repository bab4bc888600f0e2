package io.synap.server.transport.mcp;

import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.JsonType.ANY;
import static io.synap.server.transport.mcp.McpTool.Hint.DESTRUCTIVE;
import static io.synap.server.transport.mcp.McpTool.Hint.IDEMPOTENT;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.value.JsonObjectReader;
import java.util.List;
import java.util.stream.Stream;

/**
 * The MCP tools for keys, queues and rooms (event streams). Each tool wraps one server command, and takes a tier: the
 * detail level that limits the rows and tokens of its result. Immutable.
 */
final class McpDataTools {
    private static final String OFFSET_DESCRIPTION = "The first byte to return, from next_offset.";
    private static final String TEXT_DESCRIPTION = "Text, which can be JSON.";
    private static final String BASE64_DESCRIPTION = "Binary data, instead of the text.";
    private static final String RECEIPT_DESCRIPTION = "From queue_receive.";
    private static final String CONTINUATION_HINT = "Repeat the call with";

    private static final McpTool KEY_GET = keyTool(
                    "key_get", "kv.get", "Returns the value and the version of a key. A long value comes in parts.")
            .accepts(integer("offset", OFFSET_DESCRIPTION))
            .withPayloadMapper((payload, _) -> payload.put("version", true))
            .withFormatter(McpDataFormatters::key);

    private static final McpTool QUEUE_STATS = queueTool(
                    "queue_stats", "queue.stats", "Counts the messages of a queue by state.")
            .withFormatter(McpDataFormatters::stats);

    private static final McpTool ROOM_READ = withLimit(
                    roomTool(
                                    "room_read",
                                    "stream.read",
                                    "Returns a page of a room's events and removes none. Long data is cut;"
                                            + " room_get_event returns all of it.")
                            .accepts(
                                    "from",
                                    "first, last, an offset such as next_from, or a time such as"
                                            + " 2026-01-31T12:00:00Z.")
                            .accepts("reverse", "Reads from newer to older events, by default from the last one."),
                    1)
            .withFormatter(McpDataFormatters::events);

    static final List<McpTool> ALL = Stream.of(keyTools(), queueTools(), deliveryTools(), roomTools())
            .flatMap(List::stream)
            .toList();

    static final List<McpResource> RESOURCES = List.of(
            new McpResource("synap://keys/{key}", "key", "The value of a key.", KEY_GET),
            new McpResource("synap://queues/{queue}", "queue", "The statistics of a queue.", QUEUE_STATS),
            new McpResource("synap://rooms/{room}", "room", "The events of a room.", ROOM_READ));

    private McpDataTools() {}

    private static List<McpTool> keyTools() {
        return List.of(
                withPagination(
                                tool("key_list", "kv.scan", "Lists the names of keys, in no particular order.")
                                        .accepts("pattern", "A glob pattern such as user:*."),
                                2)
                        .withFormatter((result, input) ->
                                McpDataFormatters.list("keys", result.path("keys"), result.path("cursor"), input)),
                KEY_GET,
                keyTool(
                                "key_set",
                                "kv.set",
                                "Sets a key, and replaces its value and its expiry if it exists. The result's written"
                                        + " is false if nx has found the key.")
                        .accepts("value", TEXT_DESCRIPTION)
                        .accepts("value_base64", BASE64_DESCRIPTION)
                        .accepts("ttl", "Seconds until the key expires. By default it never does.")
                        .accepts("nx", "Sets the key only if it does not exist.")
                        .accepts("if_version", "Sets the key only if it has this version, from key_get.")
                        .withPayloadMapper(
                                (payload, _) -> dropEmptyIfAlternativeGiven(payload, "value", "value_base64"))
                        .withHints(DESTRUCTIVE, IDEMPOTENT),
                keyTool("key_delete", "kv.del", "Removes a key.")
                        .accepts("if_version", "Removes the key only if it has this version, from key_get.")
                        .withHints(DESTRUCTIVE, IDEMPOTENT));
    }

    private static List<McpTool> queueTools() {
        return List.of(
                withPagination(tool("queue_list", "queue.list", "Lists the names of queues."), 2)
                        .withFormatter(McpDataFormatters::queues),
                queueTool("queue_create", "queue.create", "Creates a queue with the default settings.")
                        .withPayloadMapper((payload, _) -> payload.put("nx", true))
                        .withHints(IDEMPOTENT),
                QUEUE_STATS,
                withPagination(
                                queueTool(
                                        "queue_messages",
                                        "queue.messages",
                                        "Lists the messages of a queue with the first 200 bytes of each. It receives"
                                                + " none."),
                                1)
                        .withPayloadMapper((payload, _) -> payload.put("preview", true))
                        .withFormatter((result, input) -> formatPage("messages", result, input)),
                queueTool(
                                "queue_get_message",
                                "queue.peek",
                                "Returns one message without receiving it. A long payload comes in parts.")
                        .accepts("message_id", "From queue_messages or queue_receive.")
                        .accepts("message_key", "The key that it was published with, instead of message_id.")
                        .accepts(integer("offset", OFFSET_DESCRIPTION))
                        .withFormatter((result, input) ->
                                McpDataFormatters.value(result, "payload", input, CONTINUATION_HINT)),
                queueTool("queue_publish", "queue.publish", "Adds a message to a queue.")
                        .accepts("payload", TEXT_DESCRIPTION)
                        .accepts("payload_base64", BASE64_DESCRIPTION)
                        .accepts("priority", "From 0 to 9. A higher one is delivered first.")
                        .accepts("delay_ms", "Milliseconds until the message can be received.")
                        .accepts("dedup_id", "A second message with this id is dropped, so that a retry is safe.")
                        .accepts("message_key", "A second message with this key is dropped while the first exists.")
                        .accepts("replace", "Replaces the waiting message with this message_key instead.")
                        .accepts("delay_ms_max", "With replace, the longest total delay in milliseconds.")
                        .accepts("fairness_key", "A group such as a tenant. Groups take turns.")
                        .withPayloadMapper(
                                (payload, _) -> dropEmptyIfAlternativeGiven(payload, "payload", "payload_base64"))
                        .withPayloadMapper((payload, _) -> stringifyArrayPayload(payload)));
    }

    private static List<McpTool> deliveryTools() {
        return List.of(
                queueTool(
                                "queue_receive",
                                "queue.receive",
                                "Receives the next message under a lease, which hides it from other consumers. Call"
                                        + " queue_ack when its work is done; otherwise it is delivered again. To only"
                                        + " look, use queue_messages.")
                        .accepts("lease_ms", "Milliseconds of the lease. By default the queue's setting.")
                        .accepts("wait_ms", "Milliseconds to wait for a message. By default 0.")
                        .withPayloadMapper((payload, _) -> payload.put("consumer", "mcp"))
                        .withFormatter(McpDataFormatters::delivery),
                queueTool("queue_ack", "queue.ack", "Acknowledges a received message, which removes it from the queue.")
                        .requires("receipt", RECEIPT_DESCRIPTION)
                        .withHints(DESTRUCTIVE, IDEMPOTENT),
                queueTool(
                                "queue_release",
                                "queue.nack",
                                "Returns a received message to the queue. The delivery does not count as an attempt.")
                        .requires("receipt", RECEIPT_DESCRIPTION)
                        .withPayloadMapper((payload, _) -> payload.put("release", true))
                        .withHints(IDEMPOTENT));
    }

    private static List<McpTool> roomTools() {
        return List.of(
                withPagination(
                                tool(
                                                "room_list",
                                                "stream.rooms",
                                                "Lists rooms, which are streams of events, with their lengths.")
                                        .accepts("prefix", "The start of their names."),
                                1)
                        .withFormatter((result, input) -> formatPage("rooms", result, input)),
                roomTool("room_create", "stream.create", "Creates a room with the default settings.")
                        .withHints(IDEMPOTENT),
                ROOM_READ,
                roomTool("room_get_event", "stream.get", "Returns one event. Long data comes in parts.")
                        .requires(integer("event_offset", "The offset of the event in its room, from room_read."))
                        .accepts(integer("offset", OFFSET_DESCRIPTION))
                        .withPayloadMapper((payload, _) -> payload.set("offset", payload.remove("event_offset")))
                        .withFormatter(
                                (result, input) -> McpDataFormatters.value(result, "data", input, CONTINUATION_HINT)),
                roomTool("room_publish", "stream.publish", "Appends an event to a room.")
                        .requires("event", "The type of the event, such as order.created.")
                        .accepts(map("data", ANY, "The data of the event."))
                        .accepts(string("text", "Text, instead of data."))
                        .accepts("data_base64", "Binary data, instead of data.")
                        .withPayloadMapper(
                                (payload, _) -> dropEmptyIfAlternativeGiven(payload, "data", "text", "data_base64"))
                        .withPayloadMapper((payload, _) -> moveTextToData(payload)));
    }

    /**
     * Creates a tool for a command. The command is looked up by name, because transport packages must not depend on the
     * command packages.
     */
    private static McpTool tool(String name, String command, String description) {
        return McpTool.of(name, CommandCatalogue.get(command), description);
    }

    private static McpTool keyTool(String name, String command, String description) {
        return tool(name, command, description)
                .requires("key", "The name of the key.")
                .withFormatter(McpDataFormatters::outcome);
    }

    private static McpTool queueTool(String name, String command, String description) {
        return tool(name, command, description)
                .requires("queue", "The name of the queue.")
                .withFormatter(McpDataFormatters::outcome);
    }

    private static McpTool roomTool(String name, String command, String description) {
        return tool(name, command, description)
                .requires("room", "The name of the room.")
                .withFormatter(McpDataFormatters::outcome);
    }

    /**
     * Adds the arguments {@code limit} and {@code cursor}.
     *
     * @param rowLimitFactor multiplies the tier's row limit; 2 if the rows are only names
     */
    private static McpTool withPagination(McpTool tool, int rowLimitFactor) {
        return withLimit(tool, rowLimitFactor).accepts("cursor", "The previous cursor.");
    }

    /**
     * Adds a {@code limit} argument that the tier caps.
     *
     * @param rowLimitFactor multiplies the tier's row limit; 2 if the rows are only names
     */
    private static McpTool withLimit(McpTool tool, int rowLimitFactor) {
        return tool.accepts("limit", "Most rows. The tier limits them too.").withPayloadMapper((payload, input) -> {
            long rowsMax = (long) rowLimitFactor * input.tier().rowsMax();
            payload.put("limit", Math.min(rowsMax, payload.path("limit").asLong(rowsMax)));
        });
    }

    private static ObjectNode formatPage(String name, JsonNode result, McpToolInput input) {
        return McpDataFormatters.list(name, result.path("data"), result.at("/metadata/cursor"), input);
    }

    /** Removes an empty string or object if one of its alternatives is given. Otherwise the empty value is kept. */
    private static void dropEmptyIfAlternativeGiven(ObjectNode payload, String name, String... alternatives) {
        JsonNode value = payload.path(name);
        boolean isEmpty = value.isObject() ? value.isEmpty() : "".equals(value.textValue());
        if (isEmpty && Stream.of(alternatives).anyMatch(payload::has)) {
            payload.remove(name);
        }
    }

    private static void moveTextToData(ObjectNode payload) {
        if (payload.has("text") && payload.replace("data", payload.remove("text")) != null) {
            throw JsonObjectReader.invalid("'data' and 'text' exclude each other");
        }
    }

    /** Sends an array payload as JSON text, because the command would read an array of small numbers as bytes. */
    private static void stringifyArrayPayload(ObjectNode payload) {
        if (payload.path("payload").isArray()) {
            payload.put("payload", payload.path("payload").toString());
        }
    }
}
