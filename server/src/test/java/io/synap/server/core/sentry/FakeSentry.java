package io.synap.server.core.sentry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.testkit.MockHttpServer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Takes envelopes on loopback. Thread-safe. */
public final class FakeSentry implements AutoCloseable {
    private record Received(String path, String type, String authentication, String body) {}

    private final BlockingQueue<Received> received = new LinkedBlockingQueue<>(1000);
    private final MockHttpServer server;

    volatile int status = 200;
    volatile Map<String, String> headers = Map.of();
    /** Answers wait for it. */
    volatile CompletableFuture<Boolean> gate = CompletableFuture.completedFuture(true);

    public FakeSentry() {
        server = new MockHttpServer(exchange -> {
            try (exchange) {
                received.add(new Received(
                        exchange.getRequestMethod() + " " + exchange.getRequestURI(),
                        exchange.getRequestHeaders().getFirst("Content-Type"),
                        exchange.getRequestHeaders().getFirst("X-Sentry-Auth"),
                        MockHttpServer.readBody(exchange)));
                gate.join();
                headers.forEach(exchange.getResponseHeaders()::add);
                exchange.sendResponseHeaders(status, -1);
            }
        });
    }

    public String dsn() {
        return "http://abc123@127.0.0.1:" + server.port() + "/behind/42";
    }

    /** The event of the next request, whose envelope must be right. */
    public JsonNode next() throws InterruptedException {
        Received next = received.poll(60, TimeUnit.SECONDS);
        assertThat(next).isNotNull();
        assertThat(next.path()).isEqualTo("POST /behind/api/42/envelope/");
        assertThat(next.type()).isEqualTo("application/x-sentry-envelope");
        assertThat(next.authentication())
                .matches("Sentry sentry_version=7, sentry_client=synap/\\S+, sentry_key=abc123");
        List<byte[]> lines =
                next.body().lines().map(line -> line.getBytes(UTF_8)).toList();
        List<JsonNode> json = lines.stream()
                .map(line -> SnakeCaseJson.read(line, JsonNode.class))
                .toList();
        assertThat(json).hasSize(3);
        assertThat(json.get(0).get("event_id").asText())
                .matches("[0-9a-f]{32}")
                .isEqualTo(json.get(2).get("event_id").asText());
        assertThat(json.get(1).get("type").asText()).isEqualTo("event");
        assertThat(json.get(1).get("length").asInt()).isEqualTo(lines.get(2).length);
        return json.get(2);
    }

    @Override
    public void close() {
        gate.complete(true);
        server.close();
    }
}
