package io.synap.server.transport.mcp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.HashSlots;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients of older MCP revisions cancel a call with a notification and keep its connection open. */
final class CancelledToolTest {
    private static final String ADMIN_KEY = "the-key-of-the-administrator-0123456789";
    private static final String QUEUE = "waited";

    private static McpClient reader(LogServerFixture server) {
        String body = "{\"name\":\"assistant\",\"permissions\":[{\"resource\":\"queue:*\",\"action\":\"read\"}]}";
        String secret = server.post("/api/v1/auth/keys", body, "authorization", "Bearer " + ADMIN_KEY)
                .ok()
                .at("/key/key")
                .asText();
        return McpClient.at(server.port(), "authorization", "Bearer " + secret);
    }

    private static void awaitWaiters(LogServerFixture server, int count) {
        int shard = HashSlots.shardOf(QUEUE.getBytes(UTF_8));
        Eventually.until(() -> server.node().waiters().waiterCount(shard) == count);
    }

    private static CompletableFuture<LogServerFixture.Answer> waitingReceive(
            LogServerFixture server, McpClient client) {
        awaitWaiters(server, 0);
        CompletableFuture<LogServerFixture.Answer> answer = client.send(
                "tools/call", Map.of("name", "queue_receive", "arguments", Map.of("queue", QUEUE, "wait_ms", 300_000)));
        awaitWaiters(server, 1);
        return answer;
    }

    private static void cancel(McpClient client, int id) {
        String body =
                "{\"jsonrpc\":\"2.0\",\"method\":\"notifications/cancelled\",\"params\":{\"requestId\":" + id + "}}";
        assertThat(client.post(body).join().status()).isEqualTo(202);
    }

    @Test
    void blockingMcpToolCallCanBeCancelledOnlyByTheClientThatStartedIt(@TempDir Path folder) throws IOException {
        try (LogServerFixture server = LogServerFixture.start(
                "logs.enabled=false", "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), ADMIN_KEY))) {
            McpClient admin = McpClient.at(server.port(), "authorization", "Bearer " + ADMIN_KEY);
            McpClient own = reader(server);
            admin.call("queue_create", "queue", QUEUE);

            CompletableFuture<LogServerFixture.Answer> served = waitingReceive(server, own);
            cancel(reader(server), McpClient.ID);
            cancel(own, McpClient.ID + 1);
            admin.call("queue_publish", "queue", QUEUE, "payload", "first");
            assertThat(served.join().text()).contains("first");

            CompletableFuture<LogServerFixture.Answer> cancelled = waitingReceive(server, own);
            // The node counts the waiter a moment before the call can be cancelled.
            Eventually.untilAskingRarely(() -> {
                cancel(own, McpClient.ID);
                return cancelled.isDone();
            });
            assertThat(cancelled.join().text()).contains("\"isError\":false");
            admin.call("queue_publish", "queue", QUEUE, "payload", "second");
            assertThat(admin.call("queue_stats", "queue", QUEUE)
                            .at("/data/ready")
                            .asInt())
                    .isOne();
        }
    }
}
