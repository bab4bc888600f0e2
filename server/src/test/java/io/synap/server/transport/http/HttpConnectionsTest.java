package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests HTTP/1 pipelining and message framing. Replies to writes wait for a quorum. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 20, unit = TimeUnit.SECONDS)
final class HttpConnectionsTest {
    private static final String CLOSE = "Connection: close\r\n";

    private HttpServerFixture server;

    @BeforeAll
    void start() {
        server = HttpServerFixture.ofMajority();
        assertThat(server.send("PUT /api/v1/kv/small", "m").statusCode()).isEqualTo(201);
        assertThat(server.send("PUT /api/v1/kv/large", "l".repeat(500_000)).statusCode())
                .isEqualTo(201);
        assertThat(server.ask("PUT /api/v1/streams/room", "{}")).startsWith("20");
    }

    @AfterAll
    void stop() {
        server.close();
    }

    private static String head(String line, String headers) {
        return line + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "\r\n";
    }

    private static void send(Socket socket, String requests) throws IOException {
        socket.getOutputStream().write(requests.getBytes(StandardCharsets.US_ASCII));
    }

    private static String rest(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    }

    @Test
    void unreadResponsesApplyBackpressureToPipelinedRequests() throws IOException {
        try (HttpServerFixture single = new HttpServerFixture();
                Socket socket = single.connect()) {
            assertThat(single.send("PUT /api/v1/kv/medium", "m".repeat(15_000)).statusCode())
                    .isEqualTo(201);
            // The replies are several times as large as the buffers of both sockets.
            socket.setReceiveBufferSize(256 * 1024);
            send(socket, head("GET /api/v1/kv/medium", "").repeat(1_000) + head("GET /api/v1/kv/late", CLOSE));
            List<Long> counts = new ArrayList<>();
            Eventually.until(() -> {
                counts.add(requestsOf(socket, single));
                return counts.getLast() > 0 && Collections.frequency(counts, counts.getLast()) >= 5;
            });

            assertThat(counts.getLast()).isLessThan(1_000);
            assertThat(single.send("PUT /api/v1/kv/late", "written later").statusCode())
                    .isEqualTo(201);
            String replies = rest(socket);
            assertThat(replies.substring(replies.lastIndexOf("HTTP/1.1 "))).contains("written later");
        }
    }

    /** How many requests of this client the server has read. */
    private static long requestsOf(Socket client, HttpServerFixture at) {
        Matcher listed = Pattern.compile(":" + client.getLocalPort() + "'[^}]*'requests':(\\d+)")
                .matcher(at.ask("GET /api/v1/clients", ""));
        return listed.find() ? Long.parseLong(listed.group(1)) : 0;
    }

    @Test
    void halfClosedClientReceivesResponsesToAllPendingWrites() throws IOException {
        try (Socket socket = server.connect()) {
            send(
                    socket,
                    head("POST /api/v1/kv/counter/incr", "Content-Length: 0\r\n")
                            .repeat(4));
            socket.shutdownOutput();

            assertThat(rest(socket)).containsSubsequence("\"value\":1", "\"value\":2", "\"value\":3", "\"value\":4");
        }
    }

    @Test
    void connectionIsClosedIfTheConnectionHeaderListsCloseAmongOtherValues() throws IOException {
        String first = head("GET /health/live", "Connection: TE, close\r\n");

        assertThat(server.exchange(first + head("GET /health/live", CLOSE)))
                .containsOnlyOnce(" 200 ")
                .contains("connection: close");
    }

    @Test
    void http10ResponseOfUnknownLengthEndsByClosingTheConnection() throws IOException {
        String reply = server.exchange("GET /api/v1/kv/large HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");

        assertThat(reply.substring(0, 400)).startsWith("HTTP/1.0 200").doesNotContain("content-length");
        assertThat(reply.charAt(reply.length() - 1)).isEqualTo('}');
    }

    @Test
    void http10RequestGetsNo100Continue() throws IOException {
        assertThat(server.exchange("PUT /api/v1/kv/old HTTP/1.0\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\nv"))
                .startsWith("HTTP/1.0 201");
    }

    @Test
    void rejectedExpectContinueRequestClosesTheConnection() throws IOException {
        String refused = head("PUT /nothing", "Expect: 100-continue\r\nContent-Length: 5\r\n");

        assertThat(server.exchange(refused + head("GET /health/live", CLOSE)))
                .startsWith("HTTP/1.1 404")
                .contains("connection: close")
                .doesNotContain("MALFORMED");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/api/v1/kv/small", "/api/v1/streams/room/events/live", "/queue/jobs/consume/me"})
    void headResponseOmitsUnknownContentLength(String path) throws IOException {
        String unchanged = path.contains("/kv/") ? "If-None-Match: *\r\n" : "";

        assertThat(server.exchange(head("HEAD " + path, unchanged + CLOSE)))
                .containsAnyOf(" 200 ", " 304 ")
                .doesNotContain("content-length");
    }
}
