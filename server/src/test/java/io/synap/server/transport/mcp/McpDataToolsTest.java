package io.synap.server.transport.mcp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.tokenbudget.OutputDetailLevel;
import io.synap.server.Eventually;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.extension.LogServerFixture;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** The tools for keys, queues and rooms. {@link McpClient} checks the budget of every call. */
final class McpDataToolsTest {
    /** The tests leave keys, queues and rooms behind. */
    private static final LogServerFixture SERVER = LogServerFixture.start("logs.enabled=false");

    private static final McpClient MCP = McpClient.at(SERVER.port());

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    private static String created(String kind) {
        String name = "mcp-" + LogServerFixture.newId();
        MCP.call(kind + "_create", kind, name);
        return name;
    }

    /** Joins the parts of a value from an offset on. */
    private static byte[] rest(String field, int from, IntFunction<JsonNode> part) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int offset = from; offset >= 0; ) {
            assertThat(offset - from).isEqualTo(all.size());
            JsonNode result = part.apply(offset);
            JsonNode data = result.path("data");
            all.writeBytes(
                    data.has(field)
                            ? data.path(field).asText().getBytes(UTF_8)
                            : Base64.getDecoder()
                                    .decode(data.path(field + "_base64").asText()));
            assertThat(result.path("next_offset").asInt(-1)).isNotEqualTo(offset);
            offset = result.path("next_offset").asInt(-1);
        }
        return all.toByteArray();
    }

    @Test
    void logToolsAreNotListedWhenLogAnalysisIsDisabled() {
        assertThat(MCP.toolNames())
                .isEqualTo(McpDataTools.ALL.stream().map(McpTool::name).toList());
        assertThat(MCP.error("log_project_list")).contains("logs.enabled is false");
    }

    @Test
    void objectArgumentIsAcceptedAsAJsonString() {
        String room = LogServerFixture.newId();
        MCP.call("room_create", "room", room);
        MCP.call("room_publish", "room", room, "event", "e", "data", "{\"n\": 1}");
        assertThat(MCP.call("room_read", "room", room).at("/data/events/0/data"))
                .hasToString("{\"n\":1}");
        for (String other : new String[] {"[1]", "{} {}", "text"}) {
            assertThat(MCP.error("room_publish", "room", room, "event", "e", "data", other))
                    .contains("of the type object");
        }
    }

    @Test
    void argumentContainingJsonTextIsRejectedIfParsingItWouldExceedTheHeapBudget() {
        RequestHeapBudget heapBudget = RequestHeapBudget.GLOBAL;
        String room = created("room");
        long before = heapBudget.reservedBytes();
        String tooLarge = "{\"a\":[" + "{},".repeat((int) (heapBudget.bytesMax() / 150)) + "{}]}";

        assertThat(MCP.error("room_publish", "room", room, "event", "e", "data", tooLarge))
                .contains("BODY_TOO_LARGE", "memory for requests");
        MCP.call("room_publish", "room", room, "event", "e", "data", "{\"a\":[{}]}");
        Eventually.until(() -> heapBudget.reservedBytes() <= before);
    }

    @Test
    void mcpToolsSetGetAndDeleteAKeyAndRejectADeleteWithTheWrongVersion() {
        String key = "mcp/a b&" + LogServerFixture.newId();
        long version = MCP.call("key_set", "key", key, "value", Map.of("n", 1), "ttl", "100", "value_base64", "")
                .at("/data/version")
                .asLong();

        JsonNode read = MCP.call("key_get", "key", key);
        assertThat(read.at("/data/value").asText()).isEqualTo("{\"n\":1}");
        assertThat(read.at("/data/ttl_ms").asLong()).isPositive();
        assertThat(read.path("link").asText()).startsWith(SERVER.url("/#/keys?name=mcp%2Fa+b%26p"));
        assertThat(MCP.call("key_set", "key", key, "value", "2", "nx", true)
                        .at("/data/written")
                        .asBoolean(true))
                .isFalse();
        assertThat(MCP.error("key_delete", "key", key, "if_version", version + 1))
                .contains("VERSION_MISMATCH", "retry with its current version");
        assertThat(MCP.call("key_delete", "key", key).at("/data/deleted").asBoolean())
                .isTrue();
        assertThat(MCP.error("key_get", "key", key)).contains("KEY_NOT_FOUND", "key_list");
    }

    @Test
    void readingALargeValueInChunksReturnsExactlyTheStoredBytes() {
        byte[] binary = new byte[3_000_000];
        new Random(1).nextBytes(binary);
        byte[] text =
                "h\u00e9 \"\u4e16\u754c\" \ud83d\ude00\u0000\n".repeat(150_000).getBytes(UTF_8);
        for (byte[] whole :
                List.of(binary, text, Arrays.copyOf(binary, 3000), Arrays.copyOf(text, 3001), new byte[0])) {
            String key = "mcp-" + LogServerFixture.newId();
            SERVER.send("PUT", "/api/v1/kv/" + key, whole, "content-type", "application/octet-stream")
                    .ok();
            int from = whole.length > 3001 ? whole.length - 3001 : 0;

            assertThat(MCP.call("key_get", "key", key, "tier", "full")
                            .at("/data/bytes")
                            .asInt())
                    .isEqualTo(whole.length);
            assertThat(rest(
                            "value",
                            from,
                            offset -> MCP.call("key_get", "key", key, "offset", offset, "tier", "minimal")))
                    .isEqualTo(Arrays.copyOfRange(whole, from, whole.length));
            assertThat(MCP.error("key_get", "key", key, "offset", whole.length + 1))
                    .contains("from 0 to " + whole.length);
            MCP.call("key_delete", "key", key);
        }
    }

    @Test
    void queueMessageTruncatedToFitTheLlmTokenLimitStaysInTheQueueUntilAcked() {
        String queue = created("queue");
        String payload = "work item 17; ".repeat(400);
        MCP.call("queue_publish", "queue", queue, "payload", payload);

        JsonNode received = MCP.call("queue_receive", "queue", queue, "tier", "minimal", "lease_ms", 600_000);

        assertThat(received.path("more").asText()).contains("Before queue_ack", "queue_get_message");
        assertThat(MCP.call("queue_stats", "queue", queue).at("/data/in_flight").asInt())
                .isOne();
        byte[] rest = rest(
                "payload",
                received.path("next_offset").asInt(),
                offset -> MCP.call(
                        "queue_get_message",
                        "queue",
                        queue,
                        "message_id",
                        received.at("/data/message_id"),
                        "offset",
                        offset));
        assertThat(received.at("/data/payload").asText() + new String(rest, UTF_8))
                .isEqualTo(payload);
        MCP.call("queue_release", "queue", queue, "receipt", received.at("/data/receipt"));
        assertThat(MCP.error("queue_ack", "queue", queue, "receipt", received.at("/data/receipt")))
                .contains("LEASE_LOST");

        JsonNode again = MCP.call("queue_receive", "queue", queue, "lease_ms", 600_000);
        assertThat(again.at("/data/delivery_count").asInt()).isOne();
        MCP.call("queue_ack", "queue", queue, "receipt", again.at("/data/receipt"));
        assertThat(MCP.call("queue_stats", "queue", queue).at("/data/depth").asInt(-1))
                .isZero();
        assertThat(MCP.call("queue_receive", "queue", queue, "wait_ms", 1)
                        .at("/data/message_id")
                        .isNull())
                .isTrue();
    }

    @Test
    void queueMessageIsReplacedAndFoundByItsKey() {
        String queue = created("queue");
        MCP.call("queue_publish", "queue", queue, "payload", "old", "message_key", "k");
        MCP.call(
                "queue_publish",
                "queue",
                queue,
                "payload",
                "new",
                "message_key",
                "k",
                "replace",
                true,
                "fairness_key",
                "t");

        assertThat(MCP.call("queue_get_message", "queue", queue, "message_key", "k")
                        .path("data")
                        .toString())
                .contains("\"payload\":\"new\"", "\"fairness_key\":\"t\"", "\"waiting_reason\":\"no_worker\"");
    }

    @Test
    void queueReceiveToolWaitsUntilADelayedMessageIsDue() {
        String queue = created("queue");
        MCP.call("queue_publish", "queue", queue, "payload", List.of(1, 2), "delay_ms", 100);

        assertThat(MCP.call("queue_receive", "queue", queue, "wait_ms", 60_000)
                        .at("/data/payload")
                        .asText())
                .isEqualTo("[1,2]");
    }

    @Test
    void emptyOrZeroOptionalArgumentsAreTreatedAsAbsent() {
        String queue = created("queue");
        String room = created("room");
        MCP.call("key_set", "key", queue, "value", "", "value_base64", "aGk=", "ttl", 0);
        MCP.call("queue_publish", "queue", queue, "payload", "", "payload_base64", "aGk=");
        MCP.call("room_publish", "room", room, "event", "e", "data", Map.of(), "text", "hi", "data_base64", "");
        MCP.call("room_publish", "room", room, "event", "e", "data", Map.of(), "text", "");

        assertThat(MCP.call("key_get", "key", queue).at("/data/value").asText()).isEqualTo("hi");
        assertThat(MCP.call("queue_receive", "queue", queue, "lease_ms", 0)
                        .at("/data/payload")
                        .asText())
                .isEqualTo("hi");
        assertThat(MCP.call("room_read", "room", room, "limit", 0)
                        .at("/data/events")
                        .findValues("data"))
                .map(JsonNode::toString)
                .containsExactly("\"hi\"", "{}");
        assertThat(MCP.error("key_set", "key", queue, "value", "", "if_version", 0))
                .as("the version 0 means that the key is absent")
                .contains("VERSION_MISMATCH");
    }

    @Test
    void keyListPaginationSkipsNoKey() {
        String start = "mcp-" + LogServerFixture.newId() + ":";
        List<String> keys = IntStream.range(0, 30)
                .mapToObj(i -> start + i + "-7f3a".repeat(6))
                .toList();
        keys.forEach(key -> SERVER.send("PUT", "/api/v1/kv/" + key, "v").ok());
        assertThat(MCP.call("key_list", "pattern", start + "*", "tier", "minimal")
                        .has("omitted"))
                .isTrue();

        List<String> listed = new ArrayList<>();
        String cursor = "";
        do {
            JsonNode page = MCP.call("key_list", "pattern", start + "*", "tier", "minimal", "cursor", cursor);
            // The shorter page can have a longer cursor, which leaves room for one row less.
            while (page.has("omitted")) {
                assertThat(page.has("cursor")).isFalse();
                String limit = page.path("more").asText().replaceAll("\\D", "");
                page = MCP.call(
                        "key_list", "pattern", start + "*", "tier", "minimal", "cursor", cursor, "limit", limit);
            }
            page.at("/data/keys").forEach(key -> listed.add(key.asText()));
            cursor = page.path("cursor").asText("");
        } while (!cursor.isEmpty());
        assertThat(listed).containsExactlyInAnyOrderElementsOf(keys);
    }

    @Test
    void pagingThroughAStreamSkipsNoEvent() {
        String room = created("room");
        for (int i = 0; i < 25; i++) {
            MCP.call(
                    "room_publish", "room", room, "event", "e", "data", Map.of("text", "x1 ".repeat(i > 12 ? 200 : 1)));
        }
        List<Integer> offsets = new ArrayList<>();
        for (String from = "first"; !from.isEmpty(); ) {
            JsonNode page = MCP.call("room_read", "room", room, "tier", "minimal", "from", from);
            page.at("/data/events")
                    .forEach(event -> offsets.add(event.path("offset").asInt()));
            from = page.path("next_from").asText("");
        }
        assertThat(offsets).isEqualTo(IntStream.range(0, 25).boxed().toList());
        assertThat(MCP.call("room_read", "room", room, "reverse", true)
                        .at("/data/events/0/offset")
                        .asInt())
                .isEqualTo(24);
        assertThat(rest(
                        "data",
                        0,
                        offset -> MCP.call("room_get_event", "room", room, "event_offset", 24, "offset", offset)))
                .asString(UTF_8)
                .isEqualTo("{\"text\":\"" + "x1 ".repeat(200) + "\"}");
    }

    @Test
    void streamReadToolTruncatesALargeEventAndEndsThePageAfterIt() {
        String room = created("room");
        for (int i = 0; i < 3; i++) {
            MCP.call("room_publish", "room", room, "event", "e", "text", "x".repeat(300_000));
        }

        JsonNode page = MCP.call("room_read", "room", room);

        assertThat(page.at("/data/events/0/data").asText()).endsWith("chars]");
        assertThat(page.path("next_from").asText()).isEqualTo("1");
    }

    @Test
    void everyToolStaysWithinTokenBudgetWithLongNamesAndLargeData() {
        String name = LogServerFixture.newId() + "\u4e16".repeat(70);
        String large = "\u0001\u754c".repeat(6000);
        Map<String, String> wide =
                IntStream.range(0, 60).boxed().collect(Collectors.toMap(i -> "h" + i, _ -> "\u754c".repeat(20)));
        MCP.call("queue_create", "queue", name, "tier", "minimal");
        MCP.call("room_create", "room", name, "tier", "minimal");
        for (String tier : OutputDetailLevel.TEXTS) {
            Map<String, Object> values = new HashMap<>(Map.of("tier", tier, "event", "e", "event_offset", 0));
            values.putAll(Map.of(
                    "key", name + large, "queue", name, "room", name, "value", large, "payload", large, "data", wide));
            for (String each : List.of(
                    "key_set",
                    "key_get",
                    "key_list",
                    "key_delete",
                    "queue_publish",
                    "queue_list",
                    "queue_stats",
                    "queue_messages",
                    "queue_receive",
                    "queue_get_message",
                    "queue_release",
                    "queue_receive",
                    "queue_ack",
                    "room_publish",
                    "room_list",
                    "room_read",
                    "room_get_event")) {
                McpTool tool = McpDataTools.ALL.stream()
                        .filter(one -> one.name().equals(each))
                        .findFirst()
                        .orElseThrow();
                Object[] arguments = tool.arguments().stream()
                        .filter(argument -> values.containsKey(argument.name()))
                        .flatMap(argument -> Stream.of(argument.name(), values.get(argument.name())))
                        .toArray();
                JsonNode result = MCP.call(each, arguments);
                if (each.equals("queue_receive")) {
                    values.putAll(
                            Map.of("receipt", result.at("/data/receipt"), "message_id", result.at("/data/message_id")));
                }
                assertThat(result.path("link").asText()).as(each).startsWith(SERVER.url("/#/"));
            }
        }
    }

    @Test
    void invalidArgumentsReturnDescriptiveToolErrors() {
        assertThat(MCP.error("key_get")).contains("'key' is missing");
        assertThat(MCP.error("key_get", "key", "k", "tier", "tiny")).contains("[minimal, standard, full]");
        assertThat(MCP.error("key_get", "key", "k", "offset", 1.5)).contains("'offset' must be of the type integer");
        assertThat(MCP.error("queue_receive", "queue", "q", "no_ack", true))
                .contains("unknown field 'no_ack'", "lease_ms");
        assertThat(MCP.error("key_set", "key", "k", "value_base64", "?")).contains("not base64");
        assertThat(MCP.error("room_publish", "room", "r", "event", "e", "text", "t", "data", Map.of("a", 1)))
                .contains("exclude each other");
        assertThat(MCP.error("key_list", "cursor", "?")).contains("INVALID_CURSOR");
        assertThat(MCP.error("queue_publish", "queue", "mcp-none", "payload", "p"))
                .contains("create the queue first");
    }

    @Test
    void keyCanBeReadAsAnMcpResourceByItsUri() {
        MCP.call("key_set", "key", "mcp/a+b", "value", "stored");

        JsonNode result = MCP.ask("resources/read", Map.of("uri", "synap://keys/mcp%2Fa+b?tier=minimal"))
                .path("result");
        assertThat(result.at("/contents/0/text").asText()).contains("\"value\":\"stored\"", "\"tier\":\"minimal\"");
        assertThat(result.path("cacheScope").asText()).isEqualTo("private");
        for (String uri : List.of("synap://keys/mcp-none", "synap://keys/%", "synap://none")) {
            assertThat(MCP.ask("resources/read", Map.of("uri", uri))
                            .at("/error/code")
                            .asInt())
                    .as(uri)
                    .isEqualTo(-32602);
        }
    }
}
