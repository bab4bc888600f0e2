package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** CLIENT PAUSE also holds the writes of HTTP and WebSocket clients. */
@Timeout(60)
final class PausedWritesTest {
    private static TestServer server;
    private static TestHttpClient http;

    @BeforeAll
    static void start() {
        server = TestServer.inMemory();
        http = new TestHttpClient();
    }

    @AfterAll
    static void stop() {
        http.close();
        server.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        kv.set         | {'key':'k','value':'v'}
        queue.create   | {'queue':'q'}
        pubsub.publish | {'topic':'news','payload':'m'}
        redis.call     | {'args':['INCR','n']}
        script.eval    | {'script':'return 1'}
        """)
    void writeRepliesOnlyAfterThePause(String command, String payload) throws Exception {
        try (JsonWebSocketClient socket = openSocket()) {
            server.redis("CLIENT", "PAUSE", "300", "WRITE");
            assertThat(http.send(envelope(command, payload)).body()).contains("\"success\":true");
            assertThat(isPaused()).as("paused after the HTTP reply").isFalse();

            server.redis("CLIENT", "PAUSE", "300", "WRITE");
            assertThat(socket.ask(command, payload).toString()).contains("\"success\":true");
            assertThat(isPaused()).as("paused after the WebSocket reply").isFalse();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"WRITE", "ALL"})
    void readsContinueAndUnpauseReleasesTheWrites(String mode) throws Exception {
        String key = "{'key':'" + mode + "'}";
        server.redis("CLIENT", "PAUSE", "3600000", mode);
        var write = http.sendAsync(envelope("kv.set", "{'key':'" + mode + "','value':'written'}"));

        assertThat(http.send(server.request("/health")).statusCode()).isEqualTo(200);
        assertThat(http.send(envelope("kv.get", key)).body()).doesNotContain("written");
        assertThat(write).isNotDone();
        server.redis("CLIENT", "UNPAUSE");

        assertThat(write.join().statusCode()).isEqualTo(200);
        assertThat(server.redis("GET", mode)).isEqualTo("written");
    }

    @Test
    void commandsOfAConnectionKeepTheirOrder() throws Exception {
        try (JsonWebSocketClient socket = openSocket()) {
            server.redis("CLIENT", "PAUSE", "300", "WRITE");

            socket.send("kv.set", "{'key':'order','value':'first'}");
            socket.send("kv.set", "{'key':'order','value':'second'}");
            socket.send("kv.get", "{'key':'order'}");

            assertThat(socket.next().path("success").asBoolean()).isTrue();
            assertThat(socket.next().path("success").asBoolean()).isTrue();
            assertThat(socket.next().toString()).contains("second");
        }
    }

    private static boolean isPaused() {
        return server.node().clients().areWritesPaused(server.node().time().now());
    }

    private static JsonWebSocketClient openSocket() {
        return new JsonWebSocketClient(http, server.httpPort(), "/ws", null);
    }

    private static TestRequest envelope(String command, String payload) {
        String body = "{'command':'" + command + "','payload':" + payload + "}";
        return server.request("/api/v1/command").post(body.replace('\'', '"')).asJson();
    }
}
