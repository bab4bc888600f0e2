package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.transport.http.header.CorsOriginGuard;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the origin policy, which applies to all browser requests on every transport. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class CrossOriginTest {
    private static final String CLOSE = "\r\nConnection: close\r\n\r\n";
    private static final String UPGRADE = "\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13"
            + "\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";
    private static final String TAKE = "/queue/mail/consume/page?no_ack=true";

    private HttpServerFixture server;

    @BeforeAll
    void start() {
        server = new HttpServerFixture(List.of(CorsOriginGuard.LOOPBACK, "https://app.example.com:8443"));
    }

    @AfterAll
    void stop() {
        server.close();
    }

    private int status(String line, String... headers) {
        return server.send(line, "", headers).statusCode();
    }

    private String firstLine(String request) throws IOException {
        try (Socket socket = server.connect()) {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            byte[] start = socket.getInputStream().readNBytes("HTTP/1.1 200".length());
            return new String(start, StandardCharsets.US_ASCII);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "http://localhost:3000",
                "https://localhost",
                "http://127.0.0.1:8080",
                "http://127.1.2.3",
                "http://[::1]:5173",
                "http://shop.localhost:5173",
                "tauri://localhost",
                "https://app.example.com:8443"
            })
    void allowedOriginGetsFullAccessAndCorsHeaders(String origin) throws IOException {
        HttpResponse<byte[]> asked = server.send(
                "OPTIONS /api/v1/kv/k",
                "",
                "origin",
                origin,
                "access-control-request-method",
                "PUT",
                "access-control-request-headers",
                "content-type,if-match");
        assertThat(asked.statusCode()).isEqualTo(204);
        assertThat(asked.headers().firstValue("access-control-allow-methods")).hasValue("PUT");
        assertThat(asked.headers().firstValue("access-control-allow-headers")).hasValue("content-type,if-match");
        for (String line : List.of("PUT /api/v1/kv/k", "GET /api/v1/kv/k", "GET /api/v1/kv/none", "GET /nowhere")) {
            HttpResponse<byte[]> answer = server.send(line, "", "origin", origin);
            assertThat(answer.headers().firstValue("access-control-allow-origin"))
                    .as(line)
                    .hasValue(origin);
            assertThat(answer.headers().firstValue("access-control-allow-credentials"))
                    .hasValue("true");
        }
        try (SseTestClient events = SseTestClient.open(server, "/api/v1/pubsub/live?channels=a", "Origin: " + origin)) {
            assertThat(events.head()).contains("access-control-allow-origin: " + origin + "\r\n");
        }
        assertThat(firstLine("GET /ws HTTP/1.1\r\nHost: localhost\r\nOrigin: " + origin + UPGRADE))
                .isEqualTo("HTTP/1.1 101");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "http://evil.example",
                "https://app.example.com",
                "http://app.example.com:8443",
                "http://localhost.evil.example",
                "http://127.0.0.1.evil.example",
                "http://evillocalhost",
                "http://localhost:1.evil.example",
                "null",
                ""
            })
    void disallowedOriginIsRejectedWithoutSideEffects(String origin) throws IOException {
        for (String line : List.of("PUT /api/v1/kv/foreign", "GET /api/v1/kv/k", "HEAD /health", "OPTIONS /health")) {
            HttpResponse<byte[]> answer = server.send(line, "", "origin", origin);
            assertThat(answer.statusCode()).as(line).isEqualTo(403);
            assertThat(answer.headers().firstValue("access-control-allow-origin"))
                    .isEmpty();
        }
        assertThat(status("POST /api/v1/command", "origin", origin, "content-type", "text/plain"))
                .isEqualTo(403);
        assertThat(status("GET /api/v1/pubsub/live?channels=a", "origin", origin))
                .isEqualTo(403);
        assertThat(firstLine("GET /ws HTTP/1.1\r\nHost: localhost\r\nOrigin: " + origin + UPGRADE))
                .isEqualTo("HTTP/1.1 403");
        assertThat(status("GET /api/v1/kv/foreign")).isEqualTo(404);
    }

    @ParameterizedTest
    @CsvSource({
        // From where, for what; whether it may take a message, and read a key.
        "cross-site, image, 403, 403",
        "cross-site, empty, 403, 403",
        "cross-site, iframe, 403, 403",
        "cross-site, document, 403, 200",
        "same-site, image, 403, 200",
        "same-origin, image, 200, 200",
        "none, document, 200, 200"
    })
    void secFetchHeadersDecideWhetherARequestWithoutAnOriginHeaderIsAllowed(
            String site, String destination, int taking, int reading) {
        server.send("PUT /api/v1/kv/read", "x");
        server.send("POST /queue/mail", "{}");
        server.send("POST /queue/mail/publish", "{\"payload\":\"m\"}");
        String[] headers = {"sec-fetch-site", site, "sec-fetch-dest", destination, "sec-fetch-mode", "no-cors"};
        assertThat(status("GET " + TAKE, headers)).isEqualTo(taking);
        assertThat(status("GET /api/v1/kv/read", headers)).isEqualTo(reading);
        assertThat(server.ask("GET " + TAKE, "")).contains(taking == 403 ? "'payload':[" : "'payload':null");
    }

    @Test
    void headRequestsHaveNoSideEffects() {
        server.send("POST /queue/heads", "{}");
        server.send("POST /queue/heads/publish", "{\"payload\":\"m\"}");
        for (String prefix : List.of("", "/api/v1")) {
            HttpResponse<byte[]> head = server.send("HEAD " + prefix + "/queue/heads/consume/a?no_ack=true", "");
            assertThat(head.statusCode()).isEqualTo(200);
            assertThat(head.headers().firstValue("content-type")).hasValue("application/json");
        }
        assertThat(status("HEAD /api/v1/streams/heads/events/live?create=true")).isEqualTo(200);
        assertThat(status("HEAD /api/v1/streams/heads/events?create=true", "accept", "text/event-stream"))
                .isEqualTo(200);
        assertThat(status("GET /api/v1/streams/heads")).isEqualTo(404);
        assertThat(server.ask("GET /queue/heads/consume/a?no_ack=true", "")).contains("'payload':[");
    }

    @Test
    void emptyOriginAllowlistRejectsAllCrossOriginRequests() {
        try (HttpServerFixture closed = new HttpServerFixture(List.of())) {
            String[] page = {"origin", "http://localhost:3000"};
            assertThat(closed.send("GET /health", "", page).statusCode()).isEqualTo(403);
            assertThat(closed.send("GET /health", "", "sec-fetch-site", "same-site")
                            .statusCode())
                    .isEqualTo(403);
            assertThat(closed.send("GET /health", "").statusCode()).isEqualTo(200);
            assertThat(closed.send("GET /health", "", "origin", "http://127.0.0.1:" + closed.port())
                            .statusCode())
                    .isEqualTo(200);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "/health, localhost, 200",
        "/health, LOCALHOST:1, 200",
        "/health, app.localhost:15500, 200",
        "/health, [::1]:15500, 200",
        "/health, app.example.com:8443, 200",
        "/health, app.example.com, 403",
        "/health, app.example.com:15500, 403",
        "/health, evil.example, 403",
        "/health, 127.0.0.1.evil.example, 403",
        "/health, 0.0.0.0:15500, 403",
        "http://localhost/health, localhost, 200",
        "http://evil.example/health, localhost, 403"
    })
    void unknownHostIsRejectedToPreventDnsRebinding(String target, String host, int status) throws IOException {
        assertThat(server.exchange("GET " + target + " HTTP/1.1\r\nHost: " + host + CLOSE))
                .startsWith("HTTP/1.1 " + status);
    }

    @Test
    void http11RequestRequiresExactlyOneHostHeader() throws IOException {
        assertThat(server.exchange("GET /health HTTP/1.1\r\nHost: localhost\r\nHost: evil.example" + CLOSE))
                .startsWith("HTTP/1.1 400");
        assertThat(server.exchange("GET /health HTTP/1.1" + CLOSE)).startsWith("HTTP/1.1 400");
        assertThat(server.exchange("GET /health HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.0 200");
        assertThat(server.exchange("OPTIONS * HTTP/1.1\r\nHost: localhost" + CLOSE))
                .startsWith("HTTP/1.1 204");
    }
}
