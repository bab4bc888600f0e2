package io.synap.server.cluster.forwarding;

import static io.synap.server.testkit.ThreeVoterCluster.assertNext;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.live.Live;
import io.synap.client.live.LiveItems;
import io.synap.client.pubsub.BlockingPubSub;
import io.synap.client.pubsub.PubSubItem;
import io.synap.server.Eventually;
import io.synap.server.core.limit.FakeHeap;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The clients of a follower at the heap limit of a new leader, and with wrong credentials. */
@Tag("nightly")
@Timeout(120)
class ClusterMemberGuardsTest {
    private static ThreeVoterCluster cluster;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        cluster = new ThreeVoterCluster(folder, "monitor.paths=[/api/v1/kv/*]");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @AfterEach
    void closeClients() throws Exception {
        cluster.closeClients();
    }

    @Test
    void subscriptionsViaAFollowerEndWithAnErrorIfTheNewLeaderIsLowOnHeap() throws Exception {
        String member = cluster.followers().getFirst();
        cluster.call(cluster.leader(), "stream.create", "{'room':'watched'}");
        List<JsonWebSocketClient> sockets = List.of(
                cluster.socketAfter(member, "/ws", "pubsub.subscribe", "{'topics':['news']}"),
                cluster.socketAfter(member, "/ws", "presence.join", "{'room':'joined','member':'a','watch':false}"),
                cluster.socketAfter(member, "/ws", "stream.subscribe", "{'room':'watched','presence':true}"));
        try (RespClient redis = new RespClient(cluster.member(member).respPort(), 10_000);
                FakeHeap heap = new FakeHeap()) {
            assertThat(redis.call("AUTH", ThreeVoterCluster.KEY)).isEqualTo("OK");
            assertThat(redis.call("SUBSCRIBE", "news")).asString().contains("news");
            heap.collected(70, 0);

            cluster.transferTo(cluster.followers().getLast());

            assertThatThrownBy(redis::receive).isInstanceOf(EOFException.class);
            for (JsonWebSocketClient each : sockets) {
                JsonNode event = each.next();
                // The gap of the failover can come first.
                assertThat(event.has("code") ? event : each.next()).asString().contains("end", "LIMIT_REACHED", "heap");
            }
        }
        JsonWebSocketClient again = sockets.getLast();
        ThreeVoterCluster.succeeded(again.ask("stream.subscribe", "{'room':'watched','presence':true}"));
        cluster.socketAfter(cluster.leader(), "/ws", "presence.join", "{'room':'watched','member':'later'}");
        assertNext(again, "join", "later");
    }

    @Test
    void javaClientResubscribesOnceTheLeaderRecoversFromHeapPressure() throws Exception {
        String member = cluster.followers().getFirst();
        JsonWebSocketClient witness = cluster.socket(member, "/ws");
        // A member refuses subscriptions for a second after the full heap of another test.
        Eventually.holds(() -> witness.ask("pubsub.subscribe", "{'topics':['peak']}")
                .path("success")
                .asBoolean());
        ClientOptions options = new ClientOptions()
                .endpoint("127.0.0.1:" + cluster.member(member).httpPort())
                .key(ThreeVoterCluster.KEY);
        try (SynapClient client = SynapClient.connect(options);
                LiveItems<PubSubItem<String>> items = Live.items(client.pubsub().subscribe("peak"))) {
            BlockingPubSub<String> pubsub = client.pubsub().blocking();
            Eventually.until(() -> pubsub.subscribers("peak") == 2);
            try (FakeHeap heap = new FakeHeap()) {
                heap.collected(70, 0);
                cluster.transferTo(cluster.followers().getLast());
                JsonNode event = witness.next();
                assertThat(event.has("code") ? event : witness.next())
                        .asString()
                        .contains("LIMIT_REACHED");
            }

            List<PubSubItem<String>> seen = new ArrayList<>();
            Eventually.until(() -> {
                var _ = pubsub.publish("peak", "again");
                items.poll(Duration.ofMillis(100)).ifPresent(seen::add);
                return seen.stream().anyMatch(PubSubItem.Message.class::isInstance);
            });
            assertThat(seen.getFirst()).isInstanceOf(PubSubItem.Reconnected.class);
        }
    }

    @Test
    void forwardedRequestWithAWrongKeyIsNotLoggedUnderThePreviousRequestsUser() throws Exception {
        String member = cluster.followers().getFirst();
        cluster.request(member, "PUT", "/kv/known", "1").join();
        assertThat(cluster.request(member, "PUT", "/kv/unknown", "1", "a wrong key")
                        .join()
                        .statusCode())
                .isEqualTo(401);

        Eventually.untilAskingRarely(() -> records().contains("(unmatched)"));
        List<JsonNode> users = new ObjectMapper().readTree(records()).findValues("user");
        assertThat(users).hasSize(2).doesNotHaveDuplicates();
    }

    private static String records() {
        return cluster.request(cluster.leader(), "GET", "/monitor/requests", "")
                .join()
                .body();
    }
}
