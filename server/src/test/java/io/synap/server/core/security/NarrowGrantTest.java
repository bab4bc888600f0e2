package io.synap.server.core.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.change.ChangeOptions;
import io.synap.client.room.From;
import io.synap.client.room.GroupSettings;
import io.synap.client.room.NewEvent;
import io.synap.client.room.ReadOptions;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.work.Worker;
import io.synap.server.Eventually;
import io.synap.server.control.account.AccountFixture;
import io.synap.server.control.account.AccountWriter;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a narrow grant allows exactly the resources that it names, also after it changes. */
@Timeout(60)
final class NarrowGrantTest {
    private static final String ADMIN_KEY = "the key of the administrator";
    private static final AccountWriter.Author BY = AccountFixture.TEST;
    private static final int REPLY_MILLIS_MAX = 15_000;

    private static TestServer server;
    private static SynapClient admin;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        Path key = Files.writeString(folder.resolve("admin.key"), ADMIN_KEY);
        server = TestServer.start("persistence.dir=" + folder.resolve("data"), "auth.admin_key_file=" + key);
        admin = client(() -> ADMIN_KEY);
    }

    @AfterAll
    static void stop() {
        admin.close();
        assertThat(server.stop()).isTrue();
    }

    private static SynapClient client(Supplier<String> key) {
        return SynapClient.connect(
                new ClientOptions().endpoint("127.0.0.1:" + server.httpPort()).key(key));
    }

    private static RespClient redis(String key) throws IOException {
        RespClient client = new RespClient(server.respPort(), REPLY_MILLIS_MAX);
        assertThat(client.call("AUTH", key)).isEqualTo("OK");
        return client;
    }

    private static AccountWriter.CreatedKey key(String owner, String action, String... resources) {
        List<PermissionGrant> grants = Stream.of(resources)
                .map(each -> PermissionGrant.of(each, List.of(action)))
                .toList();
        return server.accounts()
                .writer()
                .createKey(BY, new AccountWriter.NewKey("key", owner, grants, List.of(), 0))
                .toCompletableFuture()
                .join();
    }

    private static String reader(String... resources) {
        return key("", "read", resources).secret();
    }

    @Test
    void permissionLossIsDetectedEvenIfGrantSubscribeAndRevokeAllHappenBetweenTwoChecks() {
        AtomicReference<EffectivePermissions> rights = new AtomicReference<>(EffectivePermissions.NONE);
        ConnectionAuthState connection = new ConnectionAuthState(changing(rights::get), "host");
        connection.noteSubscriptionOrWait();
        assertThat(connection.pollPermissionsChanged()).isFalse();

        rights.set(EffectivePermissions.ALL);
        connection.noteSubscriptionOrWait();
        rights.set(EffectivePermissions.NONE);

        assertThat(connection.pollPermissionsChanged()).isTrue();
        assertThat(connection.pollPermissionsChanged()).isFalse();
    }

    private static ClientIdentity changing(Supplier<EffectivePermissions> rights) {
        return new ClientIdentity() {
            @Override
            public String user() {
                return "user";
            }

            @Override
            public EffectivePermissions permissions() {
                return rights.get();
            }

            @Override
            public boolean isValid() {
                return true;
            }
        };
    }

    private static void revoke(AccountWriter.CreatedKey key) {
        server.accounts()
                .writer()
                .removeKey(BY, key.key().id())
                .toCompletableFuture()
                .join();
    }

    private static void assertDisconnected(RespClient client) {
        assertThatThrownBy(() -> {
                    while (true) {
                        var _ = client.receive();
                    }
                })
                .isInstanceOf(IOException.class)
                .isNotInstanceOf(SocketTimeoutException.class);
    }

    @Test
    void subscriberIsDisconnectedAfterReauthenticatingWithFewerPermissions() throws IOException {
        String narrow = reader("pubsub:open");
        String wide = reader("pubsub");
        String requests = String.join(
                "\r\n",
                "AUTH " + narrow,
                "HELLO 3",
                "SUBSCRIBE open",
                "AUTH " + wide,
                "SUBSCRIBE secret",
                "AUTH " + narrow,
                "");
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.respPort())) {
            socket.setSoTimeout(REPLY_MILLIS_MAX);
            socket.getOutputStream().write(requests.getBytes(StandardCharsets.UTF_8));
            // Ends when the server closes the connection.
            assertThat(socket.getInputStream().readAllBytes())
                    .asString()
                    .contains("secret")
                    .endsWith("+OK\r\n");
        }
    }

    @Test
    void blockedClientIsDisconnectedWhenAShortLivedGrantIsRevoked() throws IOException {
        try (RespClient root = redis(ADMIN_KEY);
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.respPort())) {
            assertThat(root.call("ACL", "SETUSER", "popper", "on", "~open", "+@read", "+@write"))
                    .isEqualTo("OK");
            String login = "AUTH " + key("popper", "*", "kv").secret() + "\r\n";
            socket.setSoTimeout(REPLY_MILLIS_MAX);
            socket.getOutputStream().write(login.getBytes(StandardCharsets.UTF_8));
            assertThat(socket.getInputStream().readNBytes(5)).asString().isEqualTo("+OK\r\n");

            assertThat(root.call("ACL", "SETUSER", "popper", "~secret")).isEqualTo("OK");
            socket.getOutputStream().write("PING\r\nBLPOP secret 0\r\n".getBytes(StandardCharsets.UTF_8));
            // BLPOP waits by then, unless a check has already closed the connection.
            assertThat(socket.getInputStream().readNBytes(7)).asString().isIn("+PONG\r\n", "");
            assertThat(root.call("ACL", "SETUSER", "popper", "resetkeys", "~open"))
                    .isEqualTo("OK");

            // Ends when the server closes the connection.
            assertThat(socket.getInputStream().readAllBytes()).isEmpty();
        }
    }

    @Test
    void onlyAnAdminApiKeyCanCreateApiKeys() throws IOException {
        String administrator = key("", "admin", "admin").secret();
        String other = key("", "*", "kv").secret();
        Arguments wanted = Arguments.none().text("name", "created").text("username", "owner");
        try (RespClient root = redis(ADMIN_KEY)) {
            assertThat(root.call("ACL", "SETUSER", "owner", "on")).isEqualTo("OK");
        }
        try (SynapClient allowed = client(() -> administrator);
                SynapClient refused = client(() -> other)) {
            assertThat(Caller.await(allowed.command("apikey.create", wanted))
                            .get("key")
                            .get("key")
                            .text())
                    .startsWith("synap_");
            assertThatThrownBy(() -> Caller.await(refused.command("apikey.create", wanted)))
                    .hasMessageContaining("only an administrator");
        }
    }

    @Test
    void revokingApiKeyDisconnectsClientInMonitorModeEvenIfItKeepsSendingAuth() throws IOException {
        AccountWriter.CreatedKey key = key("", "admin", "*");
        try (RespClient client = redis(key.secret())) {
            assertThat(client.call("MONITOR")).isEqualTo("OK");
            for (int i = 0; i < 50; i++) {
                client.send("AUTH", "nobody", "wrong password");
            }
            client.flush();
            assertThat(client.receive()).asString().contains("WRONGPASS");
            revoke(key);
            assertDisconnected(client);
        }
    }

    @Test
    void grantMatchesChannelNamesWithLiteralWildcardCharacters() throws IOException {
        try (RespClient client = redis(reader("pubsub:#general", "pubsub:a\\?b", "pubsub:#irc-*"))) {
            assertThat(client.call("SUBSCRIBE", "#general")).hasToString("[subscribe, #general, 1]");
            assertThat(client.call("SUBSCRIBE", "a?b")).hasToString("[subscribe, a?b, 2]");
            assertThat(client.call("PSUBSCRIBE", "#irc-*")).hasToString("[psubscribe, #irc-*, 3]");
            assertThat(client.call("PSUBSCRIBE", "a?b")).asString().contains("NOPERM");
            assertThat(client.call("SUBSCRIBE", "#general", "#other"))
                    .asString()
                    .contains("NOPERM");
        }
    }

    @Test
    void renameEventInChangeFeedOmitsStreamNameThatClientMayNotRead() throws IOException {
        String key = reader("kv:hidden*", "stream:shown*");
        try (SynapClient client = client(() -> key);
                RespClient owner = redis(ADMIN_KEY)) {
            ChangeOptions rooms = ChangeOptions.all().families("stream");
            owner.call("XADD", "shown1", "*", "f", "v");
            String start = client.changes().blocking().read(rooms, 100).cursor();
            assertThat(owner.call("RENAME", "shown1", "shown2")).isEqualTo("OK");
            assertThat(owner.call("RENAME", "shown2", "hidden")).isEqualTo("OK");
            var changes =
                    client.changes().blocking().read(rooms.behind(start), 100).changes();
            assertThat(changes.toString()).doesNotContain("hidden");
            assertThat(changes.stream()
                            .map(each -> each.operation() + " " + each.name().orElse("")))
                    .containsExactly("arrived shown2", "renamed shown1", "deleted shown2");
        }
    }

    @Test
    void topicGrantAllowsReadingOnlyItsPartitions() throws IOException {
        admin.topics().blocking().create("orders", 2);
        admin.groups().blocking().create("billing", GroupSettings.ofTopic("orders"));
        admin.topics().blocking().publish("orders", NewEvent.of("placed"));
        String key = reader("stream:orders", "stream:billing", "stream:hall");
        Queue<String> handled = new ConcurrentLinkedQueue<>();
        try (SynapClient client = client(() -> key);
                Worker _ = client.rooms().orderedWorker("billing").handle(event -> handled.add(event.value()))) {
            assertThat(client.topics().blocking().read("orders", 0, ReadOptions.from(From.first())))
                    .isNotNull();
            Eventually.until(() -> admin.groups().blocking().info("billing").consumerLag() == 0);
            assertThat(handled).containsExactly("placed");
            for (String room : List.of("orders/2", "hall/0")) {
                var _ = admin.rooms().blocking().getOrCreate(room);
                assertThatThrownBy(() -> client.rooms().blocking().read(room, ReadOptions.from(From.first())))
                        .hasMessageContaining("watch on stream:" + room);
            }
        }
    }

    @Test
    void correlationIdSearchReturnsOnlyEventsOfTheGrantedTopic() throws IOException {
        admin.topics().blocking().create("payments", 1);
        admin.topics().blocking().publish("payments", NewEvent.of("paid").correlationId("tx-1"));
        var _ = admin.rooms().blocking().getOrCreate("private");
        var _ = admin.rooms()
                .blocking()
                .publish("private", NewEvent.of("secret").correlationId("tx-1"));
        URLConnection read = URI.create("http://127.0.0.1:" + server.httpPort()
                        + "/api/v1/streams/payments%2F0/events?correlation_id=tx-1")
                .toURL()
                .openConnection();
        read.setRequestProperty("Authorization", "Bearer " + reader("stream:payments"));
        try (InputStream body = read.getInputStream()) {
            assertThat(body).asString(StandardCharsets.UTF_8).contains("paid").doesNotContain("secret");
        }
    }

    @Test
    void javaClientRetriesWithTheRotatedApiKeyAfterRevocation() {
        AccountWriter.CreatedKey first = key("", "admin", "kv:renewed*");
        AtomicReference<String> key = new AtomicReference<>(first.secret());
        try (SynapClient client = client(key::get)) {
            client.kv().blocking().set("renewed1", "v");
            AccountWriter.CreatedKey second = key("", "admin", "kv:renewed*");
            key.set(second.secret());
            revoke(first);
            assertThat(client.kv().blocking().get("renewed1")).contains("v");
        }
    }
}
