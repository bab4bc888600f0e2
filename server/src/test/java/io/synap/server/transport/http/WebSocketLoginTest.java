package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.control.account.AccountFixture;
import io.synap.server.control.account.User;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.security.DelayedAuthenticator;
import io.synap.server.core.security.PermissionGrant;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The ways by which the client of a WebSocket authenticates. */
class WebSocketLoginTest {
    private static final String GET = "{\"command\":\"kv.exists\",\"payload\":{\"key\":\"k\"}}";
    private static final AccountFixture lab = AccountFixture.withAdministrator();
    private static String key = "";
    private static HttpServerFixture server;

    @BeforeAll
    static void start() {
        key = lab.key(AccountFixture.granted("*"), 0);
        server = new HttpServerFixture(new AccessControl(lab.accounts, List.of()));
    }

    @AfterAll
    static void stop() {
        server.close();
        lab.close();
    }

    private static String ask(RawWebSocketClient client, String request) throws IOException {
        client.text(request);
        return new String(client.read().payload(), StandardCharsets.UTF_8);
    }

    @Test
    void apiKeyInHandshakeHeaderAuthenticates() throws IOException {
        try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws", "Authorization: Bearer " + key)) {
            assertThat(ask(client, GET)).contains("\"exists\":false");
        }
    }

    @Test
    void tokenInSubprotocolHeaderAuthenticates() throws IOException {
        String offered = "Sec-WebSocket-Protocol: synap.v1.json, synap.token." + lab.token("anna");
        try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws", offered)) {
            assertThat(client.header("Sec-WebSocket-Protocol")).isEqualTo("synap.v1.json");
            assertThat(ask(client, GET)).contains("\"exists\":false");
        }
    }

    @Test
    void accessTokenQueryParameterAcceptsTokensButNotApiKeys() throws IOException {
        try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws?access_token=" + lab.token("anna"))) {
            assertThat(ask(client, GET)).contains("\"exists\":false");
        }
        assertThat(HttpServerFixture.text(server.send("GET /api/v1/kv/k?access_token=" + key, "")))
                .contains("WRONG_CREDENTIALS");
    }

    @Test
    void clientCanLogInWithACommandAfterTheHandshake() throws IOException {
        try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            assertThat(ask(client, GET)).contains("UNAUTHENTICATED");
            assertThat(ask(client, "{\"command\":\"connection.auth\",\"payload\":{\"token\":\"no\"}}"))
                    .contains("WRONG_CREDENTIALS");
            String credentials = "{\"user\":\"root\",\"password\":\"" + AccountFixture.PASSWORD + "\"}";
            assertThat(ask(client, "{\"command\":\"connection.auth\",\"payload\":" + credentials + "}"))
                    .contains("\"success\":true");
            assertThat(ask(client, GET)).contains("\"exists\":false");
        }
    }

    @Test
    void oversizedAuthMessageIsRejected() throws IOException {
        try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            String login = "{'token':'" + key + "','client_id':'%s'}";
            assertThat(client.ask("connection.auth", login.formatted("x".repeat(20_000))))
                    .contains("LIMIT_REACHED");
            assertThat(ask(client, GET)).contains("UNAUTHENTICATED");
            assertThat(client.ask("connection.auth", login.formatted("x".repeat(10_000))))
                    .contains("'success':true");
        }
    }

    @Test
    void connectionOutlivesItsTokenOnlyIfTheClientSendsANewToken() throws IOException {
        String late = lab.token("berta");
        try (RawWebSocketClient renewed = RawWebSocketClient.open(server, "/ws?access_token=" + late);
                RawWebSocketClient forgotten = RawWebSocketClient.open(server, "/ws?access_token=" + late)) {
            String subscribe = "{\"command\":\"pubsub.subscribe\",\"payload\":{\"topics\":[\"news\"]}}";
            assertThat(ask(renewed, subscribe)).contains("\"success\":true");
            assertThat(ask(forgotten, subscribe)).contains("\"success\":true");
            String next = lab.tokenFor("berta", 600);
            assertThat(ask(renewed, "{\"command\":\"connection.auth\",\"payload\":{\"token\":\"" + next + "\"}}"))
                    .contains("berta");
            lab.clock.advance(Duration.ofMinutes(5));
            RawWebSocketClient.Frame last = forgotten.read();
            assertThat(last.opcode()).isEqualTo(RawWebSocketClient.CLOSE);
            assertThat(last.payload()).startsWith(4401 >> 8, 4401 & 0xff);
            assertThat(ask(renewed, GET)).contains("\"exists\":false");
        }
    }

    @Test
    void subscriberIsDisconnectedWhenItReauthenticatesWithDifferentPermissions() throws IOException {
        String lesser = lab.key(AccountFixture.granted("other*"), 0);
        try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws", "Authorization: Bearer " + key)) {
            assertThat(ask(client, "{\"command\":\"pubsub.subscribe\",\"payload\":{\"topics\":[\"news\"]}}"))
                    .contains("\"success\":true");
            assertThat(ask(client, "{\"command\":\"connection.auth\",\"payload\":{\"token\":\"" + lesser + "\"}}"))
                    .contains("\"success\":true");
            RawWebSocketClient.Frame last = client.read();
            assertThat(last.opcode()).isEqualTo(RawWebSocketClient.CLOSE);
            assertThat(new String(last.payload(), StandardCharsets.UTF_8)).contains("permissions of the client");
        }
    }

    @Test
    void revokingPermissionClosesConnectionWithBlockedCommand() throws IOException {
        User zoe = lab.user("zoe", PermissionGrant.of("queue", List.of("read", "configure")));
        String auth = "{\"command\":\"connection.auth\",\"payload\":{\"user\":\"zoe\",\"password\":\""
                + AccountFixture.PASSWORD + "\"}}";
        try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            assertThat(ask(client, auth)).contains("\"success\":true");
            assertThat(ask(client, "{\"command\":\"queue.create\",\"payload\":{\"queue\":\"jobs\"}}"))
                    .contains("\"success\":true");
            client.text("{\"command\":\"queue.receive\","
                    + "\"payload\":{\"queue\":\"jobs\",\"consumer\":\"zoe\",\"wait_ms\":60000}}");
            server.awaitWaiters(1);
            lab.accounts
                    .writer()
                    .setPermissions(AccountFixture.TEST, zoe.name(), List.of("reader"), List.of())
                    .toCompletableFuture()
                    .join();
            assertThat(client.read().opcode()).isEqualTo(RawWebSocketClient.CLOSE);
        }
    }

    private static String receive(String queue) {
        return "{'queue':'" + queue + "','consumer':'c','wait_ms':60000}";
    }

    private static void grant(String user, String... resources) {
        List<PermissionGrant> grants = Stream.of(resources)
                .map(each -> PermissionGrant.of(each, List.of("*")))
                .toList();
        lab.accounts
                .writer()
                .setPermissions(AccountFixture.TEST, user, List.of(), grants)
                .toCompletableFuture()
                .join();
    }

    private static String basic(String user) {
        byte[] pair = (user + ":" + AccountFixture.PASSWORD).getBytes(StandardCharsets.UTF_8);
        return "Authorization: Basic " + Base64.getEncoder().encodeToString(pair);
    }

    @Test
    void blockedQueueConsumerIsDisconnectedWhenItReauthenticatesWithDifferentPermissions() throws IOException {
        var _ = lab.user("yan", PermissionGrant.of("queue", List.of("*")));
        try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws", basic("yan"))) {
            client.command("queue.create", "{'queue':'first'}");
            assertThat(client.readText()).contains("'success':true");
            client.command("queue.receive", receive("first"));
            client.command("connection.auth", "{'token':'" + lab.key(AccountFixture.granted("other*"), 0) + "'}");

            assertThat(client.readText()).contains("'success':true");
            assertThat(client.read().opcode()).isEqualTo(RawWebSocketClient.CLOSE);
        }
    }

    @Test
    void blockedConsumerIsDisconnectedWhenAPermissionGrantedAfterItsLoginIsRevoked() throws IOException {
        var _ = lab.user("xia", PermissionGrant.of("kv", List.of("*")));
        try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws", basic("xia"))) {
            grant("xia", "kv", "queue");
            client.command("queue.create", "{'queue':'second'}");
            assertThat(client.readText()).contains("'success':true");
            client.command("queue.receive", receive("second"));
            client.text(GET);
            RawWebSocketClient.Frame next = client.read();
            grant("xia", "kv");

            // A check can precede the reply.
            assertThat((next.opcode() == RawWebSocketClient.CLOSE ? next : client.read()).opcode())
                    .isEqualTo(RawWebSocketClient.CLOSE);
        }
    }

    @Test
    @Tag("nightly")
    void longPollIsNotAbortedByAnEarlierPermissionChange() throws IOException {
        var _ = lab.user("wes", PermissionGrant.of("kv", List.of("*")));
        String head = " HTTP/1.1\r\nHost: localhost\r\n" + basic("wes") + "\r\n";
        String pop = "{\"command\":\"list.blpop\",\"payload\":{\"keys\":[\"none\"],\"wait_ms\":1200}}";
        try (Socket socket = server.connect()) {
            socket.getOutputStream().write(("HEAD /api/v1/kv/none" + head + "\r\n").getBytes(StandardCharsets.UTF_8));
            assertThat(socket.getInputStream().read()).isPositive();
            grant("wes", "kv", "queue");
            String poll = "POST /api/v1/command" + head + "Connection: close\r\nContent-Length: " + pop.length()
                    + "\r\n\r\n" + pop;
            socket.getOutputStream().write(poll.getBytes(StandardCharsets.UTF_8));

            assertThat(socket.getInputStream().readAllBytes()).asString().contains("\"success\":true");
        }
    }

    @Test
    void changingAnApiKeyDoesNotAbortAPasswordLoginOnAConnectionThatUsedTheKeyBefore() throws IOException {
        DelayedAuthenticator login = new DelayedAuthenticator();
        try (HttpServerFixture slow = new HttpServerFixture(new AccessControl(login, List.of()));
                RawWebSocketClient client = RawWebSocketClient.open(slow, "/ws", "Authorization: Bearer key")) {
            client.command("connection.auth", "{'user':'ann','password':'secret'}");
            login.acceptAfterTheKeyHasChanged();
            assertThat(client.readText()).contains("'success':true");
        }
    }

    @Test
    void sseSubscriptionWithoutCredentialsGets401() throws IOException {
        assertThat(server.send("GET /api/v1/kv/live?keys=a", "", "accept", "text/event-stream")
                        .statusCode())
                .isEqualTo(401);
    }
}
