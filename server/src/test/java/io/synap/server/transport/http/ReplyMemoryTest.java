package io.synap.server.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.transport.websocket.WebSocketSettings;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Over HTTP and WebSocket, an item is delivered or stays stored while memory for replies is short. */
@Timeout(120)
class ReplyMemoryTest {
    private static final long ALL = 1L << 50;
    private static final byte[] GET_VALUE = "GET /api/v1/kv/k HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(UTF_8);
    private static final WebSocketSettings TINY_BUFFERS =
            new WebSocketSettings(false, 4 << 20, 64 << 10, 128 << 10, 10, 64, 0, 0, 0, false);
    private static final HttpLimits SHORT_IDLE_TIMEOUT = new HttpLimits(
            65_536, 65_536, 64, 16_384, 65_536, HttpServerFixture.NEVER_MILLIS, HttpServerFixture.NEVER_MILLIS, 100, 0);

    @Test
    void popFailsWithoutDataLossWhenReplyMemoryStaysExhausted() {
        try (HttpServerFixture server = new HttpServerFixture()) {
            server.ask("POST /api/v1/command", command("list.rpush", "{'key':'l','values':['first']}"));
            String pop = command("list.lpop", "{'key':'l'}");
            server.unreadResponses.adjust(ALL);
            try {
                assertThat(server.ask("POST /api/v1/command", pop)).contains("OVERLOADED");
            } finally {
                server.unreadResponses.adjust(-ALL);
            }
            assertThat(server.ask("POST /api/v1/command", pop)).contains("first");
        }
    }

    @Test
    void popWaitsWhileReplyMemoryIsExhausted() {
        try (HttpServerFixture server = new HttpServerFixture(HttpServerFixture.NO_CAPACITY_TIMEOUT)) {
            server.ask("POST /api/v1/command", command("list.rpush", "{'key':'l','values':['first']}"));
            String pop = command("list.lpop", "{'key':'l'}");
            CompletableFuture<HttpResponse<String>> waiting;
            server.unreadResponses.adjust(ALL);
            try {
                waiting = server.sendAsync("POST /api/v1/command", pop, HttpResponse.BodyHandlers.ofString());
                assertThat(server.send("PUT /api/v1/kv/small", "1").statusCode())
                        .isEqualTo(201);
            } finally {
                server.unreadResponses.adjust(-ALL);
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
        try (HttpServerFixture server = new HttpServerFixture(TINY_BUFFERS);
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

    @Test
    void downloadCountsOnlyAgainstItsOwnBudgetUntilItsClientHasReadItOrLeft() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture()) {
            storeValueThatNoSocketHolds(server);
            try (Socket client = server.connect()) {
                client.getOutputStream().write(GET_VALUE);
                assertThat(client.getInputStream().read()).isEqualTo('H');
                assertThat(server.downloads.usedBytes()).isEqualTo(LargeValueBody.SLICE_BYTES);
                assertThat(server.unreadResponses.usedBytes()).isZero();
            }
            assertThat(server.send("GET /api/v1/kv/k", "").statusCode()).isEqualTo(200);
            Eventually.until(() -> server.downloads.usedBytes() == 0);
        }
    }

    @Test
    void exhaustedDownloadBudgetDelaysOnlyDownloads() {
        try (HttpServerFixture server = new HttpServerFixture()) {
            server.send("PUT /api/v1/kv/k", "v".repeat(100_000));
            server.ask("POST /api/v1/command", command("list.rpush", "{'key':'l','values':['first']}"));
            server.downloads.adjust(ALL);

            assertThat(server.ask("POST /api/v1/command", command("list.lpop", "{'key':'l'}")))
                    .contains("first");
            assertThat(server.send("GET /api/v1/kv/k", "").statusCode()).isEqualTo(503);
            assertThat(server.ask("POST /api/v1/command", command("kv.getdel", "{'key':'k'}")))
                    .hasSizeGreaterThan(100_000);
        }
    }

    @Test
    void delayedReadOfALargeValueResumesWhileTheBudgetIsStillNearlyFull() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(HttpServerFixture.NO_CAPACITY_TIMEOUT);
                Socket client = server.connect()) {
            server.send("PUT /api/v1/kv/k", "v".repeat(100_000));
            server.downloads.adjust(server.downloads.freeBytes() + 1);
            client.getOutputStream().write(GET_VALUE);
            assertThat(server.send("PUT /api/v1/kv/small", "1").statusCode()).isEqualTo(201);

            server.downloads.adjust(-1);

            assertThat(client.getInputStream().readNBytes(12)).asString(UTF_8).isEqualTo("HTTP/1.1 200");
        }
    }

    @Test
    void stalledDownloadLosesItsConnectionAndItsBuffersOnceItsBudgetIsNearlyFull() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(SHORT_IDLE_TIMEOUT);
                Socket client = server.connect()) {
            storeValueThatNoSocketHolds(server);
            client.getOutputStream().write(GET_VALUE);
            assertThat(client.getInputStream().read()).isEqualTo('H');
            awaitIdleTimeouts(server);

            server.downloads.adjust(ALL);

            Eventually.until(() -> server.downloads.usedBytes() == ALL);
        }
    }

    @Test
    void clientThatPausesForTheIdleTimeoutGetsItsPoppedItemEvenIfDownloadsFillTheirBudget() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(SHORT_IDLE_TIMEOUT);
                Socket client = server.connect()) {
            String script = "{'script':'redis.call(ARGV[1], KEYS[1], ARGV[2]:rep(8e6))','keys':['l'],"
                    + "'args':['RPUSH','v']}";
            server.ask("POST /api/v1/command", command("script.eval", script));
            server.downloads.adjust(ALL);
            String pop = command("list.lpop", "{'key':'l'}");
            String head = "POST /api/v1/command HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n";
            client.getOutputStream()
                    .write((head + "Content-Length: " + pop.length() + "\r\n\r\n" + pop).getBytes(UTF_8));
            assertThat(client.getInputStream().read()).isEqualTo('H');

            awaitIdleTimeouts(server);

            assertThat(server.unreadResponses.usedBytes()).isPositive();
            assertThat(client.getInputStream().readAllBytes().length).isGreaterThan(8_000_000);
        }
    }

    @Test
    void queuedLargeValuesOfAWebSocketDoNotCountAgainstTheSharedBudget() throws IOException {
        WebSocketSettings settings = new WebSocketSettings(false, 4 << 20, 8 << 20, 1 << 20, 10, 64, 0, 0, 0, false);
        try (HttpServerFixture server = new HttpServerFixture(settings);
                RawWebSocketClient slow = RawWebSocketClient.openNarrow(server.port(), "/ws");
                RawWebSocketClient other = RawWebSocketClient.openNarrow(server.port(), "/ws")) {
            storeValueThatNoSocketHolds(server);
            other.ask("list.rpush", "{'key':'l','values':['first']}");
            for (int i = 0; i < 20; i++) {
                slow.commands("kv.get", "{'key':'k'}", "kv.set", "{'key':'queued" + i + "','value':'v'}");
            }
            Eventually.until(() -> server.send("GET /api/v1/kv/queued19", "").statusCode() == 200);

            assertThat(other.ask("list.lpop", "{'key':'l'}")).contains("first");
        }
    }

    @Test
    void webSocketCommandWaitsWhileUnreadLargeValuesFillTheOutputLimit() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(TINY_BUFFERS);
                RawWebSocketClient client = RawWebSocketClient.openNarrow(server.port(), "/ws")) {
            storeValueThatNoSocketHolds(server);
            client.commands("kv.get", "{'key':'k'}", "kv.set", "{'key':'later','value':'v'}");
            assertThat(client.readFrame().payload()).isNotEmpty();
            assertThat(server.send("GET /api/v1/kv/later", "").statusCode()).isEqualTo(404);

            assertThat(client.read().payload().length).isGreaterThan(15_000_000);
            assertThat(client.readText()).contains("'request_id':'kv.set'");
        }
    }

    /** Lets two later connections time out in turn, so that every event loop has seen the timeout of earlier ones. */
    private static void awaitIdleTimeouts(HttpServerFixture server) throws IOException {
        for (int i = 0; i < 2; i++) {
            assertThat(server.exchange("GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n"))
                    .startsWith("HTTP/1.1 200");
        }
    }

    private static void storeValueThatNoSocketHolds(HttpServerFixture server) {
        String script = "{'script':'for i = 1, 2 do redis.call(ARGV[1], KEYS[1], ARGV[2]:rep(8e6)) end','keys':['k'],"
                + "'args':['APPEND','v']}";
        server.ask("POST /api/v1/command", command("script.eval", script));
    }

    private static String command(String name, String payload) {
        return ("{'command':'" + name + "','request_id':'r','payload':" + payload + "}").replace('\'', '"');
    }
}
