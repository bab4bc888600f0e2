package io.synap.server.cluster.forwarding;

import static io.synap.server.testkit.ThreeVoterCluster.assertNext;
import static io.synap.server.testkit.ThreeVoterCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.testkit.FaultProxy;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The clients of three members use a shard of another group. */
@Tag("nightly")
@Timeout(value = 90, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MemberClientsAcrossGroupsTest {
    private static ThreeVoterCluster cluster;
    private static TestServer other;

    @TempDir
    static Path folder;

    @BeforeAll
    static void start() throws IOException {
        cluster = new ThreeVoterCluster(folder);
        other = cluster.addGroupWith("far");
    }

    @AfterEach
    void closeClients() throws Exception {
        cluster.closeClients();
        ThreeVoterCluster.VOTERS.forEach(member -> cluster.node(member).groups().setRelayRequired(false));
    }

    @AfterAll
    static void stop() {
        other.close();
        cluster.close();
    }

    private static JsonNode call(String command, String payload) {
        return cluster.call(cluster.leader(), command, payload);
    }

    @Test
    void clientsOwnHopCountDoesNotStopForwarding() throws Exception {
        for (String member : List.of(cluster.followers().getFirst(), cluster.leader())) {
            TestRequest request = TestRequest.to(cluster.member(member).httpPort(), "/api/v1/kv/%7Bfar%7Dabsent")
                    .bearer(ThreeVoterCluster.KEY)
                    .header("x-synap-groups-passed", "++++");
            assertThat(TestHttpClient.sendOnce(request).body()).contains("KEY_NOT_FOUND");
        }
    }

    @Test
    void clientsOwnRetryHeaderDoesNotTurnARefusalIntoAnUnknownOutcome() throws Exception {
        TestRequest request = TestRequest.to(
                        cluster.member(cluster.followers().getFirst()).httpPort(), "/api/v1/kv/absent")
                .header("x-synap-repeat", "true");
        assertThat(TestHttpClient.sendOnce(request).statusCode()).isEqualTo(401);
    }

    @Test
    void noOpWriteWithALostReplyFailsRatherThanBeingRetriedOutOfOrder() throws Exception {
        String follower = cluster.followers().getFirst();
        FaultProxy proxy = cluster.proxyOf(follower);
        // A relay sends the writes through its leader, which has the proxy.
        cluster.node(follower).groups().setRelayRequired(true);
        JsonWebSocketClient socket =
                cluster.socketAfter(follower, "/ws?leader_lost=reply", "kv.del", "{'key':'{far}lock'}");
        proxy.stall(FaultProxy.From.SERVER);
        String rest = ",'session':'" + "1".repeat(32) + "','payload':{'key':'{far}lock','value':'mine'}}";
        socket.sendMessage("{'command':'limit.take','attempt':1,'number':1"
                + rest.replace("'value':'mine'", "'rate':1,'quantity':5"));
        socket.sendMessage("{'command':'kv.set','attempt':1,'number':2" + rest);
        Eventually.until(() -> !call("kv.get", "{'key':'{far}lock'}").isNull());

        proxy.reset();
        proxy.heal();

        assertNext(socket, "LEADER_LOST");
        succeeded(socket.next());
        assertThat(call("kv.get", "{'key':'{far}lock'}").isNull()).isFalse();
    }

    @Test
    void delayedDuplicateOfADeleteDoesNotRemoveAKeyWrittenAfterLeaderChange() throws Exception {
        String delete = "{'command':'kv.del','session':'" + "2".repeat(32)
                + "','number':1,'payload':{'key':'{near}late'},'attempt':";
        String follower = cluster.followers().getFirst();
        JsonWebSocketClient socket = cluster.socket(follower, "/ws");
        socket.sendMessage(delete + "2}");
        JsonNode reply = succeeded(socket.next());
        cluster.transferTo(follower);
        call("kv.set", "{'key':'{near}late','value':'later'}");

        socket.sendMessage(delete + "1}");

        assertThat(succeeded(socket.next())).isEqualTo(reply);
        assertThat(call("kv.get", "{'key':'{near}late'}").isNull()).isFalse();
    }

    @Test
    void streamSubscriptionAcrossTwoRaftGroupsSurvivesALeaderChangeInEither() throws Exception {
        List<JsonWebSocketClient> sockets = new ArrayList<>();
        for (String member : ThreeVoterCluster.VOTERS) {
            sockets.add(cluster.socketAfter(
                    member, "/ws", "stream.subscribe", "{'room':'{far}room','create':true,'from':'first'}"));
        }
        allReceive(sockets, "first");
        cluster.transferTo(cluster.followers().getFirst());
        allReceive(sockets, "second");
        other.close();
        other = cluster.startSecondGroup();
        allReceive(sockets, "third");
    }

    @Test
    void messagePublishedInAnotherRaftGroupReachesSubscribersOnEveryNodeOnce() throws Exception {
        List<JsonWebSocketClient> sockets = new ArrayList<>();
        for (String member : ThreeVoterCluster.VOTERS) {
            sockets.add(cluster.socketAfter(member, "/ws", "pubsub.subscribe", "{'channels':['news']}"));
        }
        try (RespClient publisher = new RespClient(other.respPort(), 30_000)) {
            assertThat(publisher.call("AUTH", ThreeVoterCluster.KEY)).isEqualTo("OK");
            for (String text : List.of("first", "second")) {
                assertThat(publisher.call("PUBLISH", "news", text)).isInstanceOf(Long.class);
                for (JsonWebSocketClient each : sockets) {
                    assertNext(each, text);
                }
            }
        }
    }

    private static void allReceive(List<JsonWebSocketClient> sockets, String text) throws InterruptedException {
        call("stream.publish", "{'room':'{far}room','event':'e','data':'" + text + "'}");
        for (JsonWebSocketClient each : sockets) {
            assertNext(each, text);
        }
    }
}
