package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import io.synap.client.SynapClient;
import io.synap.server.Eventually;
import io.synap.server.cli.CommandLineDriver;
import io.synap.server.process.AllKeyTypesWorkload;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.CounterWriter;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.transport.mcp.McpClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisCluster;
import redis.clients.jedis.JedisSentinelPool;
import redis.clients.jedis.exceptions.JedisException;

/** Three servers that replicate every write, while processes are killed and paused, and a disk is lost. */
@Timeout(value = 300, unit = TimeUnit.SECONDS)
@SuppressWarnings("deprecation") // Applications still use these calls of the Redis clients.
class ClusterTest {
    private static final int WRITERS = 3;
    private static final int CONFIRMED = 100;
    private static final List<String> FILES_OF_5_MB = List.of("bash", "-c", "ulimit -f 5120; exec \"$@\"", "bash");

    private static ClusterProcesses members;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        members = new ClusterProcesses(folder);
    }

    /** The tests share the members, and kill some of them. */
    @BeforeEach
    void complete() {
        members.startMissing();
    }

    @AfterAll
    static void stop() {
        members.close();
    }

    @Test
    void acknowledgedWritesSurviveLeaderKill() throws Exception {
        int leader = members.write("a", "1");
        Map<String, String> allTypes;
        try (RespClient client = members.connect((leader + 1) % ClusterProcesses.COUNT, 0)) {
            client.call("FLUSHALL");
            for (int step = 0; step < 12; step++) {
                AllKeyTypesWorkload.execute(client, 1, step);
            }
            allTypes = AllKeyTypesWorkload.read(client);
        }
        List<CounterWriter> writers = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
            writers.add(new CounterWriter("writer" + i, members.get(leader).respPort(), 0));
        }
        for (CounterWriter each : writers) {
            each.awaitConfirmed(CONFIRMED);
        }
        members.get(leader).kill();
        int next = members.write("b", "2");
        assertThat(next).isNotEqualTo(leader);
        for (CounterWriter each : writers) {
            int last = Integer.parseInt(String.valueOf(members.call(next, "GET", each.key())));
            assertThat(last).isGreaterThanOrEqualTo(each.end());
        }
        members.start(leader);
        members.awaitOnAll("b", "2");
        try (RespClient client = members.connect(next, 0)) {
            assertThat(AllKeyTypesWorkload.read(client))
                    .containsKey("1 zset-large")
                    .containsAllEntriesOf(allTypes);
            client.call("FLUSHALL");
        }
    }

    @Test
    @Tag("ci")
    void resumedOldLeaderServesNoStaleRead() throws Exception {
        int leader = members.write("a", "old");
        try (RespClient waiting = new RespClient(members.get(leader).respPort())) {
            assertThat(waiting.call("GET", "a")).isEqualTo("old");
            members.get(leader).pause();
            waiting.send("GET", "a");
            waiting.flush();
            int next = members.write("a", "new", leader);
            assertThat(next).isNotEqualTo(leader);
            members.get(leader).resume();
            assertThat(answerOf(waiting)).isNotEqualTo("old");
        }
        members.awaitOnAll("a", "new");
    }

    @Test
    @Tag("nightly")
    void configShowCommandOnAFollowerReturnsTheFollowersOwnSettings() {
        int other = (members.write("a", "1") + 1) % ClusterProcesses.COUNT;
        CommandLineDriver synap = new CommandLineDriver(members.get(other).httpPort());

        assertThat(synap.printed("config show cluster.node", "")).containsPattern("cluster.node +n" + other + " ");
    }

    @Test
    @Tag("nightly")
    void followerServesMcpToolCalls() {
        int port = members.get((members.write("a", "1") + 1) % ClusterProcesses.COUNT)
                .httpPort();
        McpClient mcp = McpClient.at(port);

        assertThat(mcp.toolNames()).contains("key_set");
        mcp.call("key_set", "key", "a", "value", "by a tool");
        assertThat(mcp.call("key_get", "key", "a").toString()).contains("by a tool", "127.0.0.1:" + port + "/#/keys");
    }

    @Test
    @Tag("ci")
    void clientsCanUseRedisPubSubAndHttpThroughFollowers() throws Exception {
        int leader = members.write("a", "1");
        int first = (leader + 1) % ClusterProcesses.COUNT;
        int second = (leader + 2) % ClusterProcesses.COUNT;
        try (RespClient subscriber = new RespClient(members.get(first).respPort());
                RespClient publisher = new RespClient(members.get(second).respPort())) {
            subscriber.call("SUBSCRIBE", "news");
            assertThat(publisher.call("PUBLISH", "news", "hello")).isEqualTo(1L);
            assertThat(subscriber.receive()).isEqualTo(List.of("message", "news", "hello"));
            assertThat(publisher.call("SET", "a", "x".repeat(1_000_000))).isEqualTo("OK");
        }
        try (RespClient selecting = new RespClient(members.get(first).respPort())) {
            selecting.call("SELECT", "3");
            assertThat(selecting.call("SETNX", "a", "in its own database")).isEqualTo(1L);
        }
        try (RespClient administrator = new RespClient(members.get(first).respPort())) {
            assertThat(administrator.call("ACL", "WHOAMI")).isEqualTo("default");
            assertThat(String.valueOf(administrator.call("INFO", "server")))
                    .as("the connection stays with its member")
                    .contains("tcp_port:" + members.get(first).respPort());
            assertThat(administrator.call("ACL", "DELUSER", "nobody")).isEqualTo(0L);
        }
        try (SynapClient client =
                SynapClient.connect("127.0.0.1:" + members.get(first).httpPort())) {
            client.kv().blocking().set("b", "by WebSocket");
            assertThat(client.kv().blocking().get("b")).contains("by WebSocket");
        }
        try (TestHttpClient http = TestHttpClient.offeringHttp2()) {
            URI key = URI.create("http://127.0.0.1:" + members.get(second).httpPort() + "/api/v1/kv/b?raw=true");
            TestRequest change = TestRequest.to(key).put("by HTTP");
            assertThat(http.send(change).statusCode()).isEqualTo(200);
            TestRequest read = TestRequest.to(key);
            assertThat(http.send(read).body()).isEqualTo("by HTTP");
        }
        // Its next request waits for the next leader.
        try (RespClient patient = new RespClient(members.get(first).respPort())) {
            members.get(leader).kill();
            assertThat(patient.call("SET", "c", "2")).isEqualTo("OK");
        }
    }

    private static Socket send(int port, String request) throws IOException {
        Socket socket = new Socket();
        // So that the client reads more slowly than the leader writes.
        socket.setReceiveBufferSize(4_096);
        socket.setSoTimeout(20_000);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private static String rest(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    }

    private static ServerProcess follower(int leader) {
        return members.get((leader + 1) % ClusterProcesses.COUNT);
    }

    @ParameterizedTest
    @Tag("nightly")
    @ValueSource(booleans = {true, false})
    void abortedUploadStoresNothing(boolean reset) throws IOException {
        int leader = members.write("a", "old");
        String head = "PUT /api/v1/kv/a HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n";
        try (Socket socket = send(follower(leader).httpPort(), head + "Expect: 100-continue\r\n\r\n4\r\nhalf\r\n")) {
            // The member has a connection to the leader by now.
            assertThat(socket.getInputStream().read()).isEqualTo('H');
            if (reset) {
                socket.setSoLinger(true, 0);
            } else {
                socket.getOutputStream().write("no size\r\n".getBytes(StandardCharsets.US_ASCII));
                assertThat(rest(socket)).contains("MALFORMED");
            }
        }
        members.startMissing();
        assertThat(members.call(leader, "GET", "a")).isEqualTo("old");
    }

    @Test
    @Tag("nightly")
    void followerDoesNotMarkAChunkedResponseAsCompleteIfTheLeaderDiesWhileSendingIt() throws IOException {
        int leader = members.write("a", "1");
        String request = "GET /api/v1/logs/stream HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
        try (Socket socket = send(follower(leader).httpPort(), request)) {
            assertThat(socket.getInputStream().read()).isEqualTo('H');
            members.get(leader).kill();
            assertThat(rest(socket)).contains(" 200 ", "chunked").doesNotEndWith("\r\n0\r\n\r\n");
        }
    }

    @Test
    @Tag("ci")
    void slowClientReceivesAllForwardedRepliesBeforeConnectionCloses() throws IOException {
        String value = "x".repeat(200_000);
        int leader = members.write("a", value);
        // The check of buffers, once a second, must meet unread output.
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(4);
        do {
            try (Socket socket = send(follower(leader).respPort(), "GET a\r\n".repeat(40) + "QUIT\r\n")) {
                int expected = ("$200000\r\n" + value + "\r\n").length() * 40 + "+OK\r\n".length();
                int bytes = 0;
                byte[] little = new byte[16];
                for (int read = 0; read >= 0; read = socket.getInputStream().read(little)) {
                    bytes += read;
                }
                assertThat(bytes).isEqualTo(expected);
            }
        } while (System.nanoTime() - end < 0);
    }

    @Test
    @Tag("ci")
    void hopByHopHeadersAreNotForwarded() throws IOException {
        int leader = members.write("a", "1");
        String request = "GET /api/v1/kv/a HTTP/1.0\r\nHost: localhost\r\nIf-None-Match: *\r\n";
        try (Socket usual = send(follower(leader).httpPort(), request + "\r\n");
                Socket named =
                        send(follower(leader).httpPort(), request + "Connection: close, if-none-MATCH\r\n\r\n")) {
            assertThat(rest(usual)).startsWith("HTTP/1.0 304");
            assertThat(rest(named)).startsWith("HTTP/1.0 200");
        }
    }

    @Test
    @Tag("nightly")
    void scanCursorIsValidOnEveryMember() throws Exception {
        Set<String> left = new HashSet<>();
        for (int i = 0; i < 500; i++) {
            left.add("scanned" + i);
        }
        int leader = members.write("a", "1");
        try (RespClient writer = new RespClient(members.get(leader).respPort())) {
            for (String key : left) {
                assertThat(writer.call("SET", key, "x")).isEqualTo("OK");
            }
        }
        members.write("a", "2");
        members.awaitOnAll("a", "2");
        String cursor = "0";
        int page = 0;
        do {
            int member = page++ % ClusterProcesses.COUNT;
            List<?> reply = (List<?>) Objects.requireNonNull(members.callItself(member, "SCAN", cursor, "COUNT", "20"));
            cursor = String.valueOf(reply.getFirst());
            ((List<?>) reply.getLast()).forEach(left::remove);
        } while (!cursor.equals("0"));
        assertThat(left).isEmpty();
        assertThat(page).isGreaterThan(ClusterProcesses.COUNT);
    }

    @Test
    @Tag("ci")
    void allMembersReportTheSameReplicationId() {
        Set<String> histories = new HashSet<>();
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            String info = String.valueOf(members.call(i, "INFO", "replication"));
            histories.add(info.replaceFirst("(?s).*master_replid:(\\w+).*", "$1"));
        }
        assertThat(histories).singleElement().asString().hasSize(32);
    }

    @Test
    @Tag("ci")
    void resumedFollowerServesNoReadStalerThanThreeSeconds() throws Exception {
        int leader = members.write("a", "old");
        members.awaitOnAll("a", "old");
        int away = (leader + 1) % ClusterProcesses.COUNT;
        try (RespClient reader = members.connect(away, 0)) {
            assertThat(reader.call("READONLY")).isEqualTo("OK");
            members.get(away).pause();
            assertThat(members.call(leader, "SET", "a", "new")).isEqualTo("OK");
            assertThat(members.call(leader, "SET", "three seconds", "x", "PX", "3200"))
                    .isEqualTo("OK");
            Eventually.untilAskingRarely(() -> Long.valueOf(0).equals(members.call(leader, "EXISTS", "three seconds")));
            reader.send("GET", "a");
            reader.flush();

            members.get(away).resume();

            assertThat(answerOf(reader)).isNotEqualTo("old");
        }
    }

    @Test
    @Tag("nightly")
    void clusterAwareClientsAreRedirectedToTheLeader() throws Exception {
        int leader = members.write("a", "1");
        String address = "127.0.0.1:" + members.get(leader).respPort();
        int other = (leader + 1) % ClusterProcesses.COUNT;
        Eventually.untilAskingRarely(
                () -> String.valueOf(members.call(other, "CLUSTER", "NODES")).contains(address));
        // A client that asks only the leader has to know others when that fails.
        Eventually.untilAskingRarely(() ->
                String.valueOf(members.call(leader, "CLUSTER", "NODES")).lines().count() == ClusterProcesses.COUNT);
        try (RespClient client = new RespClient(members.get(other).respPort())) {
            assertThat((String) client.call("INFO", "cluster")).contains("cluster_enabled:1\r\n");
            client.call("CLUSTER", "SLOTS");
            assertThat(client.call("SCRIPT", "FLUSH")).isEqualTo("OK");
            assertThat(client.call("MULTI")).isEqualTo("OK");
            assertThat(client.call("INCR", "a")).isEqualTo(new RespClient.ErrorReply("MOVED 15495 " + address));
            assertThat(client.call("DISCARD")).isEqualTo("OK");
            assertThat(client.call("READONLY")).isEqualTo("OK");
            assertThat(client.call("EVAL_RO", "return 1", "1", "a")).isEqualTo(1L);
            assertThat(client.call("EVAL", "return redis.call('del', 'a')", "1", "a"))
                    .isEqualTo(new RespClient.ErrorReply("MOVED 15495 " + address));
            assertThat(client.call("SMOVE", "a", "b", "member")).asString().contains("CROSSSLOT");
            assertThat(client.call("SORT_RO", "ids", "BY", "*")).asString().contains("denied in Cluster mode");
            assertThat(members.call(other, "SORT_RO", "ids", "BY", "*")).isEqualTo(List.of());
            assertThat(client.call("CLUSTER", "KEYSLOT", "a")).isEqualTo(15_495L);
            assertThat(client.call("SET", "a", "2")).isEqualTo(new RespClient.ErrorReply("MOVED 15495 " + address));
            assertThat(client.call("XREADGROUP", "GROUP", "g", "c", "STREAMS", "a", ">"))
                    .isEqualTo(new RespClient.ErrorReply("MOVED 15495 " + address));
        }
        try (Socket socket = send(members.get(other).respPort(), "HELLO 3\r\nCLUSTER SLOTS\r\nQUIT\r\n")) {
            assertThat(rest(socket)).endsWith("%0\r\n+OK\r\n");
        }
        try (JedisCluster jedis = new JedisCluster(new HostAndPort(
                "127.0.0.1", members.get((leader + 2) % ClusterProcesses.COUNT).respPort()))) {
            jedis.set("a", "3");
            assertThat(jedis.get("a")).isEqualTo("3");
            members.get(leader).kill();
            Eventually.untilAskingRarely(() -> {
                try {
                    return "OK".equals(jedis.set("a", "4"));
                } catch (JedisException e) {
                    return false;
                }
            });
        }
        Eventually.untilAskingRarely(() -> members.call(other, "CLUSTER", "NODES") instanceof String);
        assertThat((String) members.call(other, "CLUSTER", "NODES")).doesNotContain(address);
    }

    @Test
    @Tag("nightly")
    void redisSentinelClientsReconnectToTheNewLeaderAfterFailover() throws Exception {
        int leader = members.write("a", "1");
        int other = (leader + 1) % ClusterProcesses.COUNT;
        Eventually.untilAskingRarely(() ->
                members.call(other, "SENTINEL", "REPLICAS", "mymaster") instanceof List<?> all && all.size() == 2);
        assertThat(members.call(other, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "another"))
                .isNull();
        int port = members.get(other).respPort();
        RedisClient lettuce = RedisClient.create(
                RedisURI.Builder.sentinel("127.0.0.1", port, "mymaster").build());
        try (JedisSentinelPool pool = new JedisSentinelPool("mymaster", Set.of("127.0.0.1:" + port))) {
            int before = members.get(leader).respPort();
            assertThat(pool.getCurrentHostMaster().getPort()).isEqualTo(before);
            RedisCommands<String, String> commands = lettuce.connect().sync();
            assertThat(commands.get("a")).isEqualTo("1");
            Eventually.untilAskingRarely(
                    () -> String.valueOf(members.call(other, "CLIENT", "LIST")).contains(" sub=1 "));
            assertThat(members.call(other, "PUBLISH", "+switch-master", "mymaster a 1 127.0.0.1 2"))
                    .as("the receivers of a forged announcement")
                    .hasToString("0");
            members.get(leader).kill();
            Eventually.untilAskingRarely(() -> pool.getCurrentHostMaster().getPort() != before);
            try (Jedis jedis = pool.getResource()) {
                assertThat(jedis.incr("a")).isEqualTo(2);
                assertThat(jedis.role()).first().isEqualTo("master");
            }
            assertThat(commands.get("a")).isEqualTo("2");
        } finally {
            lettuce.shutdown();
        }
    }

    /** The answer; none if the connection was closed, because the outcome is not known. */
    private static String answerOf(RespClient client) {
        try {
            return String.valueOf(client.receive());
        } catch (IOException e) {
            return "";
        }
    }

    @Test
    @Tag("nightly")
    void aMemberThatHasLostItsDiskGetsAFullSyncBeforeItVotes() throws Exception {
        int leader = members.write("a", "1");
        members.awaitOnAll("a", "1");
        int lost = (leader + 1) % ClusterProcesses.COUNT;
        members.get(lost).kill();
        members.wipe(lost);
        members.write("b", "2");
        members.start(lost);
        members.awaitOnAll("b", "2");
        // From here on it is needed for a majority.
        int other = (leader + 2) % ClusterProcesses.COUNT;
        members.awaitVoters();
        members.get(other).kill();
        members.write("c", "3");
        members.start(other);
        members.awaitOnAll("c", "3");
    }

    /** A file size limit simulates a full disk. */
    @Test
    @Tag("nightly")
    void followerWithFullDiskExitsAndCatchesUpAfterRestart() throws Exception {
        int leader = members.write("a", "1");
        members.awaitOnAll("a", "1");
        int full = (leader + 1) % ClusterProcesses.COUNT;
        members.get(full).kill();
        members.start(full, FILES_OF_5_MB, "persistence.segment_bytes=1mb");
        String megabyte = "x".repeat(1 << 20);
        Eventually.untilAskingRarely(() -> {
            members.write("large", megabyte);
            return !members.get(full).process().isAlive();
        });
        assertThat(members.get(full).log()).contains("the node stops");
        members.start(full);
        members.awaitOnAll("large", megabyte);
    }
}
