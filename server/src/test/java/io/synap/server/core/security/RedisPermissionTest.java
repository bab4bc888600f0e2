package io.synap.server.core.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.server.Eventually;
import io.synap.server.config.ConfigException;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.AccountFixture;
import io.synap.server.control.account.AccountWriter;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests authentication and authorization of RESP clients. */
class RedisPermissionTest {
    /**
     * Valid arguments for commands that are parsed before their resource is authorized. Other commands accept any text.
     */
    private static final Map<String, String> ARGUMENTS = Map.ofEntries(
            Map.entry("XREAD", "STREAMS mine 0"),
            Map.entry("XREADGROUP", "GROUP g c STREAMS mine >"),
            Map.entry("XGROUP", "CREATE mine g $"),
            Map.entry("XINFO", "STREAM mine"),
            Map.entry("OBJECT", "ENCODING mine"),
            Map.entry("MEMORY", "USAGE mine"),
            Map.entry("SCONFIGURE", "mine MAXLEN 1"),
            Map.entry("MSETEX", "1 mine v"),
            Map.entry("SINTERCARD", "1 mine"),
            Map.entry("LMPOP", "1 mine LEFT"),
            Map.entry("BLMPOP", "1 1 mine LEFT"),
            Map.entry("LMOVE", "other mine LEFT LEFT"),
            Map.entry("BLMOVE", "other mine LEFT LEFT 1"),
            Map.entry("LINSERT", "mine AFTER a b"),
            Map.entry("ZMPOP", "1 mine MIN"),
            Map.entry("BZMPOP", "1 1 mine MIN"),
            Map.entry("ZUNION", "1 mine"),
            Map.entry("ZINTER", "1 mine"),
            Map.entry("ZDIFF", "1 mine"),
            Map.entry("ZINTERCARD", "1 mine"),
            Map.entry("BITOP", "OR other mine"),
            Map.entry("XADD", "mine * f v"),
            Map.entry("EVAL", "x 1 mine"),
            Map.entry("EVAL_RO", "x 1 mine"),
            Map.entry("EVALSHA", "x 1 mine"),
            Map.entry("EVALSHA_RO", "x 1 mine"),
            Map.entry("FCALL", "x 1 mine"),
            Map.entry("FCALL_RO", "x 1 mine"),
            Map.entry("XTRIM", "mine MAXLEN 1"),
            Map.entry("XPENDING", "mine g"),
            Map.entry("XCLAIM", "mine g c 1 1-1"),
            Map.entry("XAUTOCLAIM", "mine g c 1 0"),
            Map.entry("QMPUBLISH", "mine COUNT 1 x"),
            Map.entry("PUBLISH", "mine x"),
            Map.entry("SPUBLISH", "mine x"),
            Map.entry("SUBSCRIBE", "mine"),
            Map.entry("PSUBSCRIBE", "mine*"),
            Map.entry("SSUBSCRIBE", "mine"));

    private static final String PASSWORD = "größe @%: 1";

    private static TestServer server;
    private static String key = "";

    @BeforeAll
    static void start() throws IOException {
        SynapConfig config = SynapConfig.load(
                null,
                Map.of(),
                List.of(
                        "persistence.enabled=false",
                        "http.port=0",
                        "resp.port=0",
                        "pubsub.notify_keyspace_events=KEA"));
        server = TestServer.start(config);
        AccountWriter accountWriter = server.accounts().writer();
        AccountWriter.Author author = AccountFixture.TEST;
        List<PermissionGrant> others = AccountFixture.granted("other*");
        List<PermissionGrant> all = AccountFixture.granted("*");
        accountWriter
                .createUser(author, "admin", PASSWORD, List.of("admin"), List.of())
                .toCompletableFuture()
                .join();
        CompletableFuture.allOf(
                        accountWriter
                                .createUser(author, "other", PASSWORD, List.of(), others)
                                .toCompletableFuture(),
                        accountWriter
                                .createUser(
                                        author,
                                        "keys",
                                        PASSWORD,
                                        List.of(),
                                        List.of(PermissionGrant.of("kv", List.of("read", "write"))))
                                .toCompletableFuture(),
                        accountWriter
                                .createUser(
                                        author,
                                        "listener",
                                        PASSWORD,
                                        List.of(),
                                        List.of(
                                                PermissionGrant.of("pubsub", List.of("read")),
                                                PermissionGrant.of("kv:heard*", List.of("read"))))
                                .toCompletableFuture(),
                        accountWriter
                                .createUser(
                                        author,
                                        "publisher",
                                        PASSWORD,
                                        List.of(),
                                        List.of(
                                                PermissionGrant.of("kv", List.of("read", "write")),
                                                PermissionGrant.of("pubsub", List.of("write")),
                                                PermissionGrant.of("stream:open", List.of("write"))))
                                .toCompletableFuture(),
                        accountWriter
                                .createUser(author, "right", PASSWORD, List.of(), all)
                                .toCompletableFuture(),
                        accountWriter
                                .createKey(author, new AccountWriter.NewKey("key", "", others, List.of(), 0))
                                .thenAccept(created -> key = created.secret())
                                .toCompletableFuture())
                .join();
    }

    private static RespClient client(String user) throws IOException {
        RespClient client = new RespClient(server.respPort());
        assertThat(client.call("AUTH", user, PASSWORD)).isEqualTo("OK");
        return client;
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static String[] request(CommandSpec spec) {
        String arguments = ARGUMENTS.get(spec.redisName());
        if (arguments != null) {
            return (spec.redisName() + " " + arguments).split(" ", -1);
        }
        String[] request = new String[Math.abs(spec.arity())];
        Arrays.fill(request, "1");
        request[0] = spec.redisName();
        if (request.length > 1) {
            request[1] = "mine";
        }
        return request;
    }

    @Test
    void aClientWithoutCredentialsCanOnlyAuthenticate() throws IOException {
        List<String> passed = new ArrayList<>();
        for (CommandSpec spec : CommandCatalogue.ALL) {
            if (!spec.redisName().isEmpty() && !spec.has(RedisCommandFlag.NO_AUTH)) {
                try (RespClient client = new RespClient(server.respPort())) {
                    String reply = String.valueOf(client.call(request(spec)));
                    if (!reply.contains("NOAUTH")) {
                        passed.add(spec.redisName() + ": " + reply);
                    }
                }
            }
        }
        assertThat(passed).isEmpty();
    }

    @Test
    void everyCommandRequiresPermissionOnItsKeyOrChannel() throws IOException {
        List<String> passed = new ArrayList<>();
        for (CommandSpec spec : CommandCatalogue.ALL) {
            boolean named = spec.keys().hasKeys() || ARGUMENTS.containsKey(spec.redisName());
            if (!spec.redisName().isEmpty() && named) {
                try (RespClient client = client("other")) {
                    String reply = String.valueOf(client.call(request(spec)));
                    if (!reply.contains("NOPERM")) {
                        passed.add(String.join(" ", request(spec)) + ": " + reply);
                    }
                }
            }
        }
        assertThat(passed).isEmpty();
    }

    @Test
    void luaScriptRunsWithTheAclPermissionsOfTheCallingClient() throws IOException {
        try (RespClient client = client("other")) {
            assertThat(client.call("EVAL", "return redis.call('set', 'other3', 1)", "0"))
                    .isEqualTo("OK");
            assertThat(client.call("EVAL", "return redis.call('get', 'mine')", "0"))
                    .asString()
                    .contains("ACL failure in script");
            assertThat(client.call("EVAL", "return {redis.acl_check_cmd('get', 'mine') and 1 or 0}", "0"))
                    .isEqualTo(List.of(0L));
            String publishes = "return redis.acl_check_cmd('publish', ARGV[1], 'x') and 1 or 0";
            assertThat(client.call("EVAL", publishes, "0", "mine")).isEqualTo(0L);
            assertThat(client.call("EVAL", publishes, "0", "other")).isEqualTo(1L);
            assertThat(client.call("FUNCTION", "FLUSH")).asString().contains("NOPERM");
        }
    }

    @Test
    void luaAclCheckReturnsFalseForPublishingToAStreamWithoutWritePermission() throws IOException {
        try (RespClient client = client("publisher")) {
            String check = "return redis.acl_check_cmd('spublish', unpack(ARGV)) and 1 or 0";
            assertThat(client.call("EVAL", check, "0", "closed", "message")).isEqualTo(1L);
            assertThat(client.call("EVAL", check, "0", "open", "event", "data")).isEqualTo(1L);
            assertThat(client.call("EVAL", check, "0", "closed", "event", "data"))
                    .isEqualTo(0L);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "other, SET otherLONG v, key exceeds",
        "other, SPUBLISH otherLONG event data, key exceeds",
        "other, SET mine v, NOPERM",
        "other, PUBLISH mine message, NOPERM",
        "other, SPUBLISH mine message, NOPERM",
        "publisher, SPUBLISH closed event data, NOPERM"
    })
    void commandWithForbiddenOrOversizedKeyInsideMultiCausesExecabort(String user, String line, String error)
            throws IOException {
        String[] request =
                line.replace("LONG", "x".repeat(EncodedOperation.KEY_BYTES_MAX)).split(" ", -1);
        try (RespClient client = client(user)) {
            assertThat(client.call(request)).asString().contains(error);
            assertThat(client.call("MULTI")).isEqualTo("OK");
            assertThat(client.call("SPUBLISH", "other", "message")).isEqualTo("QUEUED");
            assertThat(client.call(request)).asString().contains(error);
            assertThat(client.call("EXEC")).asString().contains("EXECABORT");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"DEL guarded", "UNLINK absent guarded"})
    void transactionChangesNothingIfItDeletesAStreamWithoutPermission(String removal) throws Exception {
        try (RespClient admin = client("admin");
                RespClient client = client("keys");
                TestHttpClient http = new TestHttpClient()) {
            admin.call("XADD", "guarded", "*", "f", "v");
            admin.call("SET", "job", "1");
            assertThat(exec(client, "DEL job", removal)).contains("EXECABORT", "NOPERM");
            assertThat(exec(client, removal, "DEL job")).contains("NOPERM");
            String steps = "{'commands':[{'command':'kv.del','payload':{'key':'job'}},"
                    + "{'command':'redis.call','payload':{'args':['" + removal.replace(" ", "','") + "']}}]}";
            byte[] login = ("keys:" + PASSWORD).getBytes(StandardCharsets.UTF_8);
            TestRequest request = server.request("/api/v1/transactions")
                    .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login))
                    .asJson()
                    .post(steps.replace('\'', '"'));
            assertThat(http.send(request).body()).contains("NO_PERMISSION", "guarded");

            // Another database has no such room.
            assertThat(exec(client, "DEL job", "SELECT 1", removal)).isEqualTo("[1, OK, 0]");
            assertThat(admin.call("DEL", "guarded")).isEqualTo(1L);
        }
    }

    private static String exec(RespClient client, String... commands) throws IOException {
        client.call("MULTI");
        for (String command : commands) {
            client.call(command.split(" ", -1));
        }
        return String.valueOf(client.call("EXEC"));
    }

    @Test
    void aclLogListsRecentDenials() throws IOException {
        try (RespClient admin = client("admin");
                RespClient client = client("other")) {
            assertThat(admin.call("ACL", "LOG", "RESET")).isEqualTo("OK");
            client.call("GET", "mine");
            client.call("GET", "mine");
            client.call("EVAL", "return redis.call('publish', 'news', 1)", "0");
            client.call("AUTH", "right", "not-the-password");
            assertThat(client.call("ACL", "LOG")).asString().contains("NOPERM");
            assertThat(admin.call("ACL", "LOG"))
                    .asString()
                    .containsSubsequence(
                            "count, 1, reason, command, context, toplevel, object, acl|log, username, other",
                            "count, 1, reason, auth, context, toplevel, object, AUTH, username, right",
                            "reason, channel, context, lua, object, news, username, other",
                            "count, 2, reason, key, context, toplevel, object, mine, username, other")
                    .doesNotContain("not-the-password");
            for (int i = 0; i < 200; i++) {
                client.call("GET", "mine" + i);
            }
            assertThat((List<?>) admin.call("ACL", "LOG")).hasSize(10);
            assertThat((List<?>) admin.call("ACL", "LOG", "1000")).hasSize(128);
            assertThat(admin.call("ACL", "SAVE")).isEqualTo("OK");
            assertThat(client.call("ACL", "SAVE")).asString().contains("NOPERM");
        }
    }

    @Test
    void fastPathForGetSetAndXaddStillChecksKeyPermissions() throws IOException {
        try (RespClient client = new RespClient(server.respPort())) {
            assertThat(client.call("AUTH", key)).isEqualTo("OK");
            assertThat(client.call("SET", "other1", "v")).isEqualTo("OK");
            assertThat(client.call("GET", "other1")).isEqualTo("v");
            assertThat(client.call("XADD", "other2", "*", "f", "v")).asString().contains("-");
            for (String[] each :
                    new String[][] {{"SET", "mine", "v"}, {"GET", "mine"}, {"XADD", "mine", "*", "f", "v"}}) {
                assertThat(client.call(each))
                        .asString()
                        .contains("NOPERM missing permission")
                        .contains("mine");
            }
        }
    }

    @Test
    void pipelinedCommandsAfterAuthUseTheNewPermissions() throws IOException {
        try (RespClient client = new RespClient(server.respPort())) {
            client.send("GET", "other1");
            client.send("AUTH", "right", "wrong");
            client.send("GET", "other1");
            client.send("AUTH", "right", PASSWORD);
            client.send("SET", "batch", "v");
            client.send("RESET");
            client.send("GET", "batch");
            client.flush();
            List<Object> replies = new ArrayList<>();
            for (int i = 0; i < 7; i++) {
                replies.add(client.receive());
            }
            assertThat(replies.toString()).matches(".*NOAUTH.*WRONGPASS.*NOAUTH.*, OK, OK, RESET, .*NOAUTH.*");
        }
    }

    @Test
    void helloWithAuthOptionAuthenticatesTheConnection() throws IOException {
        try (RespClient client = new RespClient(server.respPort())) {
            assertThat(client.call("HELLO", "2")).asString().contains("NOAUTH HELLO must be called");
            assertThat(client.call("HELLO", "2", "AUTH", "right", "wrong"))
                    .asString()
                    .contains("WRONGPASS");
            assertThat(client.call("HELLO", "2", "AUTH", "right", PASSWORD, "SETNAME", "n"))
                    .asString()
                    .contains("server");
            assertThat(client.call("CLIENT", "GETNAME")).isEqualTo("n");
        }
    }

    @Test
    void clientListKillPauseAndUnblockRequireAdminPermission() throws IOException {
        try (RespClient client = client("right")) {
            for (String[] each : new String[][] {
                {"CLIENT", "LIST"},
                {"CLIENT", "KILL", "ID", "1"},
                {"CLIENT", "PAUSE", "1"},
                {"CLIENT", "UNPAUSE"},
                {"CLIENT", "UNBLOCK", "1"}
            }) {
                assertThat(client.call(each))
                        .as(each[1])
                        .asString()
                        .contains("NOPERM missing permission: admin on admin");
            }
        }
    }

    @Test
    void clientListShowsUserNamesAndClientKillDisconnectsByUser() throws IOException {
        try (RespClient admin = client("admin");
                RespClient client = client("other")) {
            assertThat(admin.call("CLIENT", "LIST")).asString().contains(" user=admin ", " user=other ");
            assertThat(admin.call("CLIENT", "KILL", "USER", "nobody"))
                    .asString()
                    .contains("No such user");
            // The server may still list the closed connections of earlier tests.
            Eventually.holds(() -> {
                String list = String.valueOf(admin.call("CLIENT", "LIST"));
                return list.indexOf(" user=other ") == list.lastIndexOf(" user=other ");
            });
            assertThat(admin.call("CLIENT", "KILL", "USER", "other")).isEqualTo(1L);
            assertThatThrownBy(client::receive).isInstanceOf(IOException.class);
            assertThat(admin.call("PING")).isEqualTo("PONG");
        }
    }

    @Test
    void subscriberIsDisconnectedWhenItsUserIsDisabled() throws IOException {
        AccountWriter accountWriter = server.accounts().writer();
        AccountWriter.Author author = AccountFixture.TEST;
        accountWriter
                .createUser(author, "leaving", PASSWORD, List.of(), AccountFixture.granted("*"))
                .toCompletableFuture()
                .join();
        try (RespClient client = client("leaving")) {
            assertThat(client.call("SUBSCRIBE", "news")).asString().contains("subscribe");
            accountWriter
                    .setEnabled(author, "leaving", false)
                    .toCompletableFuture()
                    .join();
            assertThatThrownBy(client::receive).isInstanceOf(IOException.class);
        }
    }

    @Test
    void aSubscriberIsDisconnectedWhenItLogsInWithOtherPermissions() throws IOException {
        String requests = "HELLO 3 AUTH right \"" + PASSWORD + "\"\r\nSUBSCRIBE news\r\nAUTH " + key + "\r\n";
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.respPort())) {
            socket.setSoTimeout(15_000);
            socket.getOutputStream().write(requests.getBytes(StandardCharsets.UTF_8));
            // Ends when the server closes the connection.
            String replies = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            assertThat(replies).contains("subscribe").endsWith("+OK\r\n");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"resp.host=0.0.0.0", "http.host=0.0.0.0", "http.trusted_proxies=127.0.0.1"})
    void remotelyReachableServerRefusesToStartWithoutAnyUserAccount(String setting) {
        SynapConfig exposed = SynapConfig.load(
                null, Map.of(), List.of("persistence.enabled=false", "http.port=0", "resp.port=0", setting));
        assertThatThrownBy(() -> SynapServer.start(exposed))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("synap user add");
    }

    @Test
    void keyspaceNotificationsAreDeliveredOnlyForKeysTheSubscriberMayRead() throws IOException {
        try (RespClient listener = client("listener");
                RespClient writer = client("right")) {
            assertThat(listener.call("PSUBSCRIBE", "__key*")).asString().contains("psubscribe");
            assertThat(writer.call("SET", "unheard", "v")).isEqualTo("OK");
            assertThat(writer.call("XADD", "heard-room", "*", "f", "v"))
                    .asString()
                    .contains("-");
            assertThat(writer.call("SET", "heard", "v")).isEqualTo("OK");
            assertThat(listener.receive()).hasToString("[pmessage, __key*, __keyspace@0__:heard, set]");
            assertThat(listener.receive()).hasToString("[pmessage, __key*, __keyevent@0__:set, heard]");
        }
    }

    @Test
    void pubsubNumpatRequiresPermissionOnAllChannels() throws IOException {
        try (RespClient other = client("other");
                RespClient listener = client("listener")) {
            assertThat(listener.call("PUBSUB", "NUMPAT")).isInstanceOf(Long.class);
            assertThat(other.call("PUBSUB", "NUMSUB", "other")).hasToString("[other, 0]");
            assertThat(other.call("PUBSUB", "NUMPAT")).asString().contains("NOPERM");
        }
    }

    @Test
    void keyspaceStatisticsRequirePermissionOnAllKeys() throws IOException {
        try (RespClient other = client("other");
                RespClient keys = client("keys")) {
            assertThat(keys.call("SET", "counted", "v")).isEqualTo("OK");
            assertThat(keys.call("COPY", "counted", "counted", "DB", "11")).isEqualTo(1L);
            assertThat(keys.call("DBSIZE")).isInstanceOf(Long.class);
            assertThat(keys.call("MEMORY", "STATS")).asString().contains("keys.count");
            assertThat(keys.call("INFO"))
                    .asString()
                    .contains("db0:keys=", "evicted_keys:", "used_memory:")
                    .doesNotContain("pubsub_channels");
            assertThat(other.call("DBSIZE")).asString().contains("NOPERM");
            assertThat(other.call("MEMORY", "STATS")).asString().contains("NOPERM");
            assertThat(other.call("INFO"))
                    .asString()
                    .contains("# Keyspace", "used_memory:")
                    .doesNotContain("db0:", "db11:", "evicted_keys", "keyspace_hits", "pubsub_channels");
        }
    }

    @Test
    void deniedMultiKeyCommandHasNoPartialEffect() throws IOException {
        try (RespClient client = client("other");
                RespClient owner = client("right")) {
            assertThat(client.call("MSET", "other8", "v", "other9", "v")).isEqualTo("OK");
            assertThat(client.call("DEL", "other8", "mine8")).asString().contains("NOPERM");
            assertThat(client.call("MSET", "other8", "w", "mine8", "w"))
                    .asString()
                    .contains("NOPERM");
            assertThat(owner.call("MGET", "other8", "mine8")).hasToString("[v, null]");
            assertThat(owner.call("XADD", "other7", "*", "f", "v")).asString().contains("-");
            assertThat(client.call("DEL", "other8", "other7")).isEqualTo(2L);
            assertThat(owner.call("SET", "cache", "v")).isEqualTo("OK");
            assertThat(owner.call("XADD", "events", "*", "f", "v")).asString().contains("-");
            try (RespClient ofKeys = client("keys")) {
                assertThat(ofKeys.call("DEL", "cache", "events")).asString().contains("NOPERM", "stream:events");
                assertThat(ofKeys.call("GET", "cache")).isEqualTo("v");
                assertThat(ofKeys.call("DEL", "cache")).isEqualTo(1L);
            }
            assertThat(client.call("SET", "mine7", "v", "GET")).asString().contains("NOPERM");
            assertThat(client.call("KEYS", "*")).asString().doesNotContain("mine", "batch");
        }
    }

    @Test
    void keyValuePermissionsDoNotGrantAccessToStreams() throws IOException {
        try (RespClient admin = client("admin");
                RespClient keys = client("keys")) {
            admin.call("SELECT", "8");
            keys.call("SELECT", "8");
            admin.call("XADD", "room", "1-1", "f", "v");
            List<String> replies = new ArrayList<>();
            for (String command : List.of(
                    "KEYS *",
                    "DBSIZE",
                    "RANDOMKEY",
                    "TYPE room",
                    "OBJECT ENCODING room",
                    "COPY room copy",
                    "MOVE room 9",
                    "EXPIRE room 0",
                    "SET room v",
                    "FLUSHDB")) {
                replies.add(String.valueOf(keys.call(command.split(" "))));
            }
            assertThat(replies).containsExactly("[]", "0", "null", "none", "null", "0", "0", "0", "OK", "OK");
            assertThat(String.valueOf(keys.call("DEL", "room"))).contains("NOPERM");
            assertThat(String.valueOf(keys.call("SWAPDB", "8", "9"))).contains("NOPERM");
            assertThat(String.valueOf(admin.call("KEYS", "*"))).isEqualTo("[room]");
            assertThat(String.valueOf(admin.call("DEL", "room"))).isEqualTo("1");
        }
    }
}
