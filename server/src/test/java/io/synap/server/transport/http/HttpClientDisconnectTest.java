package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.control.account.AccountFixture;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.security.DelayedAuthenticator;
import io.synap.server.core.tls.ListenerTls;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** HTTP clients that half-close, close or reset their connection. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
class HttpClientDisconnectTest {
    private static String command(String command, String payload) {
        String body = "{\"command\":\"" + command + "\",\"request_id\":\"r\",\"payload\":" + payload + "}";
        return "POST /api/v1/command HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: "
                + body.length() + "\r\n\r\n" + body;
    }

    private static void send(Socket socket, String request) throws IOException {
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    }

    @Test
    void halfClosedClientReceivesAllPipelinedResponses() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture();
                Socket socket = server.connect()) {
            // The first is answered in slices, the second waits behind it.
            send(socket, command("kv.keys", "{}") + command("kv.dbsize", "{}"));
            socket.shutdownOutput();
            String replies = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            assertThat(replies).containsSubsequence(" 200 ", "\"keys\":[]", " 200 ", "\"size\":0");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"end", "close", "reset"})
    void clientDisconnectedDuringLongPollConsumesNoMessage(String how) throws IOException {
        try (HttpServerFixture server = new HttpServerFixture()) {
            assertThat(server.ask("PUT /api/v1/queues/jobs", "{}")).startsWith("20");
            String address = leave(server, how);
            Eventually.until(() -> !server.ask("GET /api/v1/clients", "").contains(address));
            assertThat(server.ask("POST /api/v1/queues/jobs/messages", "{\"payload\":\"job\"}"))
                    .startsWith("20");
            assertThat(server.ask("POST /api/v1/queues/jobs/receive", "{\"consumer\":\"me\",\"wait_ms\":10000}"))
                    .contains("job");
        }
    }

    /** Starts a long poll and disconnects. Returns the client's address as the server lists it. */
    private static String leave(HttpServerFixture server, String how) throws IOException {
        try (Socket socket = server.connect()) {
            send(
                    socket,
                    command("kv.dbsize", "{}")
                            + command("queue.receive", "{\"queue\":\"jobs\",\"consumer\":\"gone\",\"wait_ms\":60000}"));
            assertThat(socket.getInputStream().read()).isEqualTo('H');
            String address = "127.0.0.1:" + socket.getLocalPort() + "'";
            assertThat(server.ask("GET /api/v1/clients", "")).contains(address);
            if (how.equals("end")) {
                socket.shutdownOutput();
                String replies = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
                assertThat(replies).containsOnlyOnce(" 200 ");
            }
            socket.setSoLinger(how.equals("reset"), 0);
            return address;
        }
    }

    /** The first login of a user takes time, because the password is verified. */
    @Test
    void memoryReservedForARequestBodyIsFreedIfTheClientDisconnectsDuringLogin() throws IOException {
        HttpLimits oneBody = new HttpLimits(65_536, 65_536, 64, 16_384, 65_536, 10_000, 60_000, 60_000, 0);
        try (AccountFixture lab = AccountFixture.withAdministrator();
                HttpServerFixture server =
                        new HttpServerFixture(oneBody, ListenerTls.NONE, new AccessControl(lab.accounts, List.of()))) {
            byte[] pair = ("root:" + AccountFixture.PASSWORD).getBytes(StandardCharsets.US_ASCII);
            String login = "Basic " + Base64.getEncoder().encodeToString(pair);
            // Both event loops get some of the connections.
            for (int i = 0; i < 4; i++) {
                try (Socket socket = server.connect()) {
                    send(
                            socket,
                            "GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n"
                                    + "PUT /api/v1/kv/a HTTP/1.1\r\nHost: localhost\r\nAuthorization: " + login
                                    + "\r\nContent-Length: 40000\r\n\r\n");
                    assertThat(socket.getInputStream().read()).isEqualTo('H');
                    socket.setSoLinger(true, 0);
                }
            }
            assertThat(server.send("PUT /api/v1/kv/a", "x".repeat(40_000), "authorization", login)
                            .statusCode())
                    .isEqualTo(201);
        }
    }

    @Test
    void changingAnApiKeyDoesNotAbortAPasswordLoginOnAConnectionThatUsedTheKeyBefore() throws IOException {
        DelayedAuthenticator login = new DelayedAuthenticator();
        try (HttpServerFixture server = new HttpServerFixture(new AccessControl(login, List.of()));
                Socket socket = server.connect()) {
            String request = "GET /api/v1/kv/a HTTP/1.1\r\nHost: localhost\r\nAuthorization: ";
            send(socket, request + "Bearer key\r\n\r\n" + request + "Basic YTpi\r\nConnection: close\r\n\r\n");
            login.acceptAfterTheKeyHasChanged();
            String replies = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            assertThat(replies).containsSubsequence("HTTP/1.1 404 ", "HTTP/1.1 404 ");
        }
    }
}
