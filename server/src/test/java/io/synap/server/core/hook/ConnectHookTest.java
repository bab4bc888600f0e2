package io.synap.server.core.hook;

import static io.synap.server.core.hook.HookServerFixture.BACKEND;
import static io.synap.server.core.hook.HookServerFixture.CLOCK;
import static io.synap.server.core.hook.HookServerFixture.HTTP;
import static io.synap.server.core.hook.HookServerFixture.SERVER;
import static io.synap.server.core.hook.HookServerFixture.admin;
import static io.synap.server.core.hook.HookServerFixture.code;
import static io.synap.server.core.hook.HookServerFixture.open;
import static io.synap.server.core.hook.HookServerFixture.readUntil;
import static io.synap.server.core.hook.HookServerFixture.room;
import static io.synap.server.core.hook.HookServerFixture.socket;
import static io.synap.server.core.hook.HookServerFixture.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.error.RejectedException;
import io.synap.server.Eventually;
import io.synap.server.core.hook.FakeHookBackend.Reply;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.JsonWebSocketClient;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class ConnectHookTest {
    private static final AtomicInteger USERS = new AtomicInteger();
    private static final String EVENTS = "/api/v1/pubsub/live?channels=a";
    private static final String PUBLISH = "{'topic':'a','payload':1}";

    private final String user = "visitor" + USERS.incrementAndGet();

    @Test
    void hookReceivesAllowlistedCookiesAndHeadersAndSetsUser() throws Exception {
        try (JsonWebSocketClient socket = socket(user)) {
            JsonNode call = BACKEND.awaitCall("connect", user);

            assertThat(call.path("cookies")).hasToString("{\"session\":\"" + user + "\"}");
            assertThat(call.path("headers")).hasToString("{\"x-tenant\":\"acme\"}");
            assertThat(socket.ask("auth.me", "{}").toString()).contains(user);
        }
        JsonNode end = BACKEND.awaitCall("disconnect", user);
        assertThat(end.path("client"))
                .isEqualTo(BACKEND.awaitCall("connect", user).path("client"));
        assertThat(end.at("/info/is").asText()).isEqualTo(user);
    }

    @Test
    void webhookCannotGrantMorePermissionsThanTheServerConfigAllows() throws Exception {
        BACKEND.on("connect", user, 200, "{'user':'" + user + "','permissions':[{'resource':'*','actions':['*']}]}");
        try (JsonWebSocketClient socket = socket(user)) {
            assertThat(code(socket.ask("pubsub.publish", PUBLISH))).isEqualTo("ok");
            assertThat(code(socket.ask("kv.set", "{'key':'k','value':1}"))).isEqualTo("NO_PERMISSION");
            assertThat(code(socket.ask("stream.read", "{'room':'synap-audit'}")))
                    .isEqualTo("NO_PERMISSION");
            assertThat(code(socket.ask("pubsub.publish", "{'topic':'news.a','payload':1}")))
                    .isEqualTo("NO_PERMISSION");
        }
    }

    @Test
    void connectionThatTheHookAdmitsSharesTheQuotaOfItsToken() throws Exception {
        BACKEND.on("connect", user, 200, "{}");
        try (LogServerFixture limited = HookServerFixture.start("rate_limit.enabled=true", "rate_limit.preset=public");
                JsonWebSocketClient socket = new JsonWebSocketClient(HTTP, limited.port(), "/ws", null)) {
            String request =
                    "{\"username\":\"" + user + "\",\"permissions\":[{\"resource\":\"kv:*\",\"actions\":[\"read\"]}]}";
            String token = limited.post("/auth/tokens", request, "Authorization", "Bearer " + FakeHookBackend.ADMIN_KEY)
                    .ok()
                    .path("token")
                    .asText();
            assertThat(code(socket.ask("connection.auth", "{'token':'" + token + "'}")))
                    .isEqualTo("ok");
            for (int i = 0; i < 50; i++) {
                assertThat(code(socket.ask("kv.get", "{'key':'k'}"))).isEqualTo("ok");
            }

            assertThat(BACKEND.calls("connect", user)).hasSize(1);
            // One request is refilled every nine seconds.
            assertThat(limited.get("/api/v1/kv/k/exists", "Authorization", "Bearer " + token)
                            .header("ratelimit"))
                    .matches("\"default\";r=[45][0-9];.*");
        }
    }

    @Test
    void hookRestrictsTokenPermissionsEvenAfterReauthentication() throws Exception {
        BACKEND.on("connect", user, 200, "{'permissions':[{'resource':'kv:mine','actions':['read']}]}");
        try (JsonWebSocketClient socket = new JsonWebSocketClient(HTTP, SERVER.port(), "/ws", null)) {
            for (int login = 0; login < 2; login++) {
                assertThat(code(socket.ask("connection.auth", "{'token':'" + token(user) + "'}")))
                        .isEqualTo("ok");
                assertThat(code(socket.ask("kv.get", "{'key':'mine'}"))).isEqualTo("ok");
                assertThat(code(socket.ask("kv.get", "{'key':'other'}"))).isEqualTo("NO_PERMISSION");
            }
        }
        assertThat(BACKEND.calls("connect", user)).hasSize(1);
    }

    @Test
    void wildcardGrantFromHookExcludesInternalResources() throws Exception {
        BACKEND.on("connect", user, 200, "{'permissions':[{'resource':'*','actions':['read','write']}]}");
        String request = "{'username':'" + user + "','permissions':[{'resource':'*','action':'all'}]}";
        String token = admin("POST", "/auth/tokens", request).path("token").asText();
        try (JsonWebSocketClient socket = new JsonWebSocketClient(HTTP, SERVER.port(), "/ws", token)) {
            assertThat(code(socket.ask("pubsub.publish", PUBLISH))).isEqualTo("ok");
            for (String queue : List.of("{logs}:notifications:shop:ops", "{logs}:jobs:HEALTH_CHECK")) {
                assertThat(code(socket.ask("queue.publish", "{'queue':'" + queue + "','payload':'x'}")))
                        .isEqualTo("NO_PERMISSION");
                assertThat(code(socket.ask("queue.subscribe", "{'queue':'" + queue + "'}")))
                        .isEqualTo("NO_PERMISSION");
            }
            assertThat(code(socket.ask("stream.read", "{'room':'{logs}:catalogue'}")))
                    .isEqualTo("NO_PERMISSION");
        }
    }

    @Test
    void hookRejectionAfterAuthCommandClosesConnection() throws Exception {
        BACKEND.on("connect", user, 403, "{'reason':'banned'}");
        try (JsonWebSocketClient socket = new JsonWebSocketClient(HTTP, SERVER.port(), "/ws", null)) {
            var _ = socket.ask("connection.auth", "{'token':'" + token(user) + "'}");

            assertThat(code(socket.ask("pubsub.publish", PUBLISH))).isEqualTo("HOOK_REFUSED");
            assertThat(socket.next().path("closed").asInt()).isEqualTo(4430);
        }
    }

    @Test
    void javaClientExceptionContainsTheWebhooksReasonForRejectingTheConnection() {
        BACKEND.on("connect", user, 403, "{'reason':'banned'}");
        ClientOptions options =
                new ClientOptions().endpoint("127.0.0.1:" + SERVER.port()).key(token(user));
        try (SynapClient client = SynapClient.connect(options)) {
            assertThatThrownBy(() -> client.kv().get("k").toCompletableFuture().join())
                    .cause()
                    .hasMessageContaining("banned")
                    .isInstanceOf(RejectedException.class);
        }
    }

    @Test
    void presenceMetadataFromConnectHookOverridesClientSuppliedMetadata() throws Exception {
        try (JsonWebSocketClient socket = socket(user)) {
            var _ = socket.ask("presence.join", "{'room':'" + user + "','member':'" + user + "','info':{'is':'boss'}}");

            assertThat(admin("GET", "/api/v1/presence/" + user, "")
                            .at("/data/0/info/is")
                            .asText())
                    .isEqualTo(user);
        }
    }

    @Test
    void adminKeyBypassesConnectHook() throws Exception {
        try (JsonWebSocketClient socket = new JsonWebSocketClient(
                HTTP, SERVER.port(), "/ws", FakeHookBackend.ADMIN_KEY, "Cookie", "session=" + user)) {
            assertThat(code(socket.ask("pubsub.publish", PUBLISH))).isEqualTo("ok");
        }
        assertThat(BACKEND.calls("connect", "key:admin")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/ws", "/ws/pubsub?channels=a"})
    void hookRejectionClosesWebSocketWithReason(String path) throws Exception {
        BACKEND.on("connect", user, 403, "{'reason':'you are banned'}");
        try (JsonWebSocketClient socket = socket(SERVER.port(), path, user)) {
            assertThat(socket.next().path("closed").asInt()).isEqualTo(4430);
            assertThat(socket.closeReason()).isEqualTo("you are banned");
        }
    }

    @Test
    void hookOutageLetsAnEventSourceReconnectAndIsRetryableForOtherClients() {
        BACKEND.on("connect", user, 503, "");

        assertThat(SERVER.get(EVENTS, "Cookie", "session=" + user, "Accept", "text/event-stream"))
                .satisfies(answer -> {
                    assertThat(answer.status()).isEqualTo(200);
                    assertThat(answer.text()).matches("retry: \\d{4}\n\n: HOOK_FAILED\n\n");
                });
        assertThat(SERVER.get(EVENTS, "Cookie", "session=" + user).text())
                .contains("HOOK_FAILED", "\"retry_is_safe\":true");
    }

    @Test
    void renewalKeepsAGuardedSubscriptionWithoutTheBackendUntilTheUserIsDisconnected() throws Exception {
        String room = HookServerFixture.room("chat." + user);
        try (JsonWebSocketClient socket = socket(user)) {
            assertThat(code(socket.ask("stream.subscribe", "{'room':'" + room + "'}")))
                    .isEqualTo("ok");
            BACKEND.on("subscribe", user, 503, "");

            assertThat(code(socket.ask("connection.auth", "{'token':'" + HookServerFixture.token(user) + "'}")))
                    .isEqualTo("ok");

            assertThat(socket.ask("subscription.list", "{}").toString()).contains(room);
            var _ = HookServerFixture.admin("POST", "/auth/disconnect", "{'username':'" + user + "','issuer':'own'}");
            assertThat(socket.next().path("closed").asInt()).isEqualTo(4401);
        }
    }

    @Test
    void assignedUserCannotEscapeADisconnectWithTheTokenOfAnotherUser() throws Exception {
        BACKEND.on("connect", user, 200, "{'user':'" + user + "'}");
        try (JsonWebSocketClient socket = new JsonWebSocketClient(HTTP, SERVER.port(), "/ws", token(user))) {
            assertThat(code(socket.ask("connection.auth", "{'token':'" + token(user + "-other") + "'}")))
                    .isEqualTo("ok");

            var _ = admin("POST", "/auth/disconnect", "{'username':'" + user + "','issuer':'own'}");

            assertThat(socket.next().path("closed").asInt()).isEqualTo(4401);
        }
    }

    @Test
    void hookRejectionFailsSseRequestWithReason() {
        BACKEND.on("connect", user, 403, "{'reason':'you are banned'}");

        LogServerFixture.Answer answer = SERVER.get(EVENTS, "Cookie", "session=" + user);

        assertThat(answer.code()).isEqualTo("HOOK_REFUSED");
        assertThat(answer.text()).contains("you are banned");
    }

    @Test
    void clientStaysUnauthenticatedIfWebhookAcceptsItWithoutNamingAUser() throws Exception {
        BACKEND.on("connect", user, 204, "");
        try (JsonWebSocketClient socket = socket(SERVER.port(), "/ws/pubsub?channels=a", user)) {
            assertThat(socket.next().path("closed").asInt()).isEqualTo(4401);
        }
        assertThat(SERVER.get(EVENTS, "Cookie", "session=" + user).status()).isEqualTo(401);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "500 | {}",
                "302 | {}",
                "200 | <html>",
                "200 | null",
                "200 | \"\"",
                "200 | {'allow':false}",
                "200 | {'user':7}",
                "200 | {'user':'a','expires_in_seconds':0}",
                "200 | {'user':'a','permissions':[{'resource':'moon','actions':['read']}]}"
            })
    void invalidHookResponseClosesConnection(int status, String body) throws Exception {
        BACKEND.on("connect", user, status, body);
        try (JsonWebSocketClient socket = socket(user)) {
            assertThat(socket.next().path("closed").asInt()).isEqualTo(4502);
        }
    }

    @Test
    void commandsAreRejectedAfterTheExpiryTimeSetByTheConnectWebhook() throws Exception {
        BACKEND.on("connect", user, 200, "{'user':'" + user + "','expires_in_seconds':60}");
        try (JsonWebSocketClient socket = socket(user)) {
            assertThat(code(socket.ask("pubsub.publish", PUBLISH))).isEqualTo("ok");
            CLOCK.advance(Duration.ofSeconds(60));

            assertThat(code(socket.ask("pubsub.publish", PUBLISH))).isIn("UNAUTHENTICATED", "{\"closed\":4401}");
        }
    }

    @Test
    void clockThatFallsBehindDoesNotExtendTheExpiryTimeSetByTheConnectWebhook() throws Exception {
        BACKEND.on("connect", user, 200, "{'user':'" + user + "','expires_in_seconds':1}");
        // The server's wall clock stands still.
        try (JsonWebSocketClient socket = socket(user)) {
            assertThat(socket.next().path("closed").asInt()).isEqualTo(4401);
        }
    }

    @ParameterizedTest
    @CsvSource({"/ws, true", "/ws/pubsub?channels=a, true", EVENTS + ", false"})
    void disconnectHookFiresOnceIfClientLeavesDuringConnectHook(String path, boolean upgrades) throws Exception {
        CompletableFuture<Reply> held = BACKEND.hold("connect", user);
        try (Socket socket = open(SERVER.port(), path, user, upgrades)) {
            var _ = BACKEND.awaitCall("connect", user);
            socket.setSoLinger(true, 0);
        }
        awaitLaterDisconnect();
        assertThat(BACKEND.calls("disconnect", user)).isEmpty();

        held.complete(new Reply(200, "{'user':'" + user + "'}"));

        var _ = BACKEND.awaitCall("disconnect", user);
        awaitLaterDisconnect();
        assertThat(BACKEND.calls("disconnect", user)).hasSize(1);
    }

    @Test
    void disconnectHookFiresWhenSseStreamEndsOrFailsToOpen() throws Exception {
        String path = "/api/v1/streams/" + room("chat." + user) + "/events/live";
        try (Socket socket = open(SERVER.port(), path, user, false)) {
            var _ = readUntil(socket, "event: connected");
            awaitLaterDisconnect();
            assertThat(BACKEND.calls("disconnect", user)).isEmpty();
        }
        var _ = BACKEND.awaitCall("disconnect", user);

        assertThat(SERVER.get("/api/v1/streams/missing/events/live", "Cookie", "session=" + user)
                        .status())
                .isEqualTo(404);

        Eventually.until(() -> BACKEND.calls("disconnect", user).size() == 2);
        assertThat(BACKEND.calls("connect", user)).hasSize(2);
    }

    @Test
    void disconnectHookDoesNotFireForRejectedClient() throws Exception {
        BACKEND.on("connect", user, 403, "");
        assertThat(SERVER.get(EVENTS, "Cookie", "session=" + user).status()).isEqualTo(403);
        awaitLaterDisconnect();

        assertThat(BACKEND.callsOf(BACKEND.awaitCall("connect", user), "disconnect"))
                .isEmpty();
    }

    @Test
    @Tag("ci")
    void disconnectHookIsRetriedWithSameIdDuringShutdown() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        BACKEND.on(
                "disconnect",
                user,
                _ -> CompletableFuture.completedFuture(new Reply(attempts.incrementAndGet() < 2 ? 503 : 204, "")));
        LogServerFixture own = HookServerFixture.start();
        try (JsonWebSocketClient socket = socket(own.port(), "/ws", user)) {
            assertThat(code(socket.ask("pubsub.publish", PUBLISH))).isEqualTo("ok");
            CompletableFuture<Void> stopped = CompletableFuture.runAsync(own::close);
            assertThat(socket.next().path("closed").asInt()).isEqualTo(1001);
            stopped.join();
        }

        assertThat(BACKEND.callsOf(BACKEND.awaitCall("connect", user), "disconnect").stream()
                        .map(FakeHookBackend.Call::id))
                .hasSize(2)
                .satisfies(ids -> assertThat(ids.getFirst()).isEqualTo(ids.getLast()));
    }

    /** Connects and disconnects another client. Afterwards, any earlier disconnect hook has been sent. */
    private static void awaitLaterDisconnect() throws InterruptedException {
        String other = "visitor" + USERS.incrementAndGet();
        try (JsonWebSocketClient socket = socket(other)) {
            var _ = socket.ask("auth.me", "{}");
        }
        var _ = BACKEND.awaitCall("disconnect", other);
    }
}
