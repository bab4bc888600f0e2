package io.synap.server.transport.mcp;

import static io.synap.server.extension.logs.LargeProjectFixtures.TEXTS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.logs.LargeProjectFixtures;
import io.synap.server.extension.logs.ReferenceTokenizers;
import io.synap.server.lifecycle.mcp.McpLogTools;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every tool and every resource in every tier, with large data, counted by real tokenizers. */
final class McpTokenBudgetTest {
    /**
     * Each tool with its arguments, in an order in which all succeed. The names after {@code >} are result fields that
     * later calls need.
     */
    private static final List<String> CALLS = """
        key_set key value
        key_get key
        key_list
        queue_create queue
        queue_publish queue payload
        queue_list
        queue_stats queue
        queue_messages queue
        queue_receive queue > receipt message_id
        queue_get_message queue message_id
        queue_release queue receipt
        queue_receive queue > receipt
        queue_ack queue receipt
        room_create room
        room_publish room event data
        room_list
        room_read room
        room_get_event room event_offset
        log_project_list
        log_analyze project > analysis
        log_context project analysis
        log_search project
        log_pattern_list project
        log_explain project pattern_id
        log_explain project text
        log_explain project analysis
        log_correlate project
        knowledge_search project pattern_id
        ticket_create project title description analysis patterns > id
        ticket_list project
        ticket_get project id
        ticket_update project id status
        RESOURCES
        key_delete key
        """.lines().toList();

    private static final Pattern VARIABLE = Pattern.compile("\\{(\\w+)}");

    private final LogServerFixture server = LogServerFixture.shared();
    private final McpClient mcp = McpClient.at(server.port());

    @Test
    void everyMcpToolHasASampleCallInThisTest() {
        assertThat(CALLS.stream().map(call -> call.split(" ", 2)[0])).containsAll(mcp.toolNames());
    }

    @Test
    void logToolDefinitionsUseFewerThan3200Tokens() {
        int tokens = ReferenceTokenizers.count(
                McpLogTools.ALL.stream().map(McpTool::definition).toList().toString());
        System.out.println(
                "real tokens of the definitions of " + McpLogTools.ALL.size() + " tools for logs: " + tokens);

        assertThat(tokens).isLessThan(3200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"minimal", "standard", "full"})
    void everyResponseFitsTheLlmTokenLimitOfTheRequestedVerbosity(String tier) {
        Map<String, Object> values = values(LargeProjectFixtures.wide());
        CALLS.forEach(call -> run(call, tier, values));

        // Only this project has thousands of patterns, and correlations.
        values.put("project", LargeProjectFixtures.many());
        Stream.of("log_context", "log_search", "log_pattern_list", "log_correlate")
                .forEach(tool -> run(tool + " project", tier, values));
    }

    private Map<String, Object> values(String project) {
        String path = "/api/v1/projects/" + project;
        List<String> patterns =
                server.get(path + "/patterns?limit=10").ok().path("data").findValuesAsText("id");
        String large = String.join("\n", TEXTS.reversed());
        String text = large.substring(0, 3000);
        String name = LogServerFixture.newId() + "x7Q".repeat(20);
        Map<String, Object> entry = Map.of(
                "title",
                TEXTS.getLast().substring(0, 200),
                "cause",
                text,
                "solution",
                text,
                "pattern_ids",
                patterns.subList(0, 1));
        for (int i = 0; i < 3; i++) {
            server.send("POST", path + "/knowledge", SnakeCaseJson.write(entry)).ok();
        }
        Map<String, Object> values = new HashMap<>(entry);
        values.putAll(Map.of("project", project, "patterns", patterns, "pattern_id", patterns.getFirst()));
        values.putAll(Map.of("description", text, "text", text, "status", "closed"));
        values.putAll(Map.of("key", name, "queue", name, "room", name, "event", "e", "event_offset", 0));
        values.putAll(Map.of("value", large, "payload", large, "data", Map.of("a", text, "b", TEXTS.get(10))));
        return values;
    }

    private void run(String call, String tier, Map<String, Object> values) {
        if (call.equals("RESOURCES")) {
            McpLogTools.CATALOGUE.resources().forEach(resource -> read(resource, tier, values));
            return;
        }
        List<String> halves = List.of(call.split(" > ", -1));
        List<String> words = List.of(halves.getFirst().split(" ", -1));
        List<Object> arguments = new ArrayList<>(List.of("tier", tier));
        words.stream().skip(1).forEach(name -> arguments.addAll(List.of(name, values.get(name))));
        JsonNode result = LargeProjectFixtures.withinBudget(
                tier, mcp.call(words.getFirst(), arguments.toArray()).toString());

        assertThat(result.path("link").asText()).as(call).startsWith(server.url("/#/"));
        halves.stream()
                .skip(1)
                .flatMap(names -> Stream.of(names.split(" ", -1)))
                .forEach(name -> values.put(name, result.path("data").path(name).asText()));
    }

    private void read(McpResource resource, String tier, Map<String, Object> values) {
        String uri =
                VARIABLE.matcher(resource.template()).replaceAll(each -> String.valueOf(values.get(each.group(1))));
        JsonNode response = mcp.ask("resources/read", Map.of("uri", uri + "?tier=" + tier));

        assertThat(response.has("result")).as(response::toString).isTrue();
        LargeProjectFixtures.withinBudget(
                tier, response.at("/result/contents/0/text").asText());
    }
}
