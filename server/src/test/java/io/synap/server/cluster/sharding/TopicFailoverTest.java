package io.synap.server.cluster.sharding;

import static io.synap.server.testkit.ThreeVoterCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.PublishedToTopic;
import io.synap.client.room.ReadOptions;
import io.synap.server.Eventually;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.testkit.FaultProxy;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Topics during a leader failover. A second shard group, if there is one, serves partition 1. */
@Tag("nightly")
@Timeout(240)
class TopicFailoverTest {

    @Test
    void clientOfAFollowerCanPublishAndCommitOffsetsBeforeAndAfterLeaderFailover(@TempDir Path folder)
            throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder);
                TestServer _ = cluster.addGroupWith("orders/1")) {
            String leader = cluster.leader();
            String follower = cluster.followers().getFirst();
            JsonWebSocketClient requests = cluster.socket(follower, "/ws");
            succeeded(requests.ask("topic.create", "{'topic':'orders','num_partitions':2}"));
            succeeded(requests.ask("group.create", "{'group_id':'billing','topic':'orders'}"));
            JsonWebSocketClient events = cluster.socketAfter(follower, "/ws", "topic.subscribe", "{'topic':'orders'}");
            publishAndCommit(requests, events, 0);

            cluster.stop(leader);
            var _ = cluster.leader();

            publishAndCommit(requests, events, 1);
            cluster.call(follower, "topic.delete", "{'topic':'orders'}");
            assertThat(events.next().path("type").asText()).isEqualTo("deleted");
            assertThat(requests.ask("group.stats", "{'group_id':'billing'}").toString())
                    .contains("GROUP_NOT_FOUND");
            cluster.closeClients();
        }
    }

    @Test
    void nextCoordinatorCompletesAnAlteration(@TempDir Path folder) throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder);
                TestServer other = cluster.addGroupWith("orders/1")) {
            String leader = createTopic(cluster);
            String follower = cluster.followers().getFirst();
            cluster.call(leader, "group.create", "{'group_id':'billing','topic':'orders'}");
            Runnable accept = new MigrationProbe(other).refuseTopicChanges(SharedTopic.State.ALTERING);
            var refused = cluster.request(leader, "PATCH", "/topics/orders", "{'num_partitions':4}");
            assertThat(refused.join().body()).contains("LEADER_LOST");

            cluster.stop(leader);
            accept.run();

            Eventually.untilAskingRarely(() -> cluster.request(follower, "GET", "/consumer-groups/billing", "")
                    .join()
                    .body()
                    .contains("\"partition_count\":4"));
            cluster.call(follower, "topic.publish", "{'topic':'orders','event':'e','data':1,'partition_id':3}");
            assertThat(counts(cluster, follower)).containsExactly(0, 0, 0, 1);
        }
    }

    @Test
    void localTopicStoresEachEventOnceAcrossGrowthAndFailover(@TempDir Path folder) throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            publishAcrossGrowthAndFailover(cluster);
        }
    }

    @Test
    void sharedTopicStoresEachEventOnceAcrossGrowthAndFailover(@TempDir Path folder) throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder);
                TestServer _ = cluster.addGroupWith("orders/1")) {
            publishAcrossGrowthAndFailover(cluster);
        }
    }

    /** One producer loses its replies, and retries with another leader and partition count. */
    private static void publishAcrossGrowthAndFailover(ThreeVoterCluster cluster) throws IOException {
        String leader = createTopic(cluster);
        int followerPort = cluster.member(cluster.followers().getFirst()).httpPort();
        List<CompletableFuture<PublishedToTopic>> replies = new ArrayList<>();
        try (FaultProxy proxy = new FaultProxy(cluster.member(leader).httpPort());
                SynapClient retrying = producer(proxy.port());
                SynapClient connected = producer(followerPort)) {
            publishKeyed(retrying, 1, replies);
            var _ = replies.getFirst().join();
            proxy.stall(FaultProxy.From.SERVER);
            publishKeyed(retrying, 40, replies);
            Eventually.until(() -> counts(cluster, leader).stream().allMatch(count -> count > 5));
            proxy.refuse();
            proxy.reset();
            for (int partitions = 3; partitions <= 6; partitions++) {
                publishKeyed(connected, 40, replies);
                cluster.call(leader, "topic.alter", "{'topic':'orders','num_partitions':" + partitions + "}");
            }
            publishKeyed(connected, 100, replies);

            cluster.stop(leader);
            proxy.target(followerPort);
            proxy.heal();
            publishKeyed(connected, 40, replies);

            List<String> acknowledged = new ArrayList<>();
            for (var reply : replies) {
                PublishedToTopic position = reply.join();
                acknowledged.add(position.partition() + ":" + position.offset() + "=event-" + acknowledged.size());
            }
            List<String> stored = new ArrayList<>();
            ReadOptions all = ReadOptions.from(From.first()).limit(500);
            for (int partition = 0; partition < 6; partition++) {
                var page = connected.topics().blocking().read("orders", partition, all);
                for (var event : page.events()) {
                    stored.add(partition + ":" + event.offset() + "=" + event.value());
                }
            }
            assertThat(stored).containsExactlyInAnyOrderElementsOf(acknowledged);
        }
    }

    /** Returns the leader. */
    private static String createTopic(ThreeVoterCluster cluster) {
        String leader = cluster.leader();
        Eventually.until(() -> cluster.node(leader).featureLevel().recorded() == FeatureLevel.MAX);
        cluster.call(leader, "topic.create", "{'topic':'orders','num_partitions':2}");
        return leader;
    }

    private static List<Integer> counts(ThreeVoterCluster cluster, String member) {
        JsonNode stats = cluster.call(member, "topic.stats", "{'topic':'orders'}");
        return TopicCluster.numbers(stats.path("partitions"), "message_count");
    }

    private static SynapClient producer(int port) {
        return SynapClient.connect(new ClientOptions()
                .endpoint("127.0.0.1:" + port)
                .key(ThreeVoterCluster.KEY)
                .deadline(Duration.ofMinutes(1)));
    }

    private static void publishKeyed(SynapClient client, int count, List<CompletableFuture<PublishedToTopic>> replies) {
        for (int i = 0; i < count; i++) {
            NewEvent<String> event = NewEvent.of("event-" + replies.size()).key("key-" + i);
            replies.add(client.topics().publish("orders", event).toCompletableFuture());
        }
    }

    private static void publishAndCommit(JsonWebSocketClient requests, JsonWebSocketClient events, int offset)
            throws InterruptedException {
        for (int partition = 0; partition < 2; partition++) {
            succeeded(requests.ask(
                    "topic.publish", "{'topic':'orders','event':'e','data':1,'partition_id':" + partition + "}"));
            JsonNode event = events.next();
            assertThat(event.path("room").asText()).as(event.toString()).isEqualTo("orders/" + partition);
            assertThat(event.path("offset").asInt()).isEqualTo(offset);
            succeeded(requests.ask(
                    "group.commit",
                    "{'group_id':'billing','partition_id':" + partition + ",'offset':" + (offset + 1) + "}"));
        }
        assertThat(succeeded(requests.ask("group.stats", "{'group_id':'billing'}"))
                        .path("lag")
                        .asInt(-1))
                .isZero();
    }
}
