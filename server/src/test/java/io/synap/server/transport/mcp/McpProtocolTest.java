package io.synap.server.transport.mcp;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogServerFixture.Answer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests MCP protocol cases that the official client and the conformance suite in {@code tests/mcp} do not cover. */
final class McpProtocolTest {
    private static final LogServerFixture SERVER = LogServerFixture.shared();
    private static final McpClient MCP = McpClient.at(SERVER.port());
    private static final String VERSION = "MCP-Protocol-Version";

    private static String message(String method, String params) {
        return "{'jsonrpc':'2.0','id':1,'method':'%s','params':{%s}}"
                .formatted(method, params)
                .replace('\'', '"');
    }

    private static String outcome(String body, String... headers) {
        Answer answer = MCP.post(body, headers).join();
        return answer.status() + " " + answer.json().at("/error/code").asText("ok");
    }

    @Test
    void invalidMessagesReturnJsonRpcErrorCodes() {
        assertThat(outcome("{")).isEqualTo("400 -32700");
        assertThat(outcome("")).isEqualTo("400 -32700");
        for (String invalid : List.of(
                "[" + message("ping", "") + "]",
                "1",
                "{}",
                message("ping", "").replace(":1", ":null"),
                message("ping", "").replace("{}", "[1]"))) {
            assertThat(outcome(invalid)).as(invalid).isEqualTo("400 -32600");
        }
        assertThat(outcome(message("none", ""))).isEqualTo("200 -32601");
        assertThat(MCP.send("none", Map.of()).join().status()).isEqualTo(404);
        assertThat(outcome(message("tools/call", "'name':'none'"))).isEqualTo("200 -32602");
        assertThat(outcome(message("tools/call", "'name':'key_list','arguments':[1]")))
                .isEqualTo("200 -32602");
        assertThat(outcome(message("tools/list", "'cursor':'x'"))).isEqualTo("200 -32602");
        assertThat(outcome(message("resources/read", "'uri':'synap://keys/mcp-none'")))
                .isEqualTo("200 -32002");
        assertThat(outcome(message("ping", ""), VERSION, "2024-01-01")).isEqualTo("400 -32022");
    }

    @Test
    void nullOrEmptyArrayParamsAreTreatedAsAbsent() {
        for (String nothing : List.of("null", "[]")) {
            assertThat(outcome(message("tools/list", "").replace("{}", nothing)))
                    .isEqualTo("200 ok");
            assertThat(MCP.post(message("tools/call", "'name':'queue_list','arguments':" + nothing))
                            .join()
                            .text())
                    .contains("\"isError\":false");
        }
    }

    @Test
    void mcpEndpointAcceptsAUrlWithATrailingSlash() {
        assertThat(new McpClient(SERVER.url("/mcp/?read_only=true")).toolNames())
                .contains("key_get")
                .doesNotContain("key_set");
    }

    @Test
    void mcpHeadersMustMatchTheRequestBody() {
        String call = message(
                "tools/call",
                "'name':'queue_list','_meta':{'io.modelcontextprotocol/protocolVersion':'2026-07-28',"
                        + "'io.modelcontextprotocol/clientCapabilities':{}}");
        Map.of(
                        "queue_list",
                        "200 ok",
                        "=?base64?cXVldWVfbGlzdA==?=",
                        "200 ok",
                        "key_list",
                        "400 -32020",
                        "=?base64?!?=",
                        "400 -32020",
                        "=?base64?=",
                        "400 -32020")
                .forEach((name, expected) -> assertThat(
                                outcome(call, VERSION, "2026-07-28", "Mcp-Method", "tools/call", "Mcp-Name", name))
                        .as(name)
                        .isEqualTo(expected));
        assertThat(outcome(call)).isEqualTo("400 -32020");
    }

    @Test
    void initializeNegotiatesProtocolVersionWithoutASession() {
        Map.of(
                        "2025-03-26",
                        "2025-03-26",
                        "2025-06-18",
                        "2025-06-18",
                        "2024-11-05",
                        "2025-11-25",
                        "2026-07-28",
                        "2025-11-25")
                .forEach((wanted, chosen) -> {
                    Answer answer = MCP.post(message("initialize", "'protocolVersion':'" + wanted + "'"))
                            .join();
                    assertThat(answer.json().at("/result/protocolVersion").asText())
                            .isEqualTo(chosen);
                    assertThat(answer.header("mcp-session-id")).isEmpty();
                });
        assertThat(SERVER.get("/mcp", "accept", "text/event-stream").status()).isEqualTo(405);
        assertThat(SERVER.delete("/mcp").status()).isEqualTo(405);
    }

    @Test
    void toolCallSentAsNotificationIsNotExecuted() {
        String call = message("tools/call", "'name':'key_set','arguments':{'key':'mcp-notified','value':'v'}");

        assertThat(MCP.post(call.replace("\"id\":1,", "")).join()).hasToString("202 ");
        assertThat(SERVER.get("/api/v1/kv/mcp-notified").status()).isEqualTo(404);
    }

    @Test
    void crossOriginRequestGets403() {
        assertThat(MCP.post(message("ping", ""), "origin", "https://other.example")
                        .join()
                        .status())
                .isEqualTo(403);
        assertThat(outcome(message("ping", ""), "origin", SERVER.url(""))).isEqualTo("200 ok");
    }

    @Test
    void urlQueryParametersRestrictTheAvailableTools() {
        McpClient reader = new McpClient(SERVER.url("/mcp?read_only=true&tools=data"));
        McpClient logs = new McpClient(SERVER.url("/mcp?tools=logs"));

        assertThat(reader.toolNames())
                .containsExactly(
                        "key_list",
                        "key_get",
                        "queue_list",
                        "queue_stats",
                        "queue_messages",
                        "queue_get_message",
                        "room_list",
                        "room_read",
                        "room_get_event");
        assertThat(logs.toolNames()).noneMatch(name -> name.matches("(key|queue|room)_.*"));
        for (McpClient limited : List.of(reader, logs)) {
            assertThat(limited.ask(
                                    "tools/call",
                                    Map.of("name", "key_set", "arguments", Map.of("key", "mcp-limited", "value", "v")))
                            .at("/error/message")
                            .asText())
                    .contains("exclude the tool 'key_set'");
        }
        assertThat(SERVER.get("/api/v1/kv/mcp-limited").status()).isEqualTo(404);
        assertThat(logs.ask("resources/read", Map.of("uri", "synap://keys/k"))
                        .at("/error/message")
                        .asText())
                .contains("no such resource");
        assertThat(SERVER.post("/mcp?readonly=true", message("ping", "")).text())
                .contains("unknown query parameter");
    }

    @Test
    void toolAnnotationsMarkDestructiveAndNonIdempotentTools() {
        List<JsonNode> tools = MCP.ask("tools/list", Map.of())
                .at("/result/tools")
                .valueStream()
                .toList();

        assertThat(tools)
                .extracting(tool -> tool.path("name").asText())
                .doesNotHaveDuplicates()
                .allMatch(name -> name.matches("[a-z_]{1,40}"));
        assertThat(tools)
                .flatMap(
                        tool -> tool.at("/inputSchema/properties").valueStream().toList())
                .as("some assistants skip a tool whose argument has no single type")
                .allMatch(schema -> schema.path("type").isTextual() && schema.has("description"));
        assertThat(tools)
                .filteredOn(tool -> tool.at("/annotations/destructiveHint").asBoolean())
                .extracting(tool -> tool.path("name").asText())
                .containsExactly("key_set", "key_delete", "queue_ack");
        assertThat(tools)
                .filteredOn(tool -> !tool.at("/annotations/idempotentHint").asBoolean())
                .extracting(tool -> tool.path("name").asText())
                .contains("queue_publish", "queue_receive", "room_publish");
    }

    @Test
    void metricsCountToolCallsAndResponseTokensPerTool() {
        MCP.error("room_get_event", "room", "mcp-none", "event_offset", 0, "tier", "full");

        assertThat(SERVER.get("/metrics").text())
                .containsPattern("synap_mcp_tool_calls_total\\{status=\"error\",tool=\"room_get_event\"} [1-9]")
                .containsPattern("synap_mcp_tool_tokens_total\\{tier=\"full\",tool=\"room_get_event\"} [1-9]");
    }

    @Test
    void requestMayHaveAProgressTokenOrANullArgumentOrAnAcceptHeaderWithoutSse() {
        for (String accept : List.of("application/json", "*/*")) {
            assertThat(outcome(message("tools/list", "'_meta':{'progressToken':1}"), "accept", accept))
                    .isEqualTo("200 ok");
        }
        assertThat(MCP.post(message("tools/call", "'name':'queue_list','arguments':{'limit':null}"))
                        .join()
                        .text())
                .contains("\"isError\":false");
    }

    @Test
    void everyArrayArgumentInToolSchemasDeclaresItsItemType() {
        assertThat(MCP.ask("tools/list", Map.of())
                        .at("/result/tools")
                        .valueStream()
                        .flatMap(tool -> tool.at("/inputSchema/properties").valueStream()))
                .filteredOn(schema -> schema.path("type").asText().equals("array"))
                .isNotEmpty()
                .allMatch(schema -> schema.has("items"));
    }
}
