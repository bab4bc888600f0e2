package io.synap.server.cluster.forwarding;

import static io.synap.server.testkit.ThreeVoterCluster.KEY;
import static io.synap.server.testkit.ThreeVoterCluster.assertNext;
import static io.synap.server.testkit.ThreeVoterCluster.succeeded;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.HashSlots;
import io.synap.server.Eventually;
import io.synap.server.cluster.membership.LongElectionTimeout;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.testkit.FaultProxy;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Cancels and disconnects of waiting clients of three members. A second shard group has the names with {@code {far}}. */
@Tag("ci")
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClusterCancelTest {
    private static ThreeVoterCluster cluster;
    private static TestServer other;

    private String leader;
    private String follower;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        cluster = new ThreeVoterCluster(LongElectionTimeout::start, folder);
        other = cluster.addGroupWith("far");
    }

    @AfterAll
    static void stop() {
        other.close();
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

    private void awaitWaiters(String name, int count) {
        DataNode node = name.startsWith("{far}") ? other.node() : cluster.node(leader);
        Eventually.until(() -> node.waiters().waiterCount(HashSlots.shardOf(name.getBytes(UTF_8))) == count);
    }

    private static void pop(JsonWebSocketClient socket, int id, String key) {
        socket.sendMessage("{'command':'list.blpop','request_id':%d,'session':'%032x','number':%d,'payload':%s}"
                .formatted(id, System.identityHashCode(socket), id, "{'keys':['" + key + "'],'wait_ms':80000}"));
    }

    private static void cancel(JsonWebSocketClient socket, int id) {
        socket.send("connection.cancel", "{'request_id':" + id + "}");
    }

    private static void assertCancelled(JsonWebSocketClient socket, int id) throws InterruptedException {
        assertNext(socket, "\"request_id\":\"" + id + "\"", "CANCELLED");
        assertThat(succeeded(socket.next())).hasToString("{\"cancelled\":true}");
    }

    private void push(String key) {
        cluster.call(leader, "list.rpush", "{'key':'" + key + "','values':['item']}");
    }

    private boolean popLeftover(String key) {
        return cluster.call(leader, "list.blpop", "{'keys':['" + key + "']}")
                .path("found")
                .asBoolean();
    }

    @ParameterizedTest
    @ValueSource(strings = {"{near}narrow", "{far}narrow"})
    void userWithRestrictedPermissionsCanCancelForwardedRequest(String key) throws Exception {
        String grant = "{'name':'k','permissions':[{'resource':'kv:" + key + "','actions':['read','write']}]}";
        String secret =
                cluster.call(leader, "apikey.create", grant).at("/key/key").asText();
        // The other group learns the key a moment later.
        String length = "{'command':'list.len','payload':{'key':'" + key + "'}}";
        Eventually.untilAskingRarely(() -> cluster.request(leader, "POST", "/command", length, secret)
                .join()
                .body()
                .startsWith("{\"success\":true"));
        for (String member : List.of(leader, follower)) {
            JsonWebSocketClient socket = cluster.socket(member, "/ws", secret);
            // The link is not open yet.
            pop(socket, 1, key);
            cancel(socket, 1);
            assertCancelled(socket, 1);

            pop(socket, 2, key);
            awaitWaiters(key, 1);
            cancel(socket, 2);
            assertCancelled(socket, 2);

            push(key);
            assertThat(popLeftover(key)).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"{near}many", "{far}many"})
    void thousandForwardedBlockingPopsDoNotDelayOtherRequests(String key) throws Exception {
        JsonWebSocketClient socket = cluster.socket(follower, "/ws");
        for (int id = 1; id <= 1000; id++) {
            pop(socket, id, key);
        }
        awaitWaiters(key, 1000);
        succeeded(socket.ask("kv.set", "{'key':'beside','value':'v'}"));
        cancel(socket, 500);
        assertCancelled(socket, 500);
        awaitWaiters(key, 999);
        socket.close();
        awaitWaiters(key, 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{near}race", "{far}race"})
    @Tag("nightly")
    void popRacingWithCancelReturnsItemOrLeavesItInList(String key) throws Exception {
        JsonWebSocketClient socket = cluster.socket(follower, "/ws");
        for (int id = 1; id <= 100; id++) {
            pop(socket, id, key);
            CompletableFuture<Void> pushed = CompletableFuture.runAsync(() -> push(key));
            if (id % 3 == 0) {
                cluster.call(leader, "kv.get", "{'key':'" + key + "-delay'}");
            }
            cancel(socket, id);
            Map<String, JsonNode> replies = readByIds(socket, 2);
            pushed.join();
            assertOneOutcome(replies, id, popLeftover(key));
        }
    }

    private static Map<String, JsonNode> readByIds(JsonWebSocketClient socket, int count) throws InterruptedException {
        Map<String, JsonNode> replies = new HashMap<>();
        for (int i = 0; i < count; i++) {
            JsonNode reply = socket.next();
            replies.put(reply.path("request_id").asText(), reply);
        }
        return replies;
    }

    private static void assertOneOutcome(Map<String, JsonNode> replies, int id, boolean itemIsLeft) {
        JsonNode popped = Objects.requireNonNull(replies.get(Integer.toString(id)), replies::toString);
        JsonNode cancel = succeeded(Objects.requireNonNull(replies.get("connection.cancel"), replies::toString));
        assertThat(popped.path("code").asText().equals("CANCELLED"))
                .as("%s", replies)
                .isEqualTo(cancel.path("cancelled").asBoolean());
        assertThat(popped.at("/payload/found").asBoolean()).as("%s", replies).isNotEqualTo(itemIsLeft);
    }

    @Test
    void cancelledBlpopStillReturnsItsItemIfLeaderHadPoppedItButTheReplyWasLost() throws Exception {
        FaultProxy proxy = cluster.proxyOf(follower);
        JsonWebSocketClient socket = cluster.socket(follower, "/ws?leader_lost=reply");
        pop(socket, 1, "{near}lost");
        awaitWaiters("{near}lost", 1);
        proxy.stall(FaultProxy.From.SERVER);
        push("{near}lost");
        awaitWaiters("{near}lost", 0);
        cancel(socket, 1);

        proxy.reset();
        proxy.heal();

        assertOneOutcome(readByIds(socket, 2), 1, false);
    }

    @Test
    void cancelledBlpopRetryStillReturnsTheItemThatTheFirstAttemptPopped() throws Exception {
        String pop = "{'command':'list.blpop','request_id':1,'session':'" + "3".repeat(32)
                + "','number':1,'payload':{'keys':['{near}retried'],'wait_ms':80000},'attempt':";
        push("{near}retried");
        JsonWebSocketClient first = cluster.socket(leader, "/ws");
        first.sendMessage(pop + "1}");
        succeeded(first.next());

        // The link is not open yet.
        JsonWebSocketClient second = cluster.socket(follower, "/ws");
        second.sendMessage(pop + "2}");
        cancel(second, 1);

        assertOneOutcome(readByIds(second, 2), 1, false);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{near}queued", "{far}queued"})
    void cancelledRetryThatWaitsForItsLinkTakesNoLaterItem(String key) throws Exception {
        JsonWebSocketClient socket = cluster.socket(follower, "/ws");
        socket.sendMessage("{'command':'list.blpop','request_id':1,'session':'" + "4".repeat(32)
                + "','number':1,'attempt':2,'payload':{'keys':['" + key + "'],'wait_ms':20000}}");
        cancel(socket, 1);
        socket.send("list.rpush", "{'key':'" + key + "','values':['item']}");

        assertThat(readByIds(socket, 3)).containsKeys("1", "connection.cancel", "list.rpush");
        assertThat(popLeftover(key)).isTrue();
    }

    @Test
    void blockingPopEndsEvenIfCancelReplyIsLost() throws Exception {
        FaultProxy proxy = cluster.proxyOf(follower);
        JsonWebSocketClient socket = cluster.socket(follower, "/ws?leader_lost=reply");
        pop(socket, 1, "{near}twice");
        awaitWaiters("{near}twice", 1);
        proxy.stall(FaultProxy.From.SERVER);
        cancel(socket, 1);
        awaitWaiters("{near}twice", 0);

        proxy.reset();
        proxy.heal();

        Map<String, JsonNode> replies = readByIds(socket, 2);
        push("{near}twice");
        assertOneOutcome(replies, 1, popLeftover("{near}twice"));
    }

    @Test
    void longPollsEndIfTheFormerLeaderReturnsThemBeforeTheirCancelsArrive() throws Exception {
        Server formerLeader = Objects.requireNonNull(cluster.tracker(leader).leader());
        String successor = cluster.followers().getLast();
        FaultProxy proxy = cluster.proxyOf(follower);
        JsonWebSocketClient socket = cluster.socket(follower, "/ws?leader_lost=reply");
        succeeded(socket.ask("kv.set", "{'key':'{near}opens-link','value':'v'}"));
        proxy.stall(FaultProxy.From.CLIENT);
        pop(socket, 1, "{near}crossed");
        socket.sendMessage("{'command':'changes.read','request_id':2,'payload':{'match':'nothing','wait_ms':80000}}");
        awaitFollower(socket);
        cancel(socket, 1);
        cancel(socket, 2);
        awaitFollower(socket);

        cluster.transferTo(successor);
        proxy.heal();
        cluster.tracker(follower).add(formerLeader);

        assertThat(readByIds(socket, 4)).containsKeys("1", "2");
    }

    /** The follower itself replies to the cancel of an unknown request, after it has read the earlier requests. */
    private static void awaitFollower(JsonWebSocketClient socket) throws InterruptedException {
        cancel(socket, 99);
        assertThat(succeeded(socket.next())).hasToString("{\"cancelled\":false}");
    }

    @Test
    void blockingPopsCanBeCancelledAfterLeadershipTransfer() throws Exception {
        List<JsonWebSocketClient> sockets = ThreeVoterCluster.VOTERS.stream()
                .map(member -> cluster.socket(member, "/ws"))
                .toList();
        sockets.forEach(socket -> pop(socket, 1, "{near}transfer"));
        awaitWaiters("{near}transfer", 3);
        cluster.transferTo(follower);
        findRoles();
        awaitWaiters("{near}transfer", 3);
        for (JsonWebSocketClient socket : sockets) {
            cancel(socket, 1);
            assertCancelled(socket, 1);
        }
        awaitWaiters("{near}transfer", 0);
    }

    @ParameterizedTest
    @CsvSource({"a,envelope", "b,rest", "c,mcp", "d,socket", "e,redis", "far,envelope", "far,mcp", "far,socket"})
    @CsvSource({"f,large", "g,huge", "h,forwarded", "i,escaped"})
    void clientThatDisconnectsWhileBlockedOnAQueueConsumesNoMessage(String tag, String transport) throws Exception {
        String queue = "{" + tag + "}" + transport;
        cluster.call(leader, "queue.create", "{'queue':'" + queue + "'}");
        for (String member : List.of(leader, follower)) {
            try (var _ = waitingClient(transport, member, queue)) {
                awaitWaiters(queue, 1);
            }
            awaitWaiters(queue, 0);
            cluster.call(leader, "queue.publish", "{'queue':'" + queue + "','payload':'stays'}");
            JsonNode received = cluster.call(leader, "queue.receive", "{'queue':'" + queue + "','no_ack':true}");
            assertThat(received.toString()).contains("stays");
        }
    }

    private static AutoCloseable waitingClient(String transport, String member, String queue) throws IOException {
        String arguments = "{'queue':'" + queue + "','wait_ms':300000}";
        String envelope = "{'command':'queue.receive','payload':" + arguments + "}";
        return switch (transport) {
            case "envelope" -> post(member, "/api/v1/command", envelope);
            case "escaped" -> post(member, "/api/v1/command", envelope.replace("_ms", "\\u005fms"));
            case "large" -> post(member, "/api/v1/command", " ".repeat(100_000) + envelope);
            case "huge" -> post(member, "/api/v1/command", " ".repeat(300_000) + envelope);
            case "forwarded" -> {
                // As from a member that still takes this one for the leader.
                String token = "X-Synap-Member: " + cluster.tracker(member).token() + "\r\n";
                yield post(member, "/api/v1/command", envelope, token, "X-Forwarded-For: 127.0.0.1\r\n");
            }
            case "rest" ->
                post(member, "/api/v1/queues/" + URLEncoder.encode(queue, UTF_8) + "/receive", "{'wait_ms':300000}");
            case "mcp" -> {
                String params = "{'name':'queue_receive','arguments':" + arguments + "}";
                yield post(member, "/mcp", "{'jsonrpc':'2.0','id':1,'method':'tools/call','params':" + params + "}");
            }
            case "socket" -> {
                JsonWebSocketClient socket = cluster.socket(member, "/ws");
                socket.send("queue.receive", arguments);
                yield socket;
            }
            default -> {
                RespClient redis = new RespClient(cluster.member(member).respPort());
                assertThat(redis.call("AUTH", KEY)).isEqualTo("OK");
                redis.send("QRECEIVE", queue, "c", "WAIT", "300000");
                redis.flush();
                yield redis;
            }
        };
    }

    private static Socket post(String member, String path, String json, String... headerLines) throws IOException {
        Socket socket = new Socket(
                InetAddress.getLoopbackAddress(), cluster.member(member).httpPort());
        String request = "POST %s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n".formatted(path, KEY)
                + String.join("", headerLines) + "Content-Type: application/json\r\nContent-Length: " + json.length()
                + "\r\n\r\n"
                + json.replace('\'', '"');
        socket.getOutputStream().write(request.getBytes(UTF_8));
        return socket;
    }
}
