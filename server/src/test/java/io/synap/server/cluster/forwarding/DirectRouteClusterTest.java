package io.synap.server.cluster.forwarding;

import static io.synap.server.testkit.ThreeVoterCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.Eventually;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.testkit.FaultProxy;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The clients of a follower use a shard of another group. Both groups have three members. */
@Tag("nightly")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DirectRouteClusterTest {
    private static ThreeVoterCluster near;
    private static ThreeVoterCluster far;

    @BeforeAll
    static void start(@TempDir Path nearFolder, @TempDir Path farFolder) throws IOException {
        near = new ThreeVoterCluster(nearFolder, "cluster.reads=member");
        far = new ThreeVoterCluster(farFolder);
        near.addGroupWith("far", far);
    }

    @AfterEach
    void closeClients() throws Exception {
        near.closeClients();
    }

    @AfterAll
    static void stop() {
        far.close();
        near.close();
    }

    /** Returns a follower that knows the leader of the shard's group. */
    private static String follower() {
        String follower = near.followers().getFirst();
        ShardGroupTopology topology = near.node(follower).groups();
        String owner = far.leader();
        Eventually.until(() -> {
            Server known = topology.leader(2);
            return known != null
                    && known.name().equals(owner)
                    && topology.servingGroup(TestCluster.shardOf("far")) == 2;
        });
        return follower;
    }

    @Test
    void followerWithoutALeaderServesTheKeysOfAnotherGroup() throws Exception {
        // A leader that stops would hand over to a follower, so the followers stop, and the leader steps down.
        String follower = near.leader();
        List<String> others = near.followers();
        String limited = keyFor("kv:*granted");
        Eventually.until(() -> put(follower, "granted", limited).join().statusCode() / 100 == 2);
        DataNode asLeader = near.node(follower);
        others.forEach(near::stop);
        try {
            Eventually.until(() -> !near.node(follower).equals(asLeader)
                    && near.node(follower).groups().leader(2) != null
                    && LeaderForwardingPolicy.servesOwnClients(near.node(follower)));
            CompletableFuture<HttpResponse<String>> forbidden = put(follower, "forbidden", limited);
            CompletableFuture<HttpResponse<String>> topic = near.request(
                    follower, "POST", "/command", "{'command':'topic.stats','payload':{'topic':'{far}topic'}}");

            assertThat(put(follower, "granted", limited).join().statusCode()).isEqualTo(200);
            assertThat(near.request(follower, "POST", "/kv/set", "{'key':'{far}alone','value':'1'}")
                            .join()
                            .statusCode())
                    .isEqualTo(200);
            near.call(follower, "kv.append", "{'key':'{far}alone','value':'2'}");

            assertThat(near.request(follower, "GET", "/kv/%7Bfar%7Dalone", "")
                            .join()
                            .body())
                    .contains("12");
            assertThat(forbidden.join().body())
                    .as("only the follower's own leader judges a request that the follower would refuse")
                    .contains("NO_LEADER");
            assertThat(topic.join().body())
                    .as("only the follower's own leader finds the shards of a topic")
                    .contains("NO_LEADER");
        } finally {
            for (String name : others) {
                near.start(name);
            }
        }
    }

    @Test
    void webSocketReachesAnotherGroupWhileItsOwnLeaderIsUnreachable() throws Exception {
        String follower = follower();
        // The member closes any other WebSocket after ten seconds without its leader.
        JsonWebSocketClient socket = near.socket(follower, "/ws?stale=true");
        FaultProxy proxy = near.proxyOf(follower);
        proxy.refuse();
        proxy.reset();

        succeeded(socket.ask("kv.set", "{'key':'{far}socket','value':'direct'}"));

        assertThat(succeeded(socket.ask("kv.get", "{'key':'{far}socket','client_id':'reader'}"))
                        .asText())
                .isEqualTo("direct");
    }

    @Test
    void requestForAnotherGroupTakesOneHop() throws Exception {
        String follower = follower();
        JsonWebSocketClient socket = near.socket(follower, "/ws");
        long byFollower = forwardedBy(follower);
        long byLeader = forwardedBy(near.leader());
        List<String> requests = List.of(
                "kv.set {'key':'{far}hop','value':'1'}",
                "kv.mget {'keys':['{far}hop','{far}absent']}",
                "redis.call {'args':['INCR','{far}hop']}",
                "script.eval {'script':'return 1','keys':['{far}hop']}",
                "transaction.run {'commands':[{'command':'kv.incr','payload':{'key':'{far}hop'}}]}",
                "queue.create {'queue':'{far}hops'}",
                "queue.receive {'queue':'{far}hops','wait_ms':1}",
                "queue.subscribe {'queue':'{far}hops'}");

        for (String request : requests) {
            List<String> parts = List.of(request.split(" ", 2));
            succeeded(socket.ask(parts.getFirst(), parts.getLast()));
            assertThat(forwardedBy(follower)).as(request).isEqualTo(++byFollower);
        }

        assertThat(forwardedBy(near.leader())).isEqualTo(byLeader);
    }

    @Test
    void ownLeaderReturnsARequestForAnotherGroupInsteadOfForwardingIt() throws Exception {
        String follower = follower();
        JsonWebSocketClient socket = limitedSocket(follower);
        long byFollower = forwardedBy(follower);
        long byLeader = forwardedBy(near.leader());

        succeeded(socket.ask("redis.call", "{'args':['SET','{far}returned','1']}"));

        assertThat(forwardedBy(follower)).isEqualTo(byFollower + 2);
        assertThat(forwardedBy(near.leader())).isEqualTo(byLeader);
        assertThat(far.call(far.leader(), "kv.get", "{'key':'{far}returned'}").asInt())
                .isEqualTo(1);
    }

    @Test
    void requestThatVisitsTheOwnLeaderDoesNotWaitForALongPollOfItsShard() throws Exception {
        String follower = follower();
        JsonWebSocketClient socket = limitedSocket(follower);
        long byFollower = forwardedBy(follower);
        socket.send("list.blpop", "{'keys':['{far}polled'],'wait_ms':5000}");
        Eventually.until(() -> forwardedBy(follower) > byFollower);

        socket.send("redis.call", "{'args':['RPUSH','{far}polled','awaited']}");

        assertThat(List.of(succeeded(socket.next()), succeeded(socket.next())))
                .anyMatch(payload -> payload.toString().contains("awaited"));
    }

    @Test
    void flushAwaitsTheFenceButAdministrationAndOpenTransactionsDoNot() {
        assertThat(writtenThroughLeader("kv.flushall", /* isRelayed= */ false)).isEqualTo(-1L);
        assertThat(writtenThroughLeader("transaction.exec", /* isRelayed= */ false))
                .isZero();
        assertThat(writtenThroughLeader("server.mcp", /* isRelayed= */ true)).isEqualTo(-1L);
        assertThat(List.of("cluster.move", "cluster.remove", "user.create", "pubsub.publish", "topic.list"))
                .filteredOn(command -> writtenThroughLeader(command, /* isRelayed= */ true) != 0)
                .isEmpty();
    }

    private static long writtenThroughLeader(String name, boolean isRelayed) {
        CommandSpec command = CommandCatalogue.get(name);
        return CommandShards.of(command, JsonObjectReader.of(null))
                .writtenThroughLeader(command, isRelayed, near.node(follower()).groups());
    }

    @Test
    void webSocketOfAFormerRelayRelaysUntilItsSubscriptionEnds() throws Exception {
        String follower = follower();
        near.call(follower, "queue.create", "{'queue':'{far}relayed'}");
        ShardGroupTopology topology = near.node(follower).groups();
        JsonWebSocketClient socket;
        topology.setRelayRequired(true);
        try {
            socket = near.socketAfter(
                    follower, "/ws", "queue.subscribe", "{'queue':'{far}relayed','subscription':'relayed'}");
        } finally {
            topology.setRelayRequired(false);
        }
        long byLeader = forwardedBy(near.leader());

        succeeded(socket.ask("kv.set", "{'key':'{far}relayed','value':'1'}"));
        assertThat(forwardedBy(near.leader())).isEqualTo(byLeader + 1);

        succeeded(socket.ask("subscription.close", "{'subscription':'relayed'}"));
        byLeader = forwardedBy(near.leader());
        succeeded(socket.ask("kv.set", "{'key':'{far}relayed','value':'2'}"));
        assertThat(forwardedBy(near.leader())).isEqualTo(byLeader);
    }

    /** Returns how many WebSocket requests a member has sent to a leader. */
    private static long forwardedBy(String member) {
        return near.tracker(member).links().counter(MemberLinks.Event.FORWARDED).sum();
    }

    private static String keyFor(String resource) {
        String request = "{'name':'limited-%s','permissions':[{'resource':'%s','actions':['read','write']}]}"
                .formatted(UUID.randomUUID(), resource);
        return near.call(near.leader(), "apikey.create", request).at("/key/key").asText();
    }

    /** The follower's own leader authorizes each {@code redis.call} of this client, and then returns it. */
    private static JsonWebSocketClient limitedSocket(String follower) {
        String key = keyFor("kv:{far}*");
        for (String member : ThreeVoterCluster.VOTERS) {
            // The key must have reached the members of both groups.
            Eventually.until(() -> far.request(member, "GET", "/kv/%7Bfar%7Dabsent", "", key)
                            .join()
                            .statusCode()
                    != 401);
        }
        return near.socket(follower, "/ws", key);
    }

    private static CompletableFuture<HttpResponse<String>> put(String member, String name, String key) {
        return near.request(member, "PUT", "/kv/%7Bfar%7D" + name, "1", key);
    }

    @Test
    void pipelineKeepsItsOrderWhileRequestsAreReturnedAndTheShardMigrates() throws Exception {
        JsonWebSocketClient socket = limitedSocket(follower());
        List<Integer> acknowledged = new ArrayList<>();
        int sent = 0;
        for (int group : List.of(1, 2, 1, 2)) {
            CompletableFuture<Void> move = CompletableFuture.runAsync(() -> move(group));
            while (!move.isDone()) {
                acknowledged.addAll(pushBatch(socket, sent, 40));
                sent += 40;
            }
            move.join();
        }

        JsonNode list = succeeded(socket.ask("list.range", "{'key':'{far}list','start':0,'stop':-1}"));

        List<Integer> items = new ArrayList<>();
        list.path("values").forEach(item -> items.add(item.asInt()));
        assertThat(items).isNotEmpty().isSorted().doesNotHaveDuplicates().containsAll(acknowledged);
    }

    private static void move(int group) {
        String request = "{'shard':" + TestCluster.shardOf("far") + ",'group':" + group + "}";
        // A target serves its shard shortly before the source accepts the next migration.
        Eventually.untilAskingRarely(() -> near.request(near.leader(), "POST", "/cluster/move", request)
                        .join()
                        .statusCode()
                == 200);
    }

    /** Returns the acknowledged items. */
    private static List<Integer> pushBatch(JsonWebSocketClient socket, int first, int count)
            throws InterruptedException {
        for (int item = first; item < first + count; item++) {
            String command = item % 17 == 0
                    ? "'redis.call','payload':{'args':['RPUSH','{far}list','%d']}"
                    : "'list.rpush','payload':{'key':'{far}list','values':['%d']}";
            socket.sendMessage("{'request_id':'" + item + "','command':" + command.formatted(item) + "}");
        }
        List<Integer> acknowledged = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            JsonNode reply = socket.next();
            if (reply.path("success").asBoolean()) {
                acknowledged.add(reply.path("request_id").asInt());
            }
        }
        return acknowledged;
    }

    @Test
    void numberedWritesAreExecutedOnceAcrossAFailoverOfTheOtherGroup() throws Exception {
        String follower = follower();
        JsonWebSocketClient socket = near.socketAfter(follower, "/ws", "kv.set", "{'key':'{far}count','value':'0'}");
        String owner = far.leader();
        CompletableFuture<Boolean> stopped = CompletableFuture.supplyAsync(() -> far.stop(owner));
        int count = 0;
        boolean isLastRound = false;
        while (!isLastRound) {
            isLastRound = stopped.isDone();
            count++;
            CompletableFuture<HttpResponse<String>> overHttp =
                    near.request(follower, "POST", "/command", increment("1", count));
            socket.sendMessage(increment("2", count));
            succeeded(socket.next());
            assertThat(overHttp.join().body()).startsWith("{\"success\":true");
        }
        far.start(owner);

        assertThat(near.call(follower, "kv.get", "{'key':'{far}count'}").asInt())
                .isEqualTo(2 * count);
    }

    private static String increment(String sessionDigit, int number) {
        return "{'command':'kv.incr','session':'" + sessionDigit.repeat(32) + "','attempt':1,'number':" + number
                + ",'payload':{'key':'{far}count'}}";
    }

    @Test
    void writeOfATransactionStaysWithTheLeaderThatHoldsIt() throws Exception {
        JsonWebSocketClient socket = near.socketAfter(follower(), "/ws", "transaction.multi", "{'client_id':'t'}");

        var _ = socket.ask("kv.set", "{'key':'{far}queued','value':'1','client_id':'t'}");
        succeeded(socket.ask("transaction.discard", "{'client_id':'t'}"));

        assertThat(succeeded(socket.ask("kv.get", "{'key':'{far}queued'}")).isNull())
                .isTrue();
    }

    @Test
    void consumerAcknowledgesOverTheLinkOfItsSubscription() throws Exception {
        String follower = follower();
        near.call(follower, "queue.create", "{'queue':'{far}jobs'}");
        for (String payload : List.of("first", "second")) {
            near.call(follower, "queue.publish", "{'queue':'{far}jobs','payload':'" + payload + "'}");
        }
        JsonWebSocketClient socket =
                near.socketAfter(follower, "/ws", "queue.subscribe", "{'queue':'{far}jobs','prefetch':1}");
        String receipt = socket.next().findValue("receipt").asText();

        socket.send("queue.ack", "{'queue':'{far}jobs','receipt':'" + receipt + "'}");

        assertThat(socket.next().toString() + socket.next()).contains("\"success\":true", "receipt");
    }

    @Test
    void rateLimitWithoutAGridStillCoversTheRequestsForOtherGroups(@TempDir Path folder) throws Exception {
        String[] settings = {"rate_limit.enabled=true", "rate_limit.requests_per_second=1", "rate_limit.burst_size=200"
        };
        try (ThreeVoterCluster limited = new ThreeVoterCluster(folder, settings);
                TestServer _ = limited.addGroupWith("far")) {
            String follower = limited.followers().getFirst();
            Eventually.until(() -> limited.node(follower).groups().servingGroup(TestCluster.shardOf("far")) == 2);

            // Group 2 has no limit of its own.
            Eventually.until(() -> IntStream.range(0, 50)
                    .anyMatch(_ -> limited.request(follower, "GET", "/kv/%7Bfar%7Dabsent", "")
                                    .join()
                                    .statusCode()
                            == 429));
        }
    }
}
