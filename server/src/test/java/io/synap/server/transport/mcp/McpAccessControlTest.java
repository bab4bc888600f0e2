package io.synap.server.transport.mcp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.store.ProjectMetadataStore;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogServerFixture.Answer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tools run with the login, the grants and the quota of their caller. */
final class McpAccessControlTest {
    private static final String ADMIN_KEY = "the-key-of-the-administrator-0123456789";
    private static final int BURST = 200;

    private static LogServerFixture server;
    private static McpClient admin;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        server = LogServerFixture.start(
                "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), ADMIN_KEY),
                "rate_limit.enabled=true",
                "rate_limit.ai_per_minute=1",
                "rate_limit.requests_per_second=1",
                "rate_limit.burst_size=" + BURST,
                "rate_limit.expensive_cost=" + BURST / 4);
        admin = McpClient.at(server.port(), "authorization", "Bearer " + ADMIN_KEY);
        admin.call("key_set", "key", "mine:1", "value", "open");
        admin.call("key_set", "key", "other:1", "value", "hidden");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static McpClient granted(String resource, String action) {
        String body = "{\"name\":\"assistant\",\"permissions\":[{\"resource\":\"%s\",\"action\":\"%s\"}]}"
                .formatted(resource, action);
        String secret = server.post("/api/v1/auth/keys", body, "authorization", "Bearer " + ADMIN_KEY)
                .ok()
                .at("/key/key")
                .asText();
        return McpClient.at(server.port(), "authorization", "Bearer " + secret);
    }

    @Test
    void mcpRequestsWithMissingOrWrongCredentialsGet401() {
        for (McpClient stranger : new McpClient[] {
            McpClient.at(server.port()), McpClient.at(server.port(), "authorization", "Bearer wrong")
        }) {
            for (String method : new String[] {"server/discover", "tools/list", "tools/call"}) {
                Answer answer =
                        stranger.send(method, Map.of("name", "key_list")).join();

                assertThat(answer.status()).isEqualTo(401);
                assertThat(answer.header("www-authenticate")).startsWith("Bearer");
            }
        }
    }

    @Test
    void grantsRestrictToolListingAndToolCalls() {
        McpClient reader = granted("kv:mine:*", "read");

        assertThat(reader.toolNames()).containsExactly("key_list", "key_get");
        assertThat(reader.ask("resources/templates/list", Map.of()).findValuesAsText("name"))
                .containsOnly("key", "synap");
        assertThat(reader.call("key_list").at("/data/keys")).hasToString("[\"mine:1\"]");
        assertThat(reader.error("key_get", "key", "other:1")).contains("NO_PERMISSION", "read on kv:other:1");
        assertThat(reader.ask("resources/read", Map.of("uri", "synap://keys/other:1"))
                        .toString())
                .contains("NO_PERMISSION")
                .doesNotContain("hidden");
        assertThat(reader.error("key_set", "key", "mine:1", "value", "changed")).contains("NO_PERMISSION");
        assertThat(reader.call("key_get", "key", "mine:1").at("/data/value").asText())
                .isEqualTo("open");
        Eventually.until(() ->
                admin.call("room_read", "room", "synap-audit").toString().matches(".*permission.refused.*kv.set.*"));
    }

    @Test
    void wildcardReadPermissionDoesNotCoverInternalRooms() {
        String project = server.newProject();
        McpClient reader = granted("*", "read");
        assertThat(reader.error("room_read", "room", ProjectMetadataStore.ROOM)).contains("NO_PERMISSION");
        assertThat(reader.call("room_list", "prefix", "{logs}:", "tier", "full").toString())
                .doesNotContain(project, ProjectMetadataStore.ROOM);
        assertThat(granted("stream:{logs}:*", "read")
                        .call("room_read", "room", ProjectMetadataStore.ROOM)
                        .toString())
                .contains(project);
    }

    @Test
    void toolThatExplainsLogLinesIsSubjectToTheAiRateLimit() {
        String project = server.newProject();
        McpClient reader = granted("logs:" + project, "read");

        reader.call("log_explain", "project", project, "text", "connection refused");

        assertThat(reader.error("log_explain", "project", project, "text", "disk full"))
                .contains("TOO_MANY_REQUESTS", "retry later");
        assertThat(reader.call("log_project_list").toString()).contains(project);
    }

    @Test
    void toolCallsAreRateLimitedButToolListingIsNot() {
        McpClient reader = granted("kv:*", "read");
        Eventually.until(() -> reader.ask("tools/call", Map.of("name", "key_list"))
                .at("/result/content/0/text")
                .asText()
                .startsWith("TOO_MANY_REQUESTS"));

        assertThat(reader.toolNames()).contains("key_list");
    }
}
