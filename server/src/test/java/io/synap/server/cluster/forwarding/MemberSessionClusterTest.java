package io.synap.server.cluster.forwarding;

import static io.synap.server.testkit.ThreeVoterCluster.KEY;
import static io.synap.server.testkit.ThreeVoterCluster.assertNext;
import static io.synap.server.testkit.ThreeVoterCluster.succeeded;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.replication.replica.ClientPorts;
import io.synap.server.Eventually;
import io.synap.server.cluster.membership.LongElectionTimeout;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.core.topology.MemberLinks.Event;
import io.synap.server.core.topology.SessionHeartbeat;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.lifecycle.extension.ExtensionHost;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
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

/**
 * Tests that a forwarded request which a member has abandoned never runs on the leader later, even if the connection
 * stays half-open.
 */
@Tag("ci")
@Timeout(value = 90, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class MemberSessionClusterTest {
    private static final String LINK = "GET /ws";
    private static final String ENVELOPE = "POST /api/v1/command";
    private static final String RELAY = "SYNAP-RELAY";

    private static ThreeVoterCluster cluster;

    private Server leader;
    private String follower;
    private LateDeliveryProxy http;
    private LateDeliveryProxy resp;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        cluster = new ThreeVoterCluster(LongElectionTimeout::start, folder, "server.event_loops=4");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void routeTheFollowerThroughProxies() throws IOException {
        leader = Objects.requireNonNull(cluster.tracker(cluster.leader()).leader());
        follower = cluster.followers().getFirst();
        http = new LateDeliveryProxy(leader.ports().http());
        resp = new LateDeliveryProxy(leader.ports().resp());
        cluster.redirect(follower, at(leader, http.port(), resp.port()));
    }

    @AfterEach
    void closeProxies() throws Exception {
        cluster.closeClients();
        cluster.redirect(follower, leader);
        http.close();
        resp.close();
    }

    private static Server at(Server server, int httpPort, int respPort) {
        return new Server(server.name(), server.host(), new ClientPorts(httpPort, respPort), server.token())
                .withGroup(server.group());
    }

    private JsonNode call(String command, String payload) {
        return cluster.call(leader.name(), command, payload);
    }

    private RespClient redis(String member) throws IOException {
        RespClient client = new RespClient(cluster.member(member).respPort(), 60_000);
        assertThat(client.call("AUTH", KEY)).isEqualTo("OK");
        assertThat(client.call("SET", "forwarded", "yes")).isEqualTo("OK");
        return client;
    }

    private int waiters(String name) {
        return cluster.node(leader.name()).waiters().waiterCount(TestCluster.shardOf(name));
    }

    private RespClient blockedOn(String list) throws IOException {
        int before = waiters(list);
        RespClient worker = redis(follower);
        worker.send("BLPOP", list, "0");
        worker.flush();
        Eventually.until(() -> waiters(list) > before);
        return worker;
    }

    private void assertLatePauseHasNoEffect(JsonWebSocketClient socket, LateDeliveryProxy proxy, String payload)
            throws InterruptedException {
        succeeded(socket.ask("queue.create", payload));
        proxy.delayNext(LINK);
        succeeded(socket.ask("queue.pause", payload));
        succeeded(socket.ask("queue.resume", payload));

        proxy.deliver();

        assertThat(call("queue.stats", payload).toString()).contains("\"paused\":false");
    }

    @Test
    void webSocketRequestThatArrivesAfterItsOwnRetryIsNotExecuted() throws Exception {
        try (RespClient worker = blockedOn("bystander")) {
            assertLatePauseHasNoEffect(cluster.socket(follower, "/ws"), http, "{'queue':'mail'}");

            call("list.rpush", "{'key':'bystander','values':['item']}");
            assertThat(worker.receive()).asString().contains("item");
        }
    }

    @Test
    void delayedHttpRequestDoesNotOverwriteNewerWrite() {
        http.delayNext(ENVELOPE);
        String delete = "{'command':'kv.del','payload':{'key':'document'}}";
        assertThat(cluster.request(follower, "POST", "/command", delete).join().body())
                .contains("LEADER_LOST");
        cluster.call(follower, "kv.set", "{'key':'document','value':'later'}");

        http.deliver();

        assertThat(call("kv.get", "{'key':'document'}").asText()).isEqualTo("later");
    }

    @Test
    void queueSubscriptionThatReachesTheLeaderAfterItsOwnRetryIsRejected() throws Exception {
        call("queue.create", "{'queue':'work'}");
        http.delayNext(LINK);
        JsonWebSocketClient consumer = cluster.byPath(follower, "/ws/queues/work?credit=1&no_ack=true&consumer=me");
        call("queue.publish", "{'queue':'work','payload':'first'}");
        assertNext(consumer, "first");
        call("queue.publish", "{'queue':'work','payload':'second'}");

        assertThat(http.deliverHandshake()).startsWith("HTTP/1.1 503");

        assertThat(call("queue.receive", "{'queue':'work','consumer':'other'}").toString())
                .contains("second");
    }

    @Test
    void delayedRespRequestDoesNotOverwriteNewerWrite() throws Exception {
        try (RespClient client = redis(follower)) {
            resp.delayNext(RELAY);
            assertThatIOException().isThrownBy(() -> client.call("DEL", "forwarded"));
        }
        try (RespClient client = redis(follower)) {
            resp.deliver();

            assertThat(client.call("GET", "forwarded")).isEqualTo("yes");
        }
    }

    @Test
    void leaderCancelsForwardedBlpopsWhoseConnectionsTheFollowerHasLost() throws Exception {
        String pop = "{'keys':['jobs'],'wait_ms':60000}";
        try (RespClient worker = blockedOn("jobs")) {
            JsonWebSocketClient socket = cluster.socket(follower, "/ws?leader_lost=reply");
            socket.send("list.blpop", pop);
            var poll = cluster.request(follower, "POST", "/command", "{'command':'list.blpop','payload':" + pop + "}");
            Eventually.until(() -> waiters("jobs") == 3);

            resp.dropClients(RELAY);
            http.dropClients(LINK);
            http.dropClients(ENVELOPE);

            assertThatIOException().isThrownBy(worker::receive);
            assertNext(socket, "LEADER_LOST");
            assertThat(poll.join().body()).contains("LEADER_LOST");
        }
        redis(follower).close();
        assertThat(waiters("jobs")).isZero();
    }

    /** This test runs after those that count waiters, because the extensions add waiters of their own. */
    @Test
    @Order(Order.DEFAULT + 1)
    void leaderDiscardsANotYetStartedCommandWhenTheForwardingFollowerDisconnects() throws Exception {
        JsonWebSocketClient socket = cluster.socket(follower, "/ws?leader_lost=reply");
        String create = "{'command':'logs.create_project','payload':{'id':'late-http','name':'HTTP'}}";
        // The first commands need this lock to start the extensions.
        synchronized (cluster.member(leader.name()).extensions()) {
            socket.send("logs.create_project", "{'id':'late-socket','name':'WebSocket'}");
            var response = cluster.request(follower, "POST", "/command", create);
            Eventually.until(() -> extensionCommands() == 2);

            http.dropClients(LINK);
            http.dropClients(ENVELOPE);

            assertNext(socket, "LEADER_LOST");
            assertThat(response.join().body()).contains("LEADER_LOST");
            redis(follower).close();
        }
        Eventually.until(() -> extensionCommands() == 0);

        succeeded(socket.ask("logs.create_project", "{'id':'timely','name':'Timely'}"));
        assertThat(cluster.call(follower, "logs.list_projects", "{}").toString())
                .contains("timely")
                .doesNotContain("late-http", "late-socket");
    }

    private static long extensionCommands() {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Arrays::stream)
                .filter(frame -> frame.getClassName().equals(ExtensionHost.class.getName())
                        && frame.getMethodName().equals("handle"))
                .count();
    }

    @Test
    void leaderIgnoresRequestsOnAFollowersOldConnectionAfterItReconnects() throws IOException {
        MemberLinks.Side side = cluster.tracker(leader.name()).links().asLeader();
        Supplier<List<MemberLink>> links = () -> side.links().stream()
                .filter(each -> each.peer().equals(follower))
                .toList();
        Eventually.until(() -> links.get().size() == 1);
        MemberLink replaced = links.get().getLast();
        http.dropClients(MemberLinkSocket.PROTOCOL);
        Eventually.until(() -> links.get().stream().anyMatch(each -> !each.equals(replaced)));

        side.onMessage(replaced, MemberLink.Kind.CREATE_ROOM, UTF_8.encode("late-room"));
        side.onMessage(links.get().getLast(), MemberLink.Kind.CREATE_ROOM, UTF_8.encode("timely-room"));

        assertThat(call("stream.list", "{}").toString()).contains("timely-room").doesNotContain("late-room");
    }

    @Test
    void memberHeartbeatIsNotCountedInCommandstats() throws Exception {
        String heartbeat = new SessionHeartbeat("other", ShardGroupTopology.OWN, 2, true, 0, List.of()).text();
        try (RespClient admin = redis(leader.name());
                RespClient member = new RespClient(leader.ports().resp(), 20_000)) {
            assertThat(admin.call("CONFIG", "RESETSTAT")).isEqualTo("OK");

            assertThat(member.call("REPLCONF", "SYNAP-HEARTBEAT", leader.token(), heartbeat))
                    .isInstanceOf(Long.class);

            assertThat(admin.call("INFO", "commandstats")).asString().doesNotContain("replconf");
        }
    }

    @Test
    void authenticatedHeartbeatBetweenNodesIsAnsweredEvenDuringClientPause() throws Exception {
        String heartbeat = new SessionHeartbeat("spare", ShardGroupTopology.OWN, 1, true, 0, List.of()).text();
        try (RespClient admin = redis(leader.name());
                RespClient member = new RespClient(leader.ports().resp(), 20_000)) {
            assertThat(admin.call("CLIENT", "PAUSE", "600000")).isEqualTo("OK");
            try {
                assertThat(member.call("REPLCONF", "SYNAP-HEARTBEAT", "wrong", heartbeat))
                        .asString()
                        .contains("WRONGPASS");
                assertThat(member.call("REPLCONF", "SYNAP-HEARTBEAT", leader.token(), heartbeat))
                        .isInstanceOf(Long.class);
            } finally {
                assertThat(admin.call("CLIENT", "UNPAUSE")).isEqualTo("OK");
            }
        }
    }

    @Test
    @Tag("nightly")
    void leaderCancelsAForwardedBlpopWhenTheFollowerIsPartitionedAway() throws Exception {
        cluster.tracker(follower).add(at(leader, 0, resp.port()));
        Eventually.until(() -> resp.has("SYNAP-HEARTBEAT"));
        try (RespClient worker = blockedOn("relayed")) {
            resp.partitioned(true);
            Eventually.until(() -> waiters("relayed") == 0);
            resp.partitioned(false);

            assertThatIOException().isThrownBy(worker::receive).isNotInstanceOf(SocketTimeoutException.class);
        }
        redis(follower).close();
    }

    @Test
    @Tag("nightly")
    @Order(Order.DEFAULT + 2)
    void requestThatReachesAnotherShardGroupAfterItsOwnRetryIsNotExecuted() throws Exception {
        try (TestServer other = cluster.addGroupWith("far");
                LateDeliveryProxy followerProxy = new LateDeliveryProxy(other.httpPort());
                LateDeliveryProxy leaderProxy = new LateDeliveryProxy(other.httpPort())) {
            String direct = "{'queue':'{far}direct'}";
            assertLatePauseHasNoEffect(
                    socketThrough(follower, followerProxy, "{'key':'far','value':'1'}"), followerProxy, direct);

            // The writes of a relay go through its own leader.
            cluster.node(follower).groups().setRelayRequired(true);
            String indirect = "{'queue':'{far}mail'}";
            JsonWebSocketClient socket = socketThrough(leader.name(), leaderProxy, "{'key':'far','value':'1'}");
            assertLatePauseHasNoEffect(socket, leaderProxy, indirect);

            LongAdder forwarded = cluster.tracker(leader.name()).links().counter(Event.FORWARDED);
            long before = forwarded.sum();
            leaderProxy.partitioned(true);
            socket.send("queue.pause", indirect);
            Eventually.until(() -> forwarded.sum() > before);
            leaderProxy.dropClients(LINK);

            assertNext(socket, "LEADER_LOST");
        }
    }

    /** Returns a WebSocket on the follower, for whose write the forwarder has reached group 2 through the proxy. */
    private JsonWebSocketClient socketThrough(String forwarder, LateDeliveryProxy proxy, String write) {
        ShardGroupTopology groups = cluster.node(forwarder).groups();
        // Each poll of the other group sets its real port again.
        groups.addLeaderListener(polled -> groups.setLeader(2, at(polled, proxy.port(), 0)));
        groups.setLeader(2, null);
        AtomicReference<JsonWebSocketClient> socket = new AtomicReference<>();
        Eventually.holds(() -> {
            socket.set(cluster.socketAfter(follower, "/ws?leader_lost=reply", "kv.set", write));
            return proxy.has(LINK);
        });
        return socket.get();
    }
}
