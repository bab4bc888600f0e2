package io.synap.server.transport.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.tokenbudget.LlmTokenEstimator;
import io.synap.extension.tokenbudget.OutputDetailLevel;
import io.synap.extension.tokenbudget.TokenBudget;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.value.JsonObjectReader;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Formats the results of key, queue and room (event stream) commands for MCP clients. Each result must fit the LLM
 * token budget of the requested detail level, called the tier, and has a link to the web console. Stateless.
 */
final class McpDataFormatters {
    private static final int LINK_TOKENS_MAX = 150;

    /** The fields of a key, queue, message, room or event in the tier {@code minimal}. */
    private static final Set<String> MINIMAL_TIER_FIELDS =
            Set.of(("key version ttl_ms depth ready in_flight dead_letters message_id receipt state delivery_count"
                            + " payload_length preview preview_base64 room length offset event data data_base64 fields"
                            + " redelivered queue internal waiting_reason")
                    .split(" ", -1));

    /** The fields only in the tier {@code full}. */
    private static final Set<String> FULL_TIER_FIELDS =
            Set.of(("id stream_id epoch last_stream_id entries_added retry_count max_retries deliveries_total history"
                            + " ready_by_priority settings retention compaction")
                    .split(" ", -1));

    private McpDataFormatters() {}

    /** Formats the result of a write, leaving space in the token budget for the console link. */
    static ObjectNode outcome(JsonNode result, McpToolInput input) {
        String link = link(input);
        ObjectNode fields = ((ObjectNode) result).without("success");
        return input.fitToBudget(fields, input.tier().tokensMax() - 2 * LINK_TOKENS_MAX)
                .put("link", link);
    }

    static ObjectNode stats(JsonNode result, McpToolInput input) {
        return outcome(selectFields(result, input.tier()), input);
    }

    static ObjectNode key(JsonNode result, McpToolInput input) {
        if (result.isNull()) {
            String key = JsonObjectReader.shorten(input.text("key"));
            throw new SynapException(ErrorCode.KEY_NOT_FOUND, "no such key '" + key + "'; key_list shows the names");
        }
        return value(result, "value", input, "Repeat the call with");
    }

    /**
     * Formats a received queue message. Every tier includes the receipt, which the model needs to acknowledge the
     * message.
     */
    static ObjectNode delivery(JsonNode result, McpToolInput input) {
        JsonNode message = result.path("messages").path(0);
        return message.isMissingNode()
                ? outcome(
                        JsonNodeFactory.instance
                                .objectNode()
                                .putNull("message_id")
                                .put("note", "No message is ready."),
                        input)
                : value(message, "payload", input, "Before queue_ack, call queue_get_message with this message_id and");
    }

    /**
     * Formats a key, message or event with its value. The value gets at least a third of the budget.
     *
     * @param field the result field that holds the value
     * @param continuationHint the start of the sentence that tells the model how to fetch the next chunk
     */
    static ObjectNode value(JsonNode result, String field, McpToolInput input, String continuationHint) {
        McpValueChunk chunk = new McpValueChunk((ObjectNode) result, field, input);
        ObjectNode metadata = input.fitToBudget(
                selectFields(result, input.tier()), input.tier().tokensMax() / 2);
        return chunk.addTo(metadata.put("link", link(input)), input.tier(), continuationHint);
    }

    /**
     * Formats a page of a list. If some rows do not fit, the cursor is omitted, because it would skip them.
     *
     * @param cursor the cursor of the next page
     */
    static ObjectNode list(String name, JsonNode rows, JsonNode cursor, McpToolInput input) {
        TokenBudget page = fitPage(name, rows, cursor.asText(), input);
        ObjectNode json = page.json();
        if (!page.includesLastRow()) {
            return json.put(
                    "more", "Repeat the call with limit " + page.rows() + " to get a cursor, or with a higher tier.");
        }
        return cursor.isTextual()
                ? json.put("cursor", cursor.asText()).put("more", "Repeat the call with this cursor for the rest.")
                : json;
    }

    /** Formats a page of queue names. An internal queue is shown as an object with {@code internal: true}. */
    static ObjectNode queues(JsonNode result, McpToolInput input) {
        Set<JsonNode> internal = result.path("internal").valueStream().collect(Collectors.toSet());
        ArrayNode rows = JsonNodeFactory.instance.arrayNode();
        for (JsonNode name : result.path("queues")) {
            rows.add(
                    internal.contains(name)
                            ? rows.objectNode().put("internal", true).set("queue", name)
                            : name);
        }
        return list("queues", rows, result.path("cursor"), input);
    }

    /** A page of events. The next one starts at the first event that is not shown. */
    static ObjectNode events(JsonNode result, McpToolInput input) {
        TokenBudget page = fitPage("events", result.path("data"), "", input);
        if (page.includesLastRow() && !result.at("/metadata/more").asBoolean()) {
            return page.json();
        }
        String next = result.at(page.includesLastRow() ? "/metadata/next_offset" : "/data/" + page.rows() + "/offset")
                .asText();
        return page.json().put("next_from", next).put("more", "Repeat the call with from " + next + " for the rest.");
    }

    /**
     * Returns as many rows as fit the token budget, with the console link. The result's {@code isWhole()} tells whether
     * all rows fit.
     */
    private static TokenBudget fitPage(String name, JsonNode rows, String cursor, McpToolInput input) {
        ObjectNode result = JsonNodeFactory.instance.objectNode();
        // A row with an "encoding" field is the encoded form of a binary name, so all its fields are kept.
        result.putArray(name)
                .addAll(rows.valueStream()
                        .map(row -> row.isObject() && !row.has("encoding") ? selectFields(row, input.tier()) : row)
                        .toList());
        String link = input.arguments().has("queue") || input.arguments().has("room") ? link(input) : input.link(name);
        // This placeholder cursor only reserves budget for the fields that the caller adds.
        TokenBudget page = TokenBudget.ofPage(result, input.tier(), cursor + " " + link + " " + Long.MAX_VALUE);
        page.json().remove(List.of("cursor", "more")).put("link", link);
        return page;
    }

    private static ObjectNode selectFields(JsonNode item, OutputDetailLevel tier) {
        ObjectNode fields = (ObjectNode) item;
        return switch (tier) {
            case MINIMAL -> fields.retain(MINIMAL_TIER_FIELDS);
            case STANDARD -> fields.remove(FULL_TIER_FIELDS);
            case FULL -> fields;
        };
    }

    /** The link to the key, the queue or the room in the arguments; to their list if the name is too long for the budget. */
    private static String link(McpToolInput input) {
        String kind = input.arguments().has("room") ? "room" : input.arguments().has("queue") ? "queue" : "key";
        String link = input.link(kind + "s", "name", input.text(kind));
        return LlmTokenEstimator.count(link) <= LINK_TOKENS_MAX ? link : input.link(kind + "s");
    }
}
