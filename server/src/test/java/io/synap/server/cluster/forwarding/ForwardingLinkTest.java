package io.synap.server.cluster.forwarding;

import static io.synap.server.testkit.ThreeVoterCluster.KEY;
import static io.synap.server.testkit.ThreeVoterCluster.assertNext;
import static io.synap.server.testkit.ThreeVoterCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.cluster.membership.LongElectionTimeout;
import io.synap.server.core.topology.MemberLinks.Event;
import io.synap.server.testkit.FaultProxy;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A WebSocket on a follower behaves like one on a single server, although its link to the leader opens late and more than once. */
@Tag("ci")
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ForwardingLinkTest {

    private static final String GRANTS = "'permissions':[{'resource':'kv:*','actions':['read','write']},"
            + "{'resource':'queue:*','actions':['read','write']}]";

    private static final int LOGINS_PER_SOCKET = 25;

    private static ThreeVoterCluster cluster;

    private String leader;
    private String follower;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        cluster = new ThreeVoterCluster(
                LongElectionTimeout::start,
                folder,
                "cluster.reads=member",
                "scripts.time_millis_max=13000",
                "rate_limit.enabled=true",
                "rate_limit.requests_per_second=1",
                "rate_limit.burst_size=500",
                "rate_limit.expensive_cost=50");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void findRoles() {
        leader = cluster.leader();
        follower = cluster.followers().getFirst();
    }

    @AfterEach
    void closeClients() throws Exception {
        cluster.closeClients();
    }

    private JsonNode createKey(String name) {
        return cluster.call(leader, "apikey.create", "{'name':'" + name + "'," + GRANTS + "}")
                .path("key");
    }

    private static String loginWith(JsonNode key) {
        return "{'token':'" + key.path("key").asText() + "'}";
    }

    /** A short frame whose mask is zero. */
    private static void writeFrame(ByteArrayOutputStream out, int opcode, String text) {
        out.writeBytes(new byte[] {(byte) (0x80 | opcode), (byte) (0x80 | text.length()), 0, 0, 0, 0});
        out.writeBytes(text.replace('\'', '"').getBytes(StandardCharsets.US_ASCII));
    }

    private Socket rawSocket() throws IOException {
        Socket socket = new Socket(
                InetAddress.getLoopbackAddress(), cluster.member(follower).httpPort());
        socket.getOutputStream()
                .write(("GET /ws HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                                + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")
                        .getBytes(StandardCharsets.US_ASCII));
        for (int last = 0; last != 0x0d0a0d0a; ) {
            int next = socket.getInputStream().read();
            assertThat(next).isNotNegative();
            last = last << 8 | next;
        }
        return socket;
    }

    private boolean isListed(int clientPort) {
        List<String> addresses = new ArrayList<>();
        var _ = cluster.node(follower).clients().disconnect(candidate -> {
            addresses.add(candidate.address());
            return false;
        });
        return addresses.stream().anyMatch(each -> each.endsWith(":" + clientPort));
    }

    @ParameterizedTest
    @ValueSource(strings = {"closing handshake", "close frame", "no close frame", "half-close"})
    void writeSentJustBeforeDisconnectIsExecuted(String end) throws Exception {
        JsonWebSocketClient watch = cluster.socketAfter(leader, "/ws", "kv.watch", "{'keys':['last']}");
        ByteArrayOutputStream frames = new ByteArrayOutputStream();
        writeFrame(frames, 1, "{'command':'connection.auth','payload':{'token':'" + KEY + "'}}");
        writeFrame(
                frames, 1, "{'command':'kv.set','request_id':'final','payload':{'key':'last','value':'" + end + "'}}");
        if (end.equals("closing handshake") || end.equals("close frame")) {
            writeFrame(frames, 8, "");
        }

        int port;
        try (Socket socket = rawSocket()) {
            port = socket.getLocalPort();
            Eventually.until(() -> isListed(port));
            frames.writeTo(socket.getOutputStream());
            if (end.equals("half-close")) {
                socket.shutdownOutput();
            }
            if (end.equals("closing handshake") || end.equals("half-close")) {
                assertThat(socket.getInputStream().readAllBytes())
                        .asString(StandardCharsets.ISO_8859_1)
                        .contains("final");
            }
        }

        assertNext(watch, end);
        Eventually.until(() -> !isListed(port));
    }

    @Test
    void readsPipelinedBeforeALoginOnFollowerRunWithThePreviousCredentials() throws Exception {
        String login = loginWith(createKey("narrow"));
        FaultProxy proxy = cluster.proxyOf(follower);
        JsonWebSocketClient socket = cluster.socket(follower, "/ws");
        proxy.delay(20);

        socket.send("stream.list", "{}");
        socket.send("subscription.list", "{}");
        socket.send("stream.list", "{}");
        socket.send("connection.auth", login);

        for (String each : List.of("stream.list", "subscription.list", "stream.list", "connection.auth")) {
            assertNext(socket, each, "\"success\":true");
        }
    }

    @Test
    void localFollowerReadSeesEffectOfBlpopPipelinedBeforeIt() throws Exception {
        cluster.call(leader, "list.rpush", "{'key':'popped','values':['only']}");
        cluster.proxyOf(follower).delay(20);
        JsonWebSocketClient socket = cluster.socket(follower, "/ws");

        socket.send("list.blpop", "{'keys':['popped'],'wait_ms':1000}");
        socket.send("list.range", "{'key':'popped','start':0,'stop':-1}");

        assertNext(socket, "list.blpop", "only");
        assertThat(succeeded(socket.next()).toString()).doesNotContain("only");
    }

    @Test
    void subscriptionListShowsQueueConsumerIdenticallyOnFollowerAndLeader() throws Exception {
        cluster.call(leader, "queue.create", "{'queue':'listed'}");
        List<JsonNode> lists = new ArrayList<>();
        for (String member : List.of(leader, follower)) {
            lists.add(succeeded(cluster.socketAfter(
                            member, "/ws", "queue.subscribe", "{'queue':'listed','consumer':'me','credit':3}")
                    .ask("subscription.list", "{}")));
        }

        assertThat(lists.getLast()).isEqualTo(lists.getFirst());
    }

    @Test
    void followerDisconnectsAClientInMultiWhenItsConnectionToTheLeaderBreaks() throws Exception {
        FaultProxy proxy = cluster.proxyOf(follower);
        JsonWebSocketClient socket = cluster.socketAfter(follower, "/ws", "transaction.multi", "{'client_id':'kept'}");

        proxy.reset();

        assertNext(socket, "4504");
    }

    @Test
    void touchIsForwardedToLeader() throws Exception {
        long before = cluster.tracker(follower).links().counter(Event.FORWARDED).sum();

        cluster.socketAfter(follower, "/ws", "kv.touch", "{'key':'used'}");

        assertThat(cluster.tracker(follower).links().counter(Event.FORWARDED).sum())
                .isGreaterThan(before);
    }

    @Test
    @Order(Order.DEFAULT + 1)
    void rateLimitedClientOfAFollowerGetsTooManyRequestsInsteadOfBeingDisconnected() throws Exception {
        JsonNode key = createKey("limited");
        JsonWebSocketClient socket = cluster.socketAfter(follower, "/ws", "connection.auth", loginWith(key));
        JsonWebSocketClient direct =
                cluster.socket(leader, "/ws", key.path("key").asText());
        exhaustQuota(direct, "kv.keys");
        exhaustQuota(direct, "kv.get");
        exhaustQuotaOfAddress();

        assertThat(socket.ask("kv.keys", "{}").toString()).contains("TOO_MANY_REQUESTS");
    }

    /** The server closes a socket that has not logged in after ten seconds, so each socket sends one pipelined batch. */
    private void exhaustQuotaOfAddress() throws InterruptedException {
        boolean isLimited = false;
        while (!isLimited) {
            JsonWebSocketClient guest = cluster.socket(leader, "/ws", null);
            for (int i = 0; i < LOGINS_PER_SOCKET; i++) {
                guest.send("connection.auth", "{}");
            }
            for (int i = 0; i < LOGINS_PER_SOCKET; i++) {
                isLimited |= guest.next().toString().contains("TOO_MANY_REQUESTS");
            }
        }
    }

    private static void exhaustQuota(JsonWebSocketClient socket, String command) throws InterruptedException {
        String reply;
        do {
            reply = socket.ask(command, "{}").toString();
        } while (!reply.contains("TOO_MANY_REQUESTS"));
    }

    @Test
    @Tag("nightly")
    void fortyClientsLoggedInByPasswordCanAllStartWritingThroughAFollowerAtOnce() throws Exception {
        cluster.call(leader, "user.create", "{'username':'pool','password':'a long password'," + GRANTS + "}");
        List<JsonWebSocketClient> pool = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            pool.add(cluster.socketAfter(
                    follower, "/ws", "connection.auth", "{'user':'pool','password':'a long password'}"));
        }

        pool.forEach(each -> each.send("kv.incr", "{'key':'pooled'}"));

        for (JsonWebSocketClient each : pool) {
            succeeded(each.next());
        }
        assertThat(cluster.call(leader, "kv.get", "{'key':'pooled'}").asInt()).isEqualTo(pool.size());
    }

    @Test
    void followerUsesTheClientsLatestCredentialsWhenReconnectingToTheLeader() throws Exception {
        cluster.call(leader, "queue.create", "{'queue':'renewed'}");
        JsonNode first = createKey("first");
        FaultProxy proxy = cluster.proxyOf(follower);
        JsonWebSocketClient socket = cluster.socket(
                follower, "/ws/queues/renewed?consumer=me", first.path("key").asText());
        assertNext(socket, "connected");
        succeeded(socket.ask("connection.auth", loginWith(createKey("second"))));
        succeeded(socket.ask("queue.list", "{}"));
        cluster.call(leader, "apikey.remove", "{'id':'" + first.path("id").asText() + "'}");

        proxy.reset();

        succeeded(socket.ask("queue.list", "{}"));
        cluster.call(leader, "queue.publish", "{'queue':'renewed','payload':'work'}");
        assertNext(socket, "work");
    }

    @Test
    @Tag("nightly")
    void forwardedBlpopSurvivesLeadershipTransferOnASlowNetwork() throws Exception {
        FaultProxy proxy = cluster.proxyOf(follower);
        JsonWebSocketClient socket = cluster.socket(follower, "/ws");
        socket.send("list.blpop", "{'keys':['awaited'],'wait_ms':50000}");
        succeeded(socket.ask("kv.del", "{'key':'none'}"));
        proxy.delay(200);

        cluster.call(leader, "cluster.drain", "{'to':'" + cluster.followers().getLast() + "'}");

        cluster.call(cluster.leader(), "list.rpush", "{'key':'awaited','values':['later']}");
        assertNext(socket, "later");
    }

    @Test
    @Tag("nightly")
    void channelSubscriberIsDisconnectedWhenLeaderLinkStaysDown() throws Exception {
        FaultProxy proxy = cluster.proxyOf(follower);
        JsonWebSocketClient socket = cluster.socketAfter(follower, "/ws", "pubsub.subscribe", "{'channels':['news']}");

        proxy.refuse();
        proxy.reset();

        Eventually.holds(() -> socket.next().path("closed").asInt() == 4503);
    }

    @Test
    @Tag("nightly")
    void subscriptionOnFollowerSurvivesLongScriptThatBlocksTheLeader() throws Exception {
        JsonWebSocketClient socket = cluster.socketAfter(follower, "/ws", "kv.watch", "{'keys':['scripted']}");
        String script = "for i=1,1000 do redis.call([[GET]],i) end while true do end";

        CompletableFuture<HttpResponse<String>> timedOut = cluster.request(
                leader, "POST", "/command", "{'command':'script.eval','payload':{'script':'" + script + "'}}");
        Eventually.until(() -> !cluster.tracker(follower).hasLeaderContact());
        timedOut.join();

        cluster.call(leader, "kv.set", "{'key':'scripted','value':'after'}");
        assertNext(socket, "after");
    }
}
