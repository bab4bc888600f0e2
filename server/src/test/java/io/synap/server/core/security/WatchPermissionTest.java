package io.synap.server.core.security;

import static io.synap.server.testkit.ThreeVoterCluster.assertNext;
import static io.synap.server.testkit.ThreeVoterCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.transport.mcp.McpClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the action watch reads and subscribes, and takes nothing away from other clients. */
@Timeout(60)
final class WatchPermissionTest {
    private static TestServer server;
    private static String watcher;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        String adminKey = "key-of-the-administrator";
        server = TestServer.start(
                "persistence.dir=" + folder.resolve("data"),
                "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), adminKey));
        watcher = server.accounts().issueScopedToken(ClientIdentity.OPEN, "", "bob", grants("*", "watch"), 600);
        try (RespClient admin = new RespClient(server.respPort())) {
            for (String line : List.of(
                    "AUTH " + adminKey,
                    "XADD lobby 1-1 a b",
                    "XGROUP CREATE lobby archive 0",
                    "QCREATE jobs",
                    "QPUBLISH jobs work",
                    "SET a b")) {
                assertThat(admin.call(line.split(" ", -1))).isNotInstanceOf(RespClient.ErrorReply.class);
            }
        }
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static List<PermissionGrant> grants(String resource, String... actions) {
        return List.of(PermissionGrant.of(resource, List.of(actions)));
    }

    @Test
    void noPermittedCommandWritesOrUsesAGroup() {
        ClientIdentity identity =
                server.accounts().verifyAuth("", watcher, "127.0.0.1").join();
        assertThat(CommandCatalogue.ALL)
                .filteredOn(command -> !command.isForEveryone()
                        && !command.has(RedisCommandFlag.NO_AUTH)
                        && AccessControl.isPermitted(command, identity))
                // These check each command that they execute.
                .filteredOn(command -> command.family() != CommandFamily.SCRIPT)
                .isNotEmpty()
                .filteredOn(command ->
                        command.writes() || command.name().matches("(group|logs|server)\\..*|queue.subscribe"))
                .isEmpty();
    }

    @Test
    void redisClientReadsButDoesNotConsume() throws IOException {
        try (RespClient redis = new RespClient(server.respPort())) {
            assertThat(redis.call("AUTH", watcher)).isEqualTo("OK");
            assertThat(redis.call("EXISTS", "lobby")).isEqualTo(1L);
            for (String line : List.of(
                    "XREADGROUP GROUP archive c STREAMS lobby >",
                    "XACK lobby archive 1-1",
                    "XAUTOCLAIM lobby archive c 0 0",
                    "XGROUP CREATE lobby mine 0",
                    "GETDEL a",
                    "XLEN synap-audit",
                    "XLEN {logs}:catalogue",
                    "EVAL redis.call('XACK','lobby','archive','1-1') 1 lobby")) {
                assertThat(redis.call(line.split(" ", -1))).as(line).asString().contains("permission");
            }
            for (String line :
                    List.of("XRANGE lobby - +", "XREAD STREAMS lobby 0", "GET a", "QLEN jobs", "PSUBSCRIBE news*")) {
                assertThat(redis.call(line.split(" ", -1))).as(line).isNotInstanceOf(RespClient.ErrorReply.class);
            }
        }
    }

    /** The second token may use the commands on other names, so only the check of each name refuses it. */
    private static List<String> watchTokens() {
        List<PermissionGrant> mixed = new ArrayList<>(grants("*", "watch"));
        for (String resource : List.of("kv:mine", "stream:mine", "queue:mine")) {
            mixed.addAll(grants(resource, "read", "write"));
        }
        return List.of(watcher, server.accounts().issueScopedToken(ClientIdentity.OPEN, "", "bob", mixed, 600));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "XREADGROUP GROUP archive c STREAMS lobby >",
                "XACK lobby archive 1-1",
                "XAUTOCLAIM lobby archive c 0 0",
                "QRECEIVE jobs c",
                "QACK jobs 1"
            })
    void transactionsAndScriptsNeitherConsumeNorAcknowledge(String line) throws Exception {
        String quoted = "'" + line.replace(" ", "','") + "'";
        String steps = "{'commands':[{'command':'redis.call','payload':{'args':[" + quoted + "]}}]}";
        for (String token : watchTokens()) {
            try (RespClient redis = new RespClient(server.respPort());
                    TestHttpClient http = new TestHttpClient();
                    var socket = new JsonWebSocketClient(http, server.httpPort(), "/ws", token)) {
                assertThat(redis.call("AUTH", token)).isEqualTo("OK");
                assertThat(redis.call("MULTI")).isEqualTo("OK");
                String replies = redis.call(line.split(" ", -1)) + " " + redis.call("EXEC");
                assertThat(replies).contains("permission");
                String script = "return redis.call(" + quoted + ")";
                assertThat(redis.call("EVAL", script, "0")).asString().contains("permission");
                assertThat(socket.ask("transaction.run", steps).toString()).contains("permission");
            }
        }
    }

    @Test
    void namedTransactionStepsAndMcpToolsNeitherConsumeNorAcknowledge() throws InterruptedException {
        for (String token : watchTokens()) {
            McpClient mcp = McpClient.at(server.httpPort(), "authorization", "Bearer " + token);
            assertThat(mcp.error("queue_receive", "queue", "jobs")).contains("NO_PERMISSION");
            assertThat(mcp.error("queue_ack", "queue", "jobs", "receipt", "1")).contains("NO_PERMISSION");
            try (TestHttpClient http = new TestHttpClient();
                    var socket = new JsonWebSocketClient(http, server.httpPort(), "/ws", token)) {
                for (String step : List.of(
                        "{'command':'queue.ack','payload':{'queue':'jobs','receipt':'1'}}",
                        "{'command':'stream.ack','payload':{'room':'lobby','group':'archive','receipts':['1']}}")) {
                    socket.send("transaction.run", "{'commands':[" + step + "]}");
                    assertNext(socket, "NO_PERMISSION");
                }
            }
        }
    }

    @Test
    void webSocketSubscribesButJoinsNoQueueGroup() throws InterruptedException {
        try (TestHttpClient http = new TestHttpClient();
                var socket = new JsonWebSocketClient(http, server.httpPort(), "/ws", watcher)) {
            assertThat(socket.ask("pubsub.subscribe", "{'channels':['news'],'group':'workers'}")
                            .toString())
                    .contains("read on pubsub:news");
            succeeded(socket.ask("pubsub.subscribe", "{'channels':['news']}"));
            succeeded(socket.ask("presence.join", "{'room':'lobby','member':'bob','watch':false}"));
            succeeded(socket.ask("stream.subscribe", "{'room':'lobby','from':'first'}"));
            assertNext(socket, "offset");
        }
    }

    @Test
    void readKeepsItsStoredFormAndIncludesWatch() {
        assertThat(grants("*", "*").getFirst().actions()).containsExactly("read", "write", "configure", "admin");
        assertThat(grants("stream", "read", "watch")).isEqualTo(grants("stream", "read"));
        assertThatThrownBy(() -> grants("admin", "watch")).hasMessageContaining("watch is only for");
    }
}
