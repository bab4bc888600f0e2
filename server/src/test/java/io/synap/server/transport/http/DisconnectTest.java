package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.Eventually;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An operator can disconnect clients of any transport through any other transport. */
@Timeout(60)
class DisconnectTest {
    private final TestHttpClient http = TestHttpClient.offeringHttp2();
    private TestServer server;
    private String address;

    @BeforeEach
    void start(@TempDir Path data) throws Exception {
        server = TestServer.start("persistence.dir=" + data);
        address = server.httpAddress() + "/api/v1";
    }

    @AfterEach
    void stop() {
        http.close();
        server.close();
    }

    @Test
    void redisClientCanBeDisconnectedThroughTheRestApi() throws Exception {
        try (RespClient client = new RespClient(server.respPort(), 30_000)) {
            String id = String.valueOf(client.call("CLIENT", "ID"));
            assertThat(delete(id).statusCode()).isEqualTo(200);
            assertThatThrownBy(client::receive).isInstanceOf(EOFException.class);
            // The client leaves the registry after its socket has closed.
            Eventually.holds(() -> delete(id).statusCode() == 404);
            assertThat(delete("x").statusCode()).isEqualTo(400);
        }
    }

    @Test
    void clientKillClosesAWebSocketWithCode4403() throws Exception {
        CompletableFuture<Integer> closed = new CompletableFuture<>();
        WebSocket socket = http.newWebSocketBuilder()
                .buildAsync(URI.create("ws://" + address + "/ws/pubsub?channels=c"), new WebSocket.Listener() {
                    @Override
                    public CompletionStage<?> onClose(WebSocket from, int code, String reason) {
                        closed.complete(code);
                        return CompletableFuture.completedFuture(reason);
                    }
                })
                .join();
        try (RespClient operator = new RespClient(server.respPort())) {
            assertThat(operator.call("CLIENT", "KILL", "ID", idOf("\"path\":\"[^\"]*/ws/pubsub\"")))
                    .isEqualTo(1L);
        }
        assertThat(closed.join()).isEqualTo(4403);
        socket.abort();
    }

    @Test
    void clientKillCommandClosesAnSseStream() throws Exception {
        TestRequest request = TestRequest.to("http://" + address + "/pubsub/live?channels=c");
        try (InputStream events =
                http.send(request, BodyHandlers.ofInputStream()).body()) {
            String id = idOf("\"events\":\"[^\"]*/pubsub/live\"");
            HttpResponse<String> answer = http.send(TestRequest.to("http://" + address + "/command")
                    .post("{\"command\":\"client.kill\",\"request_id\":\"1\",\"payload\":{\"id\":" + id + "}}")
                    .asJson());
            assertThat(answer.body()).contains("\"disconnected\":true");
            assertThatThrownBy(() -> {
                        while (events.read() >= 0) {
                            // What was sent before the end.
                        }
                        throw new IOException("ended");
                    })
                    .isInstanceOf(IOException.class);
        }
    }

    @Test
    void clientThatKillsItsOwnConnectionStillReceivesThe200Response() throws Exception {
        try (TestHttpClient other = new TestHttpClient()) {
            TestRequest list = TestRequest.to("http://" + address + "/clients");
            String own = other.send(list).body();
            Matcher id = Pattern.compile("\"id\":(\\d+)").matcher(own);
            assertThat(id.find()).isTrue();
            TestRequest kill = TestRequest.to("http://" + address + "/clients/" + id.group(1))
                    .delete();
            assertThat(other.send(kill).statusCode()).isEqualTo(200);
        }
    }

    private HttpResponse<String> delete(String id) throws Exception {
        return http.send(TestRequest.to("http://" + address + "/clients/" + id).delete());
    }

    /** Returns the id of the only connection whose description matches. A WebSocket is listed after its handshake. */
    private String idOf(String fact) {
        TestRequest list = TestRequest.to("http://" + address + "/clients");
        Matcher matcher = Pattern.compile("\\{[^{}]*\"id\":(\\d+)[^{}]*" + fact).matcher("");
        Eventually.holds(() -> matcher.reset(http.send(list).body()).find());
        return matcher.group(1);
    }
}
