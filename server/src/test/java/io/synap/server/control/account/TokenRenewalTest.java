package io.synap.server.control.account;

import static io.synap.server.testkit.ThreeVoterCluster.KEY;
import static io.synap.server.testkit.ThreeVoterCluster.assertNext;
import static io.synap.server.testkit.ThreeVoterCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import io.synap.extension.command.Grantor;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.Eventually;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.EOFException;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tokens are renewed and revoked on open connections. */
@Timeout(120)
class TokenRenewalTest {
    private static final TestHttpClient HTTP = new TestHttpClient();
    private static TestServer server;

    private final List<JsonWebSocketClient> sockets = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        server = TestServer.restarting(
                folder.resolve("data"), "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), KEY));
    }

    @AfterEach
    void closeSockets() {
        sockets.forEach(JsonWebSocketClient::close);
    }

    @AfterAll
    static void stop() {
        server.close();
        HTTP.shutdownNow();
    }

    private JsonWebSocketClient connect(TestServer to, String path, String credential) {
        sockets.add(new JsonWebSocketClient(HTTP, to.httpPort(), path, credential));
        return sockets.getLast();
    }

    private JsonWebSocketClient connect(String credential) {
        return connect(server, "/ws", credential);
    }

    private static String grants(String... resources) {
        return "'permissions':"
                + Stream.of(resources)
                        .map(resource -> "{'resource':'" + resource + "','actions':['read','write']}")
                        .toList();
    }

    private static String token(JsonWebSocketClient backend, String user, String... resources) throws Exception {
        return succeeded(backend.ask(
                        "auth.token", "{'username':'" + user + "','expires_in_seconds':900," + grants(resources) + "}"))
                .path("token")
                .asText();
    }

    private JsonWebSocketClient backendWith(String... resources) throws Exception {
        return connect(succeeded(connect(KEY).ask("apikey.create", "{'name':'app'," + grants(resources) + "}"))
                .at("/key/key")
                .asText());
    }

    private static JsonNode renew(JsonWebSocketClient page, String token) throws Exception {
        return page.ask("connection.auth", "{'token':'" + token + "'}");
    }

    @Test
    void narrowerTokenEndsOnlyWhatItDoesNotAllow() throws Exception {
        var _ = narrow(server, "{a}");
    }

    @Test
    @Tag("nightly")
    void renewalAndDisconnectReachFollowersAndOtherShardGroups(@TempDir Path folder) throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            var _ = cluster.leader();
            try (TestServer other = cluster.addGroupWith("far")) {
                TestServer leader = cluster.member(cluster.leader());
                TestServer follower = cluster.member(cluster.followers().getFirst());
                Eventually.until(() -> other.accounts()
                        .jwtCodec()
                        .secret()
                        .equals(leader.accounts().jwtCodec().secret()));
                List<JsonWebSocketClient> pages = List.of(
                        narrow(follower, "{near}1"),
                        narrow(follower, "{far}2"),
                        narrow(leader, "{far}3"),
                        narrow(other, "{near}4"));

                succeeded(connect(other, "/ws", KEY).ask("auth.disconnect", "{'username':'ann','issuer':'own'}"));

                for (JsonWebSocketClient page : pages) {
                    assertNext(page, "closed", "4401");
                }
            }
        }
    }

    private JsonWebSocketClient narrow(TestServer on, String prefix) throws Exception {
        String kept = prefix + "kept";
        String lost = prefix + "lost";
        JsonWebSocketClient backend = connect(on, "/ws", KEY);
        JsonWebSocketClient page = connect(on, "/ws", token(backend, "ann", "stream", "queue", "pubsub", "kv"));
        subscribeAndWait(backend, page, kept);
        subscribeAndWait(backend, page, lost);
        // This request follows the waits to their node.
        succeeded(page.ask("stream.publish", "{'room':'" + kept + "-other','data':0}"));

        List<JsonNode> messages = new ArrayList<>();
        messages.add(renew(page, token(backend, "ann", "stream:*kept*", "queue:*kept*", "pubsub:*kept*", "kv:*kept*")));
        for (int i = 0; i < 7; i++) {
            messages.add(page.next());
        }

        assertThat(messages)
                .filteredOn(message -> message.path("code").asText().equals("NO_PERMISSION"))
                .hasSize(7)
                .allMatch(message -> message.path("error").asText().contains(lost));
        assertThat(backend.ask("presence.list", "{'room':'" + kept + "'}").toString())
                .contains("\"connections\":1");
        for (String write : List.of(
                "stream.publish {'room':'%s','data':'%<s'}",
                "pubsub.publish {'topic':'%s','payload':'%<s'}",
                "queue.publish {'queue':'%s','payload':'%<s'}",
                "queue.publish {'queue':'%s-polled','payload':'%<s'}",
                "kv.set {'key':'%s','value':'%<s'}",
                "list.rpush {'key':'%s-list','values':['%<s']}")) {
            String[] parts = write.split(" ", 2);
            succeeded(backend.ask(parts[0], parts[1].formatted(lost)));
            succeeded(backend.ask(parts[0], parts[1].formatted(kept)));
            assertThat(page.next().toString()).contains(kept).doesNotContain(lost, "NO_PERMISSION");
        }
        assertThat(backend.ask("presence.list", "{'room':'" + lost + "'}").toString())
                .doesNotContain("\"connections\":1");
        return page;
    }

    private static void subscribeAndWait(JsonWebSocketClient backend, JsonWebSocketClient page, String name)
            throws Exception {
        succeeded(backend.ask("stream.create", "{'room':'" + name + "'}"));
        succeeded(backend.ask("stream.create", "{'room':'" + name + "-other'}"));
        succeeded(backend.ask("queue.create", "{'queue':'" + name + "'}"));
        succeeded(backend.ask("queue.create", "{'queue':'" + name + "-polled'}"));
        succeeded(page.ask("stream.subscribe", "{'room':'" + name + "'}"));
        succeeded(page.ask("presence.join", "{'room':'" + name + "','member':'ann'}"));
        succeeded(page.ask("pubsub.subscribe", "{'channels':['" + name + "']}"));
        succeeded(page.ask("queue.subscribe", "{'queue':'" + name + "','consumer':'c'}"));
        succeeded(page.ask("kv.watch", "{'keys':['" + name + "']}"));
        page.send("queue.receive", "{'queue':'" + name + "-polled','consumer':'c','wait_ms':60000}");
        page.send("list.blpop", "{'keys':['" + name + "-list'],'wait_ms':60000}");
    }

    @Test
    void patternWatchFiltersByTheLatestToken() throws Exception {
        JsonWebSocketClient backend = connect(KEY);
        JsonWebSocketClient page = connect(token(backend, "bob", "kv:doc-1"));
        succeeded(page.ask("kv.watch", "{'keys':['doc-*']}"));

        succeeded(renew(page, token(backend, "bob", "kv:doc-2")));

        succeeded(backend.ask("kv.set", "{'key':'doc-1','value':1}"));
        succeeded(backend.ask("kv.set", "{'key':'doc-2','value':1}"));
        assertNext(page, "doc-2");
    }

    @Test
    void narrowerTokenClosesAPathSubscription() throws Exception {
        JsonWebSocketClient backend = connect(KEY);
        JsonWebSocketClient page = connect(server, "/ws/pubsub?channels=a", token(backend, "cy", "pubsub"));
        assertNext(page, "connected");

        succeeded(renew(page, token(backend, "cy", "pubsub:a")));
        assertThat(renew(page, token(backend, "cy", "pubsub:b")).path("closed").asInt())
                .isEqualTo(4403);
    }

    @Test
    void tokenNamesNoRoomOrTwoHundred() throws Exception {
        JsonWebSocketClient backend = connect(KEY);
        String room = "{'room':'%050d'}".formatted(199);
        succeeded(backend.ask("stream.create", room));
        JsonWebSocketClient page = connect(token(backend, "dee"));
        assertThat(page.ask("stream.subscribe", room).toString()).contains("NO_PERMISSION");
        assertThat(page.ask("auth.token", "{'username':'dee','permissions':[]}").toString())
                .contains("NO_PERMISSION");

        String token = token(
                backend,
                "dee",
                IntStream.range(0, 200).mapToObj("stream:%050d"::formatted).toArray(String[]::new));

        assertThat(succeeded(renew(page, token)).path("expires_in").asInt()).isBetween(800, 900);
        succeeded(page.ask("stream.subscribe", room));
        succeeded(connect(token).ask("stream.subscribe", room));
    }

    @Test
    void backendDisconnectsOnlyTheUsersOfItsOwnTokens() throws Exception {
        JsonWebSocketClient backend = backendWith("pubsub", "sessions:own");
        JsonWebSocketClient stranger = backendWith("*");
        String revoked = token(backend, "eve", "pubsub");
        JsonWebSocketClient page = connect(revoked);
        JsonWebSocketClient renewed = connect(token(stranger, "eve", "pubsub"));
        succeeded(renewed.ask("pubsub.subscribe", "{'channels':['a']}"));
        succeeded(renew(renewed, token(stranger, "eve", "pubsub:a")));
        assertThat(stranger.ask("auth.disconnect", "{'username':'eve','issuer':'own'}")
                        .toString())
                .contains("NO_PERMISSION");
        assertThat(backend.ask("auth.disconnect", "{'username':'eve','issuer':'oidc'}")
                        .toString())
                .contains("NO_PERMISSION");

        succeeded(backend.ask("auth.disconnect", "{'username':'eve','issuer':'own'}"));

        JsonWebSocketClient returned = connect(token(backend, "eve", "pubsub"));
        assertNext(page, "closed", "4401");
        assertThat(renew(returned, revoked).toString()).contains("WRONG_CREDENTIALS");
        succeeded(returned.ask("pubsub.publish", "{'topic':'a','payload':'still here'}"));
        assertNext(renewed, "still here");
    }

    @ParameterizedTest
    @ValueSource(strings = {"own", "secret"})
    @Tag("nightly")
    void disconnectEndsAnEventStreamAndARedisSubscriber(String issuer) throws Exception {
        String user = "hal-" + issuer;
        JsonWebSocketClient backend = backendWith("pubsub", "sessions:" + issuer);
        String requested = token(backend, user, "pubsub");
        List<PermissionGrant> read = List.of(PermissionGrant.of("pubsub", List.of("read")));
        // An in-process client signs without an issuer, like a backend that has the secret.
        String signed = server.accounts().issueScopedToken(ClientIdentity.OPEN, "", user, read, 900);
        String revoked = issuer.equals("own") ? requested : signed;
        JsonWebSocketClient spared = connect(issuer.equals("own") ? signed : requested);
        succeeded(spared.ask("pubsub.subscribe", "{'channels':['news']}"));
        TestRequest live = server.request("/api/v1/pubsub/live?channels=news").bearer(revoked);
        var events = HTTP.send(live, BodyHandlers.ofLines());
        assertThat(events.statusCode()).isEqualTo(200);
        try (Stream<String> lines = events.body();
                RespClient redis = new RespClient(server.respPort(), 30_000)) {
            assertThat(redis.call("AUTH", revoked)).isEqualTo("OK");
            assertThat(redis.call("SUBSCRIBE", "news")).isEqualTo(List.of("subscribe", "news", 1L));
            CompletableFuture<List<String>> reading = CompletableFuture.supplyAsync(lines::toList);

            succeeded(backend.ask("auth.disconnect", "{'username':'" + user + "','issuer':'" + issuer + "'}"));

            assertThatThrownBy(redis::receive).isInstanceOf(EOFException.class);
            Eventually.until(reading::isDone);
        }
        assertThat(HTTP.send(live).statusCode()).isEqualTo(401);
        assertThat(server.redis("AUTH", revoked)).isInstanceOf(RespClient.ErrorReply.class);
        succeeded(backend.ask("pubsub.publish", "{'topic':'news','payload':'still here'}"));
        assertNext(spared, "still here");
    }

    @Test
    void disconnectNeedsTheIssuerThatAuthMeNames() throws Exception {
        JsonWebSocketClient admin = connect(KEY);
        String signed = server.accounts().issueScopedToken(ClientIdentity.OPEN, "", "ida", List.of(), 900);

        assertThat(admin.ask("auth.disconnect", "{'username':'ida'}").toString())
                .contains("INVALID_ARGUMENT", "issuer");

        assertThat(succeeded(connect(signed).ask("auth.me", "{}"))
                        .path("issuer")
                        .asText())
                .isEqualTo("secret");
        JsonNode requested = succeeded(connect(token(admin, "ida")).ask("auth.me", "{}"));
        assertThat(requested.path("issuer").asText()).isEqualTo("own");
        assertThat(requested.path("issued_by").asText()).isEqualTo("key:admin");
        assertThat(succeeded(admin.ask("auth.me", "{}")).has("issuer")).isFalse();
    }

    @Test
    void requestCannotShortenARevocation() throws Exception {
        JsonWebSocketClient admin = connect(KEY);
        succeeded(admin.ask("auth.disconnect", "{'username':'jo','issuer':'own'}"));

        JsonNode shortened = admin.ask("auth.disconnect", "{'username':'kim','issuer':'own','expires_in_seconds':1}");

        assertThat(shortened.path("code").asText()).isEqualTo("INVALID_ARGUMENT");
        assertThat(server.accounts().directory().revocations().entrySet())
                .filteredOn(record -> TokenRevocation.isDisconnect(record.getKey()))
                .map(record -> record.getValue())
                .extracting(each -> Duration.ofMillis(each.expiresMillis() - each.issuedUntilMillis()))
                .containsOnly(Duration.ofDays(1).plusSeconds(60));
    }

    @Test
    void logoutClosesTheOtherConnectionsOfItsToken() throws Exception {
        String token = token(connect(KEY), "lou", "stream:*");
        JsonWebSocketClient tab = connect(token);
        succeeded(tab.ask("auth.me", "{}"));

        assertThat(HTTP.ask(server, token, "POST /auth/logout").path("success").asBoolean())
                .isTrue();

        assertNext(tab, "closed", "4401");
    }

    @Test
    void disconnectSparesTheSessionOfAnAccount() throws Exception {
        String login = "'username':'fay','password':'correct horse'";
        JsonWebSocketClient admin = connect(KEY);
        succeeded(admin.ask("user.create", "{" + login + "," + grants("sessions") + "}"));
        JsonWebSocketClient fay = connect(succeeded(admin.ask("auth.login", "{" + login + "}"))
                .path("token")
                .asText());

        succeeded(fay.ask("auth.disconnect", "{'username':'fay','issuer':'own'}"));

        succeeded(fay.ask("auth.me", "{}"));
    }

    @Test
    void oldestExpiredRevocationsAreDeletedAndOtherClientsKeepTheirCompiledPermissions() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            var bystander = lab.bearer(lab.key(AccountFixture.granted("gus"), 0), "");
            var compiled = bystander.permissions();

            var visitor = lab.bearer(lab.tokenFor("user-1", 600), "");
            String issuer = Objects.requireNonNull(visitor.token()).issuer();
            Grantor disconnected = visitor.grantor();
            assertThat(lab.accounts.mayRead(disconnected, PermissionDomain.LOGS, "shop"))
                    .isTrue();
            int revocations = AccountWriter.EXPIRED_REVOCATIONS_MAX + 2;

            for (int user = 0; user < revocations; user++) {
                lab.accounts
                        .writer()
                        .revokeTokens(AccountFixture.TEST, user == 1 ? issuer : "", "user-" + user, 10)
                        .toCompletableFuture()
                        .join();
                lab.clock.advance(Duration.ofMinutes(2));
            }

            assertThat(lab.accounts.directory().revocations().keySet())
                    .filteredOn(TokenRevocation::isDisconnect)
                    .hasSize(revocations - 1)
                    .doesNotContain(TokenRevocation.recordName("", "user-0"));
            assertThat(lab.accounts.mayRead(disconnected, PermissionDomain.LOGS, "shop"))
                    .isFalse();
            assertThat(bystander.permissions()).isSameAs(compiled);
        }
    }

    @Test
    void demotedAccountCannotKeepItsSubscriptionsByRenewingItsSession() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            lab.user("ida", AccountFixture.grant("stream", "admin"));
            String session = lab.accounts.issueSessionToken(lab.login("ida"), AccountFixture.HOME, 600);
            var connection = new ConnectionAuthState(lab.bearer(session, ""), AccountFixture.HOME);
            assertThat(connection.renew(lab.bearer(session, ""), /* isSubscribed= */ true))
                    .isTrue();

            AccountFixture.await(lab.accountWriter.setPermissions(
                    AccountFixture.TEST, "ida", List.of(), List.of(AccountFixture.grant("stream", "read"))));

            assertThat(connection.renew(lab.bearer(session, ""), /* isSubscribed= */ true))
                    .isFalse();
            assertThat(connection.pollPermissionsChanged()).isTrue();
        }
    }

    @Test
    void javaClientWaitsForALoginThatExceedsTheConnectTimeout() throws Exception {
        AtomicInteger prompts = new AtomicInteger();
        CompletableFuture<String> login = new CompletableFuture<>();
        ClientOptions options = new ClientOptions()
                .endpoint("127.0.0.1:" + server.httpPort())
                .connectTimeout(Duration.ofSeconds(1))
                .key(() -> {
                    if (!login.isDone()) {
                        prompts.incrementAndGet();
                    }
                    return login.completeOnTimeout(KEY, 2, TimeUnit.SECONDS).join();
                });
        try (SynapClient client = SynapClient.connect(options)) {
            var me = client.command("auth.me", Arguments.none())
                    .toCompletableFuture()
                    .get(20, TimeUnit.SECONDS);
            assertThat(me.get("username").text()).isEqualTo("key:admin");
            assertThat(prompts).hasValue(1);
        }
    }
}
