package io.synap.server.transport.mcp;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.tokenbudget.LlmTokenEstimator;
import io.synap.server.extension.LogServerFixture.Answer;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Speaks the stateless revision of MCP. It checks the budget of each result. Immutable. */
public final class McpClient {
    public static final int ID = 7;

    private static final TestHttpClient HTTP = new TestHttpClient();
    private static final Map<String, Integer> BUDGETS = Map.of("minimal", 800, "standard", 4000, "full", 10_000);

    private final String url;
    private final List<String> headers;

    /** @param headers names and values in turn */
    public McpClient(String url, String... headers) {
        this.url = url;
        this.headers = List.of(headers);
    }

    public static McpClient at(int port, String... headers) {
        return new McpClient("http://127.0.0.1:" + port + "/mcp", headers);
    }

    /** Sends any body. */
    public CompletableFuture<Answer> post(String body, String... further) {
        String[] all = Stream.of(List.of("content-type", "application/json"), headers, List.of(further))
                .flatMap(List::stream)
                .toArray(String[]::new);
        TestRequest request =
                TestRequest.to(url).timeout(Duration.ofMinutes(2)).headers(all).post(body);
        return HTTP.sendAsync(request, BodyHandlers.ofByteArray())
                .thenApply(response -> new Answer(response.statusCode(), response.headers(), response.body()));
    }

    public CompletableFuture<Answer> send(String method, Map<String, ?> params) {
        ObjectNode request = SnakeCaseJson.MAPPER
                .createObjectNode()
                .put("jsonrpc", "2.0")
                .put("id", ID)
                .put("method", method);
        ObjectNode own = SnakeCaseJson.MAPPER.valueToTree(params);
        own.putObject("_meta")
                .put("io.modelcontextprotocol/protocolVersion", JsonRpcRequest.STATELESS_REVISION)
                .putObject("io.modelcontextprotocol/clientCapabilities");
        String name = own.path("name").asText(own.path("uri").asText("none"));
        return post(
                request.set("params", own).toString(),
                "MCP-Protocol-Version",
                JsonRpcRequest.STATELESS_REVISION,
                "Mcp-Method",
                method,
                "Mcp-Name",
                name);
    }

    /** The whole response. */
    public JsonNode ask(String method, Map<String, ?> params) {
        return send(method, params).join().json();
    }

    public List<String> toolNames() {
        return ask("tools/list", Map.of())
                .at("/result/tools")
                .valueStream()
                .map(tool -> tool.path("name").asText())
                .toList();
    }

    /**
     * What the model reads after a call that succeeds.
     *
     * @param arguments names and values in turn
     */
    public JsonNode call(String tool, Object... arguments) {
        return SnakeCaseJson.read(text(tool, false, arguments).getBytes(StandardCharsets.UTF_8), JsonNode.class);
    }

    /** What the model reads after a call that fails. */
    public String error(String tool, Object... arguments) {
        return text(tool, true, arguments);
    }

    private String text(String tool, boolean fails, Object... arguments) {
        ObjectNode given = SnakeCaseJson.MAPPER.createObjectNode();
        for (int i = 0; i < arguments.length; i += 2) {
            given.set((String) arguments[i], SnakeCaseJson.MAPPER.valueToTree(arguments[i + 1]));
        }
        JsonNode response = ask("tools/call", Map.of("name", tool, "arguments", given));
        JsonNode result = response.path("result");
        assertThat(result.path("isError").asText()).as(response::toString).isEqualTo(Boolean.toString(fails));
        String text = result.at("/content/0/text").asText();
        assertThat(result.at("/_meta/io.synap~1tokens").asInt())
                .isEqualTo(LlmTokenEstimator.count(text))
                .isLessThanOrEqualTo(BUDGETS.getOrDefault(given.path("tier").asText("standard"), 800));
        return text;
    }
}
