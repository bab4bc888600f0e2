package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.transport.websocket.WebSocketSettings;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Over HTTP and WebSocket, an item is delivered or stays stored while memory for replies is short. */
@Timeout(120)
class ReplyMemoryTest {
    private static final long ALL = 1L << 50;

    @Test
    void popWaitsOrFailsWithoutDataLossWhenReplyMemoryIsExhausted() {
        try (HttpServerFixture server = new HttpServerFixture()) {
            server.ask("POST /api/v1/command", command("list.rpush", "{'key':'l','values':['first']}"));
            String pop = command("list.lpop", "{'key':'l'}");
            CompletableFuture<HttpResponse<String>> waiting;
            HttpResponseWriter.UNREAD_RESPONSE_BUDGET.adjust(ALL);
            try {
                assertThat(server.ask("POST /api/v1/command", pop)).contains("OVERLOADED");
                waiting = server.sendAsync("POST /api/v1/command", pop, HttpResponse.BodyHandlers.ofString());
                assertThat(server.send("PUT /api/v1/kv/small", "1").statusCode())
                        .isEqualTo(201);
            } finally {
                HttpResponseWriter.UNREAD_RESPONSE_BUDGET.adjust(-ALL);
            }
            assertThat(waiting.join().body()).contains("first");
        }
    }

    @Test
    void getThenDeleteTransactionKeepsTheKeyIfItsValueIsTooLargeToReturn() {
        try (HttpServerFixture server = new HttpServerFixture()) {
            server.ask("POST /api/v1/command", command("redis.call", "{'args':['SETRANGE','k',2000000,'x']}"));
            for (String first : List.of("kv.getdel", "kv.get")) {
                String commands = "{'commands':[{'command':'" + first
                        + "','payload':{'key':'k'}},{'command':'kv.del','payload':{'key':'k'}}]}";
                assertThat(server.ask("POST /api/v1/command", command("transaction.run", commands)))
                        .contains("REPLY_TOO_LARGE");
                assertThat(server.send("GET /api/v1/kv/k", "").statusCode()).isEqualTo(200);
            }
        }
    }

    @Test
    void webSocketReplyIsDeliveredInFullEvenIfItExceedsTheOutputBufferLimits() throws IOException {
        var tiny = new WebSocketSettings(false, 4 << 20, 64 << 10, 128 << 10, 10, 64, 0, 0, 0, false);
        try (HttpServerFixture server = new HttpServerFixture(tiny);
                RawWebSocketClient client = RawWebSocketClient.openNarrow(server.port(), "/ws")) {
            client.ask(
                    "script.eval",
                    "{'script':'redis.call(ARGV[1], KEYS[1], ARGV[2]:rep(8e6),"
                            + " ARGV[2])','keys':['l'],'args':['RPUSH','v']}");
            client.commands("list.lpop", "{'key':'l'}", "list.lpop", "{'key':'l'}");
            assertThat(client.read().payload().length).isGreaterThan(8_000_000);
            assertThat(client.readText()).contains("'v'");
        }
    }

    private static String command(String name, String payload) {
        return ("{'command':'" + name + "','request_id':'r','payload':" + payload + "}").replace('\'', '"');
    }
}
