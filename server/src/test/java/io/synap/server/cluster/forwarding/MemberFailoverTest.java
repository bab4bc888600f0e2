package io.synap.server.cluster.forwarding;

import static io.synap.server.testkit.ThreeVoterCluster.assertNext;
import static io.synap.server.testkit.ThreeVoterCluster.transactionPayload;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.Shard;
import io.synap.replication.log.ReplicatedLog;
import io.synap.server.Eventually;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.FaultProxy;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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

/** Transactions, subscriptions by path and HTTP writes during leadership transfers and lost replies. */
@Tag("nightly")
@Timeout(120)
class MemberFailoverTest {
    /** Copying this many members takes longer than a drain needs to stop the writes. */
    private static final int LARGE = 400_000;

    private static ThreeVoterCluster cluster;

    private String leader;
    private String follower;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        cluster = new ThreeVoterCluster(folder);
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

    @Test
    void queueConsumerKeepsRemainingFlowControlCreditAcrossLeaderChange() throws Exception {
        List<JsonWebSocketClient> consumers = new ArrayList<>();
        for (String member : ThreeVoterCluster.VOTERS) {
            cluster.call(leader, "queue.create", "{'queue':'" + member + "'}");
            consumers.add(cluster.byPath(member, "/ws/queues/" + member + "?credit=2&consumer=me&no_ack=true&batch=1"));
            cluster.call(leader, "queue.publish", "{'queue':'" + member + "','payload':'first'}");
            assertNext(consumers.getLast(), "first");
        }

        cluster.transferTo(follower);

        for (String member : ThreeVoterCluster.VOTERS) {
            cluster.call(
                    follower,
                    "queue.mpublish",
                    "{'queue':'" + member + "','messages':[{'payload':'second'},{'payload':'third'}]}");
            assertNext(consumers.removeFirst(), "second");
            assertThat(cluster.call(follower, "queue.receive", "{'queue':'" + member + "','consumer':'other'}")
                            .toString())
                    .contains("third");
        }
    }

    @Test
    void writeWithALostReplyReportsUnknownOutcomeIfApiKeyIsRevokedBeforeTheRetry() throws Exception {
        JsonNode key = cluster.call(
                leader,
                "apikey.create",
                "{'name':'brief','permissions':[{'resource':'kv:*','actions':['read','write']}]}");
        FaultProxy proxy = cluster.proxyOf(follower);
        cluster.tracker(follower).links().fence().join();
        proxy.stall(FaultProxy.From.SERVER);
        String incr = "{'command':'kv.incr','payload':{'key':'doubt'},'number':1,'session':'" + "a".repeat(32) + "'}";
        var reply = cluster.request(
                follower, "POST", "/command", incr, key.at("/key/key").asText());
        Eventually.until(() -> cluster.call(leader, "kv.get", "{'key':'doubt'}").asInt() == 1);
        cluster.call(leader, "apikey.remove", "{'id':'" + key.findValue("id").asText() + "'}");

        proxy.reset();
        proxy.heal();

        assertThat(reply.join().body()).contains("LEADER_LOST");
    }

    @Test
    void userDeletingOwnAccountViaFollowerGetsReplyBeforeDisconnect() throws Exception {
        cluster.call(leader, "user.create", "{'username':'leaver','password':'a long password','roles':['admin']}");
        FaultProxy proxy = cluster.proxyOf(follower);
        String login = "{'user':'leaver','password':'a long password'}";
        JsonWebSocketClient leaver = cluster.socketAfter(follower, "/ws", "connection.auth", login);
        JsonWebSocketClient idle = cluster.socketAfter(follower, "/ws", "connection.auth", login);
        ThreeVoterCluster.succeeded(leaver.ask("kv.set", "{'key':'link','value':'open'}"));
        proxy.stall(FaultProxy.From.SERVER);

        leaver.send("user.remove", "{'username':'leaver'}");
        assertNext(idle, "4401");
        proxy.heal();

        assertNext(leaver, "\"success\":true");
        assertNext(leaver, "4401");
    }

    @Test
    void liveLogTailSurvivesLeaderChangeOnlyIfItHasAPositionToResumeFrom() throws Exception {
        cluster.call(leader, "logs.create_project", "{'id':'shop'}");
        List<JsonWebSocketClient> tails = new ArrayList<>();
        for (String member : ThreeVoterCluster.VOTERS) {
            tails.add(cluster.socketAfter(member, "/ws", "logs.subscribe", "{'project':'shop','from':'first'}"));
            tails.add(cluster.byPath(member, "/api/v1/projects/shop/logs/stream?from=first"));
        }
        JsonWebSocketClient withoutCursor = cluster.byPath(follower, "/ws/analysis");
        var events = ThreeVoterCluster.VOTERS.stream()
                .map(member -> cluster.eventLines(member, "/projects/shop/logs/stream", ThreeVoterCluster.KEY))
                .toList();

        for (String line : List.of("one line", "another line", "third line")) {
            assertThat(cluster.request(leader, "POST", "/projects/shop/logs", line + "\n")
                            .join()
                            .statusCode())
                    .isLessThan(300);
            for (JsonWebSocketClient each : tails) {
                assertNext(each, line);
            }
            cluster.transferTo(cluster.followers().getFirst());
        }

        assertNext(withoutCursor, "4504");
        events.forEach(lines -> assertThat(lines).contains(": LEADER_LOST"));
    }

    @Test
    void linkThatWasStillConnectingAtPromotionDoesNotCloseWebSocketInNextTransfer() throws Exception {
        String third = cluster.followers().getLast();
        FaultProxy proxy = cluster.proxyOf(follower);
        // This write opens the member session, which a forwarding link needs.
        cluster.call(follower, "kv.set", "{'key':'promoted','value':'7'}");
        JsonWebSocketClient socket = cluster.socket(follower, "/ws");
        int connections = proxy.accepted();
        proxy.stall(FaultProxy.From.SERVER);
        socket.send("transaction.multi", transactionPayload("transaction.multi", "promoted", "promoted"));
        Eventually.until(() -> proxy.accepted() > connections);
        var drain = cluster.request(leader, "POST", "/cluster/drain", "{'to':'" + follower + "'}");
        assertNext(socket, "started");

        cluster.request(follower, "POST", "/cluster/drain", "{'to':'" + third + "'}")
                .join();
        drain.join();

        for (String command : List.of("kv.incr", "transaction.exec")) {
            assertThat(socket.ask(command, transactionPayload(command, "promoted", "promoted"))
                            .toString())
                    .as(socket.closeReason())
                    .contains("was discarded");
        }
        assertThat(cluster.call(third, "kv.get", "{'key':'promoted'}").asInt()).isEqualTo(7);
    }

    @Test
    void pipelinedTransactionsStayAtomicDuringLeadershipTransfers() throws Exception {
        List<JsonWebSocketClient> sockets = ThreeVoterCluster.VOTERS.stream()
                .map(member -> cluster.socket(member, "/ws"))
                .toList();
        List<String> commands = new ArrayList<>(Collections.nCopies(100, "kv.incr"));
        commands.addFirst("transaction.multi");
        commands.addLast("transaction.exec");
        CompletableFuture<Void> transfers = CompletableFuture.runAsync(
                () -> IntStream.range(0, 6)
                        .forEach(_ -> cluster.transferTo(cluster.followers().getFirst())),
                Thread::startVirtualThread);
        int executed = 0;

        try {
            while (!transfers.isDone()) {
                for (String command : commands) {
                    sockets.forEach(each ->
                            each.send(command, transactionPayload(command, "p" + sockets.indexOf(each), "piped")));
                }
                for (int i = 0; i < sockets.size() * commands.size(); i++) {
                    JsonWebSocketClient socket = sockets.get(i / commands.size());
                    JsonNode reply = socket.next();
                    assertThat(reply.toString())
                            .as(socket.closeReason())
                            .containsAnyOf("started", "queued", "results", "was discarded");
                    executed += reply.path("payload").has("results") ? 100 : 0;
                }
            }
        } finally {
            // Transfers that outlive a failure would disturb the next test.
            transfers.exceptionally(_ -> null).join();
        }

        transfers.join();
        assertThat(cluster.call(cluster.leader(), "kv.get", "{'key':'piped'}").asInt())
                .isEqualTo(executed);
    }

    @Test
    void slowLeadershipTransferNeitherRestartsFormerLeaderNorDropsItsSubscribers() throws Exception {
        SynapServer before = cluster.member(leader).instance();
        cluster.call(leader, "stream.create", "{'room':'late'}");
        JsonWebSocketClient subscriber = cluster.socketAfter(leader, "/ws", "stream.subscribe", "{'room':'late'}");
        CompletableFuture<?> drain;
        try (RatisPause pause = new RatisPause(RatisPause.TAKE_OVER, cluster, follower)) {
            drain = cluster.request(leader, "POST", "/cluster/drain", "{'to':'" + follower + "'}");
            Eventually.until(pause::isReached);
            // The transfer has timed out.
            Eventually.until(() -> cluster.node(leader).role() != ReplicationRole.LOADING);
        }
        drain.join();
        cluster.transferTo(cluster.followers().getLast());

        assertThat(cluster.member(leader).instance()).isSameAs(before);
        cluster.call(cluster.leader(), "stream.publish", "{'room':'late','event':'e','data':'arrives'}");
        assertNext(subscriber, "arrives");
    }

    @Test
    void leadershipTransferToALaggingFollowerIsRejectedWithoutDisturbingClients() throws Exception {
        ReplicatedLog log = cluster.member(leader).replicatedLog();
        var popped = cluster.request(leader, "POST", "/command", pop("refused"));
        awaitWaiters("refused", 1);
        long term = log.lastExecutionTerm();
        try (RatisPause pause = new RatisPause(RatisPause.APPEND, cluster, follower)) {
            Eventually.until(pause::isReached);
            var drain = cluster.request(leader, "POST", "/cluster/drain", "{'to':'" + follower + "'}");
            assertThat(drain.join().body()).contains("CLUSTER_REFUSED");
        }
        cluster.call(leader, "list.rpush", "{'key':'refused','values':['item']}");

        assertThat(log.lastExecutionTerm()).isEqualTo(term);
        assertThat(popped.join().body()).contains("item");
    }

    private static String pop(String key) {
        return "{'command':'list.blpop','payload':{'keys':['" + key + "'],'wait_ms':80000}}";
    }

    private void awaitWaiters(String name, int count) {
        int shard = TestCluster.shardOf(name);
        Eventually.until(() -> cluster.node(leader).waiters().waiterCount(shard) == count);
    }

    @Test
    void disconnectCancelsAForwardedBlpopEvenIfClientsApiKeyIsNotYetReplicated() throws Exception {
        try (RatisPause pause = new RatisPause(RatisPause.APPEND, cluster, follower)) {
            Eventually.until(pause::isReached);
            String grant = "{'name':'recent','permissions':[{'resource':'kv:*','actions':['read','write']}]}";
            String key =
                    cluster.call(leader, "apikey.create", grant).at("/key/key").asText();
            String body = pop("unread").replace('\'', '"');
            String request = "POST /api/v1/command HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + key
                    + "\r\nContent-Type: application/json\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
            try (Socket client = new Socket(
                    InetAddress.getLoopbackAddress(), cluster.member(follower).httpPort())) {
                client.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
                awaitWaiters("unread", 1);
            }
            awaitWaiters("unread", 0);
        }
    }

    @Test
    void followerRetriesALongPollAfterConnectionLossHoweverLongItHasWaited() throws Exception {
        cluster.call(leader, "stream.create", "{'room':'patient'}");
        FaultProxy proxy = cluster.proxyOf(follower);
        String read = "{'command':'stream.read','payload':{'room':'patient','wait_ms':80000}}";
        var reply = cluster.request(follower, "POST", "/command", read);
        awaitWaiters("patient", 1);
        // The timeout has no clock to inject.
        assertThatThrownBy(() -> reply.get(LeaderTracker.LEADER_WAIT_MILLIS_MAX, TimeUnit.MILLISECONDS))
                .isInstanceOf(TimeoutException.class);
        proxy.stall(FaultProxy.From.SERVER);
        cluster.call(leader, "stream.publish", "{'room':'patient','event':'e','data':'arrives'}");
        proxy.reset();
        proxy.heal();

        assertThat(reply.join().body()).contains("arrives");
    }

    @ParameterizedTest
    @CsvSource({
        "http,true,false",
        "http,false,false",
        "ws,true,false",
        "ws,false,false",
        "resp,true,false",
        "resp,false,false",
        "http,true,true",
        "http,false,true",
        "ws,true,true",
        "ws,false,true",
        "resp,false,true"
    })
    void copyOfLargeSetInterruptedByLeadershipTransferCompletesOnNewLeader(
            String transport, boolean onLeader, boolean stores) throws Exception {
        String member = onLeader ? leader : follower;
        String successor = cluster.followers().getLast();
        String target = "{" + transport + onLeader + stores + "}copy";
        String command = stores ? "set.unionstore" : "key.copy";
        String names = (stores ? "{'keys':['large']" : "{'source':'large'") + ",'destination':'" + target + "'}";
        try (RespClient redis = new RespClient(cluster.member(member).respPort(), 30_000)) {
            assertThat(redis.call("AUTH", ThreeVoterCluster.KEY)).isEqualTo("OK");
            fillLarge(redis);
            JsonWebSocketClient socket = cluster.socket(member, "/ws");
            long before = treeBytes(target);
            CompletableFuture<HttpResponse<String>> posted = new CompletableFuture<>();
            switch (transport) {
                case "http" ->
                    posted = cluster.request(
                            member, "POST", "/command", "{'command':'" + command + "','payload':" + names + "}");
                case "ws" -> {
                    socket.send(command, names);
                    socket.send("set.card", "{'key':'" + target + "'}");
                }
                default ->
                    redis.send((stores ? "SUNIONSTORE " + target + " large" : "COPY large " + target).split(" "));
            }
            redis.flush();
            Eventually.until(() -> treeBytes(target) > before);

            cluster.transferTo(successor);

            switch (transport) {
                case "http" -> assertThat(posted.join().body()).startsWith("{\"success\":true");
                case "ws" -> {
                    assertNext(socket, "\"success\":true");
                    assertNext(socket, Integer.toString(LARGE));
                }
                default -> assertThat(redis.receive()).isIn(1L, (long) LARGE);
            }
            assertThat(redis.call("SCARD", target)).isEqualTo((long) LARGE);
        }
    }

    private static void fillLarge(RespClient redis) throws IOException {
        for (int from = (int) (long) Objects.requireNonNull(redis.call("SCARD", "large"));
                from < LARGE;
                from += 10_000) {
            Stream<String> members = IntStream.range(from, from + 10_000).mapToObj(Integer::toString);
            redis.call(Stream.concat(Stream.of("SADD", "large"), members).toArray(String[]::new));
        }
    }

    private long treeBytes(String key) {
        Shard shard = cluster.node(leader).engine().shard(TestCluster.shardOf(key));
        shard.lock();
        try {
            shard.selectDatabase(0);
            return shard.pages().slabBytes();
        } finally {
            shard.unlock();
        }
    }

    @Test
    void repeatedLeadershipTransfersWithoutANamedSuccessorReachEveryVoter() {
        List<String> leaders = new ArrayList<>();
        for (var _ : ThreeVoterCluster.VOTERS) {
            String drained = cluster.leader();
            cluster.request(drained, "POST", "/cluster/drain", "{'node':'" + drained + "'}")
                    .join();
            leaders.add(cluster.leader());
        }

        assertThat(leaders).hasSameElementsAs(ThreeVoterCluster.VOTERS);
    }
}
