package io.synap.server.process.crash;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.net.URI;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills the leader while analyses run. The next leader completes them, and a follower notifies its subscribers. */
class AnalysisCrashTest {
    private static final int LINES = 20_000;
    private static final int ANALYSES = 10;

    private final TestHttpClient http = new TestHttpClient();

    @AfterEach
    void close() {
        http.shutdownNow();
    }

    private JsonNode post(ServerProcess server, String path, String body) throws Exception {
        TestRequest request =
                TestRequest.to(server.httpPort(), "/api/v1" + path).post(body);
        HttpResponse<byte[]> response = http.send(request, BodyHandlers.ofByteArray());
        assertThat(response.statusCode()).isBetween(200, 202);
        return SnakeCaseJson.read(response.body(), JsonNode.class);
    }

    private BlockingQueue<JsonNode> notices(ServerProcess server) {
        BlockingQueue<JsonNode> notices = new LinkedBlockingQueue<>(10_000);
        WebSocket.Listener listener = new WebSocket.Listener() {
            private final StringBuilder parts = new StringBuilder();

            @Override
            public CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean last) {
                parts.append(part);
                if (last) {
                    notices.add(SnakeCaseJson.read(parts.toString().getBytes(StandardCharsets.UTF_8), JsonNode.class));
                    parts.setLength(0);
                }
                socket.request(1);
                return CompletableFuture.completedFuture(null);
            }
        };
        http.newWebSocketBuilder()
                .buildAsync(URI.create("ws://127.0.0.1:" + server.httpPort() + "/ws/analysis"), listener)
                .join();
        return notices;
    }

    @Test
    @Tag("nightly")
    @Timeout(300)
    void newLeaderCompletesAcceptedAnalysesAfterLeaderKill(@TempDir Path folder) throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses(folder)) {
            int leader = cluster.awaitLeader();
            ServerProcess follower = cluster.get((leader + 1) % ClusterProcesses.COUNT);
            BlockingQueue<JsonNode> notices = notices(follower);
            post(follower, "/projects", "{\"id\":\"shop\"}");
            post(follower, "/projects/shop/files", "order 17 paid in 30 ms\n".repeat(LINES));
            Set<String> open = new HashSet<>();
            for (int i = 0; i < ANALYSES; i++) {
                open.add(post(follower, "/projects/shop/analyses", "{\"refresh\":true}")
                        .path("id")
                        .asText());
            }
            JsonNode notice;
            do {
                notice = notices.take();
            } while (!notice.path("status").asText().equals("running"));

            cluster.get(leader).kill();
            cluster.awaitLeader();

            notices = notices(follower);
            while (!open.isEmpty()) {
                notice = notices.take();
                assertThat(notice.path("type").asText()).as(notice.toString()).isNotEqualTo("error");
                if (notice.path("type").asText().equals("completed")) {
                    open.remove(notice.path("analysis_id").asText());
                }
            }
            JsonNode stored = post(follower, "/projects/shop/analyses", "{}");
            assertThat(stored.path("cached").asBoolean()).isTrue();
            assertThat(stored.path("records").asLong()).isEqualTo(LINES);
        }
    }
}
