package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.process.RespClient;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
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

/** An operator disconnects clients of each transport from each other one. */
@Timeout(60)
class DisconnectTest {
    private final HttpClient http = HttpClient.newHttpClient();
    private SynapServer server;
    private String address;

    @BeforeEach
    void start(@TempDir Path data) throws Exception {
        server = TestServer.start("persistence.dir=" + data);
        address = TestServer.httpAddress(server) + "/api/v1";
    }

    @AfterEach
    void stop() {
        http.close();
        server.close();
    }

    @Test
    void aRouteDisconnectsAClientOfRedisProtocol() throws Exception {
        try (RespClient client = new RespClient(server.respPort())) {
            String id = String.valueOf(client.call("CLIENT", "ID"));
            assertThat(delete(id).statusCode()).isEqualTo(200);
            assertThatThrownBy(() -> client.call("PING")).isInstanceOf(IOException.class);
            assertThat(delete(id).statusCode()).isEqualTo(404);
            assertThat(delete("x").statusCode()).isEqualTo(400);
        }
    }

    @Test
    void clientKillClosesAWebSocketAndSaysWhy() throws Exception {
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
    void theEnvelopeEndsServerSentEvents() throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + address + "/pubsub/live?channels=c"))
                .build();
        try (InputStream events =
                http.send(request, BodyHandlers.ofInputStream()).body()) {
            String id = idOf("\"events\":\"[^\"]*/pubsub/live\"");
            HttpResponse<String> answer = send(HttpRequest.newBuilder(URI.create("http://" + address + "/command"))
                    .POST(HttpRequest.BodyPublishers.ofString(
                            "{\"command\":\"client.kill\",\"request_id\":\"1\",\"payload\":{\"id\":" + id + "}}"))
                    .header("content-type", "application/json"));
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
    void aClientThatDisconnectsItselfGetsTheAnswer() throws Exception {
        try (HttpClient other =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            HttpRequest list = HttpRequest.newBuilder(URI.create("http://" + address + "/clients"))
                    .build();
            String own = other.send(list, BodyHandlers.ofString()).body();
            Matcher id = Pattern.compile("\"id\":(\\d+)").matcher(own);
            assertThat(id.find()).isTrue();
            HttpRequest kill = HttpRequest.newBuilder(URI.create("http://" + address + "/clients/" + id.group(1)))
                    .DELETE()
                    .build();
            assertThat(other.send(kill, BodyHandlers.ofString()).statusCode()).isEqualTo(200);
        }
    }

    private HttpResponse<String> delete(String id) throws Exception {
        return send(HttpRequest.newBuilder(URI.create("http://" + address + "/clients/" + id))
                .DELETE());
    }

    private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return http.send(request.build(), BodyHandlers.ofString(StandardCharsets.UTF_8));
    }

    /** The id of the one connection whose description has that. */
    private String idOf(String fact) throws Exception {
        String all = send(HttpRequest.newBuilder(URI.create("http://" + address + "/clients")))
                .body();
        Matcher found = Pattern.compile("\\{[^{}]*\"id\":(\\d+)[^{}]*" + fact).matcher(all);
        assertThat(found.find()).as(all).isTrue();
        return found.group(1);
    }
}
